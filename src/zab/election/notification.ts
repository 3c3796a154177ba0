import { zxidHex } from '../../base/model/zxid.ts';
import type { ZabContext } from '../context.ts';
import type { VoteExtension } from '../extension.ts';
import type { Notification, PeerStateCode } from '../messages.ts';
import type { Vote } from './vote.ts';

/** This server's notification (docs/internals/protocol/election.md#notifications), with `fields` in its extension. */
export function notification(
  { config, identity, history }: ZabContext,
  to: number,
  state: PeerStateCode,
  vote: Vote,
  round: number,
  fields?: VoteExtension,
): Notification {
  return {
    kind: 'notification',
    state,
    leader: vote.leader,
    zxid: vote.zxid,
    electionEpoch: round,
    peerEpoch: vote.peerEpoch,
    version: 2,
    config: config.ensemble.announcedTo(to),
    extension: {
      ensemble: identity.committed,
      empty: history.empty,
      leaderTimeout: config.leaderTimeout || undefined,
      epoch: history.reachedEpoch,
      last: zxidHex(history.lastLogged),
      configVersion: config.ensemble.pending === null ? undefined : zxidHex(config.ensemble.version),
      ...fields,
    },
  };
}
