import { beforeAll, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Election, keepSession, type LockOptions, type Term } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: LockOptions;
beforeAll(async () => {
  sim = createSimulation({ seed: 8 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});

const open = (): Promise<Session> => sim.openSession(1);
const until = (signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));

it('lets one candidate lead until its work has ended, then the next', async () => {
  const [a, b] = [await open(), await open()];
  const standing = (session: Session, label: string) => new Election(session, '/leader', { ...options, label });
  let finish = (_: string): void => {};
  const first = standing(a, 'a').lead(() => new Promise<string>((resolve) => void (finish = resolve)));
  await sim.until(() => sim.node(1).tree.getChildren('/leader')?.length === 1);
  const second = standing(b, 'b').lead(({ token }) => token);
  await sim.until(() => sim.node(1).tree.getChildren('/leader')?.length === 2);
  const candidates = await sim.run(standing(a, '').candidates());
  expect(candidates.map(({ label, holds }) => [label, holds])).toEqual([
    ['a', true],
    ['b', false],
  ]);
  finish('done');
  expect(await sim.run(first)).toBe('done');
  expect((await sim.run(second)).equals(candidates[1].token)).toBe(true);
  await expect(sim.run(standing(a, 'a').lead(() => Promise.reject(new Error('broken'))))).rejects.toThrow('broken');
  expect(sim.node(1).tree.getChildren('/leader')).toEqual([]);
});

it('rejoins after its session has ended, and leaves on abort', async () => {
  const { clock } = sim.machine(1);
  const kept = keepSession((signal) => sim.node(1).openSession({ signal }), { clock });
  const leaving = new AbortController();
  const terms: Term[] = [];
  const leading = new Election(kept, '/returning', options).lead(
    async (term) => {
      terms.push(term);
      await until(term.signal);
      return `left in term ${terms.length}`;
    },
    { signal: leaving.signal },
  );
  await sim.until(() => terms.length === 1);
  const { id, password } = kept.current!;
  await sim.run(
    sim
      .node(1)
      .openSession({ resume: { id, password } })
      .then((other) => other.close()),
  );
  await sim.until(() => terms.length === 2);
  expect(terms[0].lost.aborted).toBe(true);
  leaving.abort();
  expect(await sim.run(leading)).toBe('left in term 2');
  const away = new Election(kept, '/returning', options).lead(() => {}, { signal: leaving.signal });
  await expect(sim.run(away)).rejects.toMatchObject({ code: 'ABORTED' });
  await sim.run(kept.close());
});

it('never starts work with an aborted signal, whenever the caller leaves', async () => {
  const session = await open();
  const election = new Election(session, '/left', options);
  const begun: boolean[] = [];
  for (let steps = 0; steps < 40; steps++) {
    let stepDown = (): void => {};
    const first = election.lead(() => new Promise<void>((resolve) => void (stepDown = resolve)));
    await sim.until(() => sim.node(1).tree.getChildren('/left')?.length === 1);
    const leaving = new AbortController();
    const second = election
      .lead(({ signal }) => void begun.push(signal.aborted), { signal: leaving.signal })
      .catch(() => {});
    await sim.until(() => sim.node(1).tree.getChildren('/left')?.length === 2);
    await sim.advance(100);
    stepDown();
    for (let i = 0; i < steps; i++) await null;
    leaving.abort();
    await sim.run(Promise.all([first, second]));
    await sim.until(() => sim.node(1).tree.getChildren('/left')?.length === 0);
  }
  expect(new Set(begun)).toEqual(new Set([false]));
});

it('refuses an unknown layout and work that is not a function', async () => {
  const session = await open();
  expect(() => new Election(session, '/x', { ...options, layout: 'latch' as 'kazoo' })).toThrow('BAD_ARGUMENTS');
  await expect(new Election(session, '/x', options).lead('work' as unknown as () => void)).rejects.toMatchObject({
    code: 'BAD_ARGUMENTS',
  });
  expect(sim.node(1).tree.exists('/x')).toBeUndefined();
});
