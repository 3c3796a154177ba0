import { Op } from '../../base/model/codes.ts';
import type { Request } from '../../base/model/records.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import type { QuorumRules } from '../../zab/quorum.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Electorate, ServerSet } from './electorate.ts';
import type { Ledger } from './ledger.ts';

/** A leader's end of the link with a learner: PINGs sent, and PINGs answered. */
interface Pulse {
  readonly learner: number;
  pings: number;
  pongs: number;
}

interface Pending {
  /** For each link, how many PINGs had been sent when the sync arrived. */
  readonly pings: ReadonlyMap<number, number>;
  /** The participants when it was sent. A leader that was paused can get it after all of them have been replaced. */
  readonly rules: QuorumRules | undefined;
}

const keyOf = (learner: number, { sessionId, cxid }: Request): string => `${learner} ${sessionId} ${cxid}`;

/**
 * SyncConfirmed: a leader answers a sync only if a quorum was in its epoch after the call began. A link lasts for one
 * epoch, so a voter shows that by the request itself, or by answering a PING that was sent after the request arrived. A
 * reply to an earlier PING proves nothing: its sender might have another leader by now (ZOOKEEPER-1675, ZOOKEEPER-2136).
 */
export class Confirmations extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #quorum: Electorate;
  /** By leader and number of its end of the link. */
  readonly #pulses = new Map<number, Map<number, Pulse>>();
  readonly #pending = new Map<number, Map<number, Pending[]>>();
  /** The rules of each sync that has not arrived yet. */
  readonly #sentUnder = new Map<string, QuorumRules>();
  /** Answers that the members known at the time do not justify. */
  readonly #doubtful: { readonly leader: number; readonly learner: number; readonly set: ServerSet }[] = [];

  constructor(ledger: Ledger, quorum: Electorate) {
    super();
    this.#ledger = ledger;
    this.#quorum = quorum;
  }

  override booted(server: number): void {
    this.#pulses.delete(server);
    this.#pending.delete(server);
  }

  #pulsesOf(leader: number): Map<number, Pulse> {
    return this.#pulses.getOrInsertComputed(leader, () => new Map());
  }

  #pulse(leader: number, learner: number, link: number): Pulse {
    const pulses = this.#pulsesOf(leader);
    return pulses.getOrInsertComputed(link, () => ({ learner, pings: 0, pongs: 0 }));
  }

  #pendingOf(leader: number, link: number): Pending[] {
    const links = this.#pending.getOrInsertComputed(leader, () => new Map());
    return links.getOrInsertComputed(link, () => []);
  }

  override received(from: number, to: number, link: number, message: QuorumMessage): void {
    if (this.#doubtful.length !== 0) this.#checkDoubtful();
    if (message.type === Packet.PING && message.touches !== null) this.#pulse(to, from, link).pongs++;
    else if (message.type === Packet.REQUEST && message.request.op === Op.sync) {
      const left = [...this.#pulsesOf(to)].map(([number, { pings }]) => [number, pings] as const);
      const key = keyOf(from, message.request);
      this.#pendingOf(to, link).push({ pings: new Map(left), rules: this.#sentUnder.get(key) });
      this.#sentUnder.delete(key);
    }
  }

  override sent(from: number, to: number, link: number, message: QuorumMessage): void {
    if (message.type === Packet.PING && message.touches === null) this.#pulse(from, to, link).pings++;
    else if (message.type === Packet.SYNC) this.#answered(from, to, this.#pendingOf(from, link).shift());
    else if (message.type === Packet.REQUEST && message.request.op === Op.sync)
      this.#sentUnder.set(keyOf(from, message.request), this.#quorum.rules);
  }

  #answered(leader: number, learner: number, sync: Pending | undefined): void {
    if (sync === undefined) return;
    let set = this.#quorum.bit(leader) | this.#quorum.bit(learner);
    for (const [link, pulse] of this.#pulsesOf(leader))
      if (pulse.pongs > (sync.pings.get(link) ?? 0)) set |= this.#quorum.bit(pulse.learner);
    if (!this.#quorum.isQuorum(set, sync.rules)) this.#doubtful.push({ leader, learner, set });
  }

  /**
   * A leader sends before it applies. So when it commits other members and answers a sync in one step,
   * the new members justify the answer, and they are known only after the step.
   */
  #checkDoubtful(): void {
    for (const { leader, learner, set } of this.#doubtful.splice(0)) {
      if (this.#quorum.isQuorum(set)) continue;
      this.#ledger.violated(
        'SyncConfirmed',
        `server ${leader} answers a sync of server ${learner}, but only ${this.#quorum.names(set)} were in its epoch after the call began`,
      );
    }
  }
}
