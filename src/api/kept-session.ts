// biome-ignore-all lint/suspicious/noExplicitAny: only `any` converts to and from every set of procedures
import type { EventEmitter } from 'eventemitter3';
import type { Session } from './session.ts';

/** Cancellation and timeout of a recipe's call. A wait that is aborted or times out undoes everything it started. */
export interface WaitOptions {
  /** Makes the wait reject with ABORTED. */
  readonly signal?: AbortSignal | undefined;
  /** Makes the wait reject with OPERATION_TIMEOUT after this many ms. @default no timeout */
  readonly timeout?: number | undefined;
}

/** Events of a {@link KeptSession}. */
export interface KeptSessionEvents<Procedures = any> {
  /** A new session was opened. The ephemeral znodes and watches of the previous one are gone. */
  session: [session: Session<Procedures>];
  /** The session ended, other than by `close()` of this object. */
  lost: [session: Session<Procedures>];
  /** An attempt to open a session failed. It will be retried, except after BAD_OPTIONS before the first session. */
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
 * The kept session of a node: see {@link EnsembleNode.session}. It is both a {@link KeptSession} and a {@link Session}.
 * Its calls run in order in the current session. While none is open they wait, until their `signal` aborts, their
 * `timeout` passes or the node stops. When a session is replaced:
 *
 * - Its ephemeral znodes are gone, and its one-shot watches are called with `overflow`.
 * - Persistent watches report `overflow` and continue.
 * - The credentials of `addAuth` are added to the new session before any other call.
 * - `id`, `password` and `timeout` become those of the new session. Before the first one they are zero.
 * - `state` is `suspended` in between, and never `expired`. The events `lost` and `session` report the replacement.
 *
 * `close` and `detach` apply to the current session and open no other. The state is then `closed`, as it is once the
 * node has stopped.
 */
export interface NodeSession<Procedures = any>
  extends Pick<KeptSession<Procedures> & Session<Procedures>, keyof KeptSession | keyof Session> {}
