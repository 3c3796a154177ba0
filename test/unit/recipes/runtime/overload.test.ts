import { describe, expect, it } from 'vitest';
import { type Session, ZabError } from 'zab-ensemble';
import { Group, int, Lock, Membership, mirrorTree, Queue, SharedMap, SharedValue } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { replaced } from '../support/old-server.ts';

/* Recipes on a session that the application keeps at its limit of calls. */

const LIMIT = 8;
const TIMEOUT = 4000;

const PLACES = Object.entries<(sim: Simulator) => Promise<Session>>({
  'in process': (sim) => sim.openSession(1, { timeout: TIMEOUT }),
  'over the wire': (sim) => sim.client().connect({ timeout: TIMEOUT, maxOutstanding: LIMIT }),
});

async function started(): Promise<Simulator> {
  const sim = createSimulation({ seed: 3, latency: [5, 10], ensemble: { maxOutstanding: LIMIT } });
  await sim.start();
  return sim;
}

/** Takes every slot as soon as it is free. Returns how many calls were refused. */
function flood(session: Session): () => number {
  let refused = 0;
  const send = (): void => void session.sync().then(fill, () => refused++);
  const fill = (): void => void [send(), send()];
  for (let i = 0; i < LIMIT; i++) fill();
  return () => refused;
}

describe.each(PLACES)('%s', (_place, open) => {
  it('a lock is acquired, kept and released while the overload lasts', async () => {
    using sim = await started();
    const [busy, other] = [await open(sim), await sim.openSession(2)];
    await sim.run(new Lock(other, '/lock').run(() => {}));
    const refused = flood(busy);
    const work = ({ signal }) => sim.advance(2 * TIMEOUT).then(() => signal.aborted);
    expect(await sim.run(new Lock(busy, '/lock').run(work))).toBe(false);
    expect(await sim.run(new Lock(other, '/lock').tryAcquire())).toBeDefined();
    expect(refused()).toBeGreaterThan(100);
  });

  it('a queue element is released and completed', async () => {
    using sim = await started();
    const busy = await open(sim);
    const queue = new Queue(busy, '/jobs', { codec: int });
    await sim.run(queue.put(1).then(() => queue.run(() => {})));
    flood(busy);
    await sim.run(queue.put(2));
    await sim.run((await sim.run(queue.take())).release());
    expect(await sim.run(queue.run(({ value }) => value))).toBe(2);
    expect(await sim.run(queue.counts())).toMatchObject({ entries: 0, taken: 0 });
  });

  it('everything that watches stays current', async () => {
    using sim = await started();
    const [busy, other] = [await open(sim), await sim.openSession(2)];
    const options = { codec: int, initial: 0 };
    const value = await sim.run(new SharedValue(busy, '/value', options).follow());
    const map = await sim.run(SharedMap.open(busy, '/map', { codec: int }));
    const [group, mirror] = [new Group(busy, '/group'), mirrorTree(busy, '/value')];
    const failures: unknown[] = [];
    group.on('failed', (error) => failures.push(error));
    flood(busy);
    const written = await sim.run(SharedMap.open(other, '/map', { codec: int }));
    await sim.run(Promise.all([new SharedValue(other, '/value', options).set(7), written.set('key', 7)]));
    new Membership(other, '/group', 'a');
    await sim.advance(1000);
    const seen = [value.current.value, map.get('key'), group.members.length, mirror.exists('/value')?.version];
    expect([seen, failures]).toEqual([[7, 7, 1, 1], []]);
  });
});

it('a release is repeated with a backoff while a server throttles it', async () => {
  using sim = await started();
  const session = await sim.openSession(1);
  const [end, attempts] = [sim.now + 5000, [] as number[]];
  const throttled = (path: string) =>
    attempts.push(sim.now) && sim.now < end ? Promise.reject(new ZabError('THROTTLED_OP', '')) : session.delete(path);
  await sim.run(new Lock(replaced(session, { delete: throttled }), '/lock').run(() => {}));
  expect(sim.node(1).tree.getChildren('/lock')).toEqual([]);
  expect(attempts.length).toBeLessThan(40);
});

it('a cleanup that is refused for good is reported', async () => {
  using sim = await started();
  const session = await sim.openSession(1);
  await sim.run(new Lock(await sim.openSession(2), '/lock').acquire());
  const forbidden = replaced(session, { delete: (path: string) => Promise.reject(ZabError.fromNumber(-102, path)) });
  await expect(sim.run(new Lock(forbidden, '/lock').acquire({ timeout: 500 }))).rejects.toThrow('timed out');
  await sim.advance(100);
  expect(sim.story()).toMatch(/warn: a recipe could not delete its znode.*NO_AUTH.*\/lock\//);
});
