import { makeZxid } from '../../../../src/base/model/zxid.ts';
import type { Logger } from '../../../../src/seams/logger.ts';
import type { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { SampleSource, sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';
import { LabDisk } from '../../testing/lab-disk.ts';

export const V2 = '/d/version-2';
export const CONFIG = 'server.1=a:1:2:participant\nversion=100000002';

export async function opened(disk: LabDisk, dataLogDir = '/d', logger?: Logger): Promise<StorageCalls> {
  const calls = disk.storage({ dataDir: '/d', dataLogDir, preAllocSize: 4096, logSizeLimit: 100 });
  await calls.open(1, logger);
  return calls;
}

/** An open store with every kind of file: a snapshot at 1.2, a log for each of three epochs, and the epochs 7 and 4. */
export async function filled(dataLogDir = '/d', logger?: Logger): Promise<{ disk: LabDisk; calls: StorageCalls }> {
  const disk = new LabDisk();
  const calls = await opened(disk, dataLogDir, logger);
  await calls.recover();
  await calls.keepIdentity('ours');
  await calls.keepConfig(CONFIG);
  await calls.setAcceptedEpoch(7);
  await calls.setCurrentEpoch(4);
  await calls.installSnapshot(new SampleSource(makeZxid(1, 2)));
  for (const epoch of [1, 2, 3]) await calls.append(...sampleEntries(epoch, epoch === 1 ? 3 : 1, 4));
  await disk.kernel.sleep(5);
  return { disk, calls };
}

export function flip(disk: LabDisk, path: string, offset: number): void {
  const bytes = disk.get(path)!;
  bytes[offset < 0 ? bytes.length + offset : offset] ^= 1;
  disk.put(path, bytes);
}
