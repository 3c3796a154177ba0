import type Long from 'long';
import type { Request } from '../../base/model/records.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { ZabContext } from '../context.ts';
import { Packet } from '../messages.ts';
import type { LinkToken } from '../outbox.ts';
import type { VoterSet } from '../quorum.ts';
import type { LearnerHandle } from './learner-handle.ts';

interface PendingSync {
  readonly request: Request;
  readonly from: LinkToken | null;
  /** The last zxid proposed when the sync arrived. It must be committed first. */
  readonly after: Long;
  /** The round of PINGs that a quorum must answer first, unless the request has confirmed this leader. */
  readonly round: number | undefined;
}

/**
 * Heartbeats, and the SYNC responses that depend on them.
 *
 * A sync is answered only if a quorum was in this epoch after the call began. So no other leader can have been
 * established before the call, and a deposed leader never responds. Without this, a client could sync and still read a
 * stale value (ZOOKEEPER-1675, ZOOKEEPER-2136).
 *
 * The request itself is that evidence for the follower that has sent it, which with this server is a quorum of three
 * voters. Otherwise a quorum must answer a PING sent after the request arrived. One round of PINGs is in flight at a
 * time and serves all syncs that arrived before it.
 *
 * The caller must also see everything that was proposed before its sync, because another follower might have committed
 * that early. Either the response waits for those commits, or it names the last of them as its *sync point*, and the
 * follower waits.
 */
export class LeadershipConfirmation {
  readonly #ctx: ZabContext;
  readonly #handles: ReadonlyMap<LinkToken, LearnerHandle>;
  readonly #syncs = new Fifo<PendingSync>();
  readonly #lastProposed: () => Long;
  #round = 0;
  /** The latest round that a sync has asked for, until a quorum has answered it. */
  #wantedRound: number | undefined;

  constructor(ctx: ZabContext, handles: ReadonlyMap<LinkToken, LearnerHandle>, lastProposed: () => Long) {
    this.#ctx = ctx;
    this.#handles = handles;
    this.#lastProposed = lastProposed;
  }

  /** The number of unanswered syncs. */
  get pending(): number {
    return this.#syncs.length;
  }

  /**
   * Starts a round of PINGs and returns its number. Observers confirm nothing, so a round that is not `forAll` includes
   * only those that wait for a sync.
   */
  heartbeat(forAll = false): number {
    this.#round++;
    for (const h of this.#handles.values()) {
      if (h.phase === 'active' && (forAll || h.isParticipant || h.awaitsSync))
        h.ping(this.#lastProposed(), this.#round, this.#ctx.identity.committed);
    }
    return this.#round;
  }

  sync(request: Request, from: LinkToken | null): void {
    const lastProposed = this.#lastProposed();
    const { quorum, id } = this.#ctx.config;
    const handle = from === null ? undefined : this.#handles.get(from);
    const isConfirmed = handle !== undefined && quorum.isQuorum(quorum.bit(id) | handle.bit);
    if (isConfirmed) {
      // A node syncs without a session in order to send its news with the answer to a PING.
      if (request.sessionId.isZero()) this.#askForRound();
      // An observer of a single voter gets no proposals, so it would not know the sync point.
      if (handle.isParticipant && handle.extension?.syncPoints === true && !handle.awaitsSync)
        return handle.forward({
          type: Packet.SYNC,
          zxid: this.#nothingProposed(lastProposed) ? ZXID_NONE : lastProposed,
        });
    }
    handle?.syncRequested(lastProposed);
    const round = isConfirmed ? undefined : this.#askForRound();
    this.#syncs.push({ request, from, after: lastProposed, round });
    this.completeSyncs();
  }

  /** Returns the number of a round that starts now, or when the one in flight has been answered. */
  #askForRound(): number {
    this.#wantedRound = this.#wantedRound === undefined ? this.heartbeat() : this.#round + 1;
    return this.#wantedRound;
  }

  #advanceRounds(wanted: number): void {
    if (this.#confirmed(wanted)) this.#wantedRound = undefined;
    else if (this.#round < wanted && this.#confirmed(this.#round)) this.heartbeat();
  }

  /** Answers every sync that can be answered, in order. */
  completeSyncs(): void {
    if (this.#wantedRound !== undefined) this.#advanceRounds(this.#wantedRound);
    for (let sync = this.#syncs.peek(); sync !== undefined; sync = this.#syncs.peek()) {
      if (compareZxid(this.#ctx.history.lastCommitted, sync.after) < 0 && !this.#nothingProposed(sync.after)) return;
      if (sync.round !== undefined && !this.#confirmed(sync.round)) return;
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
