import type { MultiOperation } from '../../api/operations.ts';
import { ZabError } from '../../base/model/errors.ts';
import { fencingToken } from '../../base/model/fencing-token.ts';
import { show } from '../../base/validation/values.ts';
import { awaitRecord } from '../../client/kept/cleanup.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { observerOf } from '../../client/session/activity.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { copyOfOperation } from '../../client/session/copies.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { LightSignal, onAbort } from '../../io/async/abort.ts';
import { goneError, type Hold } from '../locks/hold.ts';
import { checkedDelay } from '../runtime/attempts.ts';
import { errorAt, refusal } from '../runtime/errors.ts';
import type { Fence } from '../runtime/fence.ts';
import { countWrite, registerFence, workUnder } from '../runtime/fence.ts';
import { runJob } from '../runtime/job.ts';
import { onDoubt } from '../runtime/lease.ts';
import { checkRequestSize, LEAST_OPERATION } from '../runtime/request-size.ts';
import { isEnding, isTransient, isUnknown } from '../runtime/retry.ts';
import { acceptJob, delayShutdown, overdueSignal } from '../runtime/shutdown.ts';
import type { Claim } from './claim.ts';
import { QUEUE_USAGES } from './usages.ts';

/**
 * An element held by one consumer until `done()`, `release()` or `setAside()`. If the consumer's session ends first,
 * the element returns to its position in the queue and is redelivered.
 */
export interface Delivery<T> extends Hold {
  readonly value: T;
  /** The name of the element. It changes when the element is dead-lettered or released with a delay. */
  readonly id: string;
  /** The `id` that the element was put with. */
  readonly callerId?: string;
  /** The `orderingKey` that the element was put with. */
  readonly orderingKey?: string;
  /**
   * Acknowledges and removes the element. `operations` run in the same transaction, so they are applied exactly once
   * per element, however often it is delivered. If one of them fails, this rejects with its error and the consumer
   * keeps the element. Without a quorum this rejects with CONNECTION_LOSS after the session timeout, which ends the
   * delivery. It also completes an element whose `signal` is aborted, unless the element is `lost`.
   */
  done(operations?: readonly MultiOperation[]): Promise<void>;
  /**
   * Returns the element to its position. With a `delay` in ms it is redelivered later, after the others, but before
   * those of its ordering key.
   */
  release(options?: { readonly delay?: number | undefined }): Promise<void>;
  /**
   * Moves the element to the dead letters without further attempts. `reason`, a text or an error, becomes the dead
   * letter's `error`. `Queue.retry` and `Queue.restore` put it back.
   */
  setAside(reason?: unknown): Promise<void>;
}

/** Runs a write whose outcome the caller must know. It is cancelled when {@link awaitRecord} stops waiting. */
export async function awaitOutcome(
  claim: Claim,
  stop: AbortSignal | undefined,
  write: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const timeout = new LightSignal();
  const writing = write(timeout.signal);
  await awaitRecord(claim.context.session, writing, stop);
  timeout.abort('the ensemble is not responding');
  try {
    await writing;
  } catch (error) {
    if (!(error instanceof ZabError) || error.code !== 'ABORTED') throw error;
    const result =
      error.outcome === 'unknown' ? 'the request was sent and may have been applied' : 'the element stays in the queue';
    throw errorAt('CONNECTION_LOSS', claim.path, `the ensemble is not responding; ${result}`, error.outcome);
  }
}

/** The fence of a delivery, with what the transaction of a map needs to complete it. */
export interface Completion extends Fence {
  readonly claim: Claim;
  /** A transaction with the claim's `removal` is in flight. */
  sent(outcome: Promise<unknown>): void;
}

/** Moves a claimed element to the dead letters, and reports it. */
export type SetAside = (claim: Claim, reason: unknown, signal: AbortSignal) => Promise<void>;

export class ElementDelivery<T> implements Delivery<T> {
  readonly value: T;
  readonly token: Hold['token'];
  readonly #claim: Claim;
  readonly #fence: Completion;
  readonly #setAside: SetAside;
  readonly #stop: AbortSignal | undefined;
  readonly #doubt = new LightSignal();
  readonly #ended = new LightSignal();
  #isOver = false;
  /** Whether the attempt has thrown or timed out while it had the element. */
  #hasFailed = false;
  #hasSharedSignal = false;
  /** Why the work might have given up without `signal`, because of a hold that it had acquired. */
  #interruption: ZabError | undefined;
  /** The attempt to end the delivery that is in flight. */
  #ending: Promise<void> | undefined;

  /** The session must just have been `confirmed`. After `stop`, ending the delivery waits only briefly. */
  constructor(claim: Claim, value: T, setAside: SetAside, stop?: AbortSignal) {
    const { context, takenPath, lost } = claim;
    this.value = value;
    this.token = fencingToken(claim.token);
    this.#fence = {
      claim,
      paths: [takenPath],
      payer: takenPath,
      session: context.session,
      unseen: [{ session: context.session, count: 0 }],
      isOver: () => this.#isOver || this.#hasFailed || claim.isLost,
      isLost: () => this.#hasFailed || (lost.aborted && !this.#isOver && this.#ending === undefined),
      wasDeleted: () => claim.wasDeleted,
      isOfJob: () => true,
      ended: this.#ended.signal,
      drain: internalsOf(context.session).drain,
      // The transaction reports its own error. It can still meet a conflict, so the delivery lasts until its outcome.
      sent: (outcome) => void this.#follow(claim.removing(outcome)).catch(() => {}),
    };
    registerFence(this.token, this.#fence);
    this.#claim = claim;
    this.#setAside = setAside;
    this.#stop = stop;
    // Handlers destructure a delivery, as in `({ value, done }) => …`.
    for (const name of ['done', 'release', 'setAside'] as const)
      Object.defineProperty(this, name, { value: this[name].bind(this), writable: true, configurable: true });
    const { session } = context;
    observerOf(clockOf(session))?.({
      kind: 'delivery',
      session,
      path: takenPath,
      value,
      signal: this.#doubt.native,
      lost: claim.nativeLost,
    });
    const stopListening = onDoubt(context.session, takenPath, (reason) => this.#doubt.abort(reason));
    const overdue = overdueSignal(session);
    const stopWaiting = onAbort(overdue, () => {
      this.#interruption = overdue?.reason;
      this.#doubt.abort(overdue?.reason);
    });
    const delays = [delayShutdown(session), acceptJob(session)];
    const end = (): void => {
      stopListening();
      stopWaiting();
      for (const signal of [this.#doubt, this.#ended]) signal.abortWith(() => lost.reason);
      for (const finished of delays) finished();
    };
    if (lost.aborted) end();
    else lost.addEventListener('abort', end, { once: true });
  }

  get id(): string {
    return this.#claim.entry.name;
  }

  get callerId(): string | undefined {
    return this.#claim.callerId;
  }

  get orderingKey(): string | undefined {
    return this.#claim.orderingKey;
  }

  get signal(): AbortSignal {
    this.#hasSharedSignal = true;
    this.#claim.watch();
    return this.#doubt.native;
  }

  get lost(): AbortSignal {
    this.#claim.watch();
    return this.#claim.nativeLost;
  }

  /** Whether nothing has begun to end the delivery. */
  get isOpen(): boolean {
    return !this.#isOver && this.#ending === undefined;
  }

  /** Runs the work on this delivery as a job. `limit` aborts `signal`, and ends the wait for the work. */
  perform<R>(job: () => R, limit?: AbortSignal, announcesCalls = false): Promise<Awaited<R>> {
    limit?.addEventListener('abort', () => {
      this.#doubt.abort(limit.reason);
      this.untie();
    });
    const gaveUp = (reason: ZabError): void => void (this.#interruption ??= reason);
    const payer = { path: this.#claim.takenPath, announcesCalls };
    const work = workUnder('job', this.#fence);
    return runJob({ session: this.#claim.context.session, work, limit, gaveUp, payer }, job);
  }

  /** Ends the fence and the tied holds of a failed attempt. The claim can last longer, as during a slow backoff. */
  untie(): void {
    this.#hasFailed ||= !this.#isOver;
    this.#ended.abort('the attempt has failed');
  }

  /** Calls `action` unless the delivery has ended. Work that is still running can end it, or fail to, at any time. */
  async ifHeld(action: () => Promise<void>): Promise<void> {
    while (this.#ending !== undefined) await this.#ending.catch(() => {});
    if (!this.#isOver && !this.#claim.isLost) await action();
  }

  /**
   * Called when the work has returned: removes the element, unless the work ended the delivery, possibly without
   * awaiting it. Rejects if the work might have given up, which it cannot have done without a signal.
   */
  async finish(): Promise<void> {
    if (this.#ending !== undefined) return this.#ending;
    if (this.#isOver) return;
    this.#claim.lost.throwIfAborted();
    const reason = this.#doubt.aborted && this.#hasSharedSignal ? (this.#doubt.reason as ZabError) : this.#interruption;
    if (reason === undefined) return this.done();
    const { code, message } = reason;
    const result = 'the work returned after its signal was aborted, so the element was not completed';
    throw new ZabError(code, `${message}; ${result}`, 'not-done', this.#claim.path);
  }

  async done(operations: readonly MultiOperation[] = []): Promise<void> {
    if (!Array.isArray(operations)) throw badArgument(`done takes an array of operations, not ${show(operations)}`);
    checkRequestSize(this.#claim.context.session, operations.length * LEAST_OPERATION, this.#claim.path);
    const copies = operations.map(copyOfOperation);
    const check = (): void => {
      const what = 'the job has timed out or failed, so its operations were not applied';
      if (this.#hasFailed) throw errorAt('ENDED_HOLD', this.#claim.takenPath, what, 'not-done');
    };
    await this.#end(() => awaitOutcome(this.#claim, this.#stop, (signal) => this.#claim.remove(copies, signal, check)));
  }

  async release(options?: { readonly delay?: number }): Promise<void> {
    const claim = this.#claim;
    const { delay = 0 } = checkOptions(QUEUE_USAGES.release, options, claim.path);
    const pause = checkedDelay(delay);
    if (this.#isOver || this.#claim.isLost) return;
    try {
      await this.handOn(() => (pause === 0 ? claim.giveBack() : claim.delay(pause, claim.attempts)));
    } catch (error) {
      // The element returns to the queue with the end of the session, or has been deleted.
      if (!isEnding(claim.context.session, error) && error !== this.#claim.lost.reason) throw error;
    }
  }

  async setAside(reason?: unknown): Promise<void> {
    return this.#end(() => {
      this.#relinquish();
      return awaitOutcome(this.#claim, this.#stop, (signal) => this.#setAside(this.#claim, reason, signal));
    });
  }

  /** Ends the delivery by `move`, which continues in the background if there is no quorum. */
  handOn(move: () => Promise<void>): Promise<void> {
    return this.#end(async () => {
      this.#relinquish();
      const moving = move();
      await awaitRecord(this.#claim.context.session, moving, this.#stop);
      moving.catch(() => this.#claim.abandon());
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  /** Must precede any request that makes the element available to another consumer. */
  #relinquish(): void {
    this.#doubt.abortWith(() => goneError(this.#claim.takenPath, 'released'));
  }

  async #end(how: () => Promise<void>): Promise<void> {
    if (this.#claim.lost.aborted) throw this.#claim.lost.reason;
    if (this.#isOver) throw refusal('NO_NODE', `this delivery of ${this.id} has ended`, this.#claim.takenPath);
    this.#isOver = true;
    await this.#follow(how());
  }

  async #follow(ending: Promise<void>): Promise<void> {
    this.#ending = ending;
    // A completion can carry the job's result, which the next holder of a tied lock must see.
    const settled = countWrite(this.#fence, this.#claim.context.session);
    try {
      await ending;
      settled();
      this.#isOver = true;
    } catch (error) {
      settled(error);
      const isInDoubt = isUnknown(error) || isTransient(error);
      if (isInDoubt || this.#ending === ending) this.#isOver = isInDoubt;
      if (isInDoubt) this.#claim.abandon();
      throw error;
    } finally {
      if (this.#ending === ending) this.#ending = undefined;
    }
  }
}
markWrites(ElementDelivery.prototype, 'done', 'release', 'setAside');
