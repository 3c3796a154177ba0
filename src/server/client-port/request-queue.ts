import Long from 'long';
import type { ConnectedClient } from '../../api/auth-provider.ts';
import { Err, Op } from '../../base/model/codes.ts';
import type { Id, Request, Txn, TxnBody } from '../../base/model/records.ts';
import { octetsFromBytes } from '../../base/util/bytes.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { SaslError } from '../../io/auth/sasl-message.ts';
import type { SaslServer } from '../../io/auth/sasl-server.ts';
import { NO_ZXID, writeReplyHeader } from '../../io/wire/client-replies.ts';
import {
  type AuthRequest,
  decodeReadRequest,
  isReadOp,
  type ReadRequest,
  type SaslRequest,
  Xid,
} from '../../io/wire/client-requests.ts';
import { JuteError, JuteReader } from '../../io/wire/jute.ts';
import type { TxnResult } from '../../tree/tree.ts';
import { shownAddress } from './address.ts';
import { checkedWrite, plainMulti, syncPathOf } from './bodies.ts';
import type { Client, ConnectionHost } from './client.ts';
import type { Output } from './output.ts';
import { PendingKind, PendingRequest } from './pending.ts';
import { isWriteOp, writeResult } from './results.ts';

/** The length of a frame and the header of a reply, bytes. */
const REPLY_HEADER = 20;
/** How long a flood keeps its window after it has met a request of another client, in ms. */
const YIELD_TIME = 1000;

/** Reads whose work grows with the tree. */
const isListing = ({ kind, op }: PendingRequest): boolean =>
  kind === PendingKind.read &&
  (op === Op.getChildren || op === Op.getChildren2 || op === Op.getEphemerals || op === Op.multiRead);

/** A connection with requests. */
export interface RequestingClient extends Client {
  /** Whether the connection has proved a `clientSecret`. */
  readonly hasSecret: boolean;
  /**
   * A step of authentication has succeeded. Calls `confirm` to send its reply, after any session that it earns is open.
   */
  authenticated(confirm: () => void): void;
  /** Makes the connection call {@link RequestQueue.replyToDeferred} in a later slice of the port's allowance. */
  serveLater(): void;
  /** Stops accepting requests, and closes the connection once all output has been sent. */
  finish(): void;
}

/**
 * The requests of one connection. Replies are sent in request order
 * (docs/internals/protocol/client-port.md#requests-and-replies).
 */
export class RequestQueue {
  /** The identities that apply to the client's next requests. */
  auth: readonly Id[];
  /** How many of the pending requests are listings. */
  #listings = 0;
  /** The weight of the pending reads. */
  readWeight = 0;
  /** Until when the client has a window of requests, in monotonic ms. */
  #yieldsUntil = Number.NEGATIVE_INFINITY;
  /**
   * A read that is too large to be answered as soon as it is first in the queue. It is the last request until it has
   * its reply, because a later write would force that reply.
   */
  #deferred: PendingRequest | null = null;
  /** The size of the largest write since the queue was empty. A read after it might return its data. */
  #largestWrite = 0;
  readonly #client: RequestingClient;
  readonly #host: ConnectionHost;
  readonly #out: Output;
  readonly #connection: ConnectedClient;
  readonly #queue = new Fifo<PendingRequest>();
  /** Null until the client's first SASL message. */
  #sasl: SaslServer | null = null;

  constructor(client: RequestingClient, host: ConnectionHost, out: Output, facts: ConnectedClient) {
    this.#client = client;
    this.#host = host;
    this.#out = out;
    this.#connection = facts;
    this.auth = host.authentication.identitiesOf(facts);
  }

  /** The number of pending requests. */
  get length(): number {
    return this.#queue.length;
  }

  /** Whether further requests must wait. The reads between writes are all answered at once, without backpressure. */
  get isFull(): boolean {
    if (this.#deferred !== null || this.#crowdsOthers) return true;
    return this.#listings >= THRESHOLDS.queuedListings || this.readWeight > THRESHOLDS.portHighWater;
  }

  /** The writes of other clients wait behind all of this one's, so it gets a window while there are any. */
  get #crowdsOthers(): boolean {
    const { length } = this.#queue;
    if (length < THRESHOLDS.requestWindowWrites) return false;
    if (this.#host.limiter.requests > length) this.#yieldsUntil = this.#client.since + YIELD_TIME;
    return this.#client.since < this.#yieldsUntil;
  }

  /** Whether a deferred read has no request before it. */
  get hasDeferredFirst(): boolean {
    return this.#deferred !== null && this.#queue.length === 1;
  }

  replyToDeferred(): void {
    this.#replyToFirst();
  }

  /** When the oldest pending request arrived, in monotonic ms. */
  get oldestSince(): number | undefined {
    return this.#queue.peek()?.since;
  }

  /** Drops all requests without replying. */
  clear(): void {
    while (this.#queue.length > 0) this.#shift();
  }

  // ---- requests ----

  /** Handles the request between the position of `r` and `end`. */
  take(r: JuteReader, end: number): void {
    this.#host.stats.requests++;
    const xid = r.int();
    const op = r.int();
    if (op === Op.auth) return this.#authenticate(xid, r);
    if (op === Op.sasl) return this.#handleSasl(xid, r);
    if (!this.#host.authentication.admits(this.auth, this.#client.hasSecret)) return this.#rejectUnauthenticated(xid);
    if (isReadOp(op)) return this.#read(xid, op, r);
    if (isWriteOp(op)) return this.#write(xid, op, r, end);
    if (op === Op.sync) return this.#sync(xid, r);
    // A check outside a multi must not reach the leader: Apache ZooKeeper would write it to its
    // log, which it can then not read (docs/internals/protocol/transactions.md).
    if (op === Op.check) return this.fixed(xid, Err.unimplemented);
    this.#header(xid, NO_ZXID, Err.unimplemented);
    this.#dismiss(`unknown operation ${op}`);
  }

  /** Closes the connection after the reply that tells the client why. */
  #dismiss(reason: string): void {
    this.#host.closures.closed(this.#client, reason);
    this.#client.finish();
  }

  #read(xid: number, op: ReadRequest['op'], r: JuteReader): void {
    const from = r.pos;
    let record: ReadRequest;
    try {
      record = decodeReadRequest(op, r);
    } catch (error) {
      if (error instanceof JuteError) return this.fixed(xid, Err.marshallingError);
      throw error;
    }
    if (this.#queue.length === 0 && !this.#mustWait(record)) {
      const { stats, since } = this.#client;
      stats.answered(op, xid, this.#host.sessions.lastZxid, since, since);
      return this.#replyToRead(xid, record, this.auth);
    }
    const pending = new PendingRequest(PendingKind.read, xid, op, r.pos - from, record, this.auth, null);
    const { reads, limiter, pool } = this.#host;
    const weight = reads.weightOf(this.#client, record, this.#largestWrite);
    const isLarge = weight > THRESHOLDS.largeReadWeight;
    const isExcess = isLarge && (pool.isCongested || limiter.readWeight + weight > THRESHOLDS.queuedReadWeight);
    if (isExcess || this.#queue.length === 0) this.#deferred = pending;
    pending.weight = weight;
    this.#push(pending);
    if (this.hasDeferredFirst) this.#client.serveLater();
  }

  /** Whether a read must wait until other clients have read their replies, or have had their share of the time. */
  #mustWait(record: ReadRequest): boolean {
    const { pool, allowance, reads } = this.#host;
    if (!allowance.hasBacklog && pool.isRelaxed) return false;
    const limit = Math.min(pool.maxReadWeight, allowance.hasBacklog ? THRESHOLDS.heavyReadWeight : Infinity);
    return limit !== Infinity && reads.weightOf(this.#client, record, 0) > limit;
  }

  #write(xid: number, op: number, r: JuteReader, end: number): void {
    const { sessions } = this.#host;
    if (sessions.readOnly) return op === Op.closeSession ? this.#closeReadOnly(xid) : this.fixed(xid, Err.notReadOnly);
    const { buf, pos } = r;
    const checked = checkedWrite(op, r);
    if (checked === null) return this.fixed(xid, Err.marshallingError);
    const { parts, isIrregular } = checked;
    const body = isIrregular ? new JuteReader(plainMulti(buf.subarray(pos, end))) : new JuteReader(buf, pos, end);
    const request = sessions.write(this.#client, xid, op, body);
    this.#submitted(PendingKind.write, xid, op, end - pos, request, parts.includes(Op.create2) ? parts : undefined);
  }

  #sync(xid: number, r: JuteReader): void {
    const { sessions } = this.#host;
    if (sessions.readOnly) return this.fixed(xid, Err.notReadOnly);
    const path = syncPathOf(r);
    if (path === null) return this.fixed(xid, Err.marshallingError);
    this.#submitted(PendingKind.sync, xid, Op.sync, path.length, sessions.sync(this.#client, xid, path));
  }

  #submitted(
    kind: number,
    xid: number,
    op: number,
    bytes: number,
    request: Request | null,
    parts?: readonly number[],
  ): void {
    if (request === null) return this.#client.close('the server has stopped serving');
    // Keeping a write until its reply would cost the garbage collector a copy of it.
    const sync = kind === PendingKind.sync ? request : null;
    const pending = new PendingRequest(kind, xid, op, bytes, null, this.auth, sync);
    if (parts !== undefined) pending.parts = parts;
    if (this.#queue.length === 0 || bytes > this.#largestWrite) this.#largestWrite = bytes;
    this.#push(pending);
  }

  #closeReadOnly(xid: number): void {
    this.#header(xid, this.#host.sessions.lastZxid, Err.ok);
    this.#client.finish();
  }

  #authenticate(xid: number, r: JuteReader): void {
    const { scheme, auth } = decodeReadRequest(Op.auth, r) as AuthRequest;
    const credential = auth === null ? null : octetsFromBytes(auth);
    const proven = this.#host.authentication.prove(scheme, credential, this.auth, this.#connection);
    if (proven === null) {
      this.#header(xid, Long.UZERO, Err.authFailed);
      return this.#dismiss('authentication failed: an unknown scheme, rejected credentials or too many identities');
    }
    this.auth = proven;
    this.#client.authenticated(() => this.#header(xid, Long.UZERO, Err.ok));
  }

  /** Rejects a request from a client that must authenticate first. */
  #rejectUnauthenticated(xid: number): void {
    const client = shownAddress(this.#client.remote);
    const text = `client ${client} has not authenticated as ${this.#host.authentication.requiredBy} requires; closing the connection`;
    this.#warn('not authenticated', text);
    this.#header(xid, Long.UZERO, Err.sessionClosedRequireSaslAuth);
    this.#client.finish();
  }

  /** Handles one message of a SASL exchange (docs/internals/protocol/client-port.md#sasl). */
  #handleSasl(xid: number, r: JuteReader): void {
    const { token } = decodeReadRequest(Op.sasl, r) as SaslRequest;
    this.#sasl ??= this.#host.authentication.startSasl();
    if (this.#sasl === null) return this.#withoutSasl(xid);
    if (token === null) throw new SaslError('a SASL request without a token');
    // Only the first failure is tolerated, because kazoo would retry forever.
    const canContinue = this.#host.allowsFailedSasl && !this.#sasl.isFinished;
    try {
      const answer = this.#sasl.answer(token);
      const { user } = this.#sasl;
      if (user !== null) this.#identify({ scheme: 'sasl', id: user });
      this.#client.authenticated(() => this.#token(xid, Err.ok, answer));
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      this.#saslFailed(xid, error.message, canContinue);
    }
  }

  #identify(id: Id): void {
    const proven = this.#host.authentication.with(this.auth, id);
    if (proven === null) throw new SaslError('the client has too many identities');
    this.auth = proven;
  }

  #saslFailed(xid: number, reason: string, canContinue: boolean): void {
    const refusal = this.#host.authentication.requiresScheme('sasl')
      ? Err.sessionClosedRequireSaslAuth
      : Err.authFailed;
    this.#warn('SASL', `SASL authentication failed for client ${shownAddress(this.#client.remote)}: ${reason}`);
    this.#token(xid, canContinue ? Err.ok : refusal, null);
    if (!canContinue) this.#client.finish();
  }

  /** Throttled by address, because a client that cannot authenticate might retry with a new session each time. */
  #warn(kind: string, text: string): void {
    this.#host.closures.write('warn', { remote: this.#client.remote, sessionId: Long.UZERO }, kind, text);
  }

  #token(xid: number, err: number, token: Uint8Array | null): void {
    const w = this.#out.begin();
    writeReplyHeader(w, xid, Long.UZERO, err);
    w.bytes(token);
    this.#out.end();
  }

  /** Replies like a ZooKeeper server without SASL (docs/internals/protocol/client-port.md#sasl). */
  #withoutSasl(xid: number): void {
    const client = shownAddress(this.#client.remote);
    this.#host.log(
      'warn',
      `client ${client} requested SASL, which is not configured on this server: its session continues without it`,
    );
    this.#token(xid, Err.ok, null);
  }

  /** Replies with the error `err` once all earlier requests have their replies. */
  fixed(xid: number, err: number): void {
    if (this.#queue.length === 0) return this.#header(xid, this.#host.sessions.lastZxid, err);
    this.#push(new PendingRequest(PendingKind.fixed, xid, err, 0, null, this.auth, null));
  }

  #push(pending: PendingRequest): void {
    pending.since = this.#client.since;
    this.#queue.push(pending);
    if (isListing(pending)) this.#listings++;
    this.readWeight += pending.weight;
    if (pending !== this.#deferred) this.#host.limiter.readWeight += pending.weight;
    this.#host.limiter.enter(pending.bytes);
  }

  #shift(): PendingRequest {
    const pending = this.#queue.shift()!;
    if (isListing(pending)) this.#listings--;
    this.readWeight -= pending.weight;
    if (pending === this.#deferred) this.#deferred = null;
    else this.#host.limiter.readWeight -= pending.weight;
    this.#host.limiter.leave(pending.bytes);
    return pending;
  }

  // ---- replies ----

  /**
   * Replies to the reads and syncs before a write that is about to be applied. The reads must not see the write. The
   * syncs need no other confirmation, because the leader committed the write after them.
   */
  applying(cxid: number): void {
    const queue = this.#queue;
    let index = 0;
    while (index < queue.length && queue.at(index).kind !== PendingKind.write) index++;
    if (index === queue.length || queue.at(index).xid !== cxid) return;
    for (; index > 0 && queue.length > 0; index--) this.#replyToFirst();
  }

  /** Replies to the write whose transaction was applied. Returns whether it ends the session. */
  applied(txn: Txn, result: TxnResult): boolean {
    const { cxid, type } = txn.header;
    const ends = type === Op.closeSession;
    const write = this.#firstWrite(cxid, ends);
    // The request came through an earlier connection, perhaps to another server, or the leader has
    // closed the expired session.
    if (write === null) {
      if (ends) this.#client.close('the session has expired or was closed');
      return ends;
    }
    if (result.err === Err.sessionMoved) {
      this.#client.close('the session has moved');
      return false;
    }
    this.#replyToWrite(write, txn.body, result);
    // Requests after the end of the session are dropped.
    if (ends) this.#client.finish();
    else this.#replyToReady();
    return ends;
  }

  /**
   * Removes and returns the write at the front if the transaction belongs to it, otherwise returns null. The leader
   * closes expired sessions with cxid 0, which a client's write can have too.
   */
  #firstWrite(cxid: number, ends: boolean): PendingRequest | null {
    const first = this.#queue.peek();
    if (first?.kind !== PendingKind.write || first.xid !== cxid) return null;
    return ends && first.op !== Op.closeSession ? null : this.#shift();
  }

  #replyToWrite({ xid, op, since, parts }: PendingRequest, body: TxnBody, result: TxnResult): void {
    this.#client.stats.answered(op, xid, result.zxid, since, this.#host.turn.now);
    const isMulti = op === Op.multi && result.results !== null;
    const err = isMulti ? Err.ok : result.err;
    const w = this.#out.begin();
    writeReplyHeader(w, xid, result.zxid, err);
    if (err === Err.ok) writeResult(w, body, result, op, parts);
    this.#out.end();
  }

  synced(request: Request): void {
    for (const pending of this.#queue) {
      if (pending.request !== request) continue;
      pending.done = true;
      break;
    }
    this.#replyToReady();
  }

  /** Replies to the requests at the front, up to the first that still waits for the leader. */
  #replyToReady(): void {
    for (let first = this.#queue.peek(); first !== undefined; first = this.#queue.peek()) {
      if (!first.done && (first.kind === PendingKind.write || first.kind === PendingKind.sync)) return;
      if (first === this.#deferred) return this.#client.serveLater();
      this.#replyToFirst();
    }
  }

  #replyToFirst(): void {
    const { kind, xid, op, record, request, auth, since } = this.#shift();
    const { lastZxid } = this.#host.sessions;
    if (kind === PendingKind.fixed) return this.#header(xid, lastZxid, op);
    this.#client.stats.answered(op, xid, lastZxid, since, this.#host.turn.now);
    if (kind === PendingKind.read) return this.#replyToRead(xid, record!, auth);
    const w = this.#out.begin();
    writeReplyHeader(w, xid, lastZxid, Err.ok);
    // The reply to a sync repeats its path.
    w.string(request!.record?.op === Op.sync ? request!.record.path : null);
    this.#out.end();
  }

  #replyToRead(xid: number, record: ReadRequest, auth: readonly Id[]): void {
    const { sessions, reads } = this.#host;
    const zxid = sessions.lastZxid;
    if (record.op === Op.ping) return this.#header(Xid.ping, zxid, Err.ok);
    // Events that the watches missed are sent before the reply (docs/internals/protocol/watches.md).
    if (record.op === Op.setWatches || record.op === Op.setWatches2) {
      reads.restoreWatches(this.#client, record);
      return this.#header(xid, zxid, Err.ok);
    }
    if (record.op === Op.getChildren) reads.beforeListing(this.#client, record.path);
    const w = this.#out.begin();
    writeReplyHeader(w, xid, zxid, Err.ok);
    const err = reads.answer(this.#client, record, auth, w);
    if (err === Err.ok) {
      const bytes = this.#out.end();
      if ('path' in record) this.#host.stats.metrics.read(record.path, record.path.length + bytes - REPLY_HEADER);
      return;
    }
    this.#out.cancel();
    this.#header(xid, zxid, err);
  }

  #header(xid: number, zxid: Long, err: number): void {
    writeReplyHeader(this.#out.begin(), xid, zxid, err);
    this.#out.end();
  }
}
