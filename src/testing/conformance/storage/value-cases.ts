import type Long from 'long';
import { makeZxid as z } from '../../../base/model/zxid.ts';
import type { DiskUsage } from '../../../seams/storage.ts';
import { check, fails, skip } from '../conformance.ts';
import { awkwardEntries, awkwardSnapshot, StrictSource } from './awkward.ts';
import type { Bench, Cases } from './bench.ts';
import { equal } from './equal.ts';
import { SampleSource, sampleEntries, sampleEntry, sampleNode, showEntry, shown } from './samples.ts';
import { KeepingSink, type Snapshot } from './sinks.ts';

/** More rows than the usual page of a query holds. */
const MANY = 10_050;
const LATE_EPOCH = 0x8765_4321;

const isCount = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;

/** A snapshot with only a root: no session, no ACL and no digest. */
const bareSnapshot = (zxid: Long): Snapshot => ({
  zxid,
  head: { sessions: [], acls: [] },
  nodes: [sampleNode(0, zxid, 1)],
  digest: null,
});

async function roundTrip(bench: Bench, method: 'saveSnapshot' | 'installSnapshot', snapshot: Snapshot): Promise<void> {
  await bench.calls[method](new StrictSource(snapshot));
  const sink = new KeepingSink();
  const found = await (await bench.restart()).recoverInto(sink);
  sink.verify(snapshot);
  equal(found.snapshotZxid, snapshot.zxid, 'snapshotZxid');
}

/** Every value comes back as it was stored. */
export const VALUE_CASES: Cases = {
  async 'zxids and epochs are unsigned'(bench) {
    const [low, high] = [2 ** 31 - 1, 2 ** 31];
    await bench.calls.recover();
    await bench.calls.setAcceptedEpoch(high);
    await bench.calls.append(...sampleEntries(low, 1, 3), ...sampleEntries(high, 1, 3));
    await bench.calls.saveSnapshot(new SampleSource(z(low, 2)));
    const expected = [...shown(low, 3, 3), ...shown(high, 1, 2)];
    equal(await bench.calls.readLog(z(low, 2), z(high, 2)), expected, 'the log across epoch 2^31');
    await bench.calls.truncate(z(high, 2));
    const found = await (await bench.restart()).recover();
    equal([found.snapshot, found.entries], ['0x7fffffff00000002 with 10 znodes', expected], 'history');
    equal([found.acceptedEpoch, found.currentEpoch], [high, high], 'epochs');
    check(found.lastZxid.unsigned && found.snapshotZxid.unsigned, 'a recovered zxid is a signed Long');
  },

  async 'zxids are ordered as numbers, whatever their length as text'(bench) {
    const epochs = [1, 2, 3, 9, 10, 15, 16, 255, 256, 2 ** 21, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1];
    const entries = epochs.flatMap((epoch) => sampleEntries(epoch, 1, 3));
    const lines = entries.map(showEntry);
    const lastZxid = z(2 ** 32 - 1, 3);
    await bench.calls.recover();
    await bench.calls.append(...entries);
    equal(await (await bench.restart()).recover(), { entries: lines, lastZxid }, 'the history');
    equal(await bench.calls.readLog(z(1, 1), lastZxid), lines.slice(1), 'the log');
    for (const epoch of [2, 9, 16, 2 ** 31]) await bench.calls.saveSnapshot(new SampleSource(z(epoch, 1)));
    await bench.calls.purge(3);
    for (const epoch of [2 ** 31, 16, 9]) {
      await bench.calls.truncate(z(epoch, 2));
      equal(
        await bench.calls.recover(),
        { snapshotZxid: z(epoch, 1), lastZxid: z(epoch, 2), entries: shown(epoch, 2, 2) },
        `the history up to epoch ${epoch}`,
      );
    }
  },

  async 'counters are unsigned'(bench) {
    await bench.calls.recover();
    for (const start of [2 ** 31 - 3, 2 ** 32 - 6]) {
      await bench.calls.installSnapshot(new SampleSource(z(1, start)));
      await bench.calls.append(...sampleEntries(1, start + 1, start + 5));
      equal(await bench.calls.readLog(z(1, start + 1), z(2, 0)), shown(1, start + 2, start + 5), 'the log');
      await bench.calls.truncate(z(1, start + 4));
      equal(
        await (await bench.restart()).recover(),
        { lastZxid: z(1, start + 4), entries: shown(1, start + 1, start + 4) },
        'the history',
      );
    }
  },

  async 'an entry keeps every byte, at any size'(bench) {
    const entries = awkwardEntries(1);
    const lines = entries.map(showEntry);
    await bench.calls.recover();
    await bench.calls.append(...entries);
    equal(entries.map(showEntry), lines, 'the arguments of append after the call');
    equal((await (await bench.restart()).recover()).entries, lines, 'the recovered entries');
    equal(await bench.calls.readLog(z(1, 1), z(2, 0)), lines.slice(1), 'the entries of readLog');
  },

  async 'a long log is written, read and truncated completely'(bench) {
    // The counter restarts on a late page, which a cursor must survive.
    const entries = [...sampleEntries(1, 1, MANY - 20, '', 0), ...sampleEntries(2, 1, 20, '', 0)];
    const lines = entries.map(showEntry);
    await bench.calls.recover();
    await bench.calls.append(...entries);
    equal((await (await bench.restart()).recover()).entries, lines, 'the recovered entries');
    equal(await bench.calls.readLog(z(1, 1), z(3, 0)), lines.slice(1), 'the entries of readLog');
    equal(await bench.calls.readLog(z(1, 1), z(3, 0), 1e9, 2), lines.slice(1, 3), 'a sink that stops');
    await fails(
      bench.calls.readLog(z(1, 1), z(3, 0), (MANY - 2) * entries[0].bytes.length),
      'reading one entry more than the limit of bytes',
    );
    await bench.calls.truncate(z(1, 2));
    equal((await bench.calls.recover()).entries, lines.slice(0, 2), 'the entries after a truncation');
  },

  async 'saveSnapshot keeps every field, and replaces a snapshot with the same zxid'(bench) {
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(LATE_EPOCH, 1, 4));
    await roundTrip(bench, 'saveSnapshot', awkwardSnapshot(z(LATE_EPOCH, 1)));
    await roundTrip(bench, 'saveSnapshot', bareSnapshot(z(LATE_EPOCH, 1)));
  },

  async 'installSnapshot keeps every field, and replaces a snapshot with the same zxid'(bench) {
    await bench.calls.recover();
    await roundTrip(bench, 'installSnapshot', awkwardSnapshot(z(LATE_EPOCH, 2 ** 31 + 1)));
    await roundTrip(bench, 'installSnapshot', bareSnapshot(z(LATE_EPOCH, 2 ** 31 + 1)));
  },

  async 'a large snapshot is recovered completely and in order'(bench) {
    await bench.calls.recover();
    await roundTrip(bench, 'installSnapshot', awkwardSnapshot(z(1, 1), MANY));
  },

  async 'the optional figures are in their units'(bench) {
    await bench.calls.recover();
    await bench.calls.installSnapshot(new SampleSource(z(1, 1)));
    const now = bench.harness.clock.wall();
    const { snapshotTime = now, logFiles = 0 } = await (await bench.restart()).recover();
    // The time can come from the clock of the database, so only its magnitude is checked.
    check(
      Number.isFinite(snapshotTime) && snapshotTime >= now / 2,
      `snapshotTime is ${snapshotTime}, not ms since 1970`,
    );
    check(isCount(logFiles), `logFiles is ${logFiles}`);
    const { maxSnapSizeLimitInKb = 1 } = bench.storage;
    check(maxSnapSizeLimitInKb > 0, `maxSnapSizeLimitInKb is ${maxSnapSizeLimitInKb}`);
    const { maxTreeBytes = 0, freeBytes = 0 } = bench.storage;
    check(maxTreeBytes >= 0, `maxTreeBytes is ${maxTreeBytes}`);
    check(freeBytes >= 0, `freeBytes is ${freeBytes}`);
  },

  async 'usage reports directories and their sizes'(bench) {
    bench.needs('usage');
    await bench.calls.recover();
    await bench.calls.append(...sampleEntries(1, 1, 10));
    const { dataDir, dataBytes, logDir, logBytes } = await bench.calls.call<DiskUsage>('usage', (done) =>
      bench.storage.usage?.(done),
    );
    equal([typeof dataDir, typeof logDir], ['string', 'string'], 'the types of the directories');
    check(isCount(dataBytes) && isCount(logBytes) && logBytes > 0, `usage reports ${dataBytes} and ${logBytes} bytes`);
    if (dataDir === logDir) equal(logBytes, dataBytes, 'logBytes, with the log in dataDir');
  },

  async 'flushed receives the duration of a log write'({ calls, storage, harness: { clock } }) {
    const durations: number[] = [];
    const flushed = (ms: number): void => void durations.push(ms);
    await calls.close();
    await calls.call<string>('open', (done) =>
      storage.open({ serverId: 1, clock, logger: () => {}, flushed, mayPurge: true }, done),
    );
    await calls.recover();
    await calls.append(sampleEntry(1, 1));
    await calls.close();
    if (durations.length === 0) skip('the storage does not call flushed()');
    for (const ms of durations) check(ms >= 0 && ms < 3_600_000, `flushed received ${ms}, not a duration in ms`);
  },
};
