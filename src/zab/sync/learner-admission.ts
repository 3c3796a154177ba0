import type Long from 'long';
import {
  compareZxid,
  counterOf,
  epochOf,
  formatZxid,
  makeZxid,
  maxZxid,
  parseZxidHex,
  ZXID_NONE,
  zxidEquals,
} from '../../base/model/zxid.ts';
import type { ZabContext } from '../context.ts';
import type { LearnerExtension } from '../extension.ts';
import { type LearnerInfoMessage, Packet, PROTOCOL_VERSION } from '../messages.ts';
import type { VoterSet } from '../quorum.ts';
import type { LearnerHandle } from '../roles/learner-handle.ts';
import { planSync, type SyncPlan } from './sync-plan.ts';

/** The parts of a leader that its {@link LearnerAdmission} uses. */
interface AdmissionHost {
  /** The voters that have confirmed the leader since this learner started waiting. */
  confirmers(handle: LearnerHandle): VoterSet;
  /** By follower, the last zxid that it might have committed early. */
  readonly leaderAcked: ReadonlyMap<number, Long>;
  synchronise(handle: LearnerHandle): void;
  refuse(handle: LearnerHandle, diverged?: string): void;
}

/** Decides for a leader whether and when to synchronise a learner, which might be foreign, diverged or empty. */
export class LearnerAdmission {
  constructor(
    readonly ctx: ZabContext,
    readonly leader: { readonly epoch: number; readonly serving: boolean },
    readonly host: AdmissionHost,
  ) {}

  /**
   * An established leader does not resign for a learner that claims a longer history: if that history were this
   * ensemble's, the quorum would abandon the leader anyway. Returns whether the learner is kept out.
   */
  rejects(handle: LearnerHandle, m: LearnerInfoMessage): boolean {
    handle.contradiction = contradiction(this.ctx, this.leader.epoch, m.extension);
    if (handle.contradiction !== undefined) {
      this.consider(handle);
      return true;
    }
    if (epochOf(m.zxid) <= this.leader.epoch || !mightWin(this.ctx, this.leader.epoch, m)) return false;
    const epochs = `it has accepted epoch ${epochOf(m.zxid)}, and the quorum is in epoch ${this.leader.epoch}`;
    this.ctx.screen.warn(
      `refusing server ${m.serverId}: ${epochs}. Check that its data directory belongs to this ensemble`,
    );
    return true;
  }

  /** Synchronises or refuses a learner, unless it has to wait for the other voters. */
  consider(handle: LearnerHandle): void {
    const { config, identity, screen } = this.ctx;
    if (handle.phase === 'connected' && handle.contradiction !== undefined) {
      if (config.quorum.isQuorum(this.host.confirmers(handle))) this.host.refuse(handle, handle.contradiction);
    }
    if (handle.phase !== 'epochAcked') return;
    if (screen.refusesForeign(handle.serverId as number, handle.extension)) return this.host.refuse(handle);
    const { ensemble, proposed = ensemble } = identity.announcement;
    // A learner with another identity than the proposed one must wait: it is foreign if the proposal is committed.
    if (!this.leader.serving && proposed !== undefined && (handle.extension?.ensemble ?? proposed) !== proposed) return;
    if (isEmptyVoter(this.ctx, handle) && !this.#mayResyncEmpty(handle)) return;
    const lost = lostCommit(this.ctx, handle);
    if (lost === undefined) this.host.synchronise(handle);
    else this.host.refuse(handle, lost);
  }

  /**
   * An empty voter regains its vote after a synchronisation, so that must restore everything it might have
   * acknowledged. A leader that was deposed with this very voter's help does not have all of it.
   */
  #mayResyncEmpty(handle: LearnerHandle): boolean {
    const { config, history } = this.ctx;
    if (config.quorum.intersectsEveryQuorum(config.quorum.bit(config.id))) return true;
    if (!config.quorum.intersectsEveryQuorum(this.host.confirmers(handle))) return false;
    return compareZxid(this.host.leaderAcked.get(handle.serverId as number) ?? ZXID_NONE, history.lastCommitted) <= 0;
  }

  /** How to bring an admitted learner up to `upTo`. */
  plan(handle: LearnerHandle, upTo: Long): SyncPlan {
    const { history } = this.ctx;
    const { lastZxid, extension } = handle;
    // A snapshot is installed atomically. After half of a DIFF a crash would leave a voter that
    // seems merely to lag.
    if (isEmptyVoter(this.ctx, handle) && !zxidEquals(lastZxid, upTo)) return { kind: 'snap', upTo };
    const plan = planSync(history, upTo, lastZxid, extension);
    // A common point that cannot be verified is not trusted, unless service waits for this learner.
    if (plan.kind === 'snap' || !this.leader.serving || extension === undefined || lastZxid.isZero()) return plan;
    const evidence = history.fingerprintAt(plan.from) ?? (plan.kind === 'disk' ? extension.previous : undefined);
    return evidence !== undefined && extension.canVerify === true ? plan : { kind: 'snap', upTo };
  }
}

/** Why a FOLLOWERINFO or OBSERVERINFO is invalid; undefined if it is valid. */
export function learnerInfoFault({ config }: ZabContext, m: LearnerInfoMessage): string | undefined {
  if (m.protocolVersion !== PROTOCOL_VERSION) return `unsupported protocol version 0x${m.protocolVersion.toString(16)}`;
  if (m.serverId === config.id) return 'it has the same id as this server';
  if (config.ensemble.learnsFromVotes) return undefined;
  if (!config.serverIds.has(m.serverId)) return `server id ${m.serverId} is not in the configuration`;
  const isSameRole = (m.type === Packet.FOLLOWERINFO) === config.quorum.isVoter(m.serverId);
  return isSameRole ? undefined : `server ${m.serverId} has a different role in this server's configuration`;
}

/** Whether a history is longer than that of the leader of `epoch`. */
function isAhead({ history }: ZabContext, epoch: number, reached: number, last: Long): boolean {
  return (reached - epoch || compareZxid(last, maxZxid(history.lastLogged, makeZxid(epoch, 0)))) > 0;
}

/**
 * Evidence in a learner's extension that contradicts the established leader of `epoch`, if any. Either the learner has
 * diverged, or the leader has lost its quorum.
 */
function contradiction(ctx: ZabContext, epoch: number, learner: LearnerExtension = {}): string | undefined {
  if (learner.mismatchEpoch === epoch) return 'its tree digest differs';
  const last = parseZxidHex(learner.last ?? '');
  if (last === undefined || !isAhead(ctx, epoch, learner.epoch ?? 0, last)) return undefined;
  return `it is at ${formatZxid(last)} in epoch ${learner.epoch}, ahead of the leader of epoch ${epoch}`;
}

/**
 * Whether a voter that does not describe its history might win an election against the leader of `epoch`. It might have
 * another ensemble's data directory, so the leader must not resign for it.
 */
function mightWin(ctx: ZabContext, epoch: number, { serverId, extension }: LearnerInfoMessage): boolean {
  if (extension !== undefined || !ctx.config.quorum.isVoter(serverId)) return false;
  const vote = ctx.screen.lastVoteOf(serverId);
  return vote === undefined || isAhead(ctx, epoch, vote.peerEpoch, vote.zxid);
}

/** Names a committed transaction of the learner that the leader's history is known to lack, if any. */
export function lostCommit({ history }: ZabContext, { extension }: LearnerHandle): string | undefined {
  const committed = parseZxidHex(extension?.committed ?? '');
  if (committed === undefined || counterOf(committed) === 0 || !history.lacks(committed)) return undefined;
  return `it has committed ${formatZxid(committed)}, which the leader does not have`;
}

/** Whether a learner is a voter that might have lost what it once acknowledged. Known after ACKEPOCH. */
export function isEmptyVoter(
  { screen }: ZabContext,
  { bit, extension, lastZxid, currentEpoch }: LearnerHandle,
): boolean {
  if (bit === 0) return false;
  if (extension !== undefined) return !screen.canVouch(extension.empty);
  // Apache ZooKeeper reports -1 if it was not allowed to create its database.
  if (lastZxid.not().isZero()) return true;
  return lastZxid.isZero() && currentEpoch <= 0 && screen.knowsOfHistory;
}
