import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { detached } from '../../base/util/detached.ts';
import type { CallSettler } from './call-settler.ts';
import { abortError, Call, CallKind } from './calls.ts';
import { internalsOf } from './internals.ts';
import { lateSteps, recordCall } from './late-calls.ts';
import { currentWorks, type Works } from './late-work.ts';
import { addParents, existingPaths, mismatchOf, multiOfSets, type SetOperation, type SetSteps, setOne } from './set.ts';
import { namesAttributes } from './set-attributes.ts';

/** The most sets in one transaction, and its size in bytes. Every server accepts a request of that size. */
const MAX_BATCH_SETS = 100;
const MAX_BATCH_BYTES = 60_000;
/** How often a batch is planned while other clients create or delete its znodes. Its sets then run one by one. */
const MAX_BATCH_ATTEMPTS = 3;

/** Counts the waiting calls towards the session's limits, and measures what they can add to a request. */
export interface CallLimits {
  /** Counts the call and returns null, or returns its error. `waiting` calls are already counted. */
  admit(call: Call, waiting: number): ZabError | null;
  release(call: Call): void;
  /** An upper bound on the size of the operation that creates this parent. */
  parentBytes(path: string): number;
  /** Undefined if the session can take the next call now. Otherwise it resolves when to ask again. */
  pause(): Promise<void> | undefined;
}

/** A late write other than a `set`. */
interface Sequence {
  run(steps: SetSteps): Promise<unknown>;
}

/** What a call does when its turn comes: a `set`, a sequence, or a function that makes any other call. */
export type Task = SetOperation | Sequence | (() => Promise<unknown>);

/** A call in the queue. Its `cxid` is 1 while it is part of a batch in flight. */
class QueuedCall extends Call {
  isCounted = false;
  /** Whether another call with the same signal does its work, and knows the outcome of an abort. */
  isDelegated = false;
  readonly works = currentWorks();

  constructor(
    path: string,
    readonly task: Task,
    readonly signal: AbortSignal | undefined,
    resolve: (value: never) => void,
    reject: (error: unknown) => void,
    settler: CallSettler,
    readonly onSettled: (call: QueuedCall) => void,
  ) {
    super(CallKind.setData, 0, path, null, resolve, reject, settler);
  }

  override aborted(): void {
    if (!this.isDelegated) super.aborted();
  }

  override succeed(value: unknown): void {
    super.succeed(value);
    this.onSettled(this);
  }

  override fail(error: unknown): void {
    super.fail(error);
    this.onSettled(this);
  }
}

/**
 * Runs the `set` calls of a session in order with its other calls. A set can need several requests, so later calls
 * wait here until it has settled. Consecutive sets that have waited share one transaction, so that they do not take a
 * commit each. Lost work has a queue of its own, because all its writes are slow and must delay nobody else.
 * Calls also wait here while a session paces its large reads.
 */
export class SetQueue {
  readonly #session: Session;
  readonly #settler: CallSettler;
  readonly #limits: CallLimits;
  readonly #steps: SetSteps;
  /** The calls whose turn has not come, in order. */
  readonly #waiting = new Set<QueuedCall>();
  /** The waiting calls and those that have started. A new call that bypassed the queue could settle before them. */
  readonly #unsettled = new Set<QueuedCall>();
  #isBusy = false;
  /** Whether the session's next call comes from this queue. */
  #isOwnCall = false;

  /** With `late`, this is the queue of that work. */
  constructor(session: Session & SetSteps, settler: CallSettler, limits: CallLimits, late?: Works) {
    this.#session = session;
    this.#settler = settler;
    this.#limits = limits;
    const steps: SetSteps = {
      create: (...args) => this.#pass(() => session.create(...args)),
      delete: (...args) => this.#pass(() => session.delete(...args)),
      setData: (...args) => this.#pass(() => session.setData(...args)),
      multi: (...args) => this.#pass(() => session.multi(...args)),
      exists: (...args) => this.#pass(() => session.exists(...args)),
      getChildren: (...args) => this.#pass(() => session.getChildren(...args)),
      getAcl: (...args) => this.#pass(() => session.getAcl(...args)),
      readMode: (...args) => this.#pass(() => session.readMode(...args)),
      whoAmI: (...args) => this.#pass(() => session.whoAmI(...args)),
      sync: (...args) => this.#pass(() => session.sync(...args)),
      // A late set is judged by its attempt to replace the znode.
      hasZnode: late === undefined ? (path) => internalsOf(session).hasZnode?.(path) ?? true : undefined,
    };
    this.#steps = late === undefined ? steps : lateSteps(steps, session, late);
  }

  get isEmpty(): boolean {
    return this.#unsettled.size === 0;
  }

  /** Whether a new call must go through {@link add}. The session asks once for each call. */
  claimsCall(): boolean {
    if (this.#unsettled.size === 0) return false;
    const isOwn = this.#isOwnCall;
    this.#isOwnCall = false;
    return !isOwn;
  }

  /** `bytes` is the size of the call's request; null exempts it from the limits. */
  add<T>(path: string, signal: AbortSignal | undefined, bytes: number | null, task: Task): Promise<T> {
    if (signal?.aborted) return Promise.reject(abortError(signal, path, 'not-done'));
    return new Promise<T>((resolve, reject) => {
      const call = new QueuedCall(path, task, signal, resolve, reject, this.#settler, this.#settled);
      call.bytes = bytes ?? 0;
      if (this.#isBusy && bytes !== null) {
        const excess = this.#limits.admit(call, this.#waiting.size);
        if (excess !== null) return reject(excess);
        call.isCounted = true;
      }
      if (signal !== undefined) call.listen(signal);
      this.#unsettled.add(call);
      this.#waiting.add(call);
      if (!this.#isBusy) this.#advance();
    });
  }

  readonly #settled = (call: QueuedCall): void => {
    this.#unsettled.delete(call);
    this.#take(call);
  };

  #take(call: QueuedCall): void {
    if (this.#waiting.delete(call) && call.isCounted) this.#limits.release(call);
  }

  #pass<T>(call: () => Promise<T>): Promise<T> {
    this.#isOwnCall = true;
    try {
      return call();
    } catch (error) {
      return Promise.reject(error);
    } finally {
      this.#isOwnCall = false;
    }
  }

  /** Starts the waiting calls, up to and including the next sets or sequence. */
  #advance(): void {
    this.#isBusy = true;
    for (const call of this.#waiting) {
      const pause = this.#limits.pause();
      if (pause !== undefined) return void detached(() => pause.then(() => this.#advance()));
      const { task } = call;
      if (typeof task !== 'function') {
        const run = (): Promise<void> => ('run' in task ? this.#runSequence(call, task) : this.#run(this.#takeSets()));
        // The calls that follow belong to other callers.
        void detached(() => run().then(() => this.#advance()));
        return;
      }
      this.#take(call);
      void this.#delegate(call, this.#pass(task));
    }
    this.#isBusy = false;
  }

  #runSequence(call: QueuedCall, sequence: Sequence): Promise<void> {
    this.#take(call);
    return this.#delegate(call, sequence.run(this.#steps));
  }

  /** The result of a set that has given its znode this Stat, or with null has created it. */
  #resultOf({ works, path }: QueuedCall, stat: Stat | null): { created: boolean } {
    if (works !== undefined) recordCall(works, this.#session, () => [[path, stat]]);
    return { created: stat === null };
  }

  #delegate(call: QueuedCall, work: Promise<unknown>): Promise<void> {
    call.isDelegated = true;
    return work.then(
      (value) => call.succeed(value),
      (error: unknown) => call.fail(error),
    );
  }

  /** The first waiting call, which is a set, and the sets after it that fit into the same transaction. */
  #takeSets(): QueuedCall[] {
    const calls: QueuedCall[] = [];
    // Any parent can be missing, but the transaction creates it only once.
    const parents = new Set<string>();
    let bytes = 0;
    for (const call of this.#waiting) {
      if (typeof call.task === 'function' || 'run' in call.task || calls.length === MAX_BATCH_SETS) break;
      bytes += call.bytes;
      for (const parent of addParents(parents, call.path)) bytes += this.#limits.parentBytes(parent);
      if (calls.length !== 0 && bytes > MAX_BATCH_BYTES) break;
      this.#take(call);
      calls.push(call);
    }
    return calls;
  }

  /** Settles all of these sets. */
  async #run(calls: readonly QueuedCall[]): Promise<void> {
    if (calls.length > 1) await this.#tryBatch(calls);
    for (const call of calls) {
      if (call.settled) continue;
      const work = setOne(this.#steps, this.#session.id, setOf(call), call.signal);
      await this.#delegate(
        call,
        work.then((stat) => this.#resultOf(call, stat)),
      );
    }
  }

  /** Leaves the sets unsettled if the transaction certainly was not applied, so that each gets its own error. */
  async #tryBatch(all: readonly QueuedCall[]): Promise<void> {
    const sets = all.map(setOf);
    for (let attempt = 0; attempt < MAX_BATCH_ATTEMPTS; attempt++) {
      let calls: readonly QueuedCall[] = [];
      try {
        const existing = await existingPaths(this.#steps, sets);
        if (sets.some(namesAttributes) && !(await this.#findAttributes(sets, existing))) return;
        // A request that waited for a leader would be sent even if some of its sets were aborted in the meantime.
        if (this.#session.state !== 'connected') return;
        calls = all.filter((call) => !call.settled);
        const { operations, positions } = multiOfSets(calls.map(setOf), existing);
        for (const call of calls) call.cxid = 1;
        const results = await this.#steps.multi(operations);
        for (const [index, call] of calls.entries()) {
          const result = results[positions[index]];
          call.succeed(this.#resultOf(call, result.type === 'setData' ? result.stat : null));
        }
        return;
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        const { code, message, outcome } = error;
        for (const call of calls) {
          call.cxid = 0;
          if (outcome === 'unknown') call.fail(new ZabError(code, message, outcome, call.path, { cause: error }));
        }
        if (code !== 'NO_NODE' && code !== 'NODE_EXISTS') return;
      }
    }
  }

  /** Whether every set will find the attributes that it names, or create its znode with them. */
  async #findAttributes(sets: readonly SetOperation[], existing: ReadonlySet<string>): Promise<boolean> {
    const created = new Set<string>();
    const found = sets.map(async (set) => {
      const isCreated = created.has(set.path);
      addParents(created, set.path);
      created.add(set.path);
      if (!namesAttributes(set)) return true;
      return existing.has(set.path) ? !(await mismatchOf(this.#steps, this.#session.id, set)) : !isCreated;
    });
    return (await Promise.all(found)).every(Boolean);
  }
}

const setOf = (call: QueuedCall): SetOperation => call.task as SetOperation;
