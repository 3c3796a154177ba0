// biome-ignore-all lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
import type { EventEmitter } from 'eventemitter3';
import type { Session } from './session.ts';

/** Cancellation and timeout of a recipe's call. A wait that is aborted or times out undoes everything it started. */
export interface WaitOptions {
  /** Makes the wait reject with ABORTED. */
  readonly signal?: AbortSignal;
  /** Makes the wait reject with OPERATION_TIMEOUT after this many ms. @default no timeout */
  readonly timeout?: number;
}

/** Events of a {@link KeptSession}. */
export interface KeptSessionEvents<Procedures = any> {
  /** A new session was opened. The ephemeral znodes and watches of the previous one are gone. */
  session: [session: Session<Procedures>];
  /** The session ended, other than by `close()` of this object. */
  lost: [session: Session<Procedures>];
  /** An attempt to open a session failed. It will be retried. */
  failed: [error: unknown];
  /**
   * A listener of another event threw, or its promise rejected. If this event has no listener, the error is written to
   * the console.
   */
  listenerError: [error: unknown, listener: string];
}

/** A session that is replaced by a new one when it ends. `Procedures` is that of its {@link Session}. */
export interface KeptSession<Procedures = any> extends EventEmitter<KeptSessionEvents<Procedures>>, AsyncDisposable {
  /** The current session; undefined while the next one is being opened. */
  readonly current: Session<Procedures> | undefined;
  /**
   * Resolves to the current session, or to the next one. Rejects with SESSION_EXPIRED after
   * `close()`.
   */
  ready(options?: WaitOptions): Promise<Session<Procedures>>;
  /** Closes the session and stops opening new ones. */
  close(): Promise<void>;
}

/**
 * The kept session of a node: see {@link EnsembleNode.session}. Its calls are those of a {@link Session}, and run in
 * order in the current session. While none is open they wait, until their `signal` aborts or the node stops. For other
 * calls, use the session that `ready()` resolves to.
 */
export interface NodeSession<Procedures = any>
  extends KeptSession<Procedures>,
    Pick<
      Session<Procedures>,
      | 'create'
      | 'createPath'
      | 'delete'
      | 'deleteTree'
      | 'setData'
      | 'multi'
      | 'call'
      | 'exists'
      | 'getData'
      | 'getChildren'
      | 'sync'
    > {}
