import { afterEach, expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { LogStream } from '../../../../src/server/replica/log-stream.ts';
import { LogEntry } from '../../../../src/zab/entry.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';

afterEach(resetThresholds);

/** A stream after the first of these entries of 1,000 bytes, in pieces of two. */
function scanned(counters: number[], maxMemory = Infinity) {
  THRESHOLDS.logPieceBytes = 2000;
  const log = counters.map((counter) => new LogEntry(makeZxid(1, counter), new Uint8Array(1000)));
  const readLog = (after, upTo, _maxBytes, sink, done) => {
    if (!log.some(({ zxid }) => zxid.equals(after))) return done(new Error('purged'));
    log.filter(({ zxid }) => zxid.gt(after) && zxid.lte(upTo)).every(sink);
    done(null);
  };
  const stream = new LogStream({ readLog }, log[0].zxid, () => {});
  const errors: string[] = [];
  const done = (error) => error && errors.push(error.message);
  stream.scan(log.at(-1)!.zxid, { memory: maxMemory, bytes: Infinity }, done);
  const entries = stream[Symbol.iterator]();
  const take = (count: number) =>
    Array.from({ length: count }, () => entries.next()).map(({ done, value }) =>
      done ? 'end' : (value?.zxid.low ?? null),
    );
  return { log, stream, errors, take, refill: () => stream.refill(done) };
}

test('holds one piece, and reads the next only when that has been taken', () => {
  const { stream, take, refill, errors } = scanned([1, 2, 3, 4, 5, 6]);
  expect([stream.first?.zxid.low, stream.last.low]).toEqual([2, 6]);
  refill();
  refill();
  expect(take(4)).toEqual([2, 3, null, null]);
  refill();
  expect(take(3)).toEqual([4, 5, null]);
  refill();
  expect(take(2)).toEqual([6, 'end']);
  expect(errors).toEqual([]);
});

test('the scan stops at a gap beyond the first piece, and at what the learner could not hold', () => {
  expect(scanned([1, 2, 3, 4, 5, 7]).stream.last.low).toBe(5);
  expect(scanned([1, 2, 3, 4, 5, 6], 4000).stream.last.low).toBe(4);
});

test.each([
  ['purged', 0, 4],
  ['the log ends at 0x100000003', 3, 1],
])('a log that has changed since the scan fails instead of leaving a gap: %s', (message, from, count) => {
  const { log, take, refill, errors } = scanned([1, 2, 3, 4, 5, 6]);
  refill();
  take(3);
  log.splice(from, count);
  refill();
  expect([errors, take(1)]).toEqual([[message], [null]]);
});
