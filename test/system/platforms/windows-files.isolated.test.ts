import fs from 'node:fs';
import { Server } from 'node:net';
import { promisify } from 'node:util';
import { describe, expect, it, vi } from 'vitest';
import { backup, keepMembers, restore } from '../../../src/index.ts';
import { nodeFileSystem } from '../../../src/nodejs/disk/file-system.ts';
import { membershipStore } from '../../../src/nodejs/zoo-cfg/stored-members.ts';
import { createEach, scratch } from '../../unit/operations/archive/server.ts';
import { emulatePlatform, intercept, systemError } from './emulation.ts';

const clock = vi.hoisted(() => ({ skipped: 0 }));
vi.mock('../../../src/base/util/host-timers.ts', async (original) => {
  const real = await original<typeof import('../../../src/base/util/host-timers.ts')>();
  return { ...real, monotonicNow: () => real.monotonicNow() + clock.skipped };
});

type Call = 'open' | 'rename' | 'unlink';

/** Fails the first two attempts of each call, as if a virus scanner looked at every file. Returns the failed paths. */
function failTwice(name: Call, code: string): string[] {
  const failed: string[] = [];
  intercept(fs, name, (real) => (path, ...rest) => {
    if (failed.filter((other) => other === path).length >= 2) return real(path, ...rest);
    failed.push(path);
    return setImmediate(rest.at(-1), systemError(code));
  });
  return failed;
}

/** Always fails, and each attempt takes a second. Returns the attempts. */
function failSlowly(name: Call | 'stat', code: string): unknown[] {
  const attempts: unknown[] = [];
  intercept(fs, name, () => (...args) => {
    clock.skipped += 1000;
    attempts.push(args[0]);
    setImmediate(args.at(-1), systemError(code));
  });
  return attempts;
}

/** Windows' file calls, without a lock socket: that is the subject of locks.isolated.test.ts. */
function emulateWindows(): void {
  emulatePlatform('win32');
  intercept(Server.prototype, 'listen', () => () => {
    throw systemError('EACCES');
  });
}

describe('a file that another program has open', () => {
  it.each<[Call, string]>([
    ['rename', 'EPERM'],
    ['unlink', 'EBUSY'],
    ['open', 'EBUSY'],
  ])('does not stop a server on Windows if %s fails with %s for a moment', async (name, code) => {
    const dataDir = scratch()('data');
    emulateWindows();
    const failed = failTwice(name, code);
    await createEach({ dataDir }, '/a');
    expect(failed).not.toEqual([]);
    expect(fs.readdirSync(dataDir).sort()).toEqual(['myid', 'version-2']);
  });

  it('does not prevent saving the membership or the id on Windows, which cannot sync a directory', async () => {
    const at = scratch();
    fs.writeFileSync(at('zoo.cfg'), 'server.1=localhost:1:2\n');
    emulateWindows();
    const failed = failTwice('rename', 'EPERM');
    intercept(
      fs,
      'fsync',
      (real) => (fd, done) =>
        fs.fstatSync(fd).isDirectory() ? setImmediate(done, systemError('EPERM')) : real(fd, done),
    );
    await keepMembers(at('zoo.cfg'), 0x2an, [{ id: 1, host: 'localhost', quorumPort: 1, electionPort: 2 }]);
    await membershipStore(at('')).commitId(7);
    expect(fs.readFileSync(at('zoo.cfg'), 'utf8')).toContain('zoo.cfg.dynamic.2a');
    expect(fs.readFileSync(at('myid'), 'utf8')).toBe('7\n');
    expect(new Set(failed).size).toBe(3);
  });

  it.each<[NodeJS.Platform, string, boolean]>([
    ['win32', 'EPERM', true],
    ['win32', 'EIO', false],
    ['linux', 'EPERM', false],
  ])('on %s, a lasting %s is reported (retried: %s)', async (platform, code, isRetried) => {
    emulatePlatform(platform);
    const attempts = failSlowly('rename', code);
    await expect(promisify(nodeFileSystem().rename)('from', 'to')).rejects.toMatchObject({ code });
    expect(attempts.length > 1).toBe(isRetried);
  });

  it('counts as deleted on Windows when its name has disappeared', async () => {
    const file = scratch()('log.1');
    fs.writeFileSync(file, '');
    emulateWindows();
    intercept(fs, 'unlink', () => (_path, done) => setImmediate(done, null));
    let polls = 0;
    intercept(fs, 'stat', (real) => (path, done) => {
      if (++polls === 3) fs.rmSync(path);
      real(path, done);
    });
    await promisify(nodeFileSystem().unlink)(file);
    expect(fs.existsSync(file)).toBe(false);
  });

  it('does not make a deletion fail on Windows if its name remains', async () => {
    const file = scratch()('log.1');
    fs.writeFileSync(file, '');
    emulateWindows();
    const polls = failSlowly('stat', 'EPERM');
    await promisify(nodeFileSystem().unlink)(file);
    expect(polls.length).toBeGreaterThan(1);
  });
});

it('backup and restore recognise the files of a server in a path with backslashes', async () => {
  const at = scratch();
  const native = (name: string): string => at(name).replaceAll('/', '\\');
  await createEach({ dataDir: at('data') }, '/a', '/b');
  const [snapshot] = fs.readdirSync(at('data/version-2')).filter((name) => name.startsWith('snapshot.'));
  emulateWindows();
  await expect(restore(native(`data/version-2/${snapshot}`), at('new'))).rejects.toThrow(/files next to it continue/);
  await expect(backup(at('data'), native('other/version-2'))).rejects.toThrow(/is a server's data directory/);
});
