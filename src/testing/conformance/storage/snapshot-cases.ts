import type Long from 'long';
import { formatZxid, ZXID_NONE, makeZxid as z, zxidEquals } from '../../../base/model/zxid.ts';
import { check, fails, skip } from '../conformance.ts';
import { type Cases, settled } from './bench.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleEntries, sampleEntry, shown } from './samples.ts';

/** Saving, installing and purging snapshots. */
export const SNAPSHOT_CASES: Cases = {
  async 'truncation can go back to nothing, and to the snapshot'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 5));
    await bench.calls.truncate(ZXID_NONE);
    await bench.calls.append(...sampleEntries(1, 1, 3, 'b'));
    equal((await (await bench.restart()).recover()).entries, shown(1, 1, 3, 'b'), 'entries');
    await bench.calls.installSnapshot(new SampleSource(z(2, 4)));
    await bench.calls.append(...sampleEntries(2, 5, 9));
    await fails(bench.calls.truncate(z(2, 3)), 'a truncation to before the snapshot');
    await fails(bench.calls.truncate(ZXID_NONE), 'a truncation of a replaced log to nothing');
    await bench.calls.truncate(z(2, 4));
    const found = await (await bench.restart()).recover();
    equal([found.snapshot, found.entries], ['0x200000004 with 10 znodes', []], 'history');
  },

  async 'truncation removes later snapshots'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 10));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 5)));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 9)));
    await bench.calls.truncate(z(1, 7));
    const found = await (await bench.restart()).recover();
    equal([found.snapshot, found.entries], ['0x100000005 with 10 znodes', shown(1, 6, 7)], 'history');
  },

  async 'an installed snapshot replaces the history'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 10));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 8)));
    const source = new SampleSource(z(1, 6), 3000, 200);
    await bench.calls.installSnapshot(source);
    check(source.closed > 0, 'the source was not closed');
    equal(bench.storage.logBytesSinceSnapshot, 0, 'log bytes');
    await fails(bench.calls.append(sampleEntry(1, 11)), 'continuing the old history');
    await bench.calls.append(...sampleEntries(1, 7, 8, 'new'));
    await fails(bench.calls.readLog(z(1, 3), z(1, 5)), 'reading the old log');
    const found = await (await bench.restart()).recover();
    equal([found.snapshot, found.entries], ['0x100000006 with 3000 znodes', shown(1, 7, 8, 'new')], 'history');
  },

  async 'a saved snapshot coexists with the log'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 10));
    const source = new SampleSource(z(1, 10), 2000);
    const saved = bench.calls.saveSnapshot(source);
    const second = new SampleSource(z(1, 10), 2000);
    // A store can reject a second, concurrent snapshot, or save it too.
    await settled(bench.calls.saveSnapshot(second));
    const meanwhile = sampleEntries(1, 11, 40).map((entry) => bench.calls.append(entry));
    await Promise.all([saved, ...meanwhile]);
    check(source.closed > 0 && second.closed > 0, 'a source was not closed');
    equal(await bench.calls.readLog(z(1, 2), z(1, 12)), shown(1, 3, 12), 'the log across the snapshot');
    const found = await (await bench.restart()).recover();
    equal([found.snapshot, found.entries], ['0x10000000a with 2000 znodes', shown(1, 11, 40)], 'history');
    check(zxidEquals(found.snapshotZxid, z(1, 10)), 'snapshot zxid');
  },

  async 'a snapshot at the very start of an epoch is accepted'(bench) {
    await bench.calls.recover();
    await bench.calls.setAcceptedEpoch(2);
    await bench.calls.append(...sampleEntries(1, 1, 3));
    await bench.calls.saveSnapshot(new SampleSource(z(2, 0)));
    await bench.calls.append(...sampleEntries(2, 1, 2));
    const found = await (await bench.restart()).recover();
    equal([found.snapshot, found.entries], ['0x200000000 with 10 znodes', shown(2, 1, 2)], 'history');
  },

  async 'purge keeps the newest snapshots and what they need'(bench) {
    await bench.calls.recover();
    for (let i = 0; i < 5; i++) {
      await bench.calls.append(...sampleEntries(1, i * 10 + 1, i * 10 + 10));
      await bench.calls.saveSnapshot(new SampleSource(z(1, i * 10 + 8)));
    }
    await fails(bench.calls.purge(0), 'keeping no snapshot');
    await fails(bench.calls.purge(-1), 'keeping a negative number of snapshots');
    await bench.calls.purge(2);
    equal(await bench.calls.readLog(z(1, 38), z(1, 40)), shown(1, 39, 40), 'the log after the oldest snapshot kept');
    await fails(bench.calls.readLog(z(1, 2), z(1, 40)), 'reading what was purged');
    await bench.calls.append(sampleEntry(1, 51));
    const found = await (await bench.restart()).recover();
    equal([found.snapshot, found.entries], ['0x100000030 with 10 znodes', shown(1, 49, 51)], 'history');
    await bench.calls.truncate(z(1, 45));
    equal((await bench.calls.recover()).snapshot, '0x100000026 with 10 znodes', 'the older snapshot');
    for (const zxid of [z(1, 37), z(1, 28), ZXID_NONE])
      await fails(bench.calls.truncate(zxid), `a truncation to ${formatZxid(zxid)}, before the oldest snapshot kept,`);
  },

  async 'without mayPurge a store deletes nothing by itself'(bench) {
    await bench.calls.recover();
    for (let counter = 1; counter <= 12; counter++) {
      await bench.calls.append(sampleEntry(1, counter));
      await bench.calls.saveSnapshot(new SampleSource(z(1, counter)));
    }
    const calls = await bench.restart();
    await calls.recover();
    equal(await calls.readLog(z(1, 1), z(2, 0)), shown(1, 2, 12), 'the log');
    await calls.truncate(z(1, 1));
    equal((await calls.recover()).snapshotZxid, z(1, 1), 'the oldest snapshot');
  },

  async 'the log since the last snapshot is counted'(bench) {
    await bench.calls.recover();
    equal(bench.storage.logBytesSinceSnapshot, 0, 'at first');
    await bench.calls.append(...sampleEntries(1, 1, 10));
    const ten = bench.storage.logBytesSinceSnapshot;
    check(ten >= 10 * sampleEntry(1, 1).bytes.length, `logBytesSinceSnapshot is ${ten}, less than was appended`);
    await fails(bench.calls.append(sampleEntry(1, 11), sampleEntry(1, 13)), 'an append with a gap');
    equal(bench.storage.logBytesSinceSnapshot, ten, 'after a rejected append');
    await bench.restart();
    await bench.calls.recover();
    equal(bench.storage.logBytesSinceSnapshot, ten, 'after a restart');
    const saved = bench.calls.saveSnapshot(new SampleSource(z(1, 10)));
    equal(bench.storage.logBytesSinceSnapshot, 0, 'after a snapshot has begun');
    await Promise.all([saved, bench.calls.append(...sampleEntries(1, 11, 12))]);
    await bench.calls.append(sampleEntry(1, 13));
    for (const when of ['after a snapshot', 'after a recovery', 'after a second recovery']) {
      const three = bench.storage.logBytesSinceSnapshot;
      check(
        three >= 3 * sampleEntry(1, 1).bytes.length && three < ten / 2,
        `${when}, three entries count as ${three} bytes, and ten as ${ten}`,
      );
      await bench.calls.recover();
    }
  },

  async 'a source that throws leaves the history as it was'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 3));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 2)));
    const broken = (): never => {
      throw new Error('the tree is gone');
    };
    for (const method of ['installSnapshot', 'saveSnapshot'] as const) {
      let batches = 0;
      for (const source of [
        new SampleSource(z(1, 3), 20, 10, broken),
        new SampleSource(z(1, 2), 20, 10, () => batches++ > 0 && broken()),
        Object.assign(new SampleSource(z(1, 3), 20), { digest: broken }),
      ]) {
        await fails(bench.calls[method](source), `${method} of a source that throws`);
        check(source.closed > 0, `${method} has not closed a source that threw`);
      }
    }
    await bench.calls.append(sampleEntry(1, 4));
    equal(
      await (await bench.restart()).recover(),
      { snapshot: '0x100000002 with 10 znodes', entries: shown(1, 3, 4) },
      'the history',
    );
    await bench.calls.saveSnapshot(new SampleSource(z(1, 3), 5));
    equal(
      (await bench.calls.recover()).snapshot,
      '0x100000003 with 5 znodes',
      'a snapshot at the zxid of a failed one',
    );
  },

  async 'a source is closed before the callback'({ calls }) {
    await calls.recover();
    for (const method of ['installSnapshot', 'saveSnapshot'] as const) {
      const source = new SampleSource(z(1, 1));
      const closed = await calls.call<number>(method, (done) =>
        calls.storage[method](source, (error) => done(error, source.closed)),
      );
      check(closed > 0, `${method} called its callback before it closed its source`);
    }
  },

  async 'the newest snapshot is the one with the highest zxid'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 20));
    for (const counter of [16, 9]) await bench.calls.saveSnapshot(new SampleSource(z(1, counter)));
    const expected = { snapshotZxid: z(1, 16), lastZxid: z(1, 20), entries: shown(1, 17, 20) };
    equal(await (await bench.restart()).recover(), expected, 'the history');
    await bench.calls.purge(1);
    equal(await bench.calls.recover(), expected, 'the history after a purge');
  },

  async 'a snapshot can be at zero, and after the last entry'(bench) {
    await bench.calls.recover();
    await bench.calls.saveSnapshot(new SampleSource(ZXID_NONE));
    equal((await (await bench.restart()).recover()).snapshot, '0x0 with 10 znodes', 'the snapshot at zero');
    await bench.calls.append(...sampleEntries(1, 1, 3));
    await bench.calls.saveSnapshot(new SampleSource(z(2, 0)));
    equal(await (await bench.restart()).recover(), { lastZxid: z(2, 0), currentEpoch: 2, entries: [] }, 'the history');
    await fails(bench.calls.append(sampleEntry(1, 4)), 'an append before the snapshot');
    await bench.calls.append(sampleEntry(2, 1));
    await bench.calls.truncate(z(2, 0));
    equal((await bench.calls.recover()).lastZxid, z(2, 0), 'lastZxid after a truncation to the snapshot');
  },

  async 'an installed snapshot leaves nothing older behind'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 5));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 2)));
    await bench.calls.installSnapshot(new SampleSource(z(1, 5)));
    await bench.calls.append(sampleEntry(1, 6));
    await (await bench.restart()).recover();
    await fails(bench.calls.readLog(z(1, 5), z(1, 6)), 'reading after a snapshot without orSnapshot');
    await fails(bench.calls.truncate(z(1, 2)), 'a truncation to a replaced snapshot');
    await fails(bench.calls.truncate(ZXID_NONE), 'a truncation of a replaced log to nothing');
  },

  async 'with orSnapshot, readLog can start after a snapshot'({ calls }) {
    await calls.recover();
    await calls.installSnapshot(new SampleSource(z(1, 5)));
    await calls.append(...sampleEntries(2, 1, 3));
    const read = (after: Long): Promise<string[]> => calls.readLog(after, z(2, 3), 1e9, Infinity, true);
    equal(await read(z(2, 1)), shown(2, 2, 3), 'the log after an entry');
    for (const counter of [4, 6]) await fails(read(z(1, counter)), 'reading after neither an entry nor a snapshot');
    const entries = await read(z(1, 5)).catch(() => skip('the storage ignores orSnapshot'));
    equal(entries, shown(2, 1, 3), 'the log after the snapshot');
  },

  async 'purge deletes nothing without a snapshot, and no snapshot if there are too few'({ calls }) {
    await calls.recover();
    await calls.append(...sampleEntries(1, 1, 9));
    await calls.purge(1);
    equal((await calls.recover()).entries, shown(1, 1, 9), 'entries');
    await calls.truncate(z(1, 8));
    for (const counter of [3, 6]) await calls.saveSnapshot(new SampleSource(z(1, counter)));
    await calls.purge(3);
    await calls.truncate(z(1, 5));
    equal(await calls.recover(), { snapshotZxid: z(1, 3), entries: shown(1, 4, 5) }, 'the history');
  },

  async 'a truncation can remove the only snapshot if the log is complete'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 9));
    await bench.calls.saveSnapshot(new SampleSource(z(1, 6)));
    await bench.calls.truncate(z(1, 4));
    equal(await (await bench.restart()).recover(), { snapshot: 'none', entries: shown(1, 1, 4) }, 'the history');
  },
};
