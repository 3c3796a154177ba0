import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { mirrorTree, Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { NamedHeap } from '../../../../src/io/async/named-heap.ts';
import { Contents } from '../../../../src/recipes/map/contents.ts';
import { ElementBacklog } from '../../../../src/recipes/queues/element-backlog.ts';
import { TimeEstimate } from '../../../../src/recipes/runtime/time.ts';
import { ZnodeTable } from '../../../../src/tree/store/znode-table.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';
import { countCalls, numbered, QueueBed } from '../support/queue-bed.ts';

const HOUR = 3_600_000;
const COUNT = 500;
/** The items of a turn: its budget, what the previous one has left, and a first slice. */
const TURN = 5 * (2 + 2 + 1);

const bed = new QueueBed();
const { run, open, queueOf, namesIn } = bed;

beforeEach(() => void Object.assign(THRESHOLDS, { recipeSliceItems: 5, recipeSlices: 2 }));
afterEach(() => {
  resetThresholds();
  vi.restoreAllMocks();
});

/** Counts the calls of a method from now on: all of them, and the most in one turn. */
function callsOf<T extends object>(owner: T, method: keyof T): { total: number; most: number } {
  const original = owner[method] as (...args: unknown[]) => unknown;
  const calls = { total: 0, most: 0 };
  let inTurn = 0;
  vi.spyOn(owner as Record<string, typeof original>, method as string).mockImplementation(function (this: T, ...args) {
    if (inTurn++ === 0) bed.sim.machine(1).clock.defer(() => (inTurn = 0));
    calls.total++;
    calls.most = Math.max(calls.most, inTurn);
    return original.apply(this, args);
  });
  return calls;
}

function expectSliced({ total, most }: ReturnType<typeof callsOf>, least = COUNT, limit = TURN): void {
  expect(total).toBeGreaterThanOrEqual(least);
  expect(most).toBeLessThanOrEqual(limit);
}

const openMap = () => run(SharedMap.open(bed.sim.node(1), '/map', { codec: text }));
const fill = (map: SharedMap<string>, ttl: number) =>
  run(Promise.all(numbered(COUNT).map((key) => map.set(key, '', { ttl }))));

it.each([0, HOUR])('a queue loads its elements with a delay of %i in slices', async (delay) => {
  const queue = queueOf(await open());
  await run(queue.putAll(numbered(COUNT), { delay }));
  const added = callsOf(NamedHeap.prototype, 'add');
  await run(queue.tryTake());
  expectSliced(added);
});

it('a queue reschedules in slices after a step', async () => {
  const queue = queueOf(await open());
  await run(queue.putAll(numbered(COUNT), { delay: HOUR }).then(() => queue.tryTake()));
  const added = callsOf(NamedHeap.prototype, 'add');
  bed.sim.machine(1).jumpWall(HOUR / 2);
  await run(queue.tryTake());
  expectSliced(added);
});

it('many queues start and wake in slices, and share their readings of the time', async () => {
  const [producer, session] = [await open(), await open()];
  for (const i of numbered(60)) await run(new Queue(producer, `/${i}`, { codec: text }).put('', { delay: HOUR }));
  const [searches, readings] = [callsOf(ElementBacklog.prototype, 'first'), callsOf(TimeEstimate.prototype, 'read')];
  const taking = Promise.all(numbered(60).map((i) => new Queue(session, `/${i}`, { codec: text }).take()));
  await bed.sim.advance(5000);
  expect(readings.total).toBe(1);
  bed.sim.machine(1).jumpWall(2 * HOUR);
  await run(taking);
  expectSliced(searches, 180, 4);
  expect(readings.total).toBeLessThan(6);
});

it.each([0, 3])('due elements move together and in order, with an id for one in %i', async (every) => {
  const [producer, session] = [queueOf(await open()), await open()];
  const idOf = (value: string) => (Number(value) % every === 0 ? value : undefined);
  for (const value of numbered(90)) await run(producer.put(value, { delay: 1000, id: idOf(value) }));
  await bed.sim.advance(2000);
  const transactions = countCalls(session, 'multi');
  const taken = await run(queueOf(session).takeAll(90));
  expect(taken.map(({ value, callerId }) => [value, callerId])).toEqual(numbered(90).map((i) => [i, idOf(i)]));
  expect(transactions()).toBeLessThan(15);
});

it.each(['data', 'ids'])('due elements move although their %s do not fit in one request', async (large) => {
  const queue = queueOf(await open());
  for (const value of numbered(20).map((i) => i.padEnd(60_000, 'x')))
    await run(large === 'data' ? queue.put(value, { delay: 1000 }) : queue.put('', { delay: 1000, id: value }));
  await bed.sim.advance(2000);
  await run(queue.take());
  expect(namesIn('entries')).toHaveLength(20);
});

it('a map loads in slices', async () => {
  await fill(await openMap(), HOUR);
  const read = callsOf(Contents.prototype, 'collect');
  await openMap();
  expectSliced(read);
});

it('a map moves renewed deadlines in slices', async () => {
  const map = await openMap();
  await fill(map, 5000);
  await fill(map, HOUR);
  const moved = callsOf(NamedHeap.prototype, 'add');
  await bed.sim.advance(6000);
  expectSliced(moved);
  expect(map.size).toBe(COUNT);
});

it('the size of a map visits no expired key', async () => {
  const map = await openMap();
  await fill(map, 5000);
  await run(Promise.all([map.set('0', ''), map.expire('1', HOUR), map.delete('2')]));
  await run(map.close());
  await bed.sim.advance(6000);
  const judged = callsOf(TimeEstimate.prototype, 'graceOf');
  expect(map.size).toBe(2);
  expect(judged.total).toBeLessThan(TURN);
});

it('a mirror applies only the differences after it has read everything again', async () => {
  const map = await openMap();
  await fill(map, Number.POSITIVE_INFINITY);
  const client = bed.sim.client('reader');
  const mirror = mirrorTree(await run(client.connect({ timeout: 20_000 })), '/map');
  await run(mirror.ready());
  bed.sim.isolate(client.id);
  await run(map.set('0', 'new'));
  await bed.sim.until(() => !mirror.isCurrent);
  const stored = callsOf(ZnodeTable.prototype, 'setStat');
  bed.sim.heal();
  await run(mirror.ready());
  expect(mirror.getData('/map/0')?.text()).toBe('new');
  expectSliced(stored, 1);
});
