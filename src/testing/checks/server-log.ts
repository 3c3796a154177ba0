import { Fifo } from '../../base/util/fifo.ts';
import { holds, type Proposal } from './proposal.ts';

/** A call that the store has not reported as durable yet. `to` is where the log ends after it. */
interface PendingCall {
  readonly kind: 'append' | 'truncate' | 'install';
  readonly to: Proposal;
}

/** The history on one server's disk, as its storage reports it: what is durable, and what is in flight. */
export class ServerLog {
  /** What is durable, by depth. The first is the origin. */
  readonly entries: Proposal[];
  readonly handed = new Fifo<PendingCall>();
  /** Whether a process has started and has not read its storage yet. */
  recovering = false;
  /** No process has read this disk yet. */
  unread = true;

  constructor(origin: Proposal) {
    this.entries = [origin];
  }

  get last(): Proposal {
    return this.entries[this.entries.length - 1];
  }

  /** Where the log ends when all calls are done. */
  get end(): Proposal {
    const { handed } = this;
    return handed.length === 0 ? this.last : handed.at(handed.length - 1).to;
  }

  /** Whether the entry, and so all before it, is durable. */
  has(proposal: Proposal): boolean {
    return this.entries[proposal.depth] === proposal;
  }

  /** How many durable entries a history that ends at `last` lacks. 0 while anything other than appends is in flight. */
  missingAfter(last: Proposal): number {
    for (const { kind } of this.handed) if (kind !== 'append') return 0;
    let common: Proposal | null = last;
    while (common !== null && !this.has(common)) common = common.parent;
    return this.last.depth - (common?.depth ?? 0);
  }

  /** The durable history now ends at `last`. Takes as long as there are new entries in it. */
  become(last: Proposal): void {
    const { entries } = this;
    entries.length = last.depth + 1;
    for (let at: Proposal | null = last; at !== null && entries[at.depth] !== at; at = at.parent)
      entries[at.depth] = at;
  }

  /**
   * Whether a correct storage can recover to this state after a crash. It executes calls in order, so any prefix of
   * them can be complete. A truncation can be partial; a snapshot is atomic.
   */
  mayComeBackAs(last: Proposal): boolean {
    let at = this.last;
    if (last === at) return true;
    for (const { kind, to } of this.handed) {
      if (to === last || (kind === 'truncate' && holds(at, last) && holds(last, to))) return true;
      at = to;
    }
    return false;
  }
}
