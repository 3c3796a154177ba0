/** The minimum and maximum latency of operations, in simulated ms, with a precision of 0.001 ms. */
export interface DiskLatency {
  /** Operations served from the page cache. */
  readonly cached: readonly [min: number, max: number];
  /** Syncs of files and directories, and durable writes. */
  readonly durable: readonly [min: number, max: number];
}

/** How much unsynced data survives a power loss: nothing, all of it, or random pieces. */
export type Remains = 'nothing' | 'all' | 'some';

/** The errors that a simulated disk can return. */
export type DiskFault = 'EIO' | 'ENOSPC';

/**
 * When a crash happens, relative to a disk step.
 *
 * - `before`: the step has no effect.
 * - `torn`: a prefix of a write takes effect, and is as durable as the whole write would be. Other steps have no
 * effect.
 * - `after`: the whole step takes effect, but its caller is not notified.
 */
export type CrashMoment = 'before' | 'torn' | 'after';

/**
 * Selects steps by their text, such as `write /data/version-2/log.100000001`, or by their number
 * from this moment on. 1 is the next step.
 */
export type StepPattern = RegExp | number;

/** Counts the steps, and the faults by kind. */
export interface DiskCounts {
  /** Mutations: creates, writes, truncations, syncs, renames, unlinks and new directories. */
  steps: number;
  bytesWritten: number;
  crashes: number;
  EIO: number;
  ENOSPC: number;
  /** Steps that took effect only in part, because the machine went down. */
  torn: number;
  /** Pieces of data and directory entries that were lost in a power failure. */
  lost: number;
  /** Syncs and durable writes that reported success but made nothing durable. */
  lied: number;
  rot: number;
}

interface Failure {
  readonly pattern: RegExp | null;
  /** The number of the first step that it applies to. */
  readonly from: number;
  readonly code: DiskFault;
  left: number;
}

interface Crash {
  readonly pattern: RegExp | null;
  readonly from: number;
  readonly moment: CrashMoment;
  readonly crash: () => void;
}

/** The planned faults of a {@link SimDisk}. */
export class DiskFaults {
  #failures: Failure[] = [];
  #crashes: Crash[] = [];

  failOn(pattern: StepPattern, steps: number, code: DiskFault, times: number): void {
    this.#failures.push({ ...start(pattern, steps), code, left: times });
  }

  crashAt(pattern: StepPattern, steps: number, moment: CrashMoment, crash: () => void): void {
    this.#crashes.push({ ...start(pattern, steps), moment, crash });
  }

  /** The error of this step; null if it does not fail. */
  failure(line: string, step: number): DiskFault | null {
    const failure = this.#failures.find((one) => one.left > 0 && isDue(one, line, step));
    if (failure === undefined) return null;
    failure.left--;
    return failure.code;
  }

  /** The crash that is planned for this step; null if there is none. Each crash happens once. */
  takeCrash(line: string, step: number): Crash | null {
    const at = this.#crashes.findIndex((one) => isDue(one, line, step));
    return at < 0 ? null : this.#crashes.splice(at, 1)[0];
  }

  clear(): void {
    this.#failures = [];
    this.#crashes = [];
  }
}

const start = (pattern: StepPattern, steps: number): { pattern: RegExp | null; from: number } =>
  typeof pattern === 'number' ? { pattern: null, from: steps + pattern } : { pattern, from: 0 };

// `search` ignores the position that a RegExp with the flag g remembers.
const isDue = ({ pattern, from }: { pattern: RegExp | null; from: number }, line: string, step: number): boolean =>
  step >= from && (pattern === null || line.search(pattern) >= 0);
