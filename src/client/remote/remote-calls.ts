import type { Watcher } from '../../api/watches.ts';
import { Err, Op } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { ReplyHeader } from '../../io/wire/client-replies.ts';
import { JuteError, type JuteReader } from '../../io/wire/jute.ts';
import type { CallSettler } from '../session/call-settler.ts';
import { Call, CallKind, type CallKindCode, lostError } from '../session/calls.ts';
import { rejectionError } from '../session/results.ts';
import type { ServerConnection } from './server-connection.ts';

/** The one-shot watch that a read requests. `path` is relative to the chroot. */
export interface RequestedWatch {
  readonly table: 'data' | 'child';
  readonly path: string;
  readonly callback: Watcher;
}

/**
 * Reads a call's result from its reply. If it returns a {@link ZabError}, the call fails with that.
 * Throws JuteError.
 */
export type ReadReply = (body: JuteReader, header: ReplyHeader) => unknown;

/** A call that was sent and waits for its reply. */
export class RemoteCall extends Call {
  /** The number of its request on the connection, from 0. */
  index = -1;
  watch: RequestedWatch | null = null;

  constructor(
    kind: CallKindCode,
    cxid: number,
    path: string,
    readonly op: number,
    readonly reply: ReadReply,
    resolve: (value: never) => void,
    reject: (error: unknown) => void,
    settler: CallSettler | null,
  ) {
    super(kind, cxid, path, null, resolve, reject, settler);
  }
}

/**
 * The pending calls of a session, in the order in which they were made, which is also the order of the replies. Calls
 * that need no server are queued as plain {@link Call}s and run once all earlier calls have settled.
 */
export class RemoteCalls {
  readonly #calls = new Fifo<Call>();

  get length(): number {
    return this.#calls.length;
  }

  push(call: Call): void {
    this.#calls.push(call);
  }

  /**
   * The call that a reply belongs to, which is always the first. The caller must then {@link settle} it. Throws
   * JuteError if the xid does not match, because a ZooKeeper server replies in order.
   */
  callFor({ xid }: ReplyHeader): RemoteCall {
    const call = this.#calls.peek();
    if (call instanceof RemoteCall && call.cxid === xid) return call;
    throw new JuteError(`Xid out of order: got ${xid}, expected ${call === undefined ? 'no reply' : call.cxid}`, 0);
  }

  /** Settles the first call with the result of {@link resultOf}, and runs the following calls that need no server. */
  settle(result: unknown): void {
    const call = this.#calls.shift()!;
    if (result instanceof ZabError) call.fail(result);
    else call.succeed(result);
    for (;;) {
      const next = this.#calls.peek();
      if (next === undefined || next instanceof RemoteCall) return;
      this.#calls.shift();
      next.runLocal();
    }
  }

  /** Fails all calls and empties the queue. */
  failAll(errorOf: (call: Call) => Error): void {
    for (;;) {
      const call = this.#calls.shift();
      if (call === undefined) return;
      call.fail(errorOf(call));
    }
  }

  /** Resolves all calls of a kind without waiting for their replies. */
  succeed(kind: CallKindCode): void {
    for (const call of this.#calls) if (call.kind === kind) call.succeed(undefined);
  }
}

/** The result of a call according to its reply, or a {@link ZabError}. Throws JuteError for a malformed body. */
export function resultOf(call: RemoteCall, header: ReplyHeader, body: JuteReader, chroot: string): unknown {
  const { err } = header;
  if (call.settled) return undefined;
  if (err === Err.ok) return call.reply(body, header);
  if (err === Err.noNode && call.op === Op.exists) return null;
  return rejectionError(err, call.path, call.kind === CallKind.create, chroot);
}

/** The error for a call whose connection has closed. A request that was never written certainly was not applied. */
export function lostCall(call: Call, connection: ServerConnection, reason: string): ZabError {
  if (call instanceof RemoteCall && connection.hasWritten(call.index)) {
    return lostError(call, `the connection to ${connection.name} closed before the response arrived (${reason})`);
  }
  return notSent(call.path, `the connection to ${connection.name} has closed (${reason})`);
}

export function notSent(path: string, why: string): ZabError {
  return new ZabError(
    'CONNECTION_LOSS',
    `CONNECTION_LOSS ${path}: ${why}; nothing was sent, retry after reconnecting`,
    'not-done',
    path,
  );
}

/** The error for a call whose reply was discarded. For a write, the outcome is unknown. */
export function replyTooLong({ kind, path }: Call, bytes: number, limit: number): ZabError {
  const what = `MARSHALLING_ERROR ${path}: the reply of ${bytes} bytes exceeds the limit of ${limit} (maxReplyBytes)`;
  return new ZabError('MARSHALLING_ERROR', what, kind === CallKind.read ? 'not-done' : 'unknown', path);
}
