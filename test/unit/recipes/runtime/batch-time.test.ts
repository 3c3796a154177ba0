import { expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { decimal, SharedMap, SharedValue } from 'zab-ensemble/recipes';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import { replaced } from '../support/old-server.ts';
import { countCalls, numbered, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run } = bed;
const COUNT = 300;

/** A clock that a function advances by `ms` with each call of `work`, and the most calls in one turn of the event loop. */
function worker(ms: number): { clock: Clock; work: () => number; most: () => number } {
  const real = bed.sim.machine(1).clock;
  let [total, inTurn, most] = [0, 0, 0];
  const work = (): number => {
    if (inTurn++ === 0) real.defer(() => (inTurn = 0));
    most = Math.max(most, inTurn);
    total++;
    return 1;
  };
  return { clock: replaced(real, { now: () => real.now() + ms * total }), work, most: () => most };
}

type Burst = (session: Session, clock: Clock, work: () => number) => Promise<(i: string) => Promise<unknown>>;

const ofMap =
  (call: (map: SharedMap<number>, i: string, work: () => number) => Promise<unknown>): Burst =>
  async (session, clock, work) => {
    const map = await SharedMap.open(session, '/map', { codec: decimal, clock });
    return (i) => call(map, i, work);
  };

const ofValues =
  (pathOf: (i: string) => string): Burst =>
  async (session, clock, work) =>
  (i) =>
    new SharedValue(session, pathOf(i), { codec: decimal, initial: 0, clock }).update((n) => n + work());

const ONE_BATCH: [string, Burst][] = [
  ['transactions', ofMap((map, i, work) => map.transaction((tx) => tx.set(i, (tx.get('large') ?? 0) + work())))],
  ['updates of one key', ofMap((map, _, work) => map.update('key', (n = 0) => n + work()))],
  ['updates of one value', ofValues(() => '/value')],
];

it.each<[string, Burst]>([
  ...ONE_BATCH,
  ['transactions that only read', ofMap((map, _, work) => map.transaction((tx) => tx.get('large') ?? work()))],
  ['updates of many keys', ofMap((map, i, work) => map.update(i, work))],
  ['updates of many values', ofValues((i) => `/values/${i}`)],
  [
    'reads of a value',
    async (session, clock, work) => {
      const value = new SharedValue(session, '/read', { codec: { ...decimal, decode: work }, initial: 0, clock });
      return () => value.get();
    },
  ],
])('a burst of slow %s lets the event loop turn', async (_, prepare) => {
  const { clock, work, most } = worker(THRESHOLDS.recipeBatchTime / 10);
  const call = await run(prepare(await bed.open(), clock, work));
  await run(Promise.all(numbered(COUNT).map(call)));
  expect(most()).toBeLessThanOrEqual(20);
});

it.each(ONE_BATCH)('quick %s still share one transaction', async (_, prepare) => {
  const { clock, work } = worker(THRESHOLDS.recipeBatchTime / (2 * COUNT));
  const session = await bed.open();
  const call = await run(prepare(session, clock, work));
  await run(call('first'));
  const sent = countCalls(session, 'multi');
  await run(Promise.all(numbered(COUNT).map(call)));
  expect(sent()).toBe(1);
});

it('slow updates are each applied once, in order', async () => {
  const { clock, work } = worker(THRESHOLDS.recipeBatchTime / 3);
  for (const [, prepare] of ONE_BATCH.slice(1)) {
    const call = await run(prepare(await bed.open(), clock, work));
    expect(await run(Promise.all(numbered(20).map(call)))).toEqual(numbered(20).map((i) => Number(i) + 1));
  }
});

it('a backlog of slow updates holds up no other key', async () => {
  const { clock, work } = worker(THRESHOLDS.recipeBatchTime);
  const map = await run(SharedMap.open(await bed.open(), '/map', { codec: decimal, clock }));
  const slow = Promise.all(numbered(50).map(() => map.update('slow', (n = 0) => n + work())));
  await run(map.update('other', () => 1));
  expect(map.get('slow') ?? 0).toBeLessThan(10);
  await run(slow);
});
