import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { fileStorage } from '../../../../src/index.ts';
import { nodeFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import type { FileDone, FileSystem } from '../../../../src/seams/file-system.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { sampleEntry, showEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import { bundle } from '../../../support/bundle.ts';
import { RunningChild } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';

const APPENDER = fileURLToPath(await bundle(new URL('appender.ts', import.meta.url)));

const clock = systemClock();
let dataDir = '';

beforeEach(() => {
  dataDir = temporaryDirectory('kill');
});

const storage = () => new StorageCalls(fileStorage({ dataDir }), clock);

/** A process that appends; resolves with the highest counter it has reported after `lines` lines, when it is dead. */
async function appendAndKill(lines: number): Promise<{ started: number; durable: number }> {
  const child = new RunningChild(process.execPath, [APPENDER, dataDir], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let started = -1;
  let durable = 0;
  let left = lines;
  for await (const line of createInterface({ input: child.process.stdout! })) {
    const [what, counter] = line.split(' ');
    if (what === 'start') started = Number(counter);
    else durable = Math.max(durable, Number(counter));
    if (--left === 0) child.kill('SIGKILL');
  }
  await child.closed;
  return { started, durable };
}

it('kill -9 at any moment loses nothing that was reported durable, and leaves no stale lock', async () => {
  let durable = 0;
  for (const lines of [1, 37, 150, 500, 1111]) {
    const run = await appendAndKill(lines);
    expect(run.started).toBeGreaterThanOrEqual(durable);
    durable = Math.max(durable, run.durable);
  }
  const calls = storage();
  await calls.open();
  const found = await calls.recover();
  expect(found.lastZxid.low).toBeGreaterThanOrEqual(durable);
  const first = found.snapshotZxid.low + 1;
  expect(found.entries).toEqual(found.entries.map((_, i) => showEntry(sampleEntry(1, first + i))));
  expect(found.lastZxid.low).toBe(found.snapshotZxid.low + found.entries.length);
  await calls.close();
});

describe('the lock of a data directory', () => {
  it('excludes a second store of the same process, until the first is closed', async () => {
    const [one, two] = [storage(), storage()];
    await one.open();
    await expect(two.open()).rejects.toThrow(new RegExp(`in use by process ${process.pid}`));
    await one.close();
    await two.open();
    await two.close();
    expect(readdirSync(dataDir).sort()).toEqual(['myid', 'version-2']);
  });

  it('excludes another process, until that is killed', async () => {
    const child = new RunningChild(process.execPath, [APPENDER, dataDir], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await child.says(/./, 'stdout', 150_000);
    await expect(storage().open()).rejects.toThrow(new RegExp(`in use by process ${child.pid}`));
    await child.stop();
    const calls = storage();
    await calls.open();
    await calls.close();
  });

  it('of an early version holds while its process is alive, and not when another process reuses its pid', async () => {
    const path = join(dataDir, 'zab-ensemble.lock');
    const unlock = await new Promise<(done: (error: Error | null) => void) => void>((resolve, reject) =>
      nodeFileSystem().lock(path, (error, value) => (value === undefined ? reject(error) : resolve(value))),
    );
    const name = readdirSync(dataDir).find((file) => !file.endsWith('.socket')) as string;
    await new Promise<void>((resolve) => unlock(() => resolve()));
    const [pid, started, boot] = name.slice('zab-ensemble.lock.'.length).split('.');
    const chance = '0123456789ab';
    const stale = [
      `${pid}.${Number(started) + 1}.${boot}`,
      `${pid}.${started}.00-another-boot`.replace(/[^\d.a-f-]/g, '0'),
      `999999999.1.${boot}`,
    ];
    for (const holder of stale) writeFileSync(`${path}.${holder}.${chance}`, '');
    const calls = storage();
    await calls.open();
    await calls.close();
    expect(readdirSync(dataDir).sort()).toEqual(['myid', 'version-2']);
    writeFileSync(`${path}.${pid}.${started}.${boot}.${chance}`, '');
    await expect(storage().open()).rejects.toThrow(/in use/);
  });

  it('has at most one holder, however many contend for it', async () => {
    for (let round = 0; round < 20; round++) {
      writeFileSync(join(dataDir, 'zab-ensemble.lock.999999999.1.0.aa'), '');
      const stores = Array.from({ length: 6 }, storage);
      const outcomes = await Promise.allSettled(stores.map((calls) => calls.open()));
      expect(outcomes.filter((outcome) => outcome.status === 'fulfilled').length).toBeLessThan(2);
      await Promise.all(stores.map((calls) => calls.close()));
    }
    const calls = storage();
    await calls.open();
    await calls.close();
  });
});

describe('a lock', () => {
  it('that is lost fails the store', async () => {
    let lose: (error: Error) => void = () => {};
    const fs: FileSystem = {
      ...nodeFileSystem(),
      lock(_, done, notes) {
        lose = (error) => notes?.lost(error);
        setImmediate(done, null, (unlocked: FileDone) => setImmediate(unlocked, null));
      },
    };
    const calls = new StorageCalls(fileStorage({ dataDir, fs }), clock);
    await calls.open();
    await calls.recover();
    await calls.append(sampleEntry(1, 1));
    lose(new Error('another has it'));
    await expect(calls.append(sampleEntry(1, 2))).rejects.toThrow(/another has it/);
    await calls.close();
  });

  it('that might be held is waited for until the store is closed', async () => {
    const lock = vi.fn<FileSystem['lock']>((_, done, notes) =>
      notes?.waiting('another may have it', () => setImmediate(done, new Error('given up'))),
    );
    const calls = new StorageCalls(fileStorage({ dataDir, fs: { ...nodeFileSystem(), lock } }), clock);
    const refused = expect(calls.open()).rejects.toThrow(/closed/);
    await eventually('an attempt to lock', () => lock.mock.calls.length > 0);
    await calls.close();
    await refused;
  });
});

it('errors of the real file system name the operation and the path', async () => {
  writeFileSync(join(dataDir, 'version-2'), 'a file where a folder should be');
  await expect(storage().open()).rejects.toThrow(/version-2: .*(?:EEXIST|ENOTDIR)/);
});
