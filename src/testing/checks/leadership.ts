import type { Role } from '../../api/node.ts';
import { counterOf, epochOf, formatZxid } from '../../base/model/zxid.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { NoopProbe } from '../probes/probe.ts';
import { isTransferOffer } from './acks.ts';
import type { Electorate, ServerSet } from './electorate.ts';
import type { Ledger } from './ledger.ts';

/**
 * Which server may lead. The rules have the names of ZooKeeper's TLA+ specification:
 *
 * - Leadership1: an epoch has at most one leader, from its NEWLEADER on. Before that a quorum of
 *   participants has promised the epoch to it, and to no other server
 *   (docs/internals/protocol/quorum-port.md#joining). Followers of an epoch follow that leader.
 * - Leadership2: when a leader begins to serve, a quorum of participants has durably made its epoch
 *   the current one.
 *
 * And NoObserverVotes: an observer never leads and acknowledges no transaction (ZOOKEEPER-2959).
 * EveryVoterVotes: a server that shows itself among the participants does not observe.
 * The quorums of all rules consist of participants only.
 */
export class Leadership extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #quorum: Electorate;
  /** The process of each server, so that a restarted one differs. */
  readonly #lives = new Map<number, number>();
  /** By epoch: the server to which each server has promised it. */
  readonly #promises = new Map<number, Map<number, number>>();
  /** The last epoch that each server has sent in LEADERINFO. */
  readonly #offers = new Map<number, number>();
  /** The links on which a server transfers its history without claiming to lead, by server, process and number. */
  readonly #transfers = new Set<string>();
  /** The server, and its process, that has sent NEWLEADER of an epoch. */
  readonly #newLeaders = new Map<number, { server: number; life: number }>();
  /** The server that has shown itself as the leader of an epoch. */
  readonly #leaders = new Map<number, number>();
  /**
   * The server that sent UPTODATE in an epoch. It might never appear as the leader, if it has to hand over immediately.
   */
  readonly #established = new Map<number, number>();
  /** Epochs of the servers that lead now. */
  readonly #leading = new Map<number, number>();
  /** The participants that have made an epoch their current one. */
  readonly #supporters = new Map<number, ServerSet>();

  /** By server: whether it observes over the link with this number. */
  readonly #observing = new Map<number, Map<number, boolean>>();
  /** The servers that serve as observers. One that is still catching up has a tree with the earlier membership. */
  readonly #observers = new Set<number>();

  constructor(ledger: Ledger, quorum: Electorate) {
    super();
    this.#ledger = ledger;
    this.#quorum = quorum;
  }

  override booted(server: number): void {
    this.#lives.set(server, this.#life(server) + 1);
    this.#observing.set(server, new Map());
    this.#observers.delete(server);
    this.#leading.delete(server);
  }

  override epoch(server: number, which: 'accepted' | 'current', epoch: number): void {
    if (which === 'current')
      this.#supporters.set(epoch, (this.#supporters.get(epoch) ?? 0n) | this.#quorum.bit(server));
  }

  /** A promise counts when it arrives: a leader knows nothing of a lost one. */
  override received(from: number, to: number, _link: number, message: QuorumMessage): void {
    if (message.type === Packet.ACKEPOCH && message.currentEpoch !== -1)
      this.#promise(from, to, this.#offers.get(to) ?? 0);
  }

  override sent(from: number, _to: number, link: number, message: QuorumMessage): void {
    if (isTransferOffer(message)) this.#transfers.add(`${from} ${this.#life(from)} ${link}`);
    else if (message.type === Packet.LEADERINFO) this.#offers.set(from, epochOf(message.zxid));
    else if (message.type === Packet.NEWLEADER) {
      if (!this.#transfers.delete(`${from} ${this.#life(from)} ${link}`)) this.#newLeader(from, epochOf(message.zxid));
    } else if (message.type === Packet.UPTODATE) this.#established.set(this.#offers.get(from) ?? 0, from);
    else if (message.type === Packet.FOLLOWERINFO || message.type === Packet.OBSERVERINFO)
      this.#observing.get(from)?.set(link, message.type === Packet.OBSERVERINFO);
    else if (
      message.type === Packet.ACK &&
      counterOf(message.zxid) !== 0 &&
      // The observers of a fleet report their progress to the autopilot.
      !this.#quorum.isFleet &&
      this.#observing.get(from)?.get(link) === true
    )
      this.#ledger.violated('NoObserverVotes', `server ${from}, an observer, acknowledges ${formatZxid(message.zxid)}`);
    else if (
      message.type === Packet.PING &&
      message.touches !== null &&
      this.#observing.get(from)?.get(link) === true
    ) {
      if (!this.#observers.has(from)) return;
      const own = this.#quorum.shownBy(from).find(({ id }) => id === from);
      if (own !== undefined && own.role !== 'observer')
        this.#ledger.violated('EveryVoterVotes', `server ${from}, a participant, observes`);
    }
  }

  #promise(server: number, leader: number, epoch: number): void {
    const promises = this.#promises.getOrInsertComputed(epoch, () => new Map());
    const other = promises.get(server);
    if (other !== undefined && !this.#ledger.isForgetful(server))
      this.#ledger.violated(
        'Leadership1',
        `server ${server} promises epoch ${epoch} to server ${leader}, after promising it to server ${other}`,
      );
    promises.set(server, leader);
  }

  /** The servers that have promised the epoch to this leader, itself included. */
  #followers(leader: number, epoch: number): ServerSet {
    let set = this.#quorum.bit(leader);
    for (const [server, to] of this.#promises.get(epoch) ?? []) if (to === leader) set |= this.#quorum.bit(server);
    return set;
  }

  #newLeader(server: number, epoch: number): void {
    const life = this.#life(server);
    const known = this.#newLeaders.get(epoch);
    if (known === undefined) {
      this.#newLeaders.set(epoch, { server, life });
      if (!this.#quorum.isQuorum(this.#followers(server, epoch)))
        this.#ledger.violated(
          'Leadership1',
          `server ${server} sends NEWLEADER of epoch ${epoch}, which no quorum has promised to it`,
        );
    } else if (known.server !== server || known.life !== life)
      this.#ledger.violated(
        'Leadership1',
        `server ${server} sends NEWLEADER of epoch ${epoch}, which server ${known.server} already sent`,
      );
  }

  override role(server: number, role: Role, leaderId: number | undefined, epoch: number): void {
    if (role === 'observing') this.#observers.add(server);
    else this.#observers.delete(server);
    if (role === 'leading') return this.#leads(server, epoch);
    this.#leading.delete(server);
    if (role === 'looking' || role === 'stopped') return;
    const leader = this.#leaders.get(epoch) ?? this.#established.get(epoch);
    if (leader !== leaderId) {
      const whose = leader === undefined ? 'has no leader yet' : `is led by server ${leader}`;
      this.#ledger.violated(
        'Leadership1',
        `server ${server} is ${role} server ${leaderId} in epoch ${epoch}, which ${whose}`,
      );
    }
  }

  #leads(server: number, epoch: number): void {
    if (this.#leading.get(server) === epoch) return;
    this.#leading.set(server, epoch);
    if (!this.#quorum.hasVoted(server))
      this.#ledger.violated('NoObserverVotes', `server ${server}, an observer, leads epoch ${epoch}`);
    const other = this.#leaders.get(epoch);
    if (other !== undefined) {
      const what = other === server ? 'which it has led before' : `which server ${other} leads`;
      this.#ledger.violated('Leadership1', `server ${server} leads epoch ${epoch}, ${what}`);
    }
    this.#leaders.set(epoch, server);
  }

  override serving(server: number, serving: boolean): void {
    const epoch = this.#leading.get(server);
    if (!serving || epoch === undefined) return;
    const supporters = this.#supporters.get(epoch) ?? 0n;
    if (this.#quorum.isQuorum(supporters)) return;
    this.#ledger.violated(
      'Leadership2',
      `server ${server} leads epoch ${epoch}, which is current only on ${this.#quorum.names(supporters)}`,
    );
  }

  #life(server: number): number {
    return this.#lives.get(server) ?? 0;
  }
}
