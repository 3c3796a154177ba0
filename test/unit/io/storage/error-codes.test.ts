import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { DataError, ZabError } from '../../../../src/base/model/errors.ts';
import { fileStorage } from '../../../../src/io/storage/file-storage.ts';
import { nodeFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import { backup } from '../../../../src/operations/archive/backup.ts';
import { history } from '../../../../src/operations/archive/history.ts';
import { openAt } from '../../../../src/operations/archive/past-tree.ts';
import { restore } from '../../../../src/operations/archive/restore.ts';
import type { FileSystem } from '../../../../src/seams/file-system.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { sampleEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

const clock = systemClock();

const directory = (): string => temporaryDirectory('codes');

function storageIn(dataDir: string, fs = nodeFileSystem()): StorageCalls {
  const calls = new StorageCalls(fileStorage({ dataDir, fs, fsync: false }), clock);
  onTestFinished(() => calls.close());
  return calls;
}

async function errorOf(call: Promise<unknown>): Promise<unknown> {
  return call.then(
    () => expect.unreachable(),
    (error: unknown) => error,
  );
}

async function expectCode(call: Promise<unknown>, code: string): Promise<ZabError> {
  const error = await errorOf(call);
  expect(error).toBeInstanceOf(ZabError);
  expect(error).toMatchObject({ code });
  return error as ZabError;
}

const failingStat = (error: Error): FileSystem => ({
  ...nodeFileSystem(),
  stat: (_path, done) => clock.defer(() => done(error)),
});

/** A file system on which every write to the log fails, except that of the file header. */
function failingLog(error: Error): FileSystem {
  const real = nodeFileSystem();
  return {
    ...real,
    open: (path, mode, done) =>
      real.open(path, mode, (failure, file) => {
        if (file !== undefined && /\/log\.\w+$/.test(path)) {
          const write = file.write.bind(file);
          file.write = (bytes, length, at, written) =>
            at === 0 ? write(bytes, length, at, written) : clock.defer(() => written(error));
        }
        done(failure, file);
      }),
  };
}

async function appendWith(error: Error): Promise<void> {
  const calls = storageIn(directory(), failingLog(error));
  await calls.open();
  await calls.recover();
  await calls.append(sampleEntry(1, 1));
}

describe('file storage errors', () => {
  it('BAD_OPTIONS for an invalid option', () => {
    expect(() => fileStorage({ dataDir: '', fs: nodeFileSystem() })).toThrow(
      expect.objectContaining({ name: 'ZabError', code: 'BAD_OPTIONS' }),
    );
  });

  it('DIRECTORY_LOCKED while the directory or the storage is open', async () => {
    const dataDir = directory();
    const first = storageIn(dataDir);
    await first.open();
    await expectCode(storageIn(dataDir).open(), 'DIRECTORY_LOCKED');
    await expectCode(first.open(), 'DIRECTORY_LOCKED');
  });

  it('FOREIGN, as a DataError, for the directory of another server', async () => {
    const calls = storageIn(directory());
    await calls.open(1);
    await calls.close();
    expect(await expectCode(calls.open(2), 'FOREIGN')).toBeInstanceOf(DataError);
  });

  it('STORAGE_FAILED with its cause for a failure without a system code', async () => {
    const cause = new Error('the device is gone');
    const opening = await expectCode(storageIn(directory(), failingStat(cause)).open(), 'STORAGE_FAILED');
    const appending = await expectCode(appendWith(cause), 'STORAGE_FAILED');
    for (const error of [opening, appending]) {
      expect(error.message).toContain(cause.message);
      expect(error.cause).toBe(cause);
    }
  });

  it('the system code of a failed system call', async () => {
    const cause = Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
    expect(await expectCode(appendWith(cause), 'ENOSPC')).toMatchObject({ cause });
  });
});

describe('archive errors', () => {
  it('STORAGE_FAILED for a failure without a system code', async () => {
    const [from, to] = [directory(), directory()];
    mkdirSync(join(from, 'version-2'));
    const options = { fs: failingStat(new Error('the device is gone')), clock };
    await expectCode(backup(from, to, options), 'STORAGE_FAILED');
    await expectCode(restore(from, to, options), 'STORAGE_FAILED');
    await expectCode(openAt(from, { time: 0 }, options), 'STORAGE_FAILED');
    await expectCode(history(from, '/', options).next(), 'STORAGE_FAILED');
  });
});
