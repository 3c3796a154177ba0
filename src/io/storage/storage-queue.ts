import type Long from 'long';
import { compareZxid, zxidEquals } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Done } from '../../seams/storage.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { Cancelled, type RunningChain, run, type Steps, step } from './steps.ts';
import { storageError } from './storage-error.ts';

/** Writes the transaction log: accepts the entries of `append` calls. */
export interface Log {
  /** No write is in flight and no entry is waiting. */
  readonly idle: boolean;
  /** The batch is full: append no more until the next {@link StorageQueue.pump}. */
  readonly full: boolean;
  /** Bytes appended since the last snapshot started. */
  readonly bytesSinceSnapshot: number;
  /** Accepts entries. Returns an error and accepts none if they do not continue the history. */
  append(entries: readonly LogEntry[], done: Done): Error | null;
  /** The parts in which to append `entries`, so that no batch gets large; null to append them together. */
  split?(entries: readonly LogEntry[]): LogEntry[][] | null;
  /** Called when a snapshot starts. */
  roll(): void;
  /**
   * Stops permanently. A write in flight still completes, and all other entries fail with `error`. Then calls `done`,
   * possibly before this returns.
   */
  stop(error: Error, done: () => void): void;
}

interface AppendCall {
  readonly entries: readonly LogEntry[];
  readonly done: Done;
}

/** A call other than `append`. */
interface StepsCall<T> {
  /** The name of the method, for errors. */
  readonly name: string;
  /** Called when the call can start. */
  readonly steps: () => Steps<T>;
  /** Releases the arguments. Called once before `done`, however the call ends. */
  readonly release?: () => void;
  done(error: Error | null, value?: T): void;
}

/** A queued call, which starts in order and runs alone unless it specifies otherwise. */
interface QueuedCall<T> extends StepsCall<T> {
  /** Whether the call can run before the first recovery. */
  readonly isEarly?: boolean;
  /** Whether the call leaves the history and the epochs unchanged. It then blocks only calls that need its result. */
  readonly isConcurrent?: boolean;
  /** Whether the call can run while a call that `isConcurrent` is in progress. */
  readonly overlaps?: boolean;
  /**
   * Set if the call reads, replaces or truncates the entire history, so that no job can run at the same time. Running
   * jobs are cancelled with this reason.
   */
  readonly exclusive?: string;
}

/** A call that runs concurrently with the queue. */
interface Job<T> extends StepsCall<T> {
  /** Whether only one job of this name can run at a time. */
  readonly isSingle?: boolean;
  /** Whether it leads to free space, so that appends wait for it while space is low. */
  readonly frees?: boolean;
}

/**
 * Runs the calls of an open store. Calls whose order matters go through one queue. Saving a snapshot, purging and
 * reading the log are jobs, which run concurrently with it.
 *
 * `end` is final: no further call starts, running ones stop at their next step, and every waiting call fails with the
 * reason.
 */
export class StorageQueue {
  readonly log: Log;
  /** Whether the history has been recovered. Until then only early calls run. */
  isRecovered = false;
  /** Whether appends must wait for the jobs that free space. */
  isSpaceLow = (): boolean => false;
  readonly #clock: Clock;
  readonly #failsStore: (error: Error) => boolean;
  readonly #queue: (AppendCall | QueuedCall<unknown>)[] = [];
  /** The queued call that is running. */
  #current: QueuedCall<unknown> | null = null;
  #running: RunningChain | null = null;
  /** The running call that `isConcurrent`. */
  #concurrent: RunningChain | null = null;
  /** The running jobs with their names. */
  readonly #jobs = new Map<RunningChain, string>();
  /** How many of them free space. */
  #freeing = 0;
  /** Whether an append has had to wait for them. */
  #hasHeld = false;
  /** The callback of the queued append that such a job waits for. Nothing up to that append is held. */
  #awaited: Done | null = null;
  #jobsEnded: (() => void) | null = null;
  #ended: Error | null = null;
  #logStopped = false;
  #isPumpScheduled = false;
  #onIdle: (() => void)[] = [];

  /** `failsStore` receives each error of a queued call and returns whether it is fatal for the store. */
  constructor(clock: Clock, log: Log, failsStore: (error: Error) => boolean) {
    this.#clock = clock;
    this.log = log;
    this.#failsStore = failsStore;
  }

  /** Why the calls have ended; null while they run. */
  get ended(): Error | null {
    return this.#ended;
  }

  append(entries: readonly LogEntry[], done: Done): void {
    if (this.#ended !== null) return this.#fail(done, this.#ended);
    this.#queue.push({ entries, done });
    this.pump();
  }

  /** Waits until everything that was appended before this call is durable. */
  allAppended(): Steps<void> {
    let outcome: Error | null | undefined;
    let waiting: Done | undefined;
    const appended: Done = (error) => {
      outcome = error;
      waiting?.(error);
    };
    this.append([], appended);
    return step((done) => {
      if (outcome !== undefined) return this.#clock.defer(() => done(outcome ?? null));
      waiting = done;
      if (this.#queue.some((call) => call.done === appended)) this.#awaited = appended;
      this.#resumeHeld();
    });
  }

  #resumeHeld(): void {
    if (!this.#hasHeld) return;
    this.#hasHeld = false;
    this.#pumpLater();
  }

  /** The size of the queued entries up to `zxid`; 0 unless that entry is among them. */
  backlogUpTo(zxid: Long): number {
    let bytes = 0;
    for (const call of this.#queue) {
      if ('exclusive' in call) break;
      for (const entry of 'entries' in call ? call.entries : []) {
        bytes += entry.bytes.length;
        if (zxidEquals(entry.zxid, zxid)) return bytes;
      }
    }
    return 0;
  }

  /**
   * Runs `steps` ahead of the queue. They must make the state at `zxid` durable, because the entries of
   * {@link backlogUpTo} are then dropped. Their calls still complete in order.
   */
  replaceBacklog(zxid: Long, steps: () => Steps<void>): Steps<void> {
    return step((resume) => {
      const done: Done = (error) => {
        if (error === null) this.#dropUpTo(zxid);
        else this.end(error);
        resume(error);
      };
      this.#queue.unshift({ name: 'replaceBacklog', steps, done });
      this.pump();
    });
  }

  #dropUpTo(zxid: Long): void {
    for (const [i, call] of this.#queue.entries()) {
      if ('exclusive' in call) return;
      if ('entries' in call)
        this.#queue[i] = { ...call, entries: call.entries.filter((entry) => compareZxid(entry.zxid, zxid) > 0) };
    }
  }

  queue<T>(call: QueuedCall<T>): void {
    if (this.#ended !== null) return this.#refuse(call, this.#ended);
    this.#queue.push(call);
    this.pump();
  }

  /** Starts the next calls that can run. */
  pump(): void {
    let taken = 0;
    while (this.#queue.length > 0 && this.#current === null && this.#ended === null) {
      const call = this.#queue[0];
      if (!this.#mayStart(call)) return;
      if (taken >= THRESHOLDS.logTurnEntries) return this.#pumpLater();
      this.#queue.shift();
      if ('entries' in call) {
        if (this.#split(call)) continue;
        if (call.done === this.#awaited) this.#awaited = null;
        taken += call.entries.length;
        this.#append(call);
      } else this.#start(call);
    }
  }

  #pumpLater(): void {
    if (this.#isPumpScheduled) return;
    this.#isPumpScheduled = true;
    this.#clock.defer(() => {
      this.#isPumpScheduled = false;
      this.pump();
    });
  }

  #mayStart(call: AppendCall | QueuedCall<unknown>): boolean {
    const isAppend = 'entries' in call;
    if (this.#concurrent !== null && (isAppend || !call.overlaps)) return false;
    return isAppend ? !this.log.full && !this.#holds(call) : call.isConcurrent || this.log.idle;
  }

  #holds({ entries }: AppendCall): boolean {
    const holds = this.#freeing > 0 && this.#awaited === null && entries.length > 0 && this.isSpaceLow();
    this.#hasHeld ||= holds;
    return holds;
  }

  /**
   * Replaces a large append with its parts. The last part reports for all, because a failed write is fatal for the
   * store.
   */
  #split({ entries, done }: AppendCall): boolean {
    const parts = this.isRecovered ? this.log.split?.(entries) : null;
    if (!parts) return false;
    this.#queue.unshift(...parts.map((part, i) => ({ entries: part, done: i === parts.length - 1 ? done : () => {} })));
    return true;
  }

  #append({ entries, done }: AppendCall): void {
    const error = this.isRecovered ? this.log.append(entries, done) : notRecovered('append');
    if (error !== null) this.#fail(done, error);
  }

  #start(call: QueuedCall<unknown>): void {
    const running = run(this.#clock, this.#stepsOf(call), (error, value) => {
      if (call.isConcurrent) this.#concurrent = null;
      else {
        this.#current = null;
        this.#running = null;
      }
      if (error !== null && this.#ended === null && this.#failsStore(error)) this.end(error);
      call.release?.();
      call.done(error === null ? null : (this.#ended ?? storageError(error)), value);
      if (this.#ended === null) this.pump();
      else this.#settle();
    });
    if (call.isConcurrent) this.#concurrent = running;
    else {
      this.#current = call;
      this.#running = running;
    }
  }

  *#stepsOf({ name, isEarly, exclusive, steps }: QueuedCall<unknown>): Steps<unknown> {
    if (!this.isRecovered && !isEarly) throw notRecovered(name);
    if (exclusive !== undefined) yield* this.#stopJobs(exclusive);
    return yield* steps();
  }

  /** Runs a call concurrently with the queue, or rejects it. */
  job<T>(call: Job<T>): void {
    const refusal = this.#refusal(call);
    if (refusal !== null) return this.#refuse(call, refusal);
    if (call.frees) this.#freeing++;
    const job = run(this.#clock, call.steps(), (error, value) => {
      this.#jobs.delete(job);
      if (call.frees) this.#freeing--;
      this.#resumeHeld();
      call.release?.();
      call.done(error instanceof Cancelled ? (this.#ended ?? error) : error && storageError(error), value);
      if (this.#jobs.size > 0) return;
      const ended = this.#jobsEnded;
      this.#jobsEnded = null;
      ended?.();
      this.#settle();
    });
    this.#jobs.set(job, call.name);
  }

  /** Why a job cannot start; null if it can. */
  #refusal({ name, isSingle }: Job<unknown>): Error | null {
    if (this.#ended !== null) return this.#ended;
    if (!this.isRecovered) return notRecovered(name);
    if (isSingle && [...this.#jobs.values()].includes(name))
      return new Error(`${name}: another call is already in progress`);
    const isBlocked = [this.#current, ...this.#queue].some((call) => call !== null && 'exclusive' in call);
    return isBlocked ? new Error(`${name}: the history is being recovered, truncated or replaced`) : null;
  }

  /** Cancels the jobs and waits until they have ended. */
  *#stopJobs(why: string): Steps<void> {
    for (const job of this.#jobs.keys()) job.cancel(new Cancelled(why));
    yield* step((done) => {
      if (this.#jobs.size === 0) this.#clock.defer(() => done(null));
      else this.#jobsEnded = () => done(null);
    });
  }

  #fail(done: Done, error: Error): void {
    this.#clock.defer(() => done(storageError(error)));
  }

  #refuse(call: Pick<StepsCall<unknown>, 'release' | 'done'>, error: Error): void {
    call.release?.();
    this.#fail((reason) => call.done(reason), error);
  }

  /** Ends all calls with `reason`. Only the first call has an effect. */
  end(reason: Error): void {
    if (this.#ended !== null) return;
    this.#ended = storageError(reason);
    for (const running of [this.#running, this.#concurrent, ...this.#jobs.keys()])
      running?.cancel(new Cancelled(reason.message));
    this.log.stop(this.#ended, () => {
      this.#logStopped = true;
      this.#settle();
    });
  }

  /** Calls `fn` after the end, when no call and no job is running. */
  whenIdle(fn: () => void): void {
    this.#onIdle.push(fn);
    this.#settle();
  }

  /**
   * After the end: fails the waiting calls once the running one and the log's last write have ended,
   * then calls the functions of `whenIdle` once no job is running.
   */
  #settle(): void {
    if (this.#ended === null || !this.#logStopped || this.#current !== null || this.#concurrent !== null) return;
    for (const call of this.#queue.splice(0)) this.#refuse(call, this.#ended);
    if (this.#jobs.size > 0) return;
    for (const fn of this.#onIdle.splice(0)) fn();
  }
}

const notRecovered = (name: string): Error => new Error(`${name}: the store has not been recovered yet`);
