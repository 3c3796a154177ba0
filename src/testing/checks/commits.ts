import type Long from 'long';
import type { Txn } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import type { Recovered } from '../../seams/storage.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Deliveries } from './deliveries.ts';
import type { Electorate, ServerSet } from './electorate.ts';
import type { Ledger } from './ledger.ts';
import type { Proposal } from './proposal.ts';

/**
 * CommittedOnQuorum: a delivered transaction is durable on a quorum of participants, as reported by
 * their stores. It never leaves the disks of a quorum, whatever is truncated, replaced by a
 * snapshot or missing after a restart (ZOOKEEPER-1154, ZOOKEEPER-2846, ZOOKEEPER-3023,
 * ZOOKEEPER-4643, ZOOKEEPER-4646).
 */
export class Commits extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #deliveries: Deliveries;
  readonly #quorum: Electorate;
  /** How many delivered transactions have been checked. */
  #seen = 0;
  /**
   * How many delivered entries each participant's disk holds. Both are histories, so these are the
   * first ones.
   */
  readonly #held = new Map<number, number>();

  constructor(ledger: Ledger, deliveries: Deliveries, quorum: Electorate) {
    super();
    this.#ledger = ledger;
    this.#deliveries = deliveries;
    this.#quorum = quorum;
  }

  override applied(server: number, _txn: Txn, _tree: ZnodeTree): void {
    this.#look(server);
  }

  override shown(server: number, _tree: ZnodeTree): void {
    this.#look(server);
  }

  #look(server: number): void {
    const { committed } = this.#deliveries;
    if (committed.length - 1 <= this.#seen) return;
    const first = this.#seen + 1;
    this.#seen = committed.length - 1;
    this.#check(`server ${server} delivers`, first);
  }

  /** Called after a reconfiguration: a quorum of the new participants must have everything delivered. */
  changed(): void {
    this.#check('the new participants start with', this.#seen);
  }

  #check(what: string, first: number): void {
    const { committed } = this.#deliveries;
    for (const id of this.#quorum.ids) this.#gain(id);
    // A server that has the last one has the others as well.
    if (this.#quorum.isQuorum(this.#acknowledging(committed[this.#seen]))) return;
    const depth = committed.findIndex(
      (proposal, at) => at >= first && !this.#quorum.isQuorum(this.#acknowledging(proposal)),
    );
    this.#violated(what, committed[depth]);
  }

  override durable(server: number, _zxid: Long): void {
    this.#gain(server);
  }

  override truncated(server: number, zxid: Long): void {
    this.#lose(server, `truncated its log at ${formatZxid(zxid)}`);
  }

  override installed(server: number, _zxid: Long): void {
    this.#lose(server, 'installed a snapshot');
    this.#gain(server);
  }

  override recovered(server: number, _found: Recovered): void {
    this.#lose(server, 'restarted');
    this.#gain(server);
  }

  #gain(server: number): void {
    const { entries } = this.#ledger.log(server);
    const { committed } = this.#deliveries;
    let held = this.#held.get(server) ?? 0;
    while (held + 1 < committed.length && entries[held + 1] === committed[held + 1]) held++;
    this.#held.set(server, held);
  }

  #lose(server: number, how: string): void {
    const log = this.#ledger.log(server);
    const { committed } = this.#deliveries;
    const before = this.#held.get(server) ?? 0;
    let held = before;
    while (held > 0 && !log.has(committed[held])) held--;
    this.#held.set(server, held);
    if (held === before || this.#ledger.isForgetful(server) || !this.#quorum.isVoter(server)) return;
    if (this.#quorum.isQuorum(this.#holders(committed[before]))) return;
    this.#violated(`server ${server} has ${how} and lost`, committed[before]);
  }

  #holders(proposal: Proposal): ServerSet {
    let set = 0n;
    for (const id of this.#quorum.ids) if (this.#ledger.log(id).has(proposal)) set |= this.#quorum.bit(id);
    return set;
  }

  /** A disk that has just lost the entry may have had it when its server acknowledged it. */
  #acknowledging(proposal: Proposal): ServerSet {
    let set = this.#holders(proposal);
    for (const id of this.#quorum.ids) if (this.#ledger.isForgetful(id)) set |= this.#quorum.bit(id);
    return set;
  }

  #violated(who: string, proposal: Proposal): void {
    const holders = this.#holders(proposal);
    this.#ledger.violated(
      'CommittedOnQuorum',
      `${who} ${proposal}, which is durable only on ${this.#quorum.names(holders)}`,
    );
  }
}
