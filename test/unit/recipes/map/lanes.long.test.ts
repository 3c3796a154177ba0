import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { int, Queue, SharedMap, SharedValue, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { replaced } from '../support/old-server.ts';
import { countCalls, numbered } from '../support/queue-bed.ts';

/* Which calls of a writer share a transaction, which wait for each other, and how many can be pending. */

let sim: Simulator;
beforeEach(async () => {
  sim = createSimulation({ seed: 1, maxEvents: 1e7 });
  await sim.start();
});
afterEach(() => sim.close());

const open = (source) => sim.run(SharedMap.open(source, '/map', { codec: int }));
const add = (map: SharedMap<number>, ...keys: string[]) =>
  map.transaction((tx) => keys.map((key) => [tx.set(key, (tx.get(key) ?? 0) + 1), tx.get(key)][1]));

describe('the transactions of a map', () => {
  it('wait for an earlier one only if it writes what they use', async () => {
    const session = await sim.openSession(1);
    let resume!: () => void;
    const resumed = new Promise<void>((resolve) => (resume = resolve));
    const multi = async (operations) => {
      if (operations.some(({ path }) => path === '/map/slow')) await resumed;
      return session.multi(operations);
    };
    const map = await open(replaced(session, { multi }));
    const first = add(map, 'slow');
    await sim.advance(50);
    const related = add(map, 'slow');
    expect(await sim.run(add(map, 'other'))).toEqual([1]);
    resume();
    expect(await sim.run(Promise.all([first, related]))).toEqual([[1], [2]]);
  });

  it('that overlap commit in call order', async () => {
    const map = await open(sim.node(1));
    const counts = new Map<string, number>();
    const [calls, expected] = [[], []];
    for (let i = 0; i < 300; i++) {
      const keys = [0, 1].map(() => `${sim.chance.between(0, 30)}`);
      expected.push(keys.map((key) => counts.set(key, (counts.get(key) ?? 0) + 1).get(key)));
      calls.push(add(map, ...keys));
      if (i % 3 === 0) await sim.advance(1);
    }
    expect(await sim.run(Promise.all(calls))).toEqual(expected);
  });

  it('complete their deliveries together', async () => {
    const session = await sim.openSession(1);
    const [map, queue] = [await open(session), new Queue(session, '/queue', { codec: text })];
    await sim.run(queue.putAll(numbered(51)).then(() => queue.run(() => map.set('1', 0))));
    const jobs = await sim.run(queue.takeAll(50));
    const multis = countCalls(session, 'multi');
    await sim.run(Promise.all(jobs.map((job) => map.transaction((tx) => [tx.set(job.value, 1), tx.done(job)]))));
    expect([multis(), map.size, (await sim.run(queue.counts())).entries]).toEqual([1, 50, 0]);
  });

  it('do not fail because one of them uses a map that is closed meanwhile', async () => {
    const map = await open(sim.node(1));
    const other = await sim.run(SharedMap.open(sim.node(1), '/other', { codec: int }));
    const calls = Promise.all([map.transaction((tx) => tx.in(other).set('k', 1)), add(map, 'k')]);
    await sim.advance(0.01);
    await other.close();
    expect(await sim.run(calls)).toEqual([undefined, [1]]);
  });

  it('that find their queue full share one sync', async () => {
    const session = await sim.openSession(1);
    const [map, queue] = [await open(session), new Queue(session, '/queue', { codec: text, limit: 1 })];
    await sim.run(queue.put('first'));
    const syncs = countCalls(session, 'sync');
    const calls = numbered(50).map((job) => map.transaction((tx) => tx.put(queue, job)).catch(({ code }) => code));
    expect([...new Set(await sim.run(Promise.all(calls))), syncs()]).toEqual(['QUOTA_EXCEEDED', 1]);
  });

  it('do not starve one of another instance that uses all their keys', async () => {
    const busy = await open(sim.node(sim.leader!));
    const wide = await open(sim.node(sim.servers.find((id) => id !== sim.leader)!));
    let isDone = false;
    const repeat = async (key: string): Promise<boolean> => {
      for (let i = 0; i < 200 && !isDone; i++) await add(busy, key);
      return isDone;
    };
    const loops = Promise.all(numbered(5).map(repeat));
    await sim.advance(50);
    await sim.run(add(wide, ...numbered(5)));
    isDone = true;
    expect(await sim.run(loops)).not.toContain(false);
  });
});

it.each([
  ['is pending', () => {}],
  ['was cancelled', (stop) => stop.abort()],
])('a second set of a key waits for the transaction of the first, which %s', async (_name, meanwhile) => {
  const session = await sim.openSession(1);
  let resume!: () => void;
  const delays = [new Promise<void>((resolve) => (resume = resolve))];
  const multi = async (operations) => Promise.resolve(delays.pop()).then(() => session.multi(operations));
  await sim.run((await open(session)).set('key', 0));
  const [map, stop] = [await open(replaced(session, { multi })), new AbortController()];
  const first = Promise.allSettled([map.set('key', 1, { signal: stop.signal }), map.set('neighbour', 1)]);
  await sim.until(() => delays.length === 0);
  meanwhile(stop);
  const second = map.set('key', 2);
  await sim.run(map.set('other', 1));
  resume();
  await sim.run(Promise.all([first, second]));
  expect(Object.fromEntries(map)).toEqual({ key: 2, neighbour: 1, other: 1 });
});

it.each([
  ['keeps its place if its result is ready after a pause of the process', 300, 'ab'],
  ['is passed by a later one if its function is still pending after such a pause', 900, 'ba'],
])('an async update %s', async (_name, ms, expected) => {
  const value = new SharedValue(sim.node(1).session, '/value', { codec: text, initial: '' });
  const slowly = (old: string) =>
    new Promise<string>((resolve) => {
      sim.machine(1).clock.setTimer(ms, () => resolve(`${old}a`));
      if (old === '') sim.pause(1, 500);
    });
  await sim.run(Promise.all([value.update(slowly), value.update((old) => `${old}b`)]));
  expect((await sim.run(value.get())).value).toBe(expected);
});

const VALUE = 'x'.repeat(2 ** 20 - 4096);

it.each(
  Object.entries({
    queue: (session) => (options) => new Queue(session, '/queue', { codec: text }).put(VALUE, options),
    value: (session) => (options) =>
      new SharedValue(session, '/value', { codec: text, initial: '' }).set(VALUE, options),
  }),
)('the pending writes of a %s are bounded across its objects', async (_name, writerOf) => {
  const [write, stop] = [writerOf(await sim.openSession(1)), new AbortController()];
  const calls = numbered(520).map(() =>
    write({ signal: stop.signal }).catch(({ code, outcome }) => `${code} ${outcome}`),
  );
  stop.abort();
  expect([...new Set(await sim.run(Promise.all(calls)))]).toEqual(['ABORTED not-done', 'OVERLOADED not-done']);
});
