import { ZabError } from '../model/errors.ts';
import type { MultiOp } from '../model/records.ts';
import { type Abortable, forgetAbort, listenToAbort } from './abort.ts';
import type { Answers } from './call-settler.ts';

/**
 * The request number after `cxid`. After the highest comes 1, because 0 and negative numbers have
 * other meanings (docs/internals/protocol/encoding.md#events-and-states, docs/internals/protocol/transactions.md).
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
 * A call of a session that is not answered yet: a write or sync under way, or a read that waits for
 * earlier calls. It also listens to the caller's AbortSignal. It is settled once, and later
 * attempts have no effect.
 */
export class Call implements Abortable {
  /**
   * The answer to a sync has come before that to an earlier write. The sync is settled in its turn.
   */
  done = false;
  settled = false;
  /** The operations of a multi, whose paths its error names. */
  ops: readonly MultiOp[] | null = null;
  /** What it counts towards `maxOutstandingBytes`. */
  bytes = 0;
  /** Its place among the calls of its node, see `OutstandingCalls`. */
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
    readonly answers: Answers | null,
  ) {}

  /** Whether its answer is a transaction. */
  get isWrite(): boolean {
    return this.kind < CallKind.sync;
  }

  /** What is known of it if it ends without an answer. */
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
    if (this.answers === null) this.resolve(value as never);
    else this.answers.succeed(this.resolve, value as never);
  }

  fail(error: unknown): void {
    if (!this.#settle()) return;
    if (this.answers === null) this.reject(error);
    else this.answers.fail(this.resolve, this.reject, error);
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
      forgetAbort(this.#signal, this);
      this.#signal = null;
    }
    return true;
  }
}

export function abortError(signal: AbortSignal, path: string | undefined, outcome: 'not-done' | 'unknown'): ZabError {
  const what =
    outcome === 'unknown'
      ? 'aborted by its signal after it was sent: it may still happen'
      : 'aborted by its signal before anything was sent';
  return new ZabError('ABORTED', `ABORTED${path === undefined ? '' : ` ${path}`}: ${what}`, outcome, path, {
    cause: signal.reason,
  });
}

/** The error of a call that is refused because the replica has no ensemble at the moment. */
export const notServing = (path?: string): ZabError =>
  new ZabError(
    'CONNECTION_LOSS',
    'CONNECTION_LOSS: the replica is not serving; nothing was sent, try again once it serves',
    'not-done',
    path,
  );

export const overloaded = (path?: string): ZabError =>
  new ZabError(
    'OVERLOADED',
    'OVERLOADED: too many calls of this process are under way (maxOutstanding); nothing was sent',
    'not-done',
    path,
  );

const ADVICE: Readonly<Record<CallKindCode, string>> = {
  [CallKind.create]:
    "the znode may or may not have been created; once connected again look for it (for a sequential one among the parent's children) before creating it again",
  [CallKind.delete]:
    'the znode may or may not have been deleted; deleting it again then either works or ends with NO_NODE',
  [CallKind.setData]:
    'the data may or may not have been set; once connected again compare data and version before setting it again',
  [CallKind.setAcl]: 'the ACL may or may not have been set; once connected again compare it before setting it again',
  [CallKind.multi]: 'either all or none of it was applied; once connected again check which before repeating it',
  [CallKind.procedure]:
    'either all or none of it was applied; once connected again check which before calling it again',
  [CallKind.reconfig]:
    'the members may or may not have changed; once connected again compare them before changing them again',
  [CallKind.close]: 'the session may be closed, or live until it expires',
  [CallKind.sync]: 'ask again once connected again',
  [CallKind.read]: 'it has changed nothing; ask again once connected again',
};

/**
 * The error of a call that was waiting when the replica lost its ensemble, or when `what` happened.
 * It tells the caller how to continue.
 */
export function lostError(call: Call, what = 'the replica lost its ensemble before the answer came'): ZabError {
  return new ZabError(
    'CONNECTION_LOSS',
    `CONNECTION_LOSS ${call.path}: ${what}: ${ADVICE[call.kind]}`,
    call.outcome,
    call.path,
  );
}

/**
 * The error of calls that were under way when the node stopped, and of calls made after that.
 * `cause` is the error that stopped the node, or null.
 */
export function stoppedError(outcome: 'not-done' | 'unknown', cause: Error | null, path?: string): ZabError {
  const why = cause === null ? 'the node was stopped' : `the node stopped because of an error: ${cause.message}`;
  const fate = outcome === 'unknown' ? '; whether the call still happens is unknown' : '';
  return new ZabError(
    'NODE_STOPPED',
    `NODE_STOPPED: ${why}${fate}`,
    outcome,
    path,
    cause === null ? undefined : { cause },
  );
}

/** Waits for the end of a session. The signal ends only the wait, and the session still ends. */
export function untilAborted(ending: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  if (signal === undefined) return ending;
  return new Promise((resolve, reject) => {
    const wait = { aborted: (): void => reject(abortError(signal, undefined, 'unknown')) };
    ending.then(resolve, reject).finally(() => forgetAbort(signal, wait));
    if (signal.aborted) wait.aborted();
    else listenToAbort(signal, wait);
  });
}
