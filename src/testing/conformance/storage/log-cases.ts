import Long from 'long';
import { ZXID_NONE, makeZxid as z, zxidEquals } from '../../../base/model/zxid.ts';
import type { LogEntry } from '../../../zab/entry.ts';
import { check, fails } from '../conformance.ts';
import { type Bench, type Cases, failsWith, settled } from './bench.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleEntries, sampleEntry, shown } from './samples.ts';
import { KeepingSink } from './sinks.ts';

/** Writes ten entries and a snapshot at the fifth, damages one entry, and opens the store again. */
async function damage(bench: Bench, zxid: Long): Promise<void> {
  bench.needsHarness('damageEntry');
  const { calls } = bench;
  await calls.recover();
  await calls.setAcceptedEpoch(2);
  await calls.append(...sampleEntries(1, 1, 5));
  await calls.saveSnapshot(new SampleSource(z(1, 5)));
  for (const entry of sampleEntries(1, 6, 10)) await calls.append(entry);
  await calls.close();
  await bench.harness.damageEntry?.(zxid);
  await bench.restart();
}

/** Appending, reading and truncating the log. */
export const LOG_CASES: Cases = {
  async 'an empty store has an empty history'({ calls }) {
    const found = await calls.recover();
    equal(
      found,
      { lastZxid: ZXID_NONE, acceptedEpoch: 0, currentEpoch: 0, snapshot: 'none', entries: [] },
      'an empty store',
    );
    check(
      found.whenEmpty === undefined || found.whenEmpty === 'vote',
      `whenEmpty of a new store is ${found.whenEmpty}`,
    );
  },

  async 'entries are recovered after a restart, in order and unchanged'(bench) {
    await bench.calls.recover();
    await Promise.all(sampleEntries(1, 1, 50).map((entry) => bench.calls.append(entry)));
    await bench.calls.append(...sampleEntries(1, 51, 60), ...sampleEntries(3, 1, 2));
    const found = await (await bench.restart()).recover();
    equal(found.entries, [...shown(1, 1, 60), ...shown(3, 1, 2)], 'entries');
    check(zxidEquals(found.lastZxid, z(3, 2)), 'last zxid');
    await bench.calls.append(sampleEntry(3, 3));
    equal((await (await bench.restart()).recover()).entries.length, 63, 'entries after the second restart');
  },

  async 'callbacks of appends come in order, with all earlier entries readable'({ calls }) {
    await calls.recover();
    const order: number[] = [];
    const all = sampleEntries(1, 1, 30).map((entry, i) => calls.append(entry).then(() => order.push(i + 1)));
    void settled(Promise.all(all));
    await all[9];
    equal(await calls.readLog(z(1, 1), z(1, 10)), shown(1, 2, 10), 'entries that were reported durable');
    await Promise.all(all);
    equal(
      order,
      all.map((_, i) => i + 1),
      'order of callbacks',
    );
  },

  async 'an entry that leaves a gap or goes backwards is rejected, and later appends still work'({ calls }) {
    await calls.recover();
    await fails(calls.append(sampleEntry(1, 2)), 'starting at 2');
    await calls.append(sampleEntry(1, 1));
    for (const [epoch, counter] of [
      [1, 3],
      [1, 1],
      [2, 2],
      [0, 2],
      [2, 0],
    ]) {
      await fails(calls.append(sampleEntry(epoch, counter)), `${epoch}.${counter} after 1.1`);
    }
    await fails(calls.append(sampleEntry(1, 2), sampleEntry(1, 4)), 'a call with a gap inside');
    await calls.append(sampleEntry(1, 2));
    await calls.append(sampleEntry(5, 1));
    await fails(calls.append(sampleEntry(4, 1)), 'an earlier epoch');
    const racing = ['', 'again'].map((mark) => settled(calls.append(sampleEntry(5, 2, mark))));
    equal(await Promise.all(racing), [true, false], 'the success of two appends in flight with one zxid');
    equal((await calls.recover()).entries, [...shown(1, 1, 2), ...shown(5, 1, 2)], 'entries');
  },

  async 'an empty append completes when everything before it is durable'(bench) {
    await bench.calls.recover();
    const order: string[] = [];
    const first = bench.calls.append(...sampleEntries(1, 1, 100)).then(() => order.push('entries'));
    await bench.calls.append().then(() => order.push('nothing'));
    await first;
    equal(order, ['entries', 'nothing'], 'order');
    equal((await (await bench.restart()).recover()).entries.length, 100, 'entries');
  },

  async 'truncation removes every later entry permanently'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 20));
    await bench.restart();
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(2, 1, 5));
    await fails(bench.calls.truncate(z(1, 21)), 'a truncation to an unknown zxid');
    await fails(bench.calls.truncate(z(2, 0)), 'a truncation to the start of an epoch');
    equal((await bench.calls.recover()).entries.length, 25, 'entries after a truncation that failed');
    await bench.calls.truncate(z(2, 5));
    await bench.calls.truncate(z(1, 7));
    equal((await bench.calls.recover()).entries, shown(1, 1, 7), 'entries immediately afterwards');
    await fails(bench.calls.readLog(z(1, 8), z(1, 9)), 'reading from a removed entry');
    await bench.calls.append(sampleEntry(1, 8, 'new'));
    equal(
      (await (await bench.restart()).recover()).entries,
      [...shown(1, 1, 7), ...shown(1, 8, 8, 'new')],
      'entries after a restart',
    );
  },

  async 'readLog returns exactly the requested range, or an error'({ calls }) {
    await calls.recover();
    await calls.append(...sampleEntries(1, 1, 30), ...sampleEntries(2, 1, 30));
    equal(await calls.readLog(z(1, 28), z(2, 2)), [...shown(1, 29, 30), ...shown(2, 1, 2)], 'across an epoch');
    equal(await calls.readLog(z(2, 29), z(7, 1)), shown(2, 30, 30), 'beyond the end');
    equal(await calls.readLog(z(2, 30), z(2, 30)), [], 'nothing');
    equal((await calls.readLog(z(1, 1), z(2, 30), 1e9, 5)).length, 5, 'a sink that stops');
    await fails(calls.readLog(z(1, 31), z(2, 3)), 'reading after an entry that does not exist');
    await fails(calls.readLog(z(2, 31), z(2, 33)), 'reading after an entry that does not exist yet');
    await fails(calls.readLog(z(2, 0), z(2, 3)), 'reading after the start of an epoch, which is not an entry');
    await fails(calls.readLog(z(1, 1), z(2, 30), 500), 'more than the limit of bytes');
    await fails(calls.readLog(ZXID_NONE, z(1, 3)), 'reading after zero, which is not an entry');
    await fails(calls.readLog(z(1, 31), z(1, 31)), 'an empty range after an entry that does not exist');
    equal(await calls.readLog(z(1, 5), z(1, 5)), [], 'an empty range inside the log');
    equal(await calls.readLog(z(1, 28), z(2, 0)), shown(1, 29, 30), 'up to a zxid between two entries');
    equal(await calls.readLog(z(2, 28), Long.MAX_UNSIGNED_VALUE, Infinity), shown(2, 29, 30), 'without limits');
    const three = 3 * sampleEntry(1, 1).bytes.length;
    await fails(calls.readLog(z(1, 1), z(1, 4), three - 1), 'one byte more than the limit');
    equal(await calls.readLog(z(1, 1), z(1, 4), three), shown(1, 2, 4), 'exactly the limit of bytes');
  },

  async 'every delivered entry is a new object'({ calls }) {
    await calls.recover();
    const appended = sampleEntries(1, 1, 3);
    await calls.append(...appended);
    const seen = [...appended];
    const entry = (delivered: LogEntry): boolean => seen.push(delivered) > 0;
    for (let i = 0; i < 2; i++) {
      await calls.call('readLog', (done) => calls.storage.readLog(z(1, 1), z(1, 3), 1e9, entry, done));
      await calls.recoverInto(Object.assign(new KeepingSink(), { entry }));
    }
    check(new Set(seen).size === seen.length, 'recover or readLog passed a LogEntry that was already in use');
  },

  async 'a damaged entry in the history is reported as corruption'(bench) {
    await damage(bench, z(1, 8));
    await failsWith('CORRUPT', bench.calls.recover(), 'the recovery');
    await fails(bench.calls.append(), 'an append after a failed recovery');
    await failsWith('CORRUPT', bench.calls.recover(), 'a second recovery');
    await failsWith('CORRUPT', (await bench.restart()).recover(), 'a recovery after a restart');
  },

  async 'a damaged history can be quarantined'(bench) {
    bench.needs('quarantine');
    await damage(bench, z(1, 6));
    await failsWith('CORRUPT', bench.calls.recover(), 'a recovery without the first entry after the snapshot');
    await bench.calls.quarantine('corrupt');
    equal(await bench.calls.recover(), { lastZxid: ZXID_NONE, acceptedEpoch: 2, whenEmpty: 'wait' }, 'the recovery');
  },

  async 'readLog does not pass over a damaged entry'(bench) {
    await damage(bench, z(1, 3));
    // The entry precedes the snapshot, so a recovery is free to notice the damage or not.
    await settled(bench.calls.recover());
    await fails(bench.calls.readLog(z(1, 1), z(1, 5)), 'reading a range with a gap');
  },
};
