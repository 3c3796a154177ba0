import { afterEach, describe, expect, it, vi } from 'vitest';
import { Perms, ZabError } from 'zab-ensemble';
import { int, SharedMap } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

const HOUR = 3_600_000;
const OUTAGE = 4000;

let sim: Simulator;
afterEach(() => sim.close());

const codec = int;
type Counts = SharedMap<number>;

/** Opens two maps on a follower whose wall clock is off by `skew` ms. */
async function begin(source: string, skew = 0) {
  sim = createSimulation({ seed: 3 });
  for (const id of sim.servers) sim.machine(id).jumpWall(sim.clock.wall() - sim.machine(id).clock.wall());
  await sim.start();
  const id = sim.servers.find((each) => each !== sim.leader)!;
  sim.machine(id).jumpWall(skew);
  const session = source === 'node' ? sim.node(id).session : await sim.openSession(id, { timeout: 20_000 });
  const map = await sim.run(SharedMap.open(session, '/map', { codec }));
  const other = await sim.run(SharedMap.open(session, '/other', { codec }));
  return { id, session, map, other };
}

/** Stores a key while server `id` is cut off. The writer's map is closed, so it does not delete the key. */
async function writeDuringOutage(id: number, ttl: number): Promise<void> {
  sim.isolate(id);
  const writer = await sim.run(SharedMap.open(sim.node(sim.leader!), '/map', { codec }));
  await sim.run(writer.set('late', 7, { ttl }).then(() => writer.close()));
  await sim.advance(OUTAGE);
  sim.heal();
}

/** Each call resolves to the value that it finds, or to 0. */
const CALLS: Record<string, (map: Counts, other: Counts) => Promise<number>> = {
  sync: (map) => map.sync().then(() => map.get('late') ?? 0),
  update: (map) => map.update('late', (n = 0) => n + 1, { ttl: HOUR }).then((n) => n - 1),
  expire: (map) => map.expire('late', HOUR).then((exists) => (exists ? 7 : 0)),
  'a transaction that reads': (map) => map.transaction((tx) => tx.get('late') ?? 0),
  "another map's transaction that reads": (map, other) => other.transaction((tx) => tx.in(map).get('late') ?? 0),
  "another map's transaction that writes": (map, other) =>
    other.transaction((tx) => {
      const value = tx.in(map).get('late') ?? 0;
      tx.set('copy', value);
      return value;
    }),
};

describe.each(['node', 'session'])('a map on a %s gets a write late', (source) => {
  describe.each([
    { skew: 0, hasReading: false },
    { skew: -HOUR, hasReading: false },
    { skew: -HOUR, hasReading: true },
    { skew: HOUR, hasReading: true },
  ])('with a clock that is off by $skew ms, and a reading: $hasReading', ({ skew, hasReading }) => {
    it.each(Object.keys(CALLS))('%s finds the key only if it is still live', async (name) => {
      for (const ttl of [100, 2 * OUTAGE + 10_000]) {
        const { id, map, other } = await begin(source, skew);
        if (hasReading) await sim.run(map.set('near', 1, { ttl: 30_000 }).then(() => map.sync()));
        await sim.advance(1500);
        await writeDuringOutage(id, ttl);
        expect(await sim.run(CALLS[name](map, other))).toBe(ttl > OUTAGE ? 7 : 0);
        sim.close();
      }
    });
  });
});

describe.each(['node', 'session'])('a map on a %s that gets its writes in time', (source) => {
  it.each([
    { ttl: 10_000, readings: 1 },
    { ttl: HOUR, readings: 0 },
  ])('takes $readings readings for keys with a ttl of $ttl ms', async ({ ttl, readings }) => {
    const { id, map } = await begin(source);
    for (let i = 0; i < 50; i++) {
      await sim.run(map.update(`k${i % 5}`, (n = 0) => n + 1, { ttl }).then(() => map.sync()));
      await sim.advance(100);
    }
    expect(sim.node(id).tree.exists('/map/.map')?.version).toBe(readings);
  });
});

it('a session that may not read the time still syncs, and does not ask each time', async () => {
  const { session, map } = await begin('session');
  const writer = await sim.run(SharedMap.open(sim.node(sim.leader!), '/map', { codec }));
  await sim.run(writer.set('first', 0));
  await sim.run(session.setAcl('/map/.map', [{ scheme: 'world', id: 'anyone', perms: Perms.ALL & ~Perms.WRITE }]));
  const setData = vi.spyOn(session, 'setData');
  for (let i = 0; i < 10; i++) {
    await sim.run(writer.set('key', i, { ttl: 30_000 }).then(() => map.sync()));
    expect(map.get('key')).toBe(i);
  }
  expect(setData).toHaveBeenCalledTimes(1);
});

it.each([
  { how: 'timeout', code: 'OPERATION_TIMEOUT' },
  { how: 'signal', code: 'ABORTED' },
])('calls that a $how ends during the reading were not done, and the next ones are right', async ({ how, code }) => {
  const { id, session, map } = await begin('session');
  const abort = new AbortController();
  const options = how === 'timeout' ? { timeout: 10_000 } : { signal: abort.signal };
  const spy = vi.spyOn(session, 'setData').mockImplementation((path, _data, given) => {
    // The reading stays in flight until its caller gives up.
    return new Promise((_, reject) => {
      given?.signal?.addEventListener('abort', () => reject(new ZabError('ABORTED', 'ABORTED', 'unknown', path)));
      // The update needs the reading only after its first attempt, which has missed the key, is refused.
      sim.clock.setTimer(1000, () => abort.abort());
    });
  });
  await writeDuringOutage(id, 100);
  const calls = [map.sync(options), map.update('late', (n = 0) => n + 1, options)];
  const errors = await sim.run(Promise.all(calls.map((call) => call.catch((error: unknown) => error))));
  expect(errors).toMatchObject(calls.map(() => ({ code, outcome: 'not-done' })));
  expect(spy).toHaveBeenCalled();
  spy.mockRestore();
  expect(await sim.run(CALLS.update(map, map))).toBe(0);
});

it('opening a map with a near deadline takes one reading', async () => {
  const { id, map } = await begin('node');
  await sim.run(map.set('key', 1, { ttl: 30_000 }).then(() => map.close()));
  await sim.run(SharedMap.open(await sim.openSession(id), '/map', { codec }));
  expect(sim.node(id).tree.exists('/map/.map')?.version).toBe(1);
});
