import type Long from 'long';
import { compareZxid, formatZxid, makeZxid, maxZxid, parseZxidHex } from '../model/zxid.ts';
import type { ZabContext } from './context.ts';
import type { Extension } from './extension.ts';
import type { LearnerHandle } from './learner-handle.ts';
import { type LearnerInfoMessage, Packet, PROTOCOL_VERSION } from './messages.ts';

/* What a leader checks before a learner may take part. */

/** Why the introduction is not valid here; undefined if it is. */
export function introductionFault({ config }: ZabContext, m: LearnerInfoMessage): string | undefined {
  if (m.protocolVersion !== PROTOCOL_VERSION) return `protocol version 0x${m.protocolVersion.toString(16)}`;
  if (m.serverId === config.id) return 'it has the id of this server';
  if (config.ensemble.learnsFromVotes) return undefined;
  if (!config.serverIds.has(m.serverId)) return `server id ${m.serverId} is not another one of ours`;
  const isSameRole = (m.type === Packet.FOLLOWERINFO) === config.quorum.isVoter(m.serverId);
  return isSameRole ? undefined : `server ${m.serverId} has another role in our configuration`;
}

/** Whether a history is longer than that of the leader of `epoch`. */
function isAhead({ history }: ZabContext, epoch: number, reached: number, last: Long): boolean {
  return (reached - epoch || compareZxid(last, maxZxid(history.lastLogged, makeZxid(epoch, 0)))) > 0;
}

/**
 * What contradicts the established leader of `epoch` in a learner's introduction, if anything. Either
 * the learner has diverged, or the leader has lost its quorum.
 */
export function contradiction(ctx: ZabContext, epoch: number, learner: Extension = {}): string | undefined {
  if (learner.mismatchEpoch === epoch) return 'the digest of its tree differs';
  const last = parseZxidHex(learner.last ?? '');
  if (last === undefined || !isAhead(ctx, epoch, learner.epoch ?? 0, last)) return undefined;
  return `it is at ${formatZxid(last)} in epoch ${learner.epoch}, ahead of the leader of epoch ${epoch}`;
}

/**
 * Whether a voter that does not describe its history might win an election against the leader of
 * `epoch`. It may have another ensemble's directory, so the leader must not resign for it.
 */
export function mightWin(ctx: ZabContext, epoch: number, { serverId, extension }: LearnerInfoMessage): boolean {
  if (extension !== undefined || !ctx.config.quorum.isVoter(serverId)) return false;
  const vote = ctx.screen.lastVoteOf(serverId);
  return vote === undefined || isAhead(ctx, epoch, vote.peerEpoch, vote.zxid);
}

/** Names a committed transaction of the learner that the leader's history is known to lack, if any. */
export function lostCommit({ history }: ZabContext, { extension }: LearnerHandle): string | undefined {
  const committed = parseZxidHex(extension?.committed ?? '');
  if (committed === undefined || compareZxid(committed, history.oldestKnown) < 0 || history.knows(committed)) return undefined;
  return `it has committed ${formatZxid(committed)}, which the leader does not have`;
}

/** Whether a learner is a voter that may have lost what it once acknowledged. Known after ACKEPOCH. */
export function isEmptyVoter({ screen }: ZabContext, { bit, extension, lastZxid, currentEpoch }: LearnerHandle): boolean {
  if (bit === 0) return false;
  if (extension !== undefined) return !screen.canVouch(extension.empty);
  // Apache ZooKeeper reports -1 if it was not allowed to create its database.
  if (lastZxid.not().isZero()) return true;
  return lastZxid.isZero() && currentEpoch <= 0 && screen.knowsOfHistory;
}
