import type Long from 'long';
import type { Distribution } from '../../base/metrics/instruments.ts';
import type { ServerMetrics } from '../../base/metrics/server-metrics.ts';
import { compareZxid, maxZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { QuorumLink } from '../../seams/transport.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { LearnerHandle } from '../../zab/roles/learner-handle.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { LearnerReport } from './hooks.ts';

/** The limit for the batches that are tracked for one learner. Further packets join the last batch. */
const MAX_BATCHES = 4096;

/** The packets that one step has sent, until the network accepts them. Times are monotonic ms. */
interface QueuedBatch {
  readonly time: number;
  packets: number;
  bytes: number;
}

/** The proposals that one step has sent, until the learner acknowledges the last one. */
interface ProposedBatch {
  readonly time: number;
  proposals: number;
  last: Long;
}

/** Measures one learner's link. The work per packet is counting: times are taken per batch. */
class LearnerTraffic {
  readonly #link: QuorumLink;
  readonly #handle: LearnerHandle;
  readonly #metrics: ServerMetrics;
  readonly #established: number;
  #queueSize: Distribution | undefined;
  #queueTime: Distribution | undefined;
  readonly #queued = new Fifo<QueuedBatch>();
  #queuedPackets = 0;
  #queuedBytes = 0;
  readonly #proposed = new Fifo<ProposedBatch>();
  #lastSent = ZXID_NONE;
  /** The current batch, and what the link had buffered before it. */
  #packets = 0;
  #proposals = 0;
  #bufferedBefore = 0;
  #sent = 0;
  #received = 0;
  #requests = 0;
  /** Set once the leader has admitted the learner, so that a rejected connection creates no series. */
  key: string | undefined;

  constructor(link: QuorumLink, handle: LearnerHandle, { metrics, clock }: ResolvedOptions) {
    this.#link = link;
    this.#handle = handle;
    this.#metrics = metrics;
    this.#established = Math.floor(clock.wall());
  }

  /** Call this before the message is sent. Returns true if it starts a batch. */
  sending(message: QuorumMessage): boolean {
    if (message.type === Packet.PROPOSAL) this.#proposals++;
    if (message.type === Packet.PROPOSAL || message.type === Packet.INFORM || message.type === Packet.INFORMANDACTIVATE)
      this.#lastSent = message.entry.zxid;
    if (this.#packets++ > 0) return false;
    this.#bufferedBefore = this.#link.buffered;
    return true;
  }

  batchSent(now: number): void {
    const packets = this.#packets;
    const proposals = this.#proposals;
    this.#packets = this.#proposals = 0;
    this.#sent += packets;
    if (this.key === undefined && this.#handle.forwarding) this.#admit();
    this.dequeue(this.#bufferedBefore, now);
    this.#queueSize?.add(this.#queuedPackets + this.#handle.waitingPackets, packets);
    this.#enqueue(packets, Math.max(0, this.#link.buffered - this.#bufferedBefore), now);
    if (proposals > 0 && this.#handle.phase === 'active') this.#awaitAck(proposals, now);
  }

  #admit(): void {
    this.key = String(this.#handle.serverId);
    this.#queueSize = this.#metrics.learnerQueueSize.of(this.key);
    this.#queueTime = this.#metrics.learnerQueueTime.of(this.key);
  }

  #enqueue(packets: number, bytes: number, time: number): void {
    this.#queuedPackets += packets;
    this.#queuedBytes += bytes;
    if (this.#queued.length < MAX_BATCHES) return this.#queued.push({ time, packets, bytes });
    const last = this.#queued.at(MAX_BATCHES - 1);
    last.packets += packets;
    last.bytes += bytes;
  }

  /** Removes the batches that the network has accepted, given that the link still holds `buffered` bytes. */
  dequeue(buffered: number, now: number): void {
    for (let head = this.#queued.peek(); head !== undefined; head = this.#queued.peek()) {
      if (this.#queuedBytes - head.bytes < buffered) return;
      this.#queued.shift();
      this.#queuedPackets -= head.packets;
      this.#queuedBytes -= head.bytes;
      this.#queueTime?.add(now - head.time, head.packets);
    }
  }

  #awaitAck(proposals: number, time: number): void {
    if (this.#proposed.length < MAX_BATCHES) return this.#proposed.push({ time, proposals, last: this.#lastSent });
    const batch = this.#proposed.at(MAX_BATCHES - 1);
    batch.proposals += proposals;
    batch.last = this.#lastSent;
  }

  /** Call this after the leader has processed the messages. */
  received(messages: readonly QuorumMessage[], now: number): void {
    this.#received += messages.length;
    for (let i = 0; i < messages.length; i++) if (messages[i].type === Packet.REQUEST) this.#requests++;
    for (let head = this.#proposed.peek(); head !== undefined; head = this.#proposed.peek()) {
      if (compareZxid(head.last, this.#handle.acked) > 0) return;
      this.#proposed.shift();
      this.#metrics.ackLatency.of(this.key as string)?.add(now - head.time, head.proposals);
    }
  }

  report(): LearnerReport {
    const { serverId, isParticipant, phase, acked, waitingBytes, waitingPackets } = this.#handle;
    return {
      id: serverId,
      remote: this.#link.remote,
      isParticipant,
      isActive: phase === 'active',
      lastZxid: isParticipant ? acked : maxZxid(acked, this.#lastSent),
      waiting: this.#link.buffered + waitingBytes,
      waitingPackets: this.#queuedPackets + waitingPackets,
      established: this.#established,
      sent: this.#sent,
      received: this.#received,
      requests: this.#requests,
      resetCounters: () => {
        this.#sent = this.#received = this.#requests = 0;
      },
    };
  }
}

/** What the measurements need from the protocol. */
export interface MeasuredPeer {
  /** Empty unless this server leads. */
  learners(): ReadonlyMap<LinkToken, LearnerHandle>;
  memberIds(): readonly number[];
}

/** Measures the leader's links to its learners, in series that are keyed by server id. */
export class LearnerMetrics {
  readonly #options: ResolvedOptions;
  readonly #peer: MeasuredPeer;
  readonly #links = new Map<LinkToken, LearnerTraffic>();
  /** The links that have a batch in this step. */
  readonly #sending: LearnerTraffic[] = [];

  constructor(options: ResolvedOptions, peer: MeasuredPeer) {
    this.#options = options;
    this.#peer = peer;
  }

  /** The traffic of a link, if that belongs to a learner. A link can be opened before this server leads. */
  #of(link: LinkToken): LearnerTraffic | undefined {
    let traffic = this.#links.get(link);
    if (traffic !== undefined) return traffic;
    const handle = this.#peer.learners().get(link);
    if (handle === undefined) return undefined;
    traffic = new LearnerTraffic(link as QuorumLink, handle, this.#options);
    this.#links.set(link, traffic);
    return traffic;
  }

  /** Call this before the messages of a step are sent, and {@link sent} afterwards. */
  sending(links: readonly LinkToken[], messages: readonly QuorumMessage[]): void {
    if (this.#peer.learners().size === 0) return;
    for (let i = 0; i < links.length; i++) {
      const traffic = this.#of(links[i]);
      if (traffic?.sending(messages[i]) === true) this.#sending.push(traffic);
    }
  }

  sent(): void {
    if (this.#sending.length === 0) return;
    const now = this.#options.clock.now();
    for (let traffic = this.#sending.pop(); traffic !== undefined; traffic = this.#sending.pop())
      traffic.batchSent(now);
  }

  drained(link: QuorumLink): void {
    this.#links.get(link)?.dequeue(0, this.#options.clock.now());
  }

  received(link: QuorumLink, messages: readonly QuorumMessage[]): void {
    this.#of(link)?.received(messages, this.#options.clock.now());
  }

  closed(link: QuorumLink): void {
    const key = this.#links.get(link)?.key;
    this.#links.delete(link);
    if (key !== undefined) this.prune();
  }

  /** Drops the series of servers that are neither members nor connected. */
  prune(): void {
    const keys = new Set<string | undefined>(this.#peer.memberIds().map(String));
    for (const { key } of this.#links.values()) keys.add(key);
    const { ackLatency, learnerQueueSize, learnerQueueTime } = this.#options.metrics;
    for (const { byKey } of [ackLatency, learnerQueueSize, learnerQueueTime])
      for (const key of byKey.keys()) if (!keys.has(key)) byKey.delete(key);
  }

  reports(): LearnerReport[] {
    return [...this.#peer.learners().keys()].flatMap((link) => this.#of(link)?.report() ?? []);
  }
}
