import { expect, test } from 'vitest';
import { thorough } from '../support/thorough.ts';
import { CALLS } from './trip-calls.ts';
import { countTrips, type Place } from './trip-counts.ts';

/* The messages and disk syncs that each call waits for. docs/reference/benchmarks.md has the same counts. */

const ONE_WRITE = ['2 + 1', '2 + 1', '4 + 1'];
const TWO_WRITES = ['4 + 2', '4 + 2', '8 + 2'];
const SYNC = ['2 + 0', '2 + 0', '4 + 0'];

/** At the leader, at a follower, at an observer or a follower of five, and over `connect`. */
const COUNTS: Record<string, readonly string[]> = {
  'session.setData': [...ONE_WRITE, '4 + 1'],
  'session.set of a new path': [...ONE_WRITE, '14 + 3'],
  'session.call': [...ONE_WRITE, '4 + 1'],
  'session.sync': [...SYNC, '4 + 0'],
  'session.sync beside writes': [...SYNC, '4 + 0'],
  'map.set': [...ONE_WRITE, '4 + 1'],
  'map.update': [...ONE_WRITE, '6 + 1'],
  'map.increment with ttl': [...ONE_WRITE, '6 + 1'],
  'map.transaction': [...ONE_WRITE, '8 + 1'],
  'map.sync': [...SYNC, '4 + 0'],
  'map.when that holds': [...SYNC, '4 + 0'],
  'Counter.add': [...ONE_WRITE, '6 + 1'],
  'SharedValue.update': [...ONE_WRITE, '6 + 1'],
  'CountdownLatch.countDown': [...ONE_WRITE, '6 + 1'],
  'Barrier.set': [...ONE_WRITE, '4 + 1'],
  'topic.publish': [...ONE_WRITE, '4 + 1'],
  'tx.publish': [...ONE_WRITE, '8 + 1'],
  'a message, from its publish elsewhere': ['3 + 1', '2 + 1', '4 + 1', '3 + 1'],
  'a free lock, until held': [...ONE_WRITE, '6 + 1'],
  'a free lock, run': [...TWO_WRITES, '10 + 2'],
  'a lock, from its release elsewhere': ['3 + 1', '2 + 1', '4 + 1', '5 + 1'],
  'a free read lock, until held': [...ONE_WRITE, '4 + 1'],
  'two free locks, until held': [...TWO_WRITES, '12 + 2'],
  'a free leadership, until held': [...ONE_WRITE, '4 + 1'],
  'a free permit, until held': [...ONE_WRITE, '6 + 1'],
  'a permit, from its release elsewhere': ['5 + 2', '4 + 2', '8 + 2', '9 + 2'],
  'queue.put': [...ONE_WRITE, '4 + 1'],
  'queue.put with an id': [...TWO_WRITES, '14 + 2'],
  'queue.take': ['4 + 1', '4 + 1', '8 + 1', '12 + 1'],
  'queue.inspect': [...SYNC, '10 + 0'],
  'queue.runNow': [...ONE_WRITE, '12 + 1'],
  'queue.setAside': [...TWO_WRITES, '16 + 2'],
  'a job, from its put elsewhere to its start': ['5 + 2', '4 + 2', '8 + 2', '15 + 2'],
  'a job, from the end of the one before it': [...ONE_WRITE, '14 + 2'],
  'a job, from the end of the one before it in its key': [...ONE_WRITE, '8 + 1'],
  'the same with one slot': [...ONE_WRITE, '8 + 1'],
  'the same after done()': [...ONE_WRITE, '8 + 1'],
};

const count = (name: string, place: Place): Promise<string> =>
  countTrips(CALLS[name], place).then(({ messages, syncs }) => `${messages} + ${syncs}`);

test('every call has its counts', () => {
  expect(Object.keys(COUNTS)).toEqual(Object.keys(CALLS));
});

test.each(Object.keys(COUNTS))('the count of %s at a follower after a silence', async (name) => {
  expect(await count(name, 'follower after 15 s of silence')).toBe(COUNTS[name][1]);
});

test.each(['map.set', 'a free permit, until held'])('the count of %s over connect', async (name) => {
  expect(await count(name, 'connect to a follower')).toBe(COUNTS[name][3]);
});

thorough(test.each(Object.keys(COUNTS)))('the counts of %s in the other places', async (name) => {
  const [leader, follower, distant, remote] = COUNTS[name];
  const expected: Partial<Record<Place, string>> = {
    leader,
    follower,
    observer: distant,
    'follower of five': distant,
    'connect to a follower': remote,
  };
  for (const [place, counts] of Object.entries(expected)) expect(await count(name, place as Place), place).toBe(counts);
});
