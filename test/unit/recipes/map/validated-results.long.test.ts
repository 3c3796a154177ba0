import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { int, Queue, SharedMap, SharedValue } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

/* No result rests on an outdated read. The far instance learns of the near one's writes 30 ms late. */

const DISTANCE = 30;
let sim: Simulator;
let near: Awaited<ReturnType<typeof open>>;
let far: typeof near;

async function open(id: number) {
  const { session } = sim.node(id);
  const map = await SharedMap.open(sim.node(id), '/map', { codec: int });
  const queue = new Queue(session, '/queue', { codec: int });
  const value = new SharedValue(session, '/value', { codec: int, initial: 0 });
  // These create the markers and the parents, whose round trips would otherwise bring an instance up to date.
  await Promise.all([map.set('first', 0), value.set(0), queue.put(0, { id: 'first' })]);
  await queue.run(() => {});
  return { id, session, map, queue, value };
}

beforeEach(async () => {
  sim = createSimulation({ seed: 1, latency: [1, 1] });
  await sim.start();
  near = await sim.run(open(sim.leader!));
  far = await sim.run(open(sim.servers.find((id) => id !== sim.leader)!));
  const latency = { min: DISTANCE, max: DISTANCE };
  sim.network.slow(far.id, near.id, { latency });
  sim.network.slow(near.id, far.id, { latency });
  await sim.advance(200);
});
afterEach(() => sim.close());

const spend = (n = 0): number => {
  if (n === 0) throw new RangeError('nothing is left');
  return n - 1;
};

describe('a call sees a write that another instance has completed', () => {
  it('before its function throws', async () => {
    await sim.run(Promise.all([near.value.set(1), near.map.set('k', 1)]));
    expect(await sim.run(Promise.all([far.value.update(spend), far.map.update('k', spend)]))).toEqual([0, 0]);
  });

  it('although the sync of an earlier call is in flight', async () => {
    await sim.run(near.map.set('other', 1));
    const earlier = ['k', 'other'].map((key) => far.map.trySet(key, 2, 'no version'));
    await sim.advance(DISTANCE + 5);
    await sim.run(near.map.set('k', 1));
    expect(await sim.run(Promise.all([...earlier, far.map.delete('k')]))).toEqual([false, false, true]);
  });

  it('before it finds a queue empty, or chooses its first element', async () => {
    await sim.run(near.queue.putAll([1, 2]));
    expect((await sim.run(far.queue.tryTake()))?.value).toBe(1);
    await sim.run(near.queue.put(3, { priority: 1 }));
    expect((await sim.run(far.queue.take())).value).toBe(3);
  });

  it('before it finds a queue full', async () => {
    const bounded = new Queue(far.session, '/queue', { codec: int, limit: 1 });
    await sim.run(bounded.put(1));
    await sim.run(near.queue.run(() => {}));
    expect(await sim.run(bounded.tryPut(2))).toBe(true);
    await sim.run(near.queue.run(() => {}));
    await sim.run(far.map.transaction((tx) => tx.put(bounded, 3)));
    expect(await sim.run(bounded.tryPut(4))).toBe(false);
  });

  it('before it finds a dead letter gone', async () => {
    const letter = new Promise<string>((resolve) => near.queue.on('deadLetter', ({ id }) => resolve(id)));
    await sim.run(near.queue.put(1).then(() => near.queue.run((delivery) => delivery.setAside())));
    expect(await sim.run(far.queue.retry(await letter))).toBe(true);
  });
});

it('an update does not throw on a value that its batch fails to commit', async () => {
  await sim.run(far.value.set(1));
  await sim.run(near.value.set(2));
  expect(await sim.run(Promise.all([far.value.update(spend), far.value.update(spend)]))).toEqual([1, 0]);
});

it('a write is stored if the call that would have undone it is aborted', async () => {
  const stop = new AbortController();
  const calls = Promise.allSettled([far.map.set('k', 1), far.map.delete('k', { signal: stop.signal })]);
  await sim.advance(5);
  stop.abort();
  expect(await sim.run(calls)).toMatchObject([{ status: 'fulfilled' }, { reason: { outcome: 'not-done' } }]);
  expect(far.map.get('k')).toBe(1);
});

it('a waiting put gets the room for which an aborted one was being prepared', async () => {
  const [bounded, stop] = [new Queue(far.session, '/queue', { codec: int, limit: 1 }), new AbortController()];
  await sim.run(bounded.put(1));
  const puts = Promise.allSettled([
    bounded.put(2, { id: 'x', signal: stop.signal }),
    bounded.put(3, { timeout: 9000 }),
  ]);
  await sim.advance(2000);
  await sim.run(near.queue.run(() => {}));
  await sim.advance(2 * DISTANCE);
  stop.abort();
  expect(await sim.run(puts)).toMatchObject([{ reason: { outcome: 'not-done' } }, { status: 'fulfilled' }]);
});

describe('the put of a transaction', () => {
  it.each([5, 2 * DISTANCE + 5])('is not lost to an element that is completed %i ms later', async (delay) => {
    await sim.run(far.queue.put(1, { id: 'doc' }));
    const job = await sim.run(near.queue.take());
    const editing = far.map.transaction((tx) => [tx.set('doc', 2), tx.put(far.queue, 2, { id: 'doc' })]);
    await sim.advance(delay);
    const [indexed] = await sim.run(near.map.transaction((tx) => [tx.get('doc'), tx.done(job)]));
    await sim.run(editing);
    expect(indexed ?? (await sim.run(near.queue.tryTake()))?.value).toBe(2);
  });

  it('is skipped if its id is taken while it completes a delivery that has an id', async () => {
    await sim.run(near.queue.put(1, { id: 'page' }));
    const job = await sim.run(far.queue.take());
    const crawling = far.map.transaction((tx) => [tx.put(far.queue, 2, { id: 'link' }), tx.done(job)], {
      timeout: 3000,
    });
    await sim.advance(2 * DISTANCE);
    await sim.run(Promise.all([near.queue.put(3, { id: 'link' }), crawling]));
    expect((await sim.run(near.queue.takeAll(9))).map(({ value }) => value)).toEqual([3]);
  });
});

describe('a key that a transaction has seen as expired', () => {
  it('is not revived by a renewal in flight', async () => {
    await sim.run(near.map.set('seat', 1, { ttl: 500 }));
    await sim.advance(490);
    const renewal = far.map.expire('seat', 60_000);
    await sim.advance(15);
    expect(await sim.run(Promise.all([near.map.transaction((tx) => tx.has('seat')), renewal]))).toEqual([false, false]);
  });

  it('counts as missing even if it cannot be deleted', async () => {
    for (const { map } of [near, far]) map.on('failed', () => {});
    await sim.run(near.map.set('seat', 1, { ttl: 100 }).then(() => near.session.create('/map/seat/child')));
    await sim.advance(200);
    expect(await sim.run(near.map.transaction((tx) => tx.has('seat')))).toBe(false);
  });
});

describe('a single consumer keeps the order', () => {
  const numbers = Array.from({ length: 20 }, (_, i) => i);
  beforeEach(() => sim.run(Promise.all(numbers.map((i) => far.queue.put(i, { id: `${i}` })))));

  it('if the element that it goes for is removed', async () => {
    const taken: number[] = [];
    for (let i = 0; i < 10; i++) {
      const taking = far.queue.take();
      await sim.advance(2 * DISTANCE);
      expect(await sim.run(near.queue.remove(`${2 * i}`))).toBe(true);
      taken.push((await sim.run(taking)).value);
    }
    expect(taken).toEqual(numbers.filter((i) => i % 2 === 1));
  });

  it('if a take times out while its claim is in flight', async () => {
    await expect(sim.run(far.queue.take({ timeout: 3 * DISTANCE }))).rejects.toMatchObject({
      code: 'OPERATION_TIMEOUT',
    });
    expect((await sim.run(far.queue.take())).value).toBe(0);
  });
});
