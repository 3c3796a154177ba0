import type Long from 'long';
import { compareZxid, counterOf, epochOf, zxidEquals } from '../../base/model/zxid.ts';
import type { ZabConfig, ZabContext } from '../context.ts';
import { PeerState } from '../messages.ts';
import type { Leader } from '../roles/leader.ts';
import type { ElectionRun } from './election.ts';
import { notification } from './notification.ts';
import { NO_VOTE } from './vote.ts';

/**
 * The time after which a disk write is overdue, in ms. Two timely writes fit into the time allowed for establishing a
 * leader.
 */
export const writeTimeoutOf = ({ syncTime, initTime }: Pick<ZabConfig, 'syncTime' | 'initTime'>): number =>
  Math.min(syncTime, initTime / 2);

/**
 * Replaces the election while a write is overdue. The server could not persist a new epoch, so it neither stands for
 * election nor votes. To the others it looks like a stopped server, which is always safe.
 */
export class Withdrawal implements ElectionRun {
  readonly deadline = Number.POSITIVE_INFINITY;
  readonly proposal = NO_VOTE;

  /** @param hasNotifications false in a basic election, where a server has a vote only while it responds */
  constructor(
    readonly ctx: ZabContext,
    readonly round: number,
    readonly hasNotifications: boolean,
  ) {}

  /** Retracts the last vote, which the transport would otherwise repeat on each new connection. */
  start(): undefined {
    for (const peer of this.ctx.config.quorum.ids) this.#decline(peer);
  }

  probe(): undefined {
    const { config, reachability } = this.ctx;
    for (const peer of config.quorum.ids) if (reachability.probes(peer) === true) this.#decline(peer);
  }

  #decline(peer: number): void {
    const { ctx } = this;
    if (!this.hasNotifications || peer === ctx.config.id) return;
    const message = notification(ctx, peer, PeerState.LOOKING, NO_VOTE, this.round, { declines: true });
    ctx.out.act({ kind: 'election', peer, message });
  }

  message(): undefined {}

  linkChanged(): undefined {}

  tick(): undefined {}
}

/**
 * Decides whether a leader steps down because of a slow disk, its own or a follower's. If all disks are slow, another
 * leader is no better, and repeated elections would prevent all progress.
 */
export class SlowLeadership {
  readonly #ctx: ZabContext;
  /** Sequence number of the last durable write. */
  durableSeq = 0;
  /** A write that a follower was seen to have on disk at this time, monotonic ms. */
  #atFollower = { seq: 0, since: 0 };
  /**
   * Whether this server has stepped down before it was established, and has not served since: the others might be just
   * as slow.
   */
  #hasSteppedDown = false;
  /** The oldest uncommitted proposal, and when it was first seen, monotonic ms. */
  #stall: { readonly zxid: Long; readonly since: number } | null = null;

  constructor(ctx: ZabContext) {
    this.#ctx = ctx;
  }

  /** This server has served, in any role. */
  served(): void {
    this.#hasSteppedDown = false;
  }

  /**
   * Whether followers that answer pings have stalled a proposal for `syncLimit`, while a quorum might exist without
   * them and this server. Must be called regularly while this server leads.
   */
  isStalled(leader: Leader): boolean {
    const { config, history, now } = this.#ctx;
    const oldest = leader.serving ? history.tail.peek()?.zxid : undefined;
    if (oldest === undefined) this.#stall = null;
    else if (this.#stall === null || !zxidEquals(this.#stall.zxid, oldest)) this.#stall = { zxid: oldest, since: now };
    if (this.#stall === null || now - this.#stall.since < config.syncTime) return false;
    let stalled = 0;
    for (const { phase, bit, acked } of leader.learners.values()) {
      if (phase === 'active' && compareZxid(acked, this.#stall.zxid) < 0) stalled |= bit;
    }
    return stalled !== 0 && config.quorum.isQuorum(~(stalled | config.quorum.bit(config.id)));
  }

  /** Must be called regularly while this server leads. */
  mustStepDown(leader: Leader, isOverdue: boolean, isOverrun: boolean): boolean {
    const { config, now, out } = this.#ctx;
    const self = config.quorum.bit(config.id);
    let active = self;
    for (const { phase, bit, acked } of leader.learners.values()) {
      if (phase !== 'active' || bit === 0) continue;
      active |= bit;
      if (this.#atFollower.seq > this.durableSeq || epochOf(acked) !== leader.epoch) continue;
      // Each write holds one proposal at most.
      this.#atFollower = { seq: out.seq - (counterOf(leader.lastProposed) - counterOf(acked)), since: now };
    }
    if (!isOverdue || !config.quorum.isQuorum(~self)) return false;
    if (leader.serving) {
      const isOutpaced =
        this.#atFollower.seq > this.durableSeq && now - this.#atFollower.since >= writeTimeoutOf(config);
      return isOverrun || isOutpaced || !config.quorum.isQuorum(active);
    }
    const isFirstAttempt = !this.#hasSteppedDown;
    this.#hasSteppedDown = true;
    return isFirstAttempt;
  }
}
