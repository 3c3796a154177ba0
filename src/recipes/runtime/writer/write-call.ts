import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { explainAbort, Wait, type WaitSubject } from '../../../client/kept/wait.ts';
import { currentPayer } from '../../../client/session/announcements.ts';
import { abortError } from '../../../client/session/calls.ts';
import type { Works } from '../../../client/session/late-work.ts';
import { type Abortable, listenToAbort, onAbort, unlistenToAbort } from '../../../io/async/abort.ts';
import type { IncrementTerms } from '../../../tree/increments.ts';
import { countWrite, type Fence, fencedError, fenceOf, type WriteOptions, worksOf } from '../fence.ts';
import type { Key } from './lane.ts';
import type { PendingWrites } from './pending-writes.ts';

/*
 * How a call is retried. Its *state* says how much it shares with other calls, and only moves down this list:
 *
 * - `shared`: it joins the optimistic rounds of other keys, if its planner mixes keys. Nearly every call ends here.
 * - `contended`: other sessions write the same znodes. Its lane has a round of its own, in which it takes turns with
 *   them, so that a session near the leader cannot starve it.
 * - `alone`: it shares its transaction with no other call, even of its key, so a refusal is its own and fails it.
 * - `announced`: it is alone, and the leader is told which job pays for it (client/session/announcements.ts).
 *
 * In each state a call is *blind* if it depends on no read, like a plain `set`. A blind call takes no turns. It can
 * become a reading one, but not the reverse.
 */
const STATES = ['shared', 'contended', 'alone', 'announced'] as const;
export type CallState = (typeof STATES)[number];

/** The reasons for a retry, and what each makes of a call. Nothing else changes its state. */
const SUCCESSORS = {
  /** Its section has depended on an outdated read. The call moves only after `MAX_LOSSES` of these. */
  conflict: 'contended',
  /** It would have passed sessions that wait for their turns (tree/wait-queues.ts). */
  overtaking: 'contended',
  /** It might have caused a refusal that is no conflict. */
  suspect: 'alone',
  /** It was refused for space, and belongs to a job. */
  full: 'announced',
  /** The leader has not computed an increment. A call without one stays as it is. */
  uncomputed: 'reading',
  /** Calls of another kind follow it, and one reading round takes them all. */
  mixed: 'reading',
} as const;
export type RetryReason = keyof typeof SUCCESSORS;

const MAX_LOSSES = 8;

/** What a call returns or throws. */
export type Answer = { readonly value: unknown } | { readonly error: unknown };

const NOTHING: Answer = { value: undefined };

/** The states of a transaction, which transaction.ts describes. */
export type TransactionState = 'planned' | 'sent' | 'applied' | 'refused' | 'lost';

/** What a call adds to a number, for a leader that computes the result (increments.ts). */
export interface Addition extends Omit<IncrementTerms, 'insists'> {
  readonly amount: number;
}

/** What the writer needs to know to schedule a call. */
export interface CallTerms {
  readonly key?: Key;
  /** Whether the call starts as a blind one. */
  readonly isBlind?: boolean;
  readonly addition?: Addition | undefined;
  /** Whether the call starts in the state `alone`. */
  readonly isAlone?: boolean;
  /** The size of its data, if that is known. */
  readonly bytes?: number;
  /** Set if a shutdown need not wait for the call, or already waits for its caller. */
  readonly isBackground?: boolean;
  /** Throws if a background call must not be sent any more. */
  readonly check?: (() => void) | undefined;
}

/** One of several recipe objects that share a writer. */
export interface CallOwner {
  /** The number of its pending calls. */
  pending: number;
}

/** One call that writes, from its submission until it settles. `Write` is what its recipe needs to plan it. */
export class WriteCall<Write extends CallTerms = CallTerms> implements Abortable {
  readonly result: Promise<unknown>;
  readonly fence: Fence | undefined;
  /** The work that the call belongs to. It is undefined once the rule for late work cannot concern the call. */
  works: Works | undefined;
  /** The same work, once that is lost and the planner must judge the call. */
  late: Works | undefined;
  /** Set if the current plan of a late call must not count as a write of its work. */
  isDisowned = false;
  /** The path of the claim of the job that makes the call. */
  readonly payer: string | undefined;
  owner: CallOwner | undefined;
  /** The key of its lane. */
  key: Key;
  isOver = false;
  previous: this | undefined;
  next: this | undefined;
  chain: object | undefined;
  /** The answer in the current plan. The caller gets it only when that plan is validated. */
  answer: Answer = NOTHING;
  /** The last transaction that included the call. Its state alone decides the outcome of the call's errors. */
  transaction: { readonly state: TransactionState; cancelled(call: WriteCall): void } | undefined;
  /** Undefined without a timeout. */
  wait: Wait | undefined;
  /** What the writer releases when the call has settled: its memory, and a shutdown that waits for it. */
  counted: PendingWrites | undefined;
  finished: (() => void) | undefined;
  /** Set once it has been refused for `overtaking`. It then lets the waiting sessions pass, and insists. */
  insists = false;
  /** The znode at which that has happened, unless the call is an increment. */
  awaited: string | undefined;
  #state: CallState;
  #isBlind: boolean;
  #losses = 0;
  readonly #subject: WaitSubject;
  readonly #timeout: number | undefined;
  #signal: AbortSignal | undefined;
  #resolve!: (value: unknown) => void;
  #reject!: (error: unknown) => void;
  #ended: ((call: never, wasCancelled: boolean) => void) | undefined;
  #tellFence: ((error?: unknown) => void) | undefined;

  /** The recipe has checked the `options`, except for the value of the fence. Throws BAD_ARGUMENTS. */
  constructor(
    readonly write: Write,
    subject: WaitSubject,
    options?: WriteOptions,
  ) {
    this.fence = fenceOf(options?.fence, subject.path);
    this.works = write.isBackground ? undefined : worksOf(this.fence);
    this.payer = write.isBackground ? undefined : (this.fence?.payer ?? currentPayer()?.path);
    this.key = write.key;
    this.#state = write.isAlone ? 'alone' : 'shared';
    this.#isBlind = write.isBlind === true;
    this.#subject = subject;
    this.#signal = options?.signal;
    this.#timeout = options?.timeout;
    this.result = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  get state(): CallState {
    return this.#state;
  }

  /** A late call is never blind, because its planner must judge what it replaces. */
  get isBlind(): boolean {
    return this.#isBlind && this.late === undefined;
  }

  get isAlone(): boolean {
    return this.#state === 'alone' || this.#state === 'announced';
  }

  /** Decides how the call is tried next. Only a round calls this. */
  retry(reason: RetryReason, path?: string): void {
    if (reason === 'overtaking') [this.insists, this.awaited] = [true, path];
    if (reason === 'conflict' && ++this.#losses < MAX_LOSSES) return;
    if (reason === 'uncomputed' && this.write.addition === undefined) return;
    const next = SUCCESSORS[reason];
    if (next === 'reading') this.#isBlind = false;
    else if (STATES.indexOf(next) > STATES.indexOf(this.#state)) this.#state = next;
  }

  get bytes(): number {
    return this.write.bytes ?? 0;
  }

  get mayBeApplied(): boolean {
    const state = this.transaction?.state ?? 'planned';
    return state !== 'planned' && state !== 'refused';
  }

  /** Starts to watch its signal and its timeout. */
  start(ended: (call: this, wasCancelled: boolean) => void): void {
    this.#ended = ended;
    if (this.#timeout !== undefined) {
      this.wait = new Wait(this.#subject, { signal: this.#signal, timeout: this.#timeout });
      this.#signal = this.wait.signal;
    }
    if (this.#signal?.aborted) this.aborted();
    else listenToAbort(this.#signal, this);
  }

  /** Makes the call part of a transaction in `session`. */
  enter(transaction: NonNullable<WriteCall['transaction']>, session: Session): void {
    this.transaction = transaction;
    if (this.fence !== undefined) this.#tellFence ??= countWrite(this.fence, session);
  }

  aborted(): void {
    this.cancel(this.#signal?.reason);
  }

  cancel(reason: unknown): void {
    if (this.isOver) return;
    const error = abortError({ reason } as AbortSignal, this.#subject.path, this.mayBeApplied ? 'unknown' : 'not-done');
    this.#cancelWith(this.#withOutcome(explainAbort(error, reason)));
  }

  /**
   * Rejects the call when its hold ends, unless it is in flight. A round checks fences only when it makes an attempt,
   * which is too late for a call that can wait indefinitely.
   */
  watchFence(): void {
    const { fence } = this;
    if (fence === undefined) return;
    const stop = onAbort(fence.ended, () => this.mayBeApplied || this.#cancelWith(fencedError(fence.paths[0])));
    this.result.then(stop, stop);
  }

  /** Rejects with the error of a request, which need not be the request that carried this call. */
  fail(error: unknown): void {
    this.settle({ error: this.#withOutcome(error) });
  }

  settle(answer: Answer = this.answer, wasCancelled = false): void {
    if (this.isOver) return;
    this.isOver = true;
    unlistenToAbort(this.#signal, this);
    this.wait?.end();
    this.#tellFence?.('error' in answer ? answer.error : undefined);
    this.#ended?.(this as never, wasCancelled);
    if ('error' in answer) this.#reject(answer.error);
    else this.#resolve(answer.value);
  }

  #cancelWith(error: unknown): void {
    this.settle({ error }, true);
    this.transaction?.cancelled(this);
  }

  #withOutcome(cause: unknown): unknown {
    if (!(cause instanceof ZabError)) return cause;
    const { path } = this.#subject;
    const restated = (what: string, outcome: ZabError['outcome']): ZabError =>
      new ZabError(cause.code, `${cause.code} ${path}: ${what}`, outcome, path, { cause });
    if (this.transaction?.state === 'applied')
      return restated('the write was applied, but this map does not show it yet', 'unknown');
    if (this.mayBeApplied || cause.outcome === 'not-done') return cause;
    return restated('interrupted while the write was being prepared, so it was not applied', 'not-done');
  }
}
