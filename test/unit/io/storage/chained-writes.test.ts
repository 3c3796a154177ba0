import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { nodeFileSystem, threadedFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import type { ChainingFile, FileWrite } from '../../../../src/seams/chained-writes.ts';
import type { OpenMode } from '../../../../src/seams/file-system.ts';
import { sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { eventually } from '../../../support/waiting.ts';
import type { LabDisk } from '../../testing/lab-disk.ts';
import { filled, opened, V2 } from './filled.ts';

const lastLog = (disk: LabDisk): string =>
  disk
    .list(V2)
    .filter((path) => path.includes('/log.'))
    .sort()
    .at(-1)!;

describe('a log write that is chained with the watermark', () => {
  async function chained(dataLogDir?: string) {
    const store = await filled(dataLogDir);
    store.disk.chainsWrites = true;
    return store;
  }

  test('is detected as missing after a kill right at its acknowledgement', async () => {
    const { disk, calls } = await chained();
    // A watermark write is in flight when the batch starts.
    calls.storage.markCommitted!(makeZxid(3, 4));
    await calls.append(...sampleEntries(3, 5, 6));
    disk.kill();
    disk.machine.boot();
    disk.remove(lastLog(disk));
    await expect((await opened(disk)).recover()).rejects.toMatchObject({ code: 'CORRUPT' });
  });

  test('does not raise the watermark if it fails', async () => {
    const { disk, calls } = await chained();
    let writes = 0;
    // The first write to the new file is its header.
    disk.onStep((line) => /^write .*log\./.test(line) && ++writes === 1 && disk.failOn(/^write .*log\./, 'EIO'));
    await expect(calls.append(...sampleEntries(3, 5, 6))).rejects.toThrow(/EIO/);
    await calls.close();
    disk.heal();
    expect((await (await opened(disk)).recover()).lastZxid.low).toBeGreaterThanOrEqual(4);
  });

  test('stops the store if the watermark cannot be written', async () => {
    const { disk, calls } = await chained();
    disk.failOn(/^write .*watermark/, 'EIO');
    await calls.append(...sampleEntries(3, 5, 5)).catch(() => {});
    await expect(calls.append(...sampleEntries(3, 6, 6))).rejects.toThrow(/watermark/);
  });

  test('is not used for a log in a directory of its own', async () => {
    const { disk, calls } = await chained('/logs');
    disk.hang(/watermark/);
    await calls.append(...sampleEntries(3, 5, 5));
    await expect(calls.append(...sampleEntries(3, 6, 6))).resolves.toBeUndefined();
  });
});

describe.each([
  ['with', threadedFileSystem, [[expect.stringContaining('cannot start the thread for log writes')]]],
  ['without', nodeFileSystem, []],
])('the write thread, %s a replica thread', (_, fileSystem, warnings) => {
  const text = (value: string, position = 0): FileWrite => ({
    bytes: Buffer.from(`${value} and more`),
    length: value.length,
    position,
  });

  async function files() {
    const folder = temporaryDirectory('chain');
    const fs = fileSystem();
    const open = async (name: string, mode: OpenMode): Promise<ChainingFile> =>
      (await promisify(fs.open)(join(folder, name), mode))!;
    const [log, mark] = [await open('log', 'createDurable'), await open('mark', 'create')];
    const readOnly = await open('log', 'read');
    const close = (file: ChainingFile) => new Promise((resolve) => file.close(resolve));
    onTestFinished(async () => {
      await Promise.all([log, readOnly].map(close));
    });
    const start = async (): Promise<void> => {
      for (let i = 0; i < 1000; i++) mark.chainAfter!(log, 1);
      await eventually('the thread starts', () => mark.chainAfter!(log, 1));
    };
    const write = (first: ChainingFile, ...writes: [FileWrite, FileWrite]) =>
      new Promise((resolve) => mark.chainAfter!(first, 1)!(...writes, (...errors) => resolve(errors)));
    const content = () => ['log', 'mark'].map((name) => readFileSync(join(folder, name), 'utf8'));
    return { log, mark, readOnly, start, write, content, close };
  }

  test('makes the second write only after the first has succeeded', async () => {
    const { log, mark, readOnly, start, write, content, close } = await files();
    await start();
    expect(await write(log, text('batch'), text('one'))).toEqual([null, null]);
    expect(await write(log, text('next', 5), text('two', 3))).toEqual([null, null]);
    expect(await write(readOnly, text('never'), text('bad'))).toMatchObject([{ code: 'EBADF' }, null]);
    expect(content()).toEqual(['batchnext', 'onetwo']);
    expect(await write(log, text('again'), text('six'))).toEqual([null, null]);
    expect(mark.chainAfter!(log, 1 << 20)).toBeUndefined();
    await close(mark);
  });

  test('is not used if it cannot start, and warns only a program that asked for threads', async () => {
    const { log, mark, close } = await files();
    const warn = vi.spyOn(console, 'error').mockReturnValue();
    const allocate = vi.spyOn(globalThis, 'SharedArrayBuffer').mockThrow(new Error('denied'));
    onTestFinished(() => void vi.restoreAllMocks());
    for (let i = 0; i < 1000; i++) expect(mark.chainAfter!(log, 1)).toBeUndefined();
    expect(allocate).toHaveBeenCalledOnce();
    expect(warn.mock.calls).toEqual(warnings);
    await close(mark);
  });

  test.runIf(has('/proc'))('starts only for a busy log, and ends with its file', async () => {
    const { log, mark, start, close } = await files();
    const threads = (): number => readdirSync('/proc/self/task').length;
    const before = threads();
    for (let i = 0; i < 50; i++) mark.chainAfter!(log, 1);
    expect(threads()).toBe(before);
    await start();
    expect(threads()).toBe(before + 1);
    await close(mark);
    await eventually('the thread ends', () => threads() === before);
  });
});
