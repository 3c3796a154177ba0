import type { Clock } from '../seams/clock.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { Storage } from '../seams/storage.ts';
import { customStorage } from '../server/options/seams.ts';
import { hint } from './hint.ts';
import type { ProcessParts } from './simulation-options.ts';
import type { Machine } from './time/machine.ts';

const NAME = 'simulation.storage()';

type Opened = Parameters<Storage['open']>[1];
type Method = (...args: unknown[]) => unknown;

/**
 * An application's storage on one simulated server, across the server's processes.
 *
 * A crash drops the callbacks that the storage has passed to the clock, and with them its unfinished writes. But no
 * operating system releases a lock that lives outside the simulated disk. So if the next process cannot open the store,
 * the dead process's storage finishes its calls, unseen by any node, and is closed. The contract allows that outcome of
 * a crash too.
 */
export class CustomStore {
  /** Whether the storage has asked for the simulated disk, whose faults and locks then apply to it. */
  usesDisk = false;
  /** The storage of the latest process; undefined if the option has left this server the default one. */
  current: Storage | undefined;
  readonly #machine: Machine;
  readonly #create: () => Storage;
  readonly #clock: Clock;
  /** The callbacks that the running process's storage has passed to the clock, by their timer. */
  readonly #pending = new Map<unknown, () => void>();
  /** The callbacks that a crash has dropped. */
  readonly #dropped = new Map<unknown, () => void>();
  /** The storages that might still hold the lock. */
  readonly #abandoned = new Set<Storage>();
  #hasEnded = false;

  constructor(machine: Machine, parts: ProcessParts, create: (parts: ProcessParts) => Storage) {
    const disk = (): FileSystem => {
      this.usesDisk = true;
      return parts.fs;
    };
    this.#machine = machine;
    this.#clock = this.#recordingClock();
    this.#create = () =>
      create({
        ...parts,
        clock: this.#clock,
        get fs() {
          return disk();
        },
      });
  }

  /** Creates the storage of a process that has just started. Its callbacks end with that process. */
  start(): Storage | undefined {
    const { life, onKill } = this.#machine;
    const own = this.#create();
    if (!own) {
      this.usesDisk = true;
      return (this.current = undefined);
    }
    const storage = customStorage(own, NAME, (_, text) => hint(text));
    onKill.add(() => this.#abandon(own));
    const whileAlive = (arg: unknown): unknown =>
      typeof arg === 'function'
        ? (...args: unknown[]) => this.#machine.life === life && !this.#hasEnded && arg(...args)
        : arg;
    const open: Storage['open'] = (options, done) =>
      this.#open(own, (opened) => storage.open({ ...options, clock: this.#clock }, opened), done);
    this.current = new Proxy({} as Storage, {
      get(_, key) {
        const value: unknown = key === 'open' ? open : Reflect.get(storage, key);
        if (typeof value !== 'function') return value;
        return (...args: unknown[]) => (value as Method).apply(storage, args.map(whileAlive));
      },
    });
    return this.current;
  }

  /** Closes what is open at the end of a run, so that many seeds do not exhaust the file descriptors. */
  end(): void {
    if (this.usesDisk) return;
    this.#hasEnded = true;
    if (this.#machine.up) this.current?.close(() => {});
    for (const storage of this.#abandoned) customStorage(storage, NAME, (_, text) => hint(text)).close(() => {});
  }

  #abandon(storage: Storage): void {
    if (!this.usesDisk) {
      this.#abandoned.add(storage);
      for (const [key, fn] of this.#pending) this.#dropped.set(key, fn);
    }
    this.#pending.clear();
  }

  #open(storage: Storage, open: (done: Opened) => void, done: Opened): void {
    const { life } = this.#machine;
    const retry = (): void => this.#release(life, () => open(done));
    // An object that the dead process has used might be waiting for a dropped callback, and would never answer.
    if (this.#abandoned.has(storage)) return retry();
    open((error, config) => {
      if (this.#machine.life !== life) return;
      if (error !== null && this.#abandoned.size > 0) return retry();
      this.#abandoned.clear();
      this.#dropped.clear();
      done(error, config);
    });
  }

  /** Closes the abandoned storages, unless the process that is doing so dies too. */
  #release(life: number, done: () => void): void {
    const [storage] = this.#abandoned;
    if (storage === undefined) return done();
    for (const [key, fn] of this.#dropped) this.#machine.clock.defer(this.#recorded(key, fn));
    this.#dropped.clear();
    storage.close(() => {
      if (this.#machine.life !== life) return;
      this.#abandoned.delete(storage);
      this.#release(life, done);
    });
  }

  #recordingClock(): Clock {
    const { clock } = this.#machine;
    return {
      ...clock,
      defer: (fn) => clock.defer(this.#recorded({}, fn)),
      setTimer: (ms, fn) => {
        const timer = clock.setTimer(ms, () => run());
        const run = this.#recorded(timer, fn);
        return timer;
      },
      clearTimer: (timer) => {
        this.#pending.delete(timer);
        clock.clearTimer(timer);
      },
    };
  }

  /** Records a callback until the returned function runs it. */
  #recorded(key: unknown, fn: () => void): () => void {
    (this.#machine.up ? this.#pending : this.#dropped).set(key, fn);
    return () => void (this.#pending.delete(key) && fn());
  }
}
