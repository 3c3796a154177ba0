import type Long from 'long';
import type { Request } from '../../base/model/records.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { ZabContext } from '../context.ts';
import type { LinkToken } from '../outbox.ts';
import type { VoterSet } from '../quorum.ts';
import type { LearnerHandle } from './learner-handle.ts';

interface PendingSync {
  readonly request: Request;
  readonly from: LinkToken | null;
  /** The last zxid proposed when the sync arrived. It must be committed first. */
  readonly after: Long;
  /** The round of PINGs that a quorum must answer first. */
  readonly round: number;
}

/**
 * Heartbeats, and the SYNC responses that depend on them.
 *
 * A sync is answered when everything proposed before it is committed and a quorum has answered a PING sent after it
 * arrived. So no other leader can have been established before the request, and a deposed leader never responds.
 * Without this, a client could sync and still read a stale value (ZOOKEEPER-1675, ZOOKEEPER-2136). One round of PINGs
 * is in flight at a time and serves all syncs that arrived before it.
 */
export class LeadershipConfirmation {
  readonly #ctx: ZabContext;
  readonly #handles: ReadonlyMap<LinkToken, LearnerHandle>;
  readonly #syncs = new Fifo<PendingSync>();
  #round = 0;
  #lastProposed: Long | undefined;

  constructor(ctx: ZabContext, handles: ReadonlyMap<LinkToken, LearnerHandle>) {
    this.#ctx = ctx;
    this.#handles = handles;
  }

  /** The number of unanswered syncs. */
  get pending(): number {
    return this.#syncs.length;
  }

  /**
   * Starts a round of PINGs and returns its number. Observers confirm nothing, so a round that is not `forAll` includes
   * only those that wait for a sync: a learner can sync in order to send its news with the reply.
   */
  heartbeat(lastProposed: Long, forAll = false): number {
    this.#lastProposed = lastProposed;
    this.#round++;
    for (const h of this.#handles.values()) {
      if (h.phase === 'active' && (forAll || h.isParticipant || h.awaitsSync))
        h.ping(lastProposed, this.#round, this.#ctx.identity.committed);
    }
    return this.#round;
  }

  sync(request: Request, from: LinkToken | null, lastProposed: Long): void {
    const idle = this.#syncs.length === 0;
    if (from !== null) this.#handles.get(from)?.syncRequested(lastProposed);
    this.#syncs.push({ request, from, after: lastProposed, round: this.#round + 1 });
    if (idle) this.heartbeat(lastProposed);
    this.completeSyncs();
  }

  /** Answers every sync that can be answered, in order. */
  completeSyncs(): void {
    for (let sync = this.#syncs.peek(); sync !== undefined; sync = this.#syncs.peek()) {
      if (this.#round < sync.round && this.#confirmed(this.#round)) this.heartbeat(this.#lastProposed ?? sync.after);
      if (compareZxid(this.#ctx.history.lastCommitted, sync.after) < 0 && !this.#nothingProposed(sync.after)) return;
      if (!this.#confirmed(sync.round)) return;
      this.#syncs.shift();
      if (sync.from === null) this.#ctx.out.act({ kind: 'synced', request: sync.request });
      else this.#handles.get(sync.from)?.respondToSync();
    }
  }

  /** The start of an epoch (counter 0) is not a transaction, so nothing has to be committed for it. */
  #nothingProposed(after: Long): boolean {
    return after.low === 0;
  }

  #confirmed(round: number): boolean {
    if (round > this.#round) return false;
    return this.#ctx.config.quorum.isQuorum(this.confirmers(round));
  }

  /** This server, and the voters that have answered this round or a later one. */
  confirmers(round: number): VoterSet {
    const { quorum, id } = this.#ctx.config;
    let set = quorum.bit(id);
    for (const h of this.#handles.values()) if (h.confirmedRound >= round) set |= h.bit;
    return set;
  }
}
