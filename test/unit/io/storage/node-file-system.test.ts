import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Disk } from '../../../../src/io/storage/disk.ts';
import { nodeFileSystem, threadedFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import { runToCompletion } from '../../../../src/operations/archive/run-steps.ts';
import type { OpenFile } from '../../../../src/seams/file-system.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';

let folder: string;
const synced: string[] = [];

beforeEach(() => {
  folder = temporaryDirectory('fs');
  synced.length = 0;
  const { fsync } = fs;
  vi.spyOn(fs, 'fsync').mockImplementation((fd, done) => {
    if (has('/proc')) synced.push(relative(folder, fs.readlinkSync(`/proc/self/fd/${fd}`)));
    fsync(fd, done);
  });
  syncBuiltinESMExports();
});

afterEach(async () => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

const mkdir = (path: string): Promise<unknown> => new Promise((resolve) => nodeFileSystem().mkdir(path, resolve));

it('treats an undefined error as success, which is what Deno passes to callbacks', async () => {
  // Node's functions, with callbacks as Deno calls them.
  const names = ['mkdir', 'readdir', 'rename', 'unlink', 'open', 'ftruncate', 'fdatasync', 'close'] as const;
  for (const name of names) {
    const original = fs[name] as (...args: unknown[]) => void;
    vi.spyOn(fs, name as 'unlink').mockImplementation((...args: unknown[]) => {
      const done = args.pop() as (...results: unknown[]) => void;
      original(...args, (error: unknown, ...results: unknown[]) => done(error ?? undefined, ...results));
    });
  }
  syncBuiltinESMExports();
  const files = nodeFileSystem();
  const errorOf = (call: (done: (error: Error | null) => void) => void): Promise<unknown> => new Promise(call);
  const file = await new Promise<OpenFile>((resolve, reject) =>
    files.open(join(folder, 'a'), 'create', (error, opened) =>
      opened === undefined ? reject(error) : resolve(opened),
    ),
  );
  expect(await errorOf((done) => file.truncate(10, done))).toBeNull();
  expect(await errorOf((done) => file.datasync(done))).toBeNull();
  expect(await errorOf((done) => file.close(done))).toBeNull();
  expect(await errorOf((done) => files.rename(join(folder, 'a'), join(folder, 'b'), done))).toBeNull();
  expect(await errorOf((done) => files.unlink(join(folder, 'b'), done))).toBeNull();
  expect(await errorOf((done) => files.readdir(folder, done))).toBeNull();
  expect(await errorOf((done) => files.fsyncDir(folder, done))).toBeNull();
  expect(await mkdir(join(folder, 'c/d'))).toBeNull();
  expect(await mkdir(join(folder, 'c/d'))).toBeNull();
});

it.runIf(has('/proc'))('makes new directories durable by syncing each parent', async () => {
  expect(await mkdir(join(folder, 'a'))).toBeNull();
  expect(synced).toEqual(['']);
  expect(await mkdir(relative(process.cwd(), join(folder, 'a/b/c/d')))).toBeNull();
  expect(synced.slice(1)).toEqual(['a/b/c', 'a/b', 'a']);
  expect(await mkdir(join(folder, 'a/b'))).toBeNull();
  expect(synced.length).toBe(4);
  fs.writeFileSync(join(folder, 'file'), '');
  expect(await mkdir(join(folder, 'file/x'))).toMatchObject({ code: 'ENOTDIR' });
});

it.runIf(has('/proc'))('syncs new directories at the second attempt if the first had no file descriptor', async () => {
  const files = nodeFileSystem();
  const make = (): Promise<unknown> => new Promise((resolve) => files.mkdir(join(folder, 'a/b'), resolve));
  const refuse = (...args: unknown[]): void =>
    void setImmediate(args.at(-1) as () => void, ...([{ code: 'EMFILE' }] as unknown as []));
  vi.spyOn(fs, 'open').mockImplementationOnce(refuse);
  syncBuiltinESMExports();
  expect(await make()).toMatchObject({ code: 'EMFILE' });
  expect(await make()).toBeNull();
  expect(synced).toEqual(['a', '']);
});

it('yields to the event loop between the replies of an I/O thread', async () => {
  const path = join(folder, 'file');
  fs.writeFileSync(path, Buffer.alloc(200_000));
  const events: string[] = [];
  const take = (): boolean => {
    events.push('chunk');
    setImmediate(() => events.push('turn'));
    // The next read ends meanwhile.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    return true;
  };
  await runToCompletion(systemClock(), new Disk(threadedFileSystem(), true).readChunks(path, 200_000, take), undefined);
  expect(events.join(' ')).toMatch(/^(chunk turn ?){5,}$/);
});

it('reads the modification time of a file, also in an I/O thread', async () => {
  const path = join(folder, 'file');
  fs.writeFileSync(path, '');
  fs.utimesSync(path, 5, 1_700_000_000);
  for (const files of [nodeFileSystem(), threadedFileSystem()]) {
    const mtime = (of: string) => runToCompletion(systemClock(), new Disk(files, true).mtime(of), undefined);
    expect([await mtime(path), await mtime(join(folder, 'none'))]).toEqual([1_700_000_000_000, undefined]);
  }
});
