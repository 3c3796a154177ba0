import type Long from 'long';
import { counterOf, epochOf, formatZxid, maxZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { type AckEpochMessage, Packet, type QuorumMessage } from '../../zab/messages.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { EpochRules } from './epochs.ts';
import type { Ledger } from './ledger.ts';

/** Whether the message starts a history transfer between two looking servers. */
export const isTransferOffer = (message: QuorumMessage): boolean =>
  message.type === Packet.LEADERINFO && message.extension?.transfer === true;

/** What a learner has received over one link. */
class Link {
  /** From LEADERINFO, 0 before it. */
  epoch = 0;
  /** The epoch that the learner had accepted when LEADERINFO arrived. */
  acceptedBefore = 0;
  /** The end of the history that it received before NEWLEADER. Null if it received none. */
  synced: Long | null = null;
  isTransfer = false;
  newLeader = false;
  acknowledged = false;

  /** Whether this is the learner's end of the link. A leader's end receives none of this. */
  get isLearners(): boolean {
    return this.epoch !== 0 || this.synced !== null;
  }
}

/**
 * DurableBeforeAck: everything that is acknowledged is already durable, as reported by the sender's storage
 * (docs/internals/protocol/quorum-port.md#joining, ZOOKEEPER-3023, ZOOKEEPER-4643, ZOOKEEPER-4646, ZOOKEEPER-4685).
 *
 * - NEWLEADER is sent with the leader's own accepted epoch on disk.
 * - ACKEPOCH is sent with the accepted epoch on disk, and its claims about the log and the current epoch match the
 * disk.
 * - The ACK of NEWLEADER is sent when the current epoch and everything sent before NEWLEADER are on disk. After that
 * the log holds only proposals of the new epoch.
 * - The ACK of a proposal is sent when the proposal is on disk, and by a learner never before its ACK of NEWLEADER.
 * - The current epoch is written after its leader's history. Otherwise a crash in between could let a shorter history
 * win an election.
 *
 * EpochsNeverGoBack: no server accepts an epoch below one that it has accepted.
 */
export class Acks extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #epochs: EpochRules;
  /** Links by learner and number, for as long as the learner's process lives. */
  readonly #links = new Map<number, Map<number, Link>>();
  /** By learner, the links on which NEWLEADER has arrived and whose epoch is not yet current, in order. */
  readonly #newLeaders = new Map<number, Link[]>();

  constructor(ledger: Ledger, epochs: EpochRules) {
    super();
    this.#ledger = ledger;
    this.#epochs = epochs;
  }

  override booted(server: number): void {
    this.#links.delete(server);
    this.#newLeaders.delete(server);
  }

  #link(learner: number, number: number): Link {
    const links = this.#links.getOrInsertComputed(learner, () => new Map());
    return links.getOrInsertComputed(number, () => new Link());
  }

  // ---- what a learner receives ----

  override received(_from: number, to: number, number: number, message: QuorumMessage): void {
    switch (message.type) {
      case Packet.LEADERINFO: {
        const link = this.#link(to, number);
        link.epoch = epochOf(message.zxid);
        link.isTransfer = isTransferOffer(message);
        link.acceptedBefore = this.#epochs.of(to).accepted;
        return;
      }
      case Packet.DIFF:
      case Packet.TRUNC:
      case Packet.SNAP:
        this.#link(to, number).synced = message.zxid;
        return;
      case Packet.PROPOSAL:
      case Packet.INFORM:
      case Packet.INFORMANDACTIVATE: {
        const link = this.#link(to, number);
        if (link.synced !== null && !link.newLeader) link.synced = maxZxid(link.synced, message.entry.zxid);
        return;
      }
      case Packet.NEWLEADER: {
        const link = this.#link(to, number);
        link.newLeader = true;
        const waiting = this.#newLeaders.get(to);
        if (waiting === undefined) this.#newLeaders.set(to, [link]);
        else waiting.push(link);
        return;
      }
    }
  }

  override epoch(server: number, which: 'accepted' | 'current', epoch: number): void {
    if (which === 'accepted') return;
    const waiting = this.#newLeaders.get(server) ?? [];
    const at = waiting.findIndex((link) => link.epoch === epoch);
    if (at < 0) return;
    const [{ synced }] = waiting.splice(0, at + 1).slice(at);
    const end = synced === null ? undefined : this.#ledger.proposals.find(synced);
    const log = this.#ledger.log(server);
    if (end === undefined || !log.has(end))
      this.#violated(
        `server ${server} made ${epoch} its current epoch with its log at ${log.last}, but was sent everything up to ${formatZxid(synced ?? ZXID_NONE)}`,
      );
  }

  // ---- what is acknowledged ----

  override sent(from: number, _to: number, number: number, message: QuorumMessage): void {
    switch (message.type) {
      case Packet.NEWLEADER:
        return this.#promised(from, epochOf(message.zxid));
      case Packet.ACKEPOCH:
        return this.#ackEpoch(from, this.#link(from, number), message);
      case Packet.ACK: {
        const link = this.#link(from, number);
        if (counterOf(message.zxid) === 0) return this.#ackNewLeader(from, link, epochOf(message.zxid));
        return this.#ackProposal(from, link, message.zxid);
      }
    }
  }

  #promised(server: number, epoch: number): void {
    const { accepted } = this.#epochs.of(server);
    if (accepted < epoch)
      this.#violated(`server ${server} sends NEWLEADER of epoch ${epoch}, but its accepted epoch is ${accepted}`);
  }

  #ackEpoch(server: number, link: Link, { zxid, currentEpoch }: AckEpochMessage): void {
    const { accepted, current } = this.#epochs.of(server);
    if (accepted < link.epoch)
      this.#violated(`server ${server} sends ACKEPOCH of epoch ${link.epoch}, but its accepted epoch is ${accepted}`);
    // A transfer promises nothing, so its epoch can be older.
    if (link.acceptedBefore > link.epoch && !(link.isTransfer && currentEpoch === -1))
      this.#ledger.violated(
        'EpochsNeverGoBack',
        `server ${server} accepts epoch ${link.epoch} after ${link.acceptedBefore}`,
      );
    const log = this.#ledger.log(server);
    const reached = Math.max(current, log.last.epoch);
    if (currentEpoch > reached)
      this.#violated(`server ${server} reports current epoch ${currentEpoch} in ACKEPOCH, but it is ${reached}`);
    // Counter 0 names no entry but asks for a snapshot.
    if (counterOf(zxid) === 0) return;
    const last = this.#ledger.proposals.find(zxid);
    if (last === undefined || !log.has(last))
      this.#violated(`server ${server} reports ${formatZxid(zxid)} in ACKEPOCH, but its disk is at ${log.last}`);
  }

  #ackNewLeader(server: number, link: Link, epoch: number): void {
    const says = `server ${server} acknowledges NEWLEADER of epoch ${epoch}`;
    if (!link.newLeader || link.synced === null) return this.#violated(`${says}, which it has not received`);
    const { current } = this.#epochs.of(server);
    if (current < epoch) this.#violated(`${says}, but its current epoch is ${current}`);
    const log = this.#ledger.log(server);
    const synced = this.#ledger.proposals.find(link.synced);
    if (synced === undefined || !log.has(synced))
      this.#violated(`${says} with its log at ${log.last}, but was sent everything up to ${formatZxid(link.synced)}`);
    else if (log.last !== synced && log.last.epoch !== epoch)
      this.#violated(`${says} with its log at ${log.last}, but the leader's ends at ${synced}`);
    link.acknowledged = true;
  }

  #ackProposal(server: number, link: Link, zxid: Long): void {
    const says = `server ${server} acknowledges ${formatZxid(zxid)}`;
    const log = this.#ledger.log(server);
    const proposal = this.#ledger.proposals.find(zxid);
    if (proposal === undefined || !log.has(proposal)) this.#violated(`${says} with its log at ${log.last}`);
    else if (link.isLearners && !link.acknowledged) this.#violated(`${says} before NEWLEADER`);
  }

  #violated(what: string): void {
    this.#ledger.violated('DurableBeforeAck', what);
  }
}
