import { ZabError } from '../../base/model/errors.ts';
import type { MultiOp } from '../../base/model/records.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import type { CallSettler } from './call-settler.ts';
import { Deadline } from './deadline.ts';

/**
 * The request number after `cxid`. It wraps to 1, because 0 and negative numbers are reserved
 * (docs/internals/protocol/encoding.md#events-and-states, docs/internals/protocol/transactions.md).
 */
export const nextCxid = (cxid: number): number => (cxid === 0x7fffffff ? 1 : cxid + 1);

/** The kind of a call, which decides the shape of its result. */
export const CallKind = {
  create: 0,
  delete: 1,
  setData: 2,
  setAcl: 3,
  multi: 4,
  procedure: 5,
  reconfig: 6,
  close: 7,
  sync: 8,
  read: 9,
} as const;
export type CallKindCode = (typeof CallKind)[keyof typeof CallKind];

/**
 * A pending call of a session: a write or sync in flight, or a read that waits for earlier calls. It also listens to
 * the caller's AbortSignal. Only the first attempt to settle it has an effect.
 */
export class Call implements Abortable {
  /** Set for a sync whose response arrived before that of an earlier write. It is settled after that write. */
  done = false;
  settled = false;
  /** The operations of a multi, for the paths in its error. */
  ops: readonly MultiOp[] | null = null;
  /** The call's size, as counted towards `maxOutstandingBytes`. */
  bytes = 0;
  /** The call's batch number in `OutstandingCalls`. */
  batch = 0;
  #signal: AbortSignal | null = null;

  constructor(
    readonly kind: CallKindCode,
    /** The request's number; 0 for a call that has no request in flight. */
    public cxid: number,
    readonly path: string,
    readonly run: (() => unknown) | null,
    readonly resolve: (value: never) => void,
    readonly reject: (error: unknown) => void,
    /**
     * Settles the promise of the call. Null if `resolve` and `reject` are callbacks of this
     * library.
     */
    readonly settler: CallSettler | null,
  ) {}

  /** Whether the call's response is a transaction. */
  get isWrite(): boolean {
    return this.kind < CallKind.sync;
  }

  /** The call's outcome if it ends without a response. */
  get outcome(): 'not-done' | 'unknown' {
    return this.kind === CallKind.read || this.cxid === 0 ? 'not-done' : 'unknown';
  }

  listen(signal: AbortSignal): void {
    this.#signal = signal;
    listenToAbort(signal, this);
  }

  aborted(): void {
    this.fail(this.abortError());
  }

  protected abortError(): ZabError {
    return abortError(this.#signal!, this.path, this.outcome);
  }

  succeed(value: unknown): void {
    if (!this.#settle()) return;
    if (this.settler === null) this.resolve(value as never);
    else this.settler.succeed(this.resolve, value as never);
  }

  fail(error: unknown): void {
    if (!this.#settle()) return;
    if (this.settler === null) this.reject(error);
    else this.settler.fail(this.resolve, this.reject, error);
  }

  /** Settles a call that needs no server with the result of `run`, if it has one. */
  runLocal(): void {
    if (this.settled) return;
    try {
      this.succeed(this.run?.());
    } catch (error) {
      this.fail(error);
    }
  }

  #settle(): boolean {
    if (this.settled) return false;
    this.settled = true;
    if (this.#signal !== null) {
      unlistenToAbort(this.#signal, this);
      this.#signal = null;
    }
    return true;
  }
}

/** The error for a call whose signal has aborted: ABORTED, or OPERATION_TIMEOUT if that was its `timeout`. */
export function abortError(signal: AbortSignal, path: string | undefined, outcome: 'not-done' | 'unknown'): ZabError {
  const timeout = signal instanceof Deadline ? signal.errorOfCall(path, outcome) : undefined;
  if (timeout !== undefined) return timeout;
  const what =
    outcome === 'unknown'
      ? 'aborted by its signal after it was sent: it might still be applied'
      : 'aborted by its signal before anything was sent';
  return new ZabError('ABORTED', `ABORTED${path === undefined ? '' : ` ${path}`}: ${what}`, outcome, path, {
    cause: signal.reason,
  });
}

/** The error for a call that is rejected because the replica currently has no quorum. */
export const notServing = (path?: string): ZabError =>
  new ZabError(
    'CONNECTION_LOSS',
    'CONNECTION_LOSS: the replica is not serving; nothing was sent, retry when it is ready',
    'not-done',
    path,
  );

export const overloaded = (path?: string): ZabError =>
  new ZabError(
    'OVERLOADED',
    'OVERLOADED: too many calls of this process are in flight (maxOutstanding); nothing was sent',
    'not-done',
    path,
  );

/** `pending` says what has used up a share of the memory account. */
export function outOfMemory(pending: string, path: string | undefined): ZabError {
  const why = `${pending} are pending, and this process has no memory for more; nothing was sent`;
  return new ZabError('OVERLOADED', `OVERLOADED: ${why}. Await some first, or add memory`, 'not-done', path);
}

const RECOVERY_ADVICE: Readonly<Record<CallKindCode, string>> = {
  [CallKind.create]:
    "the znode may or may not have been created; after reconnecting, check whether it exists (if it is sequential, among the parent's children) before retrying",
  [CallKind.delete]: 'the znode may or may not have been deleted; a retry either succeeds or fails with NO_NODE',
  [CallKind.setData]:
    'the data may or may not have been set; after reconnecting, compare data and version before retrying',
  [CallKind.setAcl]: 'the ACL may or may not have been set; after reconnecting, compare it before retrying',
  [CallKind.multi]: 'either all or none of it was applied; after reconnecting, check which before retrying',
  [CallKind.procedure]: 'either all or none of it was applied; after reconnecting, check which before retrying',
  [CallKind.reconfig]: 'the membership may or may not have changed; after reconnecting, compare it before retrying',
  [CallKind.close]: 'the session is either closed or stays open until it expires',
  [CallKind.sync]: 'retry after reconnecting',
  [CallKind.read]: 'nothing was changed; retry after reconnecting',
};

/**
 * The error for a call that was pending when the replica lost its quorum, or when `what` happened. It advises the
 * caller how to recover.
 */
export function lostError(call: Call, what = 'the replica lost its quorum before the response arrived'): ZabError {
  return new ZabError(
    'CONNECTION_LOSS',
    `CONNECTION_LOSS ${call.path}: ${what}: ${RECOVERY_ADVICE[call.kind]}`,
    call.outcome,
    call.path,
  );
}

/**
 * The error for calls that were in flight when the node stopped, and for later calls. `cause` is the error that stopped
 * the node, or null.
 */
export function stoppedError(outcome: 'not-done' | 'unknown', cause: Error | null, path?: string): ZabError {
  const why = cause === null ? 'the node was stopped' : `the node stopped because of an error: ${cause.message}`;
  const outcomeNote = outcome === 'unknown' ? '; the outcome of the call is unknown' : '';
  return new ZabError(
    'NODE_STOPPED',
    `NODE_STOPPED: ${why}${outcomeNote}`,
    outcome,
    path,
    cause === null ? undefined : { cause },
  );
}

/** Waits for something that cannot be cancelled, such as the end of a session. The signal cancels only the wait. */
export function untilAborted(ending: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  if (signal === undefined) return ending;
  return new Promise((resolve, reject) => {
    const wait = {
      aborted: (): void => {
        unlistenToAbort(signal, wait);
        reject(abortError(signal, undefined, 'unknown'));
      },
    };
    ending.then(resolve, reject).finally(() => unlistenToAbort(signal, wait));
    if (signal.aborted) wait.aborted();
    else listenToAbort(signal, wait);
  });
}
