import { expect, it, onTestFinished, vi } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { Disk } from '../../../../src/io/storage/disk.ts';
import { run } from '../../../../src/io/storage/steps.ts';
import { VolumeGauge } from '../../../../src/io/storage/volume-gauge.ts';
import { LogReader } from '../../../../src/io/wire/txnlog.ts';
import type { FileSystem } from '../../../../src/seams/file-system.ts';
import type { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { SampleSource, sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { LabDisk } from '../../testing/lab-disk.ts';
import { filled, flip, V2 } from './filled.ts';

const GIB = 2 ** 30;

/** A disk of 1 GiB, of which a test sets how much is free. */
class Volume extends LabDisk {
  free = GIB;

  space(_path: string, done: (error: null, space: { free: number; total: number }) => void): void {
    this.machine.clock.defer(() => done(null, { free: this.free, total: GIB }));
  }

  async start(mayPurge = true, logger = () => {}): Promise<StorageCalls> {
    const calls = this.storage({ dataDir: '/d', preAllocSize: 0 });
    const options = { serverId: 1, clock: this.machine.clock, logger, mayPurge };
    await this.kernel.keepRunning(new Promise((resolve) => calls.storage.open(options, resolve)));
    await calls.recover();
    return calls;
  }

  get snapshots(): number {
    return this.list(V2).filter((path) => path.startsWith(`${V2}/snapshot.`)).length;
  }

  get quarantines(): string[] {
    return [...new Set(this.list(`${V2}/quarantine`).map((path) => path.split('/')[4]))];
  }
}

/** Adds ten entries to epoch 5, and a snapshot after them. */
async function grow(calls: StorageCalls, round: number): Promise<void> {
  await calls.append(...sampleEntries(5, 10 * round + 1, 10 * round + 10));
  await calls.saveSnapshot(new SampleSource(makeZxid(5, 10 * round + 10)));
}

/** A closed store with a corrupt and a replaced history, and three snapshots. */
async function crowded(isCommitted = true): Promise<Volume> {
  const { disk, calls } = await filled();
  await calls.quarantine('corrupt');
  await calls.append(...sampleEntries(1, 1, 3));
  await calls.installSnapshot(new SampleSource(makeZxid(4, 1)));
  for (const round of [0, 1]) await grow(calls, round);
  if (isCommitted) calls.storage.markCommitted?.(makeZxid(5, 20));
  await calls.close();
  return new Volume(1, disk.image('all'));
}

it('a replaced history is purged with the other old files, and that of a repair is not', async () => {
  const disk = await crowded();
  const calls = await disk.start();
  await calls.purge(4);
  expect(disk.quarantines).toEqual(['corrupt-1', 'replaced-1']);
  await calls.purge(3);
  expect([disk.snapshots, disk.quarantines]).toEqual([3, ['corrupt-1']]);
});

it.each([
  ['gives up what is dispensable', true, true, 1, ['corrupt-1']],
  ['keeps a replaced history until its successor is committed', false, true, 1, ['corrupt-1', 'replaced-1']],
  ['deletes nothing if everything is retained', true, false, 3, ['corrupt-1', 'replaced-1']],
])('a start on a full disk %s', async (_what, isCommitted, mayPurge, snapshots, quarantines) => {
  const disk = await crowded(isCommitted);
  const logger = vi.fn();
  disk.free = 0;
  await disk.start(mayPurge, logger);
  expect([disk.snapshots, disk.quarantines]).toEqual([snapshots, quarantines]);
  expect(logger.mock.calls.some(([, text]) => text.startsWith('disk space is short'))).toBe(mayPurge);
});

it('a corrupt snapshot replaces no older file', async () => {
  const disk = await crowded();
  flip(disk, `${V2}/snapshot.500000014`, 30);
  disk.free = 0;
  const calls = await disk.start();
  expect((await calls.recover()).lastZxid).toEqual(makeZxid(5, 20));
});

it('a crash at any step of making room leaves the history', async () => {
  const image = (await crowded()).image('all');
  for (let step = 1, isDone = false; !isDone; step++) {
    const disk = new Volume(step, image);
    const calls = await disk.start();
    disk.free = 0;
    disk.crashAt(step, 'after', () => disk.kill());
    isDone = await calls.purge(4).then(
      () => true,
      () => false,
    );
    const after = new Volume(step, disk.image('some', new Chance(step, 'remains')));
    expect((await (await after.start()).recover()).lastZxid).toEqual(makeZxid(5, 20));
  }
});

it('a running store notices that the volume fills, and shortens its log', async () => {
  const disk = await crowded();
  const calls = await disk.start();
  expect(calls.storage.maxSnapSizeLimitInKb).toBe(64 * 1024);
  disk.free = 4 << 20;
  await disk.kernel.sleep(1000);
  await calls.append(...sampleEntries(5, 21, 21));
  await disk.kernel.sleep(1000);
  expect([disk.snapshots, calls.storage.maxSnapSizeLimitInKb]).toEqual([1, 1024]);
});

it.each([
  [GIB, true],
  [1 << 20, false],
])('with %i bytes free, an append overtakes a snapshot: %s', async (free, overtakes) => {
  const disk = await crowded();
  disk.free = free;
  const calls = await disk.start();
  disk.hang(/^write .*tmp\./);
  const saved = calls.saveSnapshot(new SampleSource(makeZxid(5, 20)));
  await disk.kernel.sleep(100);
  let isAppended = false;
  const appended = calls.append(...sampleEntries(5, 21, 21)).then(() => (isAppended = true));
  await disk.kernel.sleep(100);
  expect(isAppended).toBe(overtakes);
  disk.resume();
  await Promise.all([saved, appended]);
});

it('a received snapshot that does not fit displaces old files', async () => {
  const disk = await crowded();
  const calls = await disk.start();
  disk.failOn(/^write .*tmp\./, 'ENOSPC', 1);
  await calls.installSnapshot(new SampleSource(makeZxid(6, 1)));
  expect(disk.list(`${V2}/quarantine/replaced-1`).filter((path) => path.includes('/snapshot.'))).toHaveLength(1);
  expect((await calls.recover()).lastZxid).toEqual(makeZxid(6, 1));
});

it('a snapshot whose rename fails leaves the store working, and one whose name cannot be synced does not', async () => {
  const disk = new Volume(1);
  const calls = await disk.start();
  disk.failOn(/^rename .*snapshot\./, 'ENOSPC', 1);
  await expect(grow(calls, 0)).rejects.toMatchObject({ code: 'ENOSPC' });
  expect(disk.list(V2).filter((path) => path.includes('/tmp.'))).toEqual([]);
  await grow(calls, 1);
  expect(disk.snapshots).toBe(1);
  disk.onStep((line) => /^rename .*snapshot\./.test(line) && disk.failOn(/^syncDir/, 'EIO', 1));
  await expect(grow(calls, 2)).rejects.toMatchObject({ code: 'EIO' });
  await expect(calls.append(...sampleEntries(5, 31, 31))).rejects.toThrow();
});

it('a read of the log starts near its first entry, not at the start of the file', async () => {
  const usual = THRESHOLDS.logBookmarkBytes;
  onTestFinished(() => void (THRESHOLDS.logBookmarkBytes = usual));
  THRESHOLDS.logBookmarkBytes = 1;
  const calls = await new Volume(1).start();
  for (let i = 1; i < 100; i += 10) await calls.append(...sampleEntries(5, i, i + 9));
  const pushed = vi.spyOn(LogReader.prototype, 'push');
  onTestFinished(() => pushed.mockRestore());
  const read = async (after: number) => {
    pushed.mockClear();
    expect(await calls.readLog(makeZxid(5, after), makeZxid(5, 100))).toHaveLength(100 - after);
    return pushed.mock.calls.reduce((sum, [chunk]) => sum + chunk.length, 0);
  };
  const whole = await read(1);
  for (const after of [90, 91, 95]) expect(await read(after)).toBeLessThan(whole / 3);
});

it('a snapshot replaces a backlog that does not fit, and a crash at any step loses nothing acknowledged', async () => {
  const image = (await crowded()).image('all');
  for (let step = 1, isDone = false; !isDone; step++) {
    const disk = new Volume(step, image);
    disk.free = 100;
    const calls = await disk.start();
    disk.crashAt(step, 'after', () => disk.kill());
    const acknowledged = [20];
    const append = (last: number) =>
      calls.append(...sampleEntries(5, last - 9, last)).then(() => acknowledged.push(last));
    // The purge holds the appends back.
    const all = [calls.purge(3), append(30), append(40), calls.saveSnapshot(new SampleSource(makeZxid(5, 35)))];
    isDone = (await Promise.allSettled(all)).every(({ status }) => status === 'fulfilled');
    const after = new Volume(step, disk.image('some', new Chance(step, 'remains')));
    const { lastZxid } = await (await after.start()).recover();
    expect(lastZxid.low).toBeGreaterThanOrEqual(acknowledged.at(-1)!);
    if (!isDone) continue;
    expect(acknowledged).toEqual([20, 30, 40]);
    expect(disk.list(V2).filter((path) => path.startsWith(`${V2}/log.`))).toEqual([`${V2}/log.500000024`]);
    expect([disk.snapshots, disk.quarantines]).toEqual([1, ['corrupt-1']]);
  }
});

it('the room ignores a dip in one measurement', async () => {
  const disk = await crowded();
  const { storage } = await disk.start();
  for (const free of [GIB, GIB / 2, GIB, GIB / 2, GIB]) {
    disk.free = free;
    await disk.kernel.sleep(1100);
    expect(storage.maxTreeBytes).toBe(Math.floor(GIB / 5));
  }
});

it.each([
  ['the same volume', 1, 10_000, 60_000],
  ['another volume', 2, 10_000, 35_000],
  ['a fuller volume', 2, 0, 25_000],
])('the room counts a dataLogDir on %s', async (_where, device, logsFree, room) => {
  const disk = new LabDisk();
  const spaceOf = (path: string) => (path.startsWith('/l') ? { device, free: logsFree } : { device: 1, free: 10_000 });
  (disk as FileSystem).space = (path, done) => disk.stat(path, () => done(null, { total: GIB, ...spaceOf(path) }));
  disk.put('/d/snapshot.1', new Uint8Array(25_000));
  disk.put('/d/quarantine/corrupt-1/version-2/snapshot.1', new Uint8Array(7000));
  disk.put('/l/log.1', new Uint8Array(5000));
  disk.put('/l/quarantine/replaced-1/version-2/log.1', new Uint8Array(20_000));
  const gauge = new VolumeGauge(new Disk(disk, true, undefined), {
    path: null,
    position: 0,
    bytesWritten: 0,
    bytesAccepted: 0,
  });
  const measured = gauge.measure({ snapshots: '/d', logs: '/l' });
  await disk.kernel.keepRunning(new Promise((resolve) => run(disk.machine.clock, measured, resolve)));
  expect(gauge.room).toBe(room);
});
