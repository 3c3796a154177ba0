import Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Request, TxnHeader } from '../../base/model/records.ts';
import { LongMap } from '../../base/util/long-map.ts';
import type { Clock } from '../../seams/clock.ts';
import { Packet, type QuorumMessage, type SessionTouch } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Peer } from '../../zab/peer.ts';
import { type SessionMessage, sessionOf } from './fair-queue.ts';
import { type GateHost, LEADER_FLOW, ProposalGate } from './proposal-gate.ts';
import { RequestWindow } from './request-window.ts';

export interface BackpressureHost extends Omit<GateHost, 'pass'> {
  /** How many bytes of writes this server can have in flight as a learner. */
  requestWindow(): number;
  /** The session's client is alive. */
  touch(touch: SessionTouch): void;
  /** A request of the session enters the protocol. If this server leads, the session must live for its timeout. */
  promise(sessionId: Long, from: LinkToken | null): void;
}

/**
 * Routes all requests into the protocol: through a {@link ProposalGate} while this server leads, otherwise through a
 * {@link RequestWindow}. Call it inside a protocol step.
 */
export class Backpressure {
  readonly #peer: Peer;
  readonly #host: BackpressureHost;
  readonly #gate: ProposalGate;
  readonly #window: RequestWindow;
  /** The requests that close expired sessions, while they are in the gate. */
  readonly #expiries = new LongMap<{ readonly request: Request; isProposed: boolean }>();

  constructor(peer: Peer, clock: Clock, host: BackpressureHost) {
    this.#peer = peer;
    this.#host = host;
    this.#gate = new ProposalGate(clock, { ...host, pass: (message, from) => this.#pass(message, from) });
    this.#window = new RequestWindow((message) => this.#pass(message, null), host.requestWindow);
  }

  /** The number of requests waiting for capacity or time. */
  get queued(): number {
    return this.#gate.queue.length + this.#window.queue.length;
  }

  /** Accepts a message from a local session. Returns false if the server has not accepted it. */
  submit(message: SessionMessage): boolean {
    const peer = this.#peer;
    if (!peer.serving) return false;
    if (peer.kind === 'leading') this.#admit(sessionOf(message), message, null);
    else this.#window.add(message);
    return peer.serving;
  }

  /**
   * Accepts one of the leader's own requests. A deletion is not queued, because it might no longer be justified later.
   */
  submitMaintenance(request: Request): void {
    if (request.op !== Op.closeSession) return void this.#peer.request(request);
    this.#expiries.set(request.sessionId, { request, isProposed: false });
    this.#gate.add(LEADER_FLOW, { type: Packet.REQUEST, request }, null);
  }

  /** Accepts a message from a link. Everything except an active learner's requests goes straight to the protocol. */
  received(link: LinkToken, message: QuorumMessage): void {
    const peer = this.#peer;
    if (message.type !== Packet.REQUEST && message.type !== Packet.REVALIDATE) return peer.message(link, message);
    const learner = peer.learners.get(link);
    if (learner?.phase !== 'active' || !peer.serving) return peer.message(link, message);
    // Apache ZooKeeper expects the commits of all its clients in the order in which it has sent them.
    const flow = learner.extension?.sessionOrder
      ? sessionOf(message)
      : Long.fromNumber(learner.serverId as number, true);
    this.#admit(flow, message, link);
  }

  /**
   * A reconnecting client can be queued after its own requests for a long time, and must not expire in the meantime.
   */
  #admit(flow: Long, message: SessionMessage, from: LinkToken | null): void {
    if (message.type === Packet.REVALIDATE && message.timeout !== undefined && this.#gate.queue.length > 0)
      this.#host.touch({ sessionId: message.sessionId, timeout: message.timeout });
    this.#gate.add(flow, message, from);
  }

  applied(header: TxnHeader): void {
    this.#window.applied(header);
  }

  /** Forwards as many requests as there is capacity for. */
  advance(): void {
    this.#gate.advance();
    this.#window.advance();
  }

  /** The size of a learner's queued requests. */
  bytesOf(link: LinkToken): number {
    return this.#gate.bytesOf(link);
  }

  forget(link: LinkToken): void {
    this.#gate.forget(link);
  }

  /**
   * No client is waiting for this session's responses any more. Its queued writes no longer count against the client
   * port's limit, so they are dropped if the queue exceeds that limit, `maxBytes`.
   */
  abandon(sessionId: Long, maxBytes: number): void {
    const isItsWrite = ({ message, from = null }: { message: SessionMessage; from?: LinkToken | null }): boolean =>
      from === null &&
      message.type === Packet.REQUEST &&
      message.request.sessionId.equals(sessionId) &&
      changesZnodes(message.request);
    for (const { queue } of [this.#gate, this.#window]) {
      if (queue.bytes > maxBytes && queue.has(sessionId)) queue.remove(isItsWrite);
    }
  }

  /** The server has stopped serving, and all requests are lost. */
  clear(): void {
    this.#gate.clear();
    this.#window.clear();
    this.#expiries.clear();
  }

  #pass(message: SessionMessage, from: LinkToken | null): void {
    const peer = this.#peer;
    if (this.#expiries.size > 0 && this.#expire(message)) return;
    if (message.type === Packet.REQUEST) this.#host.promise(message.request.sessionId, from);
    if (from !== null) peer.forwarded(from, message);
    else if (message.type === Packet.REQUEST) peer.request(message.request);
    else peer.revalidate(message.sessionId, message.timeout as number);
  }

  /**
   * Proposes the close of an expired session before any of its other requests. Otherwise a client could be notified of
   * an expiry that the next leader undoes. Returns whether `message` is that close itself.
   */
  #expire(message: SessionMessage): boolean {
    const expiry = this.#expiries.get(sessionOf(message));
    if (expiry === undefined) return false;
    const isTheEnd = message.type === Packet.REQUEST && message.request === expiry.request;
    if (!expiry.isProposed) this.#peer.request(expiry.request);
    expiry.isProposed = true;
    if (isTheEnd) this.#expiries.delete(expiry.request.sessionId);
    return isTheEnd;
  }
}

const changesZnodes = ({ op }: Request): boolean => op !== Op.sync && op !== Op.createSession && op !== Op.closeSession;
