import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Election, type ElectionOptions, keepSession, Lock } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: ElectionOptions;
beforeEach(async () => {
  sim = createSimulation({ seed: 32, ensemble: { containerCheckInterval: 1000 }, maxEvents: 200_000 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});
afterEach(() => sim.close());

const PATH = '/jobs/report';

/** Stands for election until the returned function is called. */
async function stand(
  session: Session,
  label: string,
  layout?: ElectionOptions['layout'],
): Promise<() => Promise<void>> {
  const leaving = new AbortController();
  const done = new Election(session, PATH, { ...options, label, layout })
    .lead(({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)), {
      signal: leaving.signal,
    })
    .catch(() => {});
  await sim.advance(100);
  return async () => {
    leaving.abort();
    await sim.run(done);
    await sim.advance(100);
  };
}

/** Collects the labels of leaders, with a question mark if they are not current. */
function record(election: Election, signal?: AbortSignal): { readonly seen: string[]; readonly done: Promise<void> } {
  const seen: string[] = [];
  const follow = async (): Promise<void> => {
    for await (const { leader, isCurrent } of election.observe({ signal }))
      seen.push(`${leader?.label ?? 'nobody'}${isCurrent ? '' : '?'}`);
  };
  return { seen, done: follow() };
}

it.each(['curator', 'curator-selector', 'kazoo'] as const)(
  'reports each leader and each vacancy, in the layout %s',
  async (layout) => {
    const [session, observer] = [await sim.openSession(1), await sim.connect()];
    const ending = new AbortController();
    const { seen, done } = record(new Election(observer, PATH, { ...options, layout }), ending.signal);
    await sim.until(() => seen.length === 1);
    expect(sim.node(1).tree.exists('/jobs')).toBeUndefined();
    const [a, b, c] = [
      await stand(session, 'a', layout),
      await stand(session, 'b', layout),
      await stand(session, 'c', layout),
    ];
    for (const leave of [b, a, c]) await leave();
    await sim.run(session.deleteTree('/jobs'));
    for (const name of ['latch-0000000000', 'lock-0000000000'])
      await sim.run(new Lock(session, `${PATH}/${name}`, options).acquire());
    await stand(session, 'd', layout);
    ending.abort();
    await done;
    expect(seen).toEqual(['nobody', 'a', 'c', 'nobody', 'd']);
  },
);

it('reports when it is stale, and continues in the next session of a kept session', async () => {
  const first = await stand(await sim.openSession(1), 'a');
  await stand(await sim.openSession(1), 'b');
  const [single, kept] = [
    await sim.openSession(1),
    keepSession((signal) => sim.node(1).openSession({ signal }), options),
  ];
  const [ending, going] = [single, kept].map((source) => record(new Election(source, PATH, options)));
  await sim.until(() => going.seen.length === 1 && ending.seen.length === 1);
  const failed = expect(ending.done).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  await sim.run(Promise.all([single.close(), kept.current!.close(), failed]));
  await sim.until(() => going.seen.length === 3);
  await first();
  expect(ending.seen).toEqual(['a', 'a?']);
  expect(going.seen).toEqual(['a', 'a?', 'a', 'b']);
  await sim.run(Promise.all([expect(going.done).rejects.toMatchObject({ code: 'SESSION_EXPIRED' }), kept.close()]));
});

it('lists the candidates once, and reads only the next leader at each change', async () => {
  const [session, observer] = [await sim.openSession(1), await sim.openSession(1)];
  const candidates: (() => Promise<void>)[] = [];
  for (let n = 0; n < 30; n++) candidates.push(await stand(session, String(n)));
  const spies = [vi.spyOn(observer, 'getChildren'), vi.spyOn(observer, 'getData'), vi.spyOn(observer, 'exists')];
  const { seen } = record(new Election(observer, PATH, options));
  await sim.advance(10_000);
  for (const leave of candidates.slice(0, 20)) await leave();
  await stand(session, 'late');
  expect(seen).toEqual(Array.from({ length: 21 }, (_, n) => String(n)));
  expect(spies.map(({ mock }) => mock.calls.length <= 4 * seen.length)).toEqual([true, true, true]);
  expect(spies[0]).toHaveBeenCalledTimes(1);
});
