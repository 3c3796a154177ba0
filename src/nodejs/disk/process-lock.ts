import { createHash, randomBytes } from 'node:crypto';
import * as pooled from 'node:fs';
import { existsSync, readFileSync, readlinkSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, dirname } from 'node:path';
import { promisify } from 'node:util';
import { ZabError } from '../../base/model/errors.ts';
import { orElse } from '../../base/util/exceptions.ts';
import { clearTimeout, monotonicNow, setTimeout } from '../../base/util/host-timers.ts';
import { lacksDescriptor } from '../../io/storage/descriptor-wait.ts';
import { lacksSpace } from '../../io/storage/storage-error.ts';
import type { FileDone, LockNotes } from '../../seams/file-system.ts';
import { deleteFile } from './busy-files.ts';
import type { FileCalls } from './file-calls.ts';
import { PRIVATE_FILE } from './file-modes.ts';
import { isListening, type LivenessSocket, openLivenessSocket } from './liveness-socket.ts';

/*
 * A lock is a file whose name identifies its holder. A process first creates its own file and then
 * looks for files of live holders. If two processes do this at the same time, at least one sees
 * the other and withdraws. Each file has a name of its own, so removing the file of a dead holder
 * can never remove a new lock.
 *
 * Whether a holder is alive is decided by the first of these that is conclusive:
 *
 * - its socket (see LivenessSocket), between all containers of one machine, and across a reboot on a
 *   disk that only one machine can use;
 * - its process id, between processes of the same pid namespace;
 * - its heartbeat, a regular write to its file. This works between machines that share a volume,
 *   but takes time.
 *
 * Another boot id proves nothing: a sandbox may hide it or show one of its own.
 */

/** Heartbeat timing, in ms. */
export interface LockTimes {
  /** The interval between a holder's writes. */
  readonly beat: number;
  /** How long a holder can go without writing before it counts as dead. Longer than a busy event loop is blocked. */
  readonly timeout: number;
}

const TIMES: LockTimes = { beat: 2000, timeout: 20_000 };

/**
 * File systems (magic numbers of statfs) that only one machine can use: ext, xfs, btrfs, tmpfs,
 * overlay, f2fs, zfs.
 */
const LOCAL_FILE_SYSTEMS = new Set([0xef53, 0x58465342, 0x9123683e, 0x01021994, 0x794c7630, 0xf2f52010, 0x2fc12fc1]);

/** The fields of a lock file's name. */
interface Holder {
  readonly file: string;
  readonly pid: number;
  /** When the process started, in ticks since boot; UNKNOWN if the system does not report it. */
  readonly started: string;
  /** Identifies the machine's boot: its boot id, or a hash of the host name. */
  readonly boot: string;
  /** Null for a holder of an early version, which has no socket and no heartbeat. */
  readonly liveness: { readonly pidNamespace: string; readonly isLocalDisk: boolean; readonly socket: string } | null;
}

const UNKNOWN = '0';
/** A zombie: the process has ended, but its parent has not read its exit status. */
const GONE = 'gone';

/** Acquires the lock `path`, or fails with DIRECTORY_LOCKED, naming the holder. `calls` write the heartbeat. */
export function takeLock(
  path: string,
  done: (error: Error | null, unlock?: (done: FileDone) => void) => void,
  notes?: LockNotes,
  times = TIMES,
  calls: FileCalls = pooled,
  mode = PRIVATE_FILE,
): void {
  const lock = new ProcessLock(path, notes, times, calls);
  lock.take(mode).then(
    () => done(null, (unlocked) => void lock.release().then(() => unlocked(null), unlocked)),
    (error) => done(error),
  );
}

class ProcessLock {
  readonly #path: string;
  readonly #notes: LockNotes | undefined;
  readonly #times: LockTimes;
  readonly #calls: FileCalls;
  #own: Holder | null = null;
  #socket: LivenessSocket | null = null;
  #beats = 0;
  #beating: ReturnType<typeof setTimeout> | undefined;
  #lastBeat = 0;
  /** Aborts the wait for the heartbeats of other holders. */
  readonly #abort = new AbortController();

  constructor(path: string, notes: LockNotes | undefined, times: LockTimes, calls: FileCalls) {
    this.#path = path;
    this.#notes = notes;
    this.#times = times;
    this.#calls = calls;
  }

  async take(mode: number): Promise<void> {
    const own = newHolder(this.#path, await isLocalDisk(dirname(this.#path)));
    this.#own = own;
    try {
      this.#socket = await openLivenessSocket(own.liveness!.socket);
      await fs.writeFile(own.file, this.#heartbeatText(), { flag: 'wx', mode }).catch((error: Error) => {
        // An empty file locks too, and only the holder may make room.
        if (!lacksSpace(error) || !existsSync(own.file)) throw error;
      });
      this.#scheduleBeat();
      const other = await this.#findHolder(own);
      if (other !== null)
        throw new ZabError(
          'DIRECTORY_LOCKED',
          `${this.#path}: the data directory is in use by ${describe(other, own)}`,
        );
    } catch (error) {
      this.#abort.abort();
      await this.release().catch(() => {});
      throw error;
    }
  }

  async release(): Promise<void> {
    const own = this.#own;
    this.#own = null;
    clearTimeout(this.#beating);
    try {
      // The file first: without its socket, another process would have to wait for its heartbeat.
      if (own !== null) await promisify(deleteFile)(pooled, own.file);
    } finally {
      await this.#socket?.end();
    }
  }

  // ---- this holder's heartbeat ----

  /** Always the same length, so that a concurrent read never sees a partial value. */
  #heartbeatText = (): string => `${String(this.#beats++).padStart(12, '0')}\n`;

  #scheduleBeat(): void {
    this.#lastBeat = monotonicNow();
    this.#beating = setTimeout(() => void this.#beat(), this.#times.beat);
    this.#beating.unref?.();
  }

  async #beat(): Promise<void> {
    const own = this.#own!;
    try {
      // After a long stall another process might have taken over, so check the file synchronously, without further
      // delay.
      if (monotonicNow() - this.#lastBeat > this.#times.timeout / 2 && !existsSync(own.file)) return this.#lost(own);
      await this.#touch(own.file);
    } catch (error) {
      // Other errors are retried at the next heartbeat: a full or slow disk does not release the
      // lock.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return this.#lost(own);
    }
    if (this.#own === own) this.#scheduleBeat();
  }

  /** Without a free file descriptor or free space only the file's timestamp is updated, which needs neither. */
  #touch(file: string): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error: Error | null): void => (error ? reject(error) : resolve());
      this.#calls.writeFile(file, this.#heartbeatText(), { flag: 'r+' }, (error) => {
        if (lacksDescriptor(error) || lacksSpace(error)) this.#calls.utimes(file, new Date(), new Date(), settle);
        else settle(error);
      });
    });
  }

  #lost(own: Holder): void {
    if (this.#own !== own) return;
    this.#own = null;
    this.#notes?.lost(new Error(`${own.file} was removed: another process may have opened the data directory`));
  }

  // ---- other holders ----

  /** Looks for a live holder other than `own`, and removes the files of dead ones. */
  async #findHolder(own: Holder): Promise<Holder | null> {
    const names = await fs.readdir(dirname(this.#path));
    const others = names
      .map((name) => parse(this.#path, name))
      .filter((holder) => holder !== null && holder.file !== own.file) as Holder[];
    return new Promise((resolve, reject) => {
      const checks = others.map(async (other) => {
        if (await this.#isAlive(other, own)) return resolve(other);
        // If this fails, the next process that looks for holders tries again.
        if (other.liveness !== null) await fs.rm(other.liveness.socket, { force: true }).catch(() => {});
        await fs.rm(other.file, { force: true }).catch(() => {});
      });
      Promise.all(checks).then(() => resolve(null), reject);
    });
  }

  async #isAlive(other: Holder, own: Holder): Promise<boolean> {
    const isSameBoot = other.boot === own.boot;
    if (other.liveness === null) {
      if (isSameBoot || other.boot === UNKNOWN) return isRunning(other);
      return other.started !== UNKNOWN && other.pid !== own.pid && startOf(other.pid) === other.started;
    }
    const listens = await isListening(other.liveness.socket);
    if (listens === true) return true;
    const isLocalDisk = other.liveness.isLocalDisk && own.liveness!.isLocalDisk;
    const seesIt = isSameBoot && other.liveness.pidNamespace === own.liveness!.pidNamespace;
    // Without a local disk, a refused connection proves nothing: two mounts of a network file system do not share their
    // sockets. A named pipe of Windows belongs to the machine, whatever the mount.
    const sharesSockets = isLocalDisk || (seesIt && (other.pid === own.pid || process.platform === 'win32'));
    if (listens === false && sharesSockets) return false;
    if (seesIt && !isRunning(other)) return false;
    return this.#hasHeartbeat(other);
  }

  /** Waits for the holder's file to change. */
  async #hasHeartbeat({ file }: Holder): Promise<boolean> {
    const { beat, timeout } = this.#times;
    const { signal } = this.#abort;
    const first = await readHeartbeat(file);
    if (first === null) return false;
    const end = monotonicNow() + timeout;
    this.#notes?.waiting(`${file}: waiting up to ${timeout / 1000} s to see whether its process is alive`, () =>
      this.#abort.abort(),
    );
    while (monotonicNow() < end) {
      await new Promise((resolve) => setTimeout(resolve, beat / 2));
      if (signal.aborted) throw new ZabError('DIRECTORY_LOCKED', `${this.#path}: aborted while waiting for the lock`);
      const now = await readHeartbeat(file);
      if (now === null) return false;
      if (now !== first) return true;
    }
    return false;
  }
}

/**
 * A text that changes with every heartbeat; null if the file does not exist. It includes the
 * content, because network file systems cache old modification times.
 */
async function readHeartbeat(file: string): Promise<string | null> {
  try {
    const text = await fs.readFile(file, 'utf8').catch(() => '');
    return `${(await fs.stat(file)).mtimeMs} ${text}`;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
}

// ---- names ----

function newHolder(path: string, isLocalDisk: boolean): Holder {
  const { pid } = process;
  const [started, boot, pidNamespace, token] = [
    startOf(pid),
    ownBoot(),
    ownPidNamespace(),
    randomBytes(6).toString('hex'),
  ];
  const file = `${path}.${pid}.${started}.${boot}.${pidNamespace}${isLocalDisk ? 1 : 0}${token}`;
  return { file, pid, started, boot, liveness: { pidNamespace, isLocalDisk, socket: socketOf(path, token) } };
}

function parse(path: string, name: string): Holder | null {
  const lock = basename(path);
  if (!name.startsWith(`${lock}.`)) return null;
  const parts = /^(\d+)\.(\d+)\.([\da-f-]+)\.(?:([\da-f]{16})([01]))?([\da-f]{1,12})$/.exec(
    name.slice(lock.length + 1),
  );
  if (parts === null) return null;
  const [, pid, started, boot, pidNamespace, disk, token] = parts;
  const liveness =
    pidNamespace === undefined ? null : { pidNamespace, isLocalDisk: disk === '1', socket: socketOf(path, token) };
  return { file: `${dirname(path)}/${name}`, pid: Number(pid), started, boot, liveness };
}

/** Short, because the path of a Unix socket is limited. */
const socketOf = (path: string, token: string): string => `${path}.${token}.socket`;

function describe({ pid, boot, liveness }: Holder, own: Holder): string {
  if (boot !== own.boot && liveness?.isLocalDisk === false) return `process ${pid} of another machine`;
  if (liveness !== null && liveness.pidNamespace !== own.liveness!.pidNamespace)
    // The permission model hides the namespace.
    return `process ${pid}${process.permission === undefined ? '' : ', perhaps'} of another container`;
  return pid === own.pid && boot === own.boot
    ? `process ${pid}, which is this process: use the node that it has already started, or stop that node first`
    : `process ${pid}`;
}

// ---- system information ----

function isRunning(holder: Holder): boolean {
  try {
    process.kill(holder.pid, 0);
  } catch (error) {
    // EPERM: the process exists and belongs to another user.
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
  }
  const started = startOf(holder.pid);
  if (started === GONE) return false;
  return started === UNKNOWN || holder.started === UNKNOWN || started === holder.started;
}

/**
 * When a process started, in ticks since boot: field 22 of its stat line. Fields are counted after
 * the name, which may contain spaces and parentheses.
 */
function startOf(pid: number): string {
  const stat = orElse(() => readFileSync(`/proc/${pid}/stat`, 'utf8'), '');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields[0] === 'Z' || fields[0] === 'X' ? GONE : (fields[19] ?? UNKNOWN);
}

/** This machine's boot id. Without one, a hash of the host name, which distinguishes machines that share a volume. */
export function ownBoot(): string {
  return (
    orElse(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8'), '').trim() ||
    createHash('sha1').update(hostname()).digest('hex')
  );
}

/**
 * This process's pid namespace, as 16 hexadecimal digits. If Linux does not report it, a random value that equals no
 * other.
 */
function ownPidNamespace(): string {
  const link = orElse(() => readlinkSync('/proc/self/ns/pid'), '');
  const inode = /\d+/.exec(link)?.[0];
  if (inode === undefined && process.platform === 'linux') return randomBytes(8).toString('hex');
  return BigInt(inode ?? 0)
    .toString(16)
    .padStart(16, '0');
}

async function isLocalDisk(directory: string): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  try {
    return LOCAL_FILE_SYSTEMS.has((await fs.statfs(directory)).type);
  } catch {
    return false;
  }
}
