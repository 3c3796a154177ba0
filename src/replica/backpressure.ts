import Long from 'long';
import { Op } from '../model/codes.ts';
import type { Request, TxnHeader } from '../model/records.ts';
import type { Clock } from '../seams/clock.ts';
import { THRESHOLDS } from '../util/thresholds.ts';
import { Packet, type QuorumMessage } from '../zab/messages.ts';
import type { LinkToken } from '../zab/outbox.ts';
import type { Peer } from '../zab/peer.ts';
import { type SessionMessage, sessionOf } from './fair-queue.ts';
import { type GateHost, LEADERS_OWN, ProposalGate } from './proposal-gate.ts';
import { RequestWindow } from './request-window.ts';

/**
 * The way of all requests into the protocol: through a {@link ProposalGate} while this server leads,
 * otherwise through a {@link RequestWindow}. Call it inside a step of the protocol.
 */
export class Backpressure {
  readonly #peer: Peer;
  readonly #gate: ProposalGate;
  readonly #window: RequestWindow;

  constructor(peer: Peer, clock: Clock, host: Omit<GateHost, 'pass'>) {
    this.#peer = peer;
    this.#gate = new ProposalGate(clock, { ...host, pass: (message, from) => this.#pass(message, from) });
    this.#window = new RequestWindow((message) => this.#pass(message, null));
  }

  /** Requests that wait for room or time. */
  get queued(): number {
    return this.#gate.queue.length + this.#window.queue.length;
  }

  /** Takes a message of a session at this server. Returns false if the server has not accepted it. */
  submit(message: SessionMessage): boolean {
    const peer = this.#peer;
    if (!peer.serving) return false;
    if (peer.kind === 'leading') this.#gate.add(sessionOf(message), message, null);
    else this.#window.add(message);
    return peer.serving;
  }

  /** Takes a request of the leader itself. A deletion does not wait, because its reason might pass. */
  duty(request: Request): void {
    if (request.op === Op.closeSession) this.#gate.add(LEADERS_OWN, { type: Packet.REQUEST, request }, null);
    else this.#peer.request(request);
  }

  /** Takes a message from a link. All but the requests of an active learner go straight to the protocol. */
  received(link: LinkToken, message: QuorumMessage): void {
    const peer = this.#peer;
    if (message.type !== Packet.REQUEST && message.type !== Packet.REVALIDATE) return peer.message(link, message);
    const learner = peer.learners.get(link);
    if (learner?.phase !== 'active' || !peer.serving) return peer.message(link, message);
    // Apache ZooKeeper expects the commits of all its clients in the order in which it has sent them.
    const flow = learner.extension?.sessionOrder ? sessionOf(message) : Long.fromNumber(learner.serverId as number, true);
    this.#gate.add(flow, message, link);
  }

  applied(header: TxnHeader): void {
    this.#window.applied(header);
  }

  /** Passes on what there is room for now. */
  advance(): void {
    this.#gate.advance();
    this.#window.advance();
  }

  /** The size of a learner's requests that wait. */
  bytesOf(link: LinkToken): number {
    return this.#gate.bytesOf(link);
  }

  forget(link: LinkToken): void {
    this.#gate.forget(link);
  }

  /**
   * Nobody waits for the answers of this session any more. Its queued writes no longer count against
   * the client port's limit, so they are dropped if the queue exceeds that.
   */
  abandon(sessionId: Long): void {
    const isItsWrite = ({ message, from = null }: { message: SessionMessage; from?: LinkToken | null }): boolean =>
      from === null && message.type === Packet.REQUEST && message.request.sessionId.equals(sessionId) && changesZnodes(message.request);
    for (const { queue } of [this.#gate, this.#window]) {
      if (queue.bytes > THRESHOLDS.portRequestBytes && queue.has(sessionId)) queue.remove(isItsWrite);
    }
  }

  /** The server has stopped serving, and all requests are lost. */
  clear(): void {
    this.#gate.clear();
    this.#window.clear();
  }

  #pass(message: SessionMessage, from: LinkToken | null): void {
    const peer = this.#peer;
    if (from !== null) peer.forwarded(from, message);
    else if (message.type === Packet.REQUEST) peer.request(message.request);
    else peer.revalidate(message.sessionId, message.timeout as number);
  }
}

const changesZnodes = ({ op }: Request): boolean => op !== Op.sync && op !== Op.createSession && op !== Op.closeSession;
