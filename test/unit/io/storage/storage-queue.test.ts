import { expect, it } from 'vitest';
import { type Steps, step } from '../../../../src/io/storage/steps.ts';
import { type Log, StorageQueue } from '../../../../src/io/storage/storage-queue.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';
import type { LogEntry } from '../../../../src/zab/entry.ts';
import { eventually } from '../../../support/waiting.ts';

const clock = systemClock();
const log: Log = {
  idle: true,
  full: false,
  bytesSinceSnapshot: 0,
  append: () => null,
  roll: () => {},
  stop: (_error, done) => done(),
};

it('a call that changes the history cancels the jobs before it starts, and rejects new ones', async () => {
  const calls = new StorageQueue(clock, log, () => false);
  calls.isRecovered = true;
  const seen: string[] = [];
  const tell = (name: string) => (error: Error | null) => void seen.push(`${name} ends: ${error?.message ?? 'done'}`);
  const turn = (): Steps<void> => step((done) => clock.defer(() => done(null)));
  const read = function* (): Steps<void> {
    for (;;) yield* turn();
  };
  calls.job({ name: 'readLog', steps: read, done: tell('readLog') });
  await new Promise<void>((resolve) => {
    calls.queue({
      name: 'truncate',
      exclusive: 'the log is being truncated',
      *steps() {
        seen.push('truncate starts');
        calls.job({ name: 'purge', steps: turn, done: tell('purge') });
        yield* turn();
      },
      done: () => resolve(),
    });
  });
  expect(seen).toEqual([
    'readLog ends: the log is being truncated',
    'truncate starts',
    'purge ends: purge: the history is being recovered, truncated or replaced',
  ]);
});

it('only an accepted epoch is written concurrently with a configuration', async () => {
  const seen: string[] = [];
  const append = (): null => {
    seen.push('append');
    return null;
  };
  const calls = new StorageQueue(clock, { ...log, append }, () => false);
  calls.isRecovered = true;
  let finish = (): void => {};
  // Enough time for the next call to start, unless it is blocked.
  const finishLater = (turns: number): void =>
    void setImmediate(() => (turns === 0 ? finish() : finishLater(turns - 1)));
  const slow = (): Steps<void> =>
    step((done) => {
      seen.push('config begins');
      finish = () => done(null);
    });
  const at = (name: string) => (): Steps<void> =>
    step((done) => {
      seen.push(name);
      clock.defer(() => done(null));
    });
  const all = new Promise<void>((resolve) => {
    calls.queue({ name: 'keepConfig', isConcurrent: true, steps: slow, done: () => seen.push('config is kept') });
    calls.queue({ name: 'acceptedEpoch', overlaps: true, steps: at('accepted epoch'), done: () => finishLater(5) });
    calls.append([], () => {});
    calls.queue({ name: 'currentEpoch', steps: at('current epoch'), done: () => resolve() });
  });
  await all;
  expect(seen).toEqual(['config begins', 'accepted epoch', 'config is kept', 'append', 'current epoch']);
});

it('passes queued entries to the log in order, a part in each turn', async () => {
  const taken: LogEntry[] = [];
  const append = (entries: readonly LogEntry[]): null => {
    taken.push(...entries);
    return null;
  };
  const busy = { ...log, full: true, append };
  const calls = new StorageQueue(clock, busy, () => false);
  calls.isRecovered = true;
  const entries = sampleEntries(1, 1, 1000);
  for (const entry of entries) calls.append([entry], () => {});
  busy.full = false;
  calls.pump();
  expect(taken).toHaveLength(250);
  await eventually('all are taken', () => taken.length === 1000);
  expect(taken).toEqual(entries);
});
