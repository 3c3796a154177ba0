import { expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { fileStorage } from '../../../../src/io/storage/file-storage.ts';
import { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { SampleSource, sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';
import { LabDisk } from '../../testing/lab-disk.ts';
import { withShortages } from './descriptor-shortage.ts';

const OPTIONS = { dataDir: '/d', preAllocSize: 4096 };

function storageOn(disk: LabDisk, isShort: () => boolean): StorageCalls {
  const { clock } = disk.machine;
  return disk.driven(new StorageCalls(fileStorage({ ...OPTIONS, fs: withShortages(disk, clock, isShort) }), clock));
}

test('every call succeeds durably if two of three file descriptors are refused, with one log line', async () => {
  const disk = new LabDisk();
  const lines: string[] = [];
  let attempts = 0;
  const calls = storageOn(disk, () => ++attempts % 3 !== 0);
  await calls.open(1, (level, line) => void (level === 'warn' && lines.push(line)));
  await calls.recover();
  await calls.setAcceptedEpoch(1);
  await calls.installSnapshot(new SampleSource(makeZxid(1, 1)));
  await calls.setCurrentEpoch(1);
  await calls.append(...sampleEntries(1, 2, 5));
  await calls.saveSnapshot(new SampleSource(makeZxid(1, 5)));
  await calls.append(...sampleEntries(1, 6, 9));
  await calls.truncate(makeZxid(1, 8));
  await calls.purge(1);
  expect(lines).toEqual(['out of file descriptors: retrying until one is available']);

  const after = new LabDisk(1, disk.image()).storage(OPTIONS);
  await after.open();
  expect(await after.recover()).toMatchObject({
    lastZxid: makeZxid(1, 8),
    snapshotZxid: makeZxid(1, 5),
    currentEpoch: 1,
  });
});

test('a store closes while calls wait for a file descriptor, and reports none of them as durable', async () => {
  const disk = new LabDisk();
  let isShort = false;
  let refusals = 0;
  let refusedOften = (): void => {};
  const calls = storageOn(disk, () => {
    if (isShort && ++refusals === 20) refusedOften();
    return isShort;
  });
  await calls.open();
  await calls.recover();
  // The watermark waits too.
  calls.storage.setAcceptedEpoch(1, () => {
    isShort = true;
  });
  const outcome = calls.append(...sampleEntries(1, 1, 2)).catch((error: Error) => error.message);
  await new Promise<void>((resolve) => {
    refusedOften = resolve;
  });
  await calls.close();
  expect(await outcome).toBe('/d: the store is closed');
  expect(disk.openFiles).toBe(0);
});
