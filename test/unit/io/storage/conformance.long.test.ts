import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { type FileStorageOptions, fileStorage } from '../../../../src/index.ts';
import { memoryStorage } from '../../../../src/io/storage/memory-storage.ts';
import { threadedFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import type { StorageHarness } from '../../../../src/testing/conformance/storage/harness.ts';
import { SampleSource } from '../../../../src/testing/conformance/storage/samples.ts';
import { storageConformance } from '../../../../src/testing/conformance/storage/suite.ts';
import { itConforms } from '../../../support/conformance.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { some } from '../../../support/thorough.ts';

const clock = systemClock();

/** The file storage gets these faults on the simulated disk, in test/unit/testing/disk-storage.long.test.ts. */
const SKIPS = ['crash', 'interceptWrites', 'damageEntry'].map((method) => `the harness has no ${method}()`);
const MEMORY_SKIPS = [
  ...SKIPS,
  'the storage does not call flushed()',
  'the storage has no usage()',
  'reopen() of the harness returns the same object',
];

async function memory(): Promise<StorageHarness> {
  const storage = memoryStorage();
  return { storage, clock, reopen: () => storage, dispose: async () => {} };
}

const files = (options: Partial<FileStorageOptions>, separate = false) => {
  return async (): Promise<StorageHarness> => {
    const dataDir = temporaryDirectory('storage');
    const make = () => fileStorage({ dataDir, ...(separate ? { dataLogDir: join(dataDir, 'logs') } : {}), ...options });
    return { storage: make(), clock, reopen: make, dispose: async () => {} };
  };
};

const kinds = some<[string, () => Promise<StorageHarness>]>(
  [
    ['memory storage', memory],
    ['file storage on I/O threads', files({ fs: threadedFileSystem() })],
    [
      'file storage with small files in a directory of their own',
      files({ preAllocSize: 4096, logSizeLimit: 1000 }, true),
    ],
  ],
  [
    ['file storage', files({})],
    ['file storage without padding or fsync', files({ preAllocSize: 0, fsync: false })],
  ],
);

for (const [kind, make] of kinds) {
  describe(kind, () => {
    itConforms(storageConformance(make), make === memory ? MEMORY_SKIPS : SKIPS);

    it('rejects a snapshot while another is being saved', async () => {
      const { storage, dispose } = await make();
      const calls = new StorageCalls(storage, clock);
      await calls.open();
      await calls.recover();
      const save = () => calls.saveSnapshot(new SampleSource(makeZxid(0, 0)));
      await Promise.all([save(), expect(save()).rejects.toThrow('another call is already in progress')]);
      await calls.close();
      await dispose();
    });
  });
}
