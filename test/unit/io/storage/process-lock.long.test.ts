import { mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { type LockTimes, takeLock } from '../../../../src/nodejs/disk/process-lock.ts';
import type { FileDone, LockNotes } from '../../../../src/seams/file-system.ts';
import { RunningChild } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { eventually, passes } from '../../../support/waiting.ts';

const HOLDER = join(import.meta.dirname, 'lock-holder.ts');

let folder = '';
let path = '';

beforeEach(() => {
  folder = temporaryDirectory('lock');
  path = join(folder, 'lock');
});

/** Takes the lock; resolves with the function that releases it. By default nothing may have to be waited for. */
function take(notes: Partial<LockNotes> = {}, times?: LockTimes): Promise<() => Promise<void>> {
  const all: LockNotes = {
    waiting: (reason) => {
      throw new Error(`waits: ${reason}`);
    },
    lost: () => {},
    ...notes,
  };
  return new Promise((resolve, reject) => {
    const taken = (error: Error | null, unlock?: (done: FileDone) => void): void => {
      if (unlock === undefined) reject(error);
      else
        resolve(
          () => new Promise((done, failed) => unlock((failure) => (failure === null ? done() : failed(failure)))),
        );
    };
    takeLock(path, taken, all, times);
  });
}

/**
 * A holder in a process of its own, in its own PID namespace if wanted, as in a container. Resolves with its output.
 */
async function hold(inContainer: boolean): Promise<{ child: RunningChild; says: string }> {
  const command = [process.execPath, '--import', 'tsx', HOLDER, path];
  if (inContainer) command.unshift('unshare', '--pid', '--fork', '--kill-child', '--mount-proc');
  const child = new RunningChild(command[0], command.slice(1), { stdio: ['ignore', 'pipe', 'inherit'] });
  const [line] = await child.says(/^.*\n/, 'stdout', 150_000);
  return { child, says: line.trim() };
}

describe.runIf(has('permission to create PID namespaces'))('between containers that share a volume', () => {
  it('one acquires the lock, and the next does immediately after kill -9', async () => {
    const first = await hold(true);
    expect(first.says).toBe('holds');
    expect((await hold(true)).says).toMatch(/in use by process \d+ of another container/);
    await expect(take()).rejects.toThrow(/in use by process \d+ of another container/);
    await first.child.stop();
    // The process in the container dies with the one that made it, a moment later.
    const release = await eventually('the lock is free', () => take().catch(() => null));
    expect((await hold(true)).says).toMatch(/in use/);
    await release();
    expect(readdirSync(folder)).toEqual([]);
  });
});

describe.runIf(has('/proc'))('a holder with another boot id', () => {
  it('keeps the lock while it lives, and loses it when it is dead', async () => {
    const { child } = await hold(false);
    const name = readdirSync(folder).find((file) => !file.endsWith('.socket')) as string;
    renameSync(join(folder, name), join(folder, name.replace(/^(lock\.\d+\.\d+)\.[^.]+/, '$1.abc')));
    await expect(take()).rejects.toThrow(`in use by process ${child.pid}`);
    await child.stop();
    await (await take({ waiting() {} }, { beat: 20, timeout: 200 }))();
  });

  it('is judged by its heartbeat if it has no socket, also on a local disk', async () => {
    const file = `${path}.7.100.abc.${'0'.repeat(16)}1${'a'.repeat(12)}`;
    writeFileSync(file, '');
    await expect(take({ waiting: () => writeFileSync(file, '1') }, { beat: 20, timeout: 60_000 })).rejects.toThrow(
      'in use by process 7',
    );
  });
});

describe('a worker thread that has ended', () => {
  it.each(['exit', 'error', 'terminate'])('by %s leaves no stale lock', async (end) => {
    const program = `import('tsx/esm/api').then(({ register }) => register()).then(() => import(${JSON.stringify(HOLDER)}))`;
    const worker = new Worker(program, { eval: true, workerData: { path, end } });
    worker.on('error', () => {});
    // `once` of Node's would reject with the worker's error, which may come before its message.
    const exit = new Promise((resolve) => worker.once('exit', resolve));
    expect(await new Promise((resolve) => worker.once('message', resolve))).toBe('holds');
    if (end === 'terminate') {
      await expect(take()).rejects.toThrow(`in use by process ${process.pid}`);
      await worker.terminate();
    }
    await exit;
    await (await take())();
  });
});

describe('a holder that can be detected only by its heartbeat', () => {
  /** The file of a process on another machine that shares the volume. */
  const foreign = (): string => `${path}.7.100.00000000-1111.${'0'.repeat(16)}0${'a'.repeat(12)}`;

  it('keeps the lock while it writes', async () => {
    let beats = 0;
    writeFileSync(foreign(), '');
    const waiting = vi.fn(() => writeFileSync(foreign(), String(++beats)));
    await expect(take({ waiting }, { beat: 20, timeout: 60_000 })).rejects.toThrow(
      'in use by process 7 of another machine',
    );
    expect(waiting).toHaveBeenCalledTimes(1);
    expect(readdirSync(folder)).toEqual([foreign().slice(folder.length + 1)]);
  });

  it('loses it when it does not write for long enough', async () => {
    writeFileSync(foreign(), '');
    const waiting = vi.fn();
    await (await take({ waiting }, { beat: 20, timeout: 200 }))();
    expect(waiting).toHaveBeenCalledTimes(1);
    expect(readdirSync(folder)).toEqual([]);
  });

  it('is notified when it has lost the lock', async () => {
    const lost = vi.fn();
    const release = await take({ lost }, { beat: 20, timeout: 200 });
    rmSync(folder, { recursive: true });
    mkdirSync(folder);
    await eventually(
      'the loss is reported',
      passes(() =>
        expect(lost).toHaveBeenCalledWith(expect.objectContaining({ message: expect.stringMatching(/was removed/) })),
      ),
    );
    await release();
  });

  it('is waited for only until the attempt is cancelled', async () => {
    writeFileSync(foreign(), '');
    const waiting = (_: string, giveUp: () => void): void => giveUp();
    await expect(take({ waiting }, { beat: 20, timeout: 600_000 })).rejects.toThrow(/aborted while waiting/);
  });
});

it('a directory with a name too long for a socket’s address is locked like any other', async () => {
  path = join(folder, 'x'.repeat(120), 'lock');
  mkdirSync(join(folder, 'x'.repeat(120)));
  const release = await take();
  await expect(take()).rejects.toThrow(/in use/);
  await release();
});
