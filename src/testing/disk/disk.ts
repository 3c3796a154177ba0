import type { ChainingFile, WriteChain } from '../../seams/chained-writes.ts';
import type { FileDone, FileSystem, OpenFile, OpenMode } from '../../seams/file-system.ts';
import type { SimulatedDisk } from '../api/faults.ts';
import type { Chance } from '../time/chance.ts';
import type { Trace } from '../time/trace.ts';
import type { FileImage } from './disk-content.ts';
import type { DiskLatency, Remains } from './disk-faults.ts';
import { type CrashMoment, type DiskCounts, type DiskFault, DiskFaults, type StepPattern } from './disk-faults.ts';
import { DiskFile, DiskNames, directoryOf } from './disk-file.ts';

/** What a disk needs from its machine. A `Machine` provides all of it. */
export interface DiskHost {
  readonly id: number;
  readonly up: boolean;
  readonly life: number;
  readonly kernel: { readonly now: number; readonly trace: Trace; note(server: number, text: string): void };
  after(ms: number, kind: string, run: () => void, detail?: number): unknown;
}

/** An immutable snapshot of a disk: files by path, and directories. */
export interface DiskImage {
  readonly files: ReadonlyMap<string, FileImage>;
  readonly folders: ReadonlySet<string>;
}

type Callback<T> = (error: Error | null, value?: T) => void;

/** A change, as one step. */
interface Step {
  /** The description of the step, such as `write /data/version-2/log.100000001`. */
  readonly line: string;
  readonly detail?: number;
  /** Whether the step fails on a full disk. */
  readonly needsSpace?: boolean;
  /** The error of a change that is impossible. Then it does not count as a step. */
  check?(): Error | null;
  apply(): void;
  /** Applies a random part of the change, when the machine goes down in the middle. */
  tear?(): void;
  /** Applies what remains of the change when it fails with an error. */
  fail?(): void;
}

const keeps = (remains: Remains, chance: Chance | undefined): boolean =>
  remains === 'all' || (remains === 'some' && chance?.below(2) === 0);

const failure = (code: string, line: string): Error =>
  Object.assign(new Error(`${code}: simulated disk, ${line}`), { code });

/**
 * The disk of a simulated machine. It distinguishes durable changes from merely visible ones. Data is durable after a
 * sync of its file or a durable write, a name after a sync of its directory, and a new directory immediately.
 *
 * Every operation takes a random time and takes effect at its end. Operations on one file keep their order. If the
 * machine goes down during an operation, it takes effect fully, partly or not at all. Operations on a machine that is
 * down are ignored, and a process never receives the results of an earlier one.
 */
export class SimDisk implements FileSystem, SimulatedDisk {
  readonly #host: DiskHost;
  readonly #chance: Chance;
  readonly #delays: Chance;
  readonly #names = new DiskNames();
  readonly #directories = new Set<string>(['']);
  readonly #locks = new Set<string>();
  readonly #faults = new DiskFaults();
  readonly #listeners = new Set<(line: string) => void>();
  /** Operations in flight, in start order. */
  readonly #inFlight = new Set<{ readonly step: Step | null }>();
  /** Counts the ends of processes. If it changes during a step, no process waits for the result. */
  #ends = 0;
  #life: number;
  /** Which operations hang; null if none does. */
  #hangs: ((step: Step | null) => boolean) | null = null;
  /** The ends of operations that hang, in order. */
  readonly #held: (() => void)[] = [];
  latency: DiskLatency = { cached: [0.01, 0.05], durable: [0.1, 1] };
  /** Whether files can be opened so that each write is durable. */
  durableWrites = true;
  /** Whether the log and the watermark are written in one call, as in a busy replica. */
  chainsWrites = false;
  full = false;
  lying = false;
  /** Number of open files. */
  openFiles = 0;
  readonly counts: DiskCounts = {
    steps: 0,
    bytesWritten: 0,
    crashes: 0,
    EIO: 0,
    ENOSPC: 0,
    torn: 0,
    lost: 0,
    lied: 0,
    rot: 0,
  };

  /** @param image the durable content at the start; without it the disk is empty */
  constructor(host: DiskHost, chance: Chance, image?: DiskImage) {
    this.#host = host;
    this.#life = host.life;
    this.#chance = chance.fork('faults');
    this.#delays = chance.fork('delays');
    if (image === undefined) return;
    for (const directory of image.folders) this.#directories.add(directory);
    for (const [path, file] of image.files) this.#names.set(path, new DiskFile(file));
  }

  // ---- faults ----

  failOn(pattern: StepPattern, code: DiskFault, times = Number.POSITIVE_INFINITY): void {
    this.#faults.failOn(pattern, this.counts.steps, code, times);
  }

  failNext(code: DiskFault): void {
    this.failOn(1, code, 1);
  }

  crashAt(pattern: StepPattern, moment: CrashMoment, crash: () => void): void {
    this.#faults.crashAt(pattern, this.counts.steps, moment, crash);
  }

  /**
   * Calls the listener with the text of every step before it takes effect, even if it is going to
   * fail. If the listener ends the process, the step has no effect. Returns a function that removes
   * the listener.
   */
  onStep(listener: (line: string) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  hang(pattern?: RegExp): void {
    this.#hangs = (step) => pattern === undefined || (step !== null && step.line.search(pattern) >= 0);
  }

  resume(): void {
    if (this.#hangs === null) return;
    this.#hangs = null;
    this.#releaseNext();
  }

  #releaseNext(): void {
    if (this.#held.length === 0) return;
    this.#host.after(0, 'disk', () => {
      if (this.#hangs !== null) return;
      const landed = this.#held.shift();
      this.#releaseNext();
      landed?.();
    });
  }

  heal(): void {
    this.resume();
    this.#faults.clear();
    this.full = false;
    this.lying = false;
  }

  /**
   * Notifies the disk that the process has died, which closes its files and locks. With `process` the system stays up
   * and keeps its cache. With `power` the machine goes down too and unsynced data is lost, except what `remains`, which
   * is random by default.
   */
  crash(how: 'process' | 'power', remains?: Remains): void {
    this.#life = this.#host.life;
    this.#ends++;
    this.counts.crashes++;
    this.#land();
    this.#locks.clear();
    this.openFiles = 0;
    if (how === 'process') return;
    const drawn = remains ?? this.#chance.pick<Remains>(['nothing', 'all', 'some', 'some']);
    const keep = (): boolean => {
      const kept = keeps(drawn, this.#chance);
      if (!kept) this.counts.lost++;
      return kept;
    };
    this.#names.losePower(keep);
    for (const file of new Set(this.#names.live.values())) file.losePower(keep);
  }

  /** Decides whether the running steps take effect. */
  #land(): void {
    for (const { step } of this.#inFlight) {
      if (step === null || (step.check?.() ?? null) !== null) continue;
      const fate = this.#chance.below(3);
      if (fate === 1) step.apply();
      else if (fate === 2 && step.tear !== undefined) this.#tear(step);
    }
    this.#inFlight.clear();
    this.#held.length = 0;
  }

  #tear(step: Step): void {
    this.counts.torn++;
    step.tear?.();
  }

  rot(path?: string): { path: string; offset: number } | undefined {
    const names = [...this.#names.durable.keys()].filter((name) => path === undefined || name === path).sort();
    const candidates = names.filter((name) => (this.#names.durable.get(name) as DiskFile).durable.stored().length > 0);
    if (candidates.length === 0) return undefined;
    const chosen = this.#chance.pick(candidates);
    const { durable, live } = this.#names.durable.get(chosen) as DiskFile;
    const [from, to] = durable.range(this.#chance.pick(durable.stored()));
    const offset = this.#chance.between(from, to - 1);
    durable.flip(offset, this.#chance.below(8), live);
    this.counts.rot++;
    this.#note(`a bit rots in ${chosen} at ${offset}`);
    return { path: chosen, offset };
  }

  // ---- from outside ----

  /**
   * The content that a power loss at this moment would leave, without changing the disk. By default
   * everything that was not synced is lost. `chance` is needed if `some` remains. Cheap, because
   * the pages are shared.
   */
  image(remains: Remains = 'nothing', chance?: Chance): DiskImage {
    const keep = (): boolean => keeps(remains, chance);
    const files = new Map<string, FileImage>();
    for (const [path, file] of this.#names.survivors(keep)) files.set(path, file.survivor(keep));
    return { files, folders: new Set(this.#directories) };
  }

  put(path: string, bytes: Uint8Array): void {
    const file = new DiskFile();
    file.writeDurably(bytes, 0);
    this.#addDirectory(directoryOf(path));
    this.#names.set(path, file);
  }

  get(path: string): Uint8Array | undefined {
    const file = this.#names.live.get(path);
    if (file === undefined) return undefined;
    const bytes = new Uint8Array(file.live.size);
    file.live.read(bytes, 0, bytes.length, 0);
    return bytes;
  }

  remove(path: string): void {
    const gone = (name: string): boolean => name === path || name.startsWith(`${path}/`);
    for (const name of [...this.#names.live.keys(), ...this.#names.durable.keys()])
      if (gone(name)) this.#names.set(name, null);
    for (const directory of [...this.#directories]) if (gone(directory)) this.#directories.delete(directory);
  }

  list(directory = ''): string[] {
    return [...this.#names.live.keys()].filter((path) => path.startsWith(`${directory}/`)).sort();
  }

  // ---- operations ----

  #coin = (): boolean => this.#chance.below(2) === 0;

  #note(text: string): void {
    this.#host.kernel.note(this.#host.id, `disk: ${text}`);
  }

  #addDirectory(path: string): void {
    for (let at = path; at !== ''; at = directoryOf(at)) this.#directories.add(at);
  }

  /** Calls `run` after a random time, unless the process has died by then. */
  #begin(file: DiskFile | null, speed: keyof DiskLatency, step: Step | null, run: () => void): void {
    const host = this.#host;
    if (!host.up) return;
    // The process was killed without a call of `crash`, but the machine stayed up.
    if (host.life !== this.#life) this.crash('process');
    const [min, max] = this.latency[speed];
    const { now } = host.kernel;
    let at = now + this.#delays.between(Math.round(min * 1000), Math.round(max * 1000)) / 1000;
    if (file !== null) {
      // Slightly later than `busyUntil`, because adding and subtracting may round.
      at = Math.max(at, file.busyUntil + 0.0005);
      file.busyUntil = at;
    }
    const flying = { step };
    this.#inFlight.add(flying);
    const landed = (): void => {
      if (this.#inFlight.delete(flying)) run();
    };
    const due = (): void => {
      if (this.#hangs?.(step) ?? this.#held.length > 0) this.#held.push(landed);
      else landed();
    };
    host.after(at - now, 'disk', due, step?.detail ?? 0);
  }

  /** Reads something from the cache. */
  #look<T>(file: DiskFile | null, value: () => T | Error, done: Callback<T>): void {
    this.#begin(file, 'cached', null, () => {
      const found = value();
      if (found instanceof Error) done(found);
      else done(null, found);
    });
  }

  /** Makes one change, with its planned fault if there is one. */
  #change(file: DiskFile | null, speed: keyof DiskLatency, step: Step, done: FileDone): void {
    this.#begin(file, speed, step, () => {
      const refusal = step.check?.() ?? null;
      if (refusal !== null) return done(refusal);
      const { line } = step;
      const number = ++this.counts.steps;
      const ends = this.#ends;
      const { life } = this.#host;
      const isOver = (): boolean => this.#ends !== ends || this.#host.life !== life;
      this.#host.kernel.trace.mixText(line);
      for (const listener of [...this.#listeners]) {
        listener(line);
        if (isOver()) return;
      }
      const crash = this.#faults.takeCrash(line, number);
      if (crash?.moment === 'torn') this.#tear(step);
      if (crash !== null && crash.moment !== 'after') {
        crash.crash();
        if (isOver()) return;
      }
      const code = this.#faults.failure(line, number) ?? (this.full && step.needsSpace === true ? 'ENOSPC' : null);
      if (code === null) step.apply();
      else this.#fail(step, code);
      if (crash?.moment === 'after') {
        crash.crash();
        if (isOver()) return;
      }
      done(code === null ? null : failure(code, line));
    });
  }

  #fail(step: Step, code: DiskFault): void {
    this.counts[code]++;
    this.#note(`${code} at ${step.line}`);
    step.fail?.();
  }

  open(path: string, mode: OpenMode, done: (error: Error | null, file?: OpenFile) => void): void {
    const names = this.#names;
    if (mode === 'read' || mode === 'modify') {
      const find = (): OpenFile | Error => {
        const file = names.live.get(path);
        return file === undefined ? failure('ENOENT', `open ${path}`) : this.#handle(path, file, false);
      };
      this.#look(null, find, done);
      return;
    }
    const file = new DiskFile();
    const step: Step = {
      line: `create ${path}`,
      needsSpace: true,
      check: () => (names.live.has(path) ? failure('EEXIST', `create ${path}`) : this.#checkDirectory(path)),
      apply: () => names.change({ path, file }),
    };
    const durable = mode === 'createDurable' && this.durableWrites;
    this.#change(null, 'cached', step, (error) =>
      error === null ? done(null, this.#handle(path, file, durable)) : done(error),
    );
  }

  #checkDirectory(path: string): Error | null {
    return this.#directories.has(directoryOf(path)) ? null : failure('ENOENT', `directory of ${path}`);
  }

  #handle(path: string, file: DiskFile, durableWrites: boolean): ChainingFile {
    this.openFiles++;
    const ends = this.#ends;
    const { life } = this.#host;
    /** When a process has died, its files are closed. */
    const ifOpen = (act: () => void): void => {
      if (this.#ends === ends && this.#host.life === life) act();
    };
    const handle: ChainingFile = {
      durableWrites,
      chainAfter: (other) => (this.chainsWrites ? chainOf(other, handle) : undefined),
      read: (into, at, length, position, done) =>
        ifOpen(() =>
          this.#look(
            file,
            () => file.live.read(into, at, length, position),
            (error, count) => done(error, count ?? 0),
          ),
        ),
      write: (bytes, length, position, done) =>
        ifOpen(() => {
          const step = this.#write(path, file, durableWrites, bytes.subarray(0, length), position);
          this.#change(file, durableWrites ? 'durable' : 'cached', step, done);
        }),
      truncate: (size, done) =>
        ifOpen(() =>
          this.#change(
            file,
            'cached',
            { line: `truncate ${path}`, detail: size, apply: () => file.truncate(size) },
            done,
          ),
        ),
      datasync: (done) => ifOpen(() => this.#change(file, 'durable', this.#sync(path, file), done)),
      close: (done) =>
        ifOpen(() => {
          this.openFiles--;
          this.#look(file, () => null, done);
        }),
    };
    return handle;
  }

  #write(path: string, file: DiskFile, durableWrites: boolean, bytes: Uint8Array, position: number): Step {
    const write = (part: Uint8Array): void => {
      this.counts.bytesWritten += part.length;
      const durable = durableWrites && !this.lying;
      if (durableWrites && this.lying) this.counts.lied++;
      if (durable) file.writeDurably(part, position);
      else file.write(part, position);
    };
    /** A random proper prefix. */
    const part = (least: number): Uint8Array =>
      bytes.subarray(0, this.#chance.between(Math.min(least, bytes.length - 1), bytes.length - 1));
    return {
      line: `write ${path}`,
      detail: bytes.length,
      needsSpace: true,
      apply: () => {
        this.#host.kernel.trace.mixBytes(bytes);
        write(bytes);
      },
      tear: () => write(part(1)),
      fail: () => {
        if (durableWrites) file.failWrite(part(0), position, this.#coin);
        else file.write(part(0), position);
      },
    };
  }

  #sync(path: string, file: DiskFile): Step {
    return {
      line: `sync ${path}`,
      apply: () => {
        if (this.lying) this.counts.lied++;
        else file.sync();
      },
      fail: () => file.failSync(this.#coin),
    };
  }

  readdir(path: string, done: (error: Error | null, names?: readonly string[]) => void): void {
    const list = (): readonly string[] | Error => {
      if (!this.#directories.has(path)) return failure('ENOENT', `list ${path}`);
      const all = [...this.#names.live.keys(), ...this.#directories].filter(
        (name) => name !== '' && directoryOf(name) === path,
      );
      return this.#chance.shuffle(all.map((name) => name.slice(path.length + 1)));
    };
    this.#look(null, list, done);
  }

  stat(path: string, done: (error: Error | null, size?: number) => void): void {
    this.#look(null, () => this.#names.live.get(path)?.live.size ?? -1, done);
  }

  rename(from: string, to: string, done: FileDone): void {
    const names = this.#names;
    const step: Step = {
      line: `rename ${from} ${to}`,
      check: () => (names.live.has(from) ? this.#checkDirectory(to) : failure('ENOENT', `rename ${from} ${to}`)),
      apply: () => names.change({ path: to, file: names.live.get(from) as DiskFile }, { path: from, file: null }),
    };
    this.#change(null, 'cached', step, done);
  }

  unlink(path: string, done: FileDone): void {
    const step: Step = {
      line: `unlink ${path}`,
      check: () => (this.#names.live.has(path) ? null : failure('ENOENT', `unlink ${path}`)),
      apply: () => this.#names.change({ path, file: null }),
    };
    this.#change(null, 'cached', step, done);
  }

  mkdir(path: string, done: FileDone): void {
    if (this.#directories.has(path)) this.#look(null, () => null, done);
    else
      this.#change(
        null,
        'durable',
        { line: `mkdir ${path}`, needsSpace: true, apply: () => this.#addDirectory(path) },
        done,
      );
  }

  rmdir(path: string, done: FileDone): void {
    const step: Step = {
      line: `rmdir ${path}`,
      check: () => {
        if (!this.#directories.has(path)) return failure('ENOENT', `rmdir ${path}`);
        const isEmpty = ![...this.#names.live.keys(), ...this.#directories].some((name) => name.startsWith(`${path}/`));
        return isEmpty ? null : failure('ENOTEMPTY', `rmdir ${path}`);
      },
      apply: () => this.remove(path),
    };
    this.#change(null, 'cached', step, done);
  }

  fsyncDir(path: string, done: FileDone): void {
    const step: Step = {
      line: `syncDir ${path}`,
      check: () => (this.#directories.has(path) ? null : failure('ENOENT', `syncDir ${path}`)),
      apply: () => {
        if (this.lying) this.counts.lied++;
        else this.#names.sync(path);
      },
      fail: () => this.#names.sync(path, this.#coin),
    };
    this.#change(null, 'durable', step, done);
  }

  lock(path: string, done: (error: Error | null, unlock?: (done: FileDone) => void) => void): void {
    const take = (): ((unlocked: FileDone) => void) | Error => {
      if (this.#locks.has(path)) return failure('EBUSY', `${path} is in use`);
      this.#locks.add(path);
      const ends = this.#ends;
      return (unlocked) =>
        this.#look(
          null,
          () => {
            if (this.#ends === ends) this.#locks.delete(path);
            return null;
          },
          unlocked,
        );
    };
    this.#look(null, take, done);
  }
}

const chainOf =
  (one: OpenFile, other: OpenFile): WriteChain =>
  (first, second, done) =>
    one.write(first.bytes, first.length, first.position, (error) => {
      if (error !== null) done(error, null);
      else other.write(second.bytes, second.length, second.position, (secondError) => done(null, secondError));
    });
