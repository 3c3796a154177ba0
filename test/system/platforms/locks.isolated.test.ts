import fs from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { basename, dirname } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { takeLock } from '../../../src/nodejs/disk/process-lock.ts';
import { has } from '../../support/prerequisites.ts';
import { scratch } from '../../unit/operations/archive/server.ts';
import { emulatePlatform, intercept, systemError } from './emulation.ts';

/** Takes the lock of a directory. Rejects with "aborted" if that would need to wait for a heartbeat. */
async function lock(directory: string): Promise<void> {
  fs.mkdirSync(directory, { recursive: true });
  const notes = { waiting: (_reason: string, abort: () => void) => abort(), lost() {} };
  await new Promise<void>((resolve, reject) => {
    takeLock(
      `${directory}/zab-ensemble.lock`,
      (error, unlock) => {
        if (unlock === undefined) return reject(error);
        onTestFinished(() => promisify(unlock)().catch(() => {}));
        resolve();
      },
      notes,
      { beat: 20, timeout: 60_000 },
    );
  });
}

/** Collects the servers that listen, at the addresses that `translate` returns. Closing one is like ending its thread. */
function trackServers(translate: (path: string) => string): net.Server[] {
  const servers: net.Server[] = [];
  intercept(net.Server.prototype, 'listen', (real) => {
    return function (options, done) {
      const path = translate(options.path);
      servers.push(this);
      return real.call(this, { path }, done);
    };
  });
  return servers;
}

describe('on macOS, in a directory too long for a socket address', () => {
  it.each(['short', 'long'])('a dead holder is detected without waiting, with a %s TMPDIR', async (kind) => {
    const at = scratch();
    const directory = at('é'.repeat(100));
    if (kind === 'long') vi.stubEnv('TMPDIR', directory);
    onTestFinished(() => void vi.unstubAllEnvs());
    emulatePlatform('darwin');
    const addresses: string[] = [];
    const checked = (path: string): string => {
      if (path.startsWith('/proc/') || Buffer.byteLength(path) > 103) throw systemError('EINVAL');
      addresses.push(path);
      return path;
    };
    const servers = trackServers(checked);
    intercept(net, 'connect', (real) => (path) => real(checked(path)));
    await lock(directory);
    await expect(lock(directory)).rejects.toThrow(`in use by process ${process.pid}`);
    servers[0].close();
    await lock(directory);
    expect(dirname(dirname(addresses[0]))).toBe(kind === 'long' ? '/tmp' : tmpdir());
    expect(addresses.map(dirname).filter(fs.existsSync)).toEqual([]);
  });
});

describe.runIf(has('/proc'))('on Windows', () => {
  /** Linux's abstract sockets stand in for named pipes: they too vanish with their owner. */
  function emulatePipes(): net.Server[] {
    emulatePlatform('win32');
    const abstract = (path: string): string => {
      if (!path.startsWith('\\\\.\\pipe\\')) throw systemError('EACCES');
      return `\0${path}`;
    };
    intercept(net, 'connect', (real) => (path) => {
      const socket = real(abstract(path)) as net.Socket;
      return socket.on('error', (error) => Object.assign(error, { code: 'ENOENT' }));
    });
    return trackServers(abstract);
  }
  const fileIn = (directory: string, isSocket: boolean): string =>
    `${directory}/${fs.readdirSync(directory).find((name) => name.endsWith('.socket') === isSocket)}`;

  it('a dead thread is detected without waiting, also in another process that is still running', async () => {
    const servers = emulatePipes();
    const directory = scratch()('data');
    await lock(directory);
    await expect(lock(directory)).rejects.toThrow(`in use by process ${process.pid}`);
    servers[0].close();
    const file = fileIn(directory, false);
    fs.renameSync(file, `${directory}/${basename(file).replace(/\.\d+\.\d+\./, `.${process.ppid}.0.`)}`);
    await lock(directory);
    expect(fs.readdirSync(directory)).toHaveLength(2);
  });

  it('a holder without a pipe, as in earlier releases, is judged by its heartbeat', async () => {
    const servers = emulatePipes();
    const directory = scratch()('data');
    await lock(directory);
    servers[0].close();
    fs.rmSync(fileIn(directory, true));
    await expect(lock(directory)).rejects.toThrow(/aborted while waiting/);
  });

  it('the pipe of a holder does not lock a copy of its directory', async () => {
    emulatePipes();
    const at = scratch();
    await lock(at('data'));
    fs.cpSync(at('data'), at('copy'), { recursive: true });
    await expect(lock(at('copy'))).rejects.toThrow(/aborted while waiting/);
  });
});
