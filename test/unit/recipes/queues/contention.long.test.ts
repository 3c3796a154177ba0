import { expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { countCalls, numbered, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed(3);
const { run, open, queueOf } = bed;

const onEachServer = (): Promise<Session[]> => Promise.all(bed.sim.servers.map((id) => bed.sim.openSession(id)));

/** Repeats `step` in each session until there were `total` steps. Resolves to the smallest share. */
async function leastOf(sessions: Session[], total: number, step: (session: Session) => Promise<unknown>) {
  let count = 0;
  const repeat = async (session: Session): Promise<number> => {
    let own = 0;
    for (; count < total; count++, own++) await step(session);
    return own;
  };
  return Math.min(...(await run(Promise.all(sessions.map(repeat)))));
}

it.each([false, true])('producers with a limit take turns (with ids: %s)', async (hasIds) => {
  let count = 0;
  const put = (session: Session) =>
    queueOf(session, { limit: 1000 }).put('x', { id: hasIds ? `${count++}` : undefined });
  expect(await leastOf(await onEachServer(), 90, put)).toBeGreaterThan(20);
});

it('producers take turns while the queue is full', async () => {
  const [sessions, stop] = [await onEachServer(), new AbortController()];
  const consuming = queueOf(await open()).work(() => {}, { signal: stop.signal });
  expect(await leastOf(sessions, 90, (session) => queueOf(session, { limit: 1 }).put('x'))).toBeGreaterThan(20);
  stop.abort();
  await run(consuming);
});

it('consumers on every server get a share of a backlog', async () => {
  const sessions = await onEachServer();
  await run(queueOf(sessions[0]).putAll(numbered(100)));
  expect(await leastOf(sessions, 90, (session) => queueOf(session).run(() => {}))).toBeGreaterThan(10);
});

it('concurrent calls cost no more with a new Queue each', async () => {
  const session = await open();
  // This creates the parents.
  await run(queueOf(session).put('x'));
  await run(queueOf(session).take());
  const transactions = countCalls(session, 'multi');
  await run(Promise.all(numbered(60).map((value) => queueOf(session, { limit: 100 }).put(value))));
  expect(transactions()).toBeLessThan(10);
  await run(Promise.all(numbered(60).map(() => queueOf(session).take())));
  expect(transactions()).toBeLessThan(10 + 60);
});

it('a distant producer stores its put although its later puts keep losing their ids to the leader', async () => {
  const { sim } = bed;
  const hosts = [sim.leader!, sim.servers.find((id) => id !== sim.leader)!];
  const [near, far] = await Promise.all(hosts.map(async (id) => queueOf(await sim.openSession(id))));
  sim.network.slow(hosts[1], hosts[0], { latency: { min: 25, max: 25 } });
  await sim.run(Promise.all([near, far].map((queue) => queue.put('first', { id: 'first' }))));
  const waits: number[] = [];
  for (let i = 0; i < 100; i++) {
    const began = sim.now;
    void near.put('page', { id: `page-${i}` }).catch(() => {});
    far.put('page', i % 20 === 19 ? {} : { id: `page-${i + 3}` }).then(
      () => waits.push(sim.now - began),
      () => {},
    );
    await sim.advance(10);
  }
  await sim.until(() => waits.length === 100);
  expect(Math.max(...waits)).toBeLessThan(400);
});
