import type { ServerSpec } from '../../api/members.ts';
import { ProbeFanOut } from '../probes/fan-out.ts';
import { Acks } from './acks.ts';
import { Commits } from './commits.ts';
import { Confirmations } from './confirmations.ts';
import { Deliveries } from './deliveries.ts';
import { Digests } from './digests.ts';
import { Electorate } from './electorate.ts';
import { EpochRules } from './epochs.ts';
import { Leadership } from './leadership.ts';
import { Ledger, type Report } from './ledger.ts';
import { Progress } from './progress.ts';
import type { Proposal } from './proposal.ts';
import { ReplyOrder } from './reply-order.ts';
import { SessionRules } from './sessions.ts';
import { Synchronisations } from './synchronisations.ts';

/** All invariants of Zab and of the tree, checked at every event. */
export class Checks extends ProbeFanOut {
  /** The committed history of the run, from its origin. */
  readonly committed: readonly Proposal[];
  readonly ledger: Ledger;
  readonly #quorum: Electorate;

  /** @param report receives every violation immediately; later ones can be consequences of the first */
  constructor(servers: readonly Pick<ServerSpec, 'id' | 'role' | 'weight' | 'group'>[], report: Report) {
    const ledger = new Ledger(report);
    const deliveries = new Deliveries(ledger);
    const epochs = new EpochRules(ledger);
    // A reconfiguration needs a quorum of the old participants, and then also one of the new.
    const quorum = new Electorate(servers, () => commits.changed());
    const commits = new Commits(ledger, deliveries, quorum);
    // The order matters: some checks query others, which must have seen the event first.
    super([
      ledger,
      epochs,
      deliveries,
      commits,
      quorum,
      new Acks(ledger, epochs),
      new Synchronisations(ledger),
      new ReplyOrder(ledger),
      new Confirmations(ledger, quorum),
      new Leadership(ledger, quorum),
      new Progress(ledger, quorum),
      new Digests(ledger, deliveries),
      new SessionRules(ledger, deliveries),
    ]);
    this.ledger = ledger;
    this.#quorum = quorum;
    this.committed = deliveries.committed;
  }

  /** Sets the first members of a fleet, which are not known at the start. */
  founded(servers: readonly ServerSpec[]): void {
    this.#quorum.found(servers);
  }
}
