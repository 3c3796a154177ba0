import { parseZxidHex } from '../../base/model/zxid.ts';
import { compareHistories } from '../election/vote.ts';
import type { LeaderExtension, LearnerExtension } from '../extension.ts';
import { Packet } from '../messages.ts';
import { Learner } from '../roles/learner.ts';

/**
 * Copies the longer history of a voter that cannot reach a quorum, so that this server, which can, may lead
 * (docs/internals/protocol/extension.md#history-transfer). It is a synchronisation that ends after NEWLEADER.
 *
 * The epoch can be older than one that this server has promised. That is safe, because nothing is acknowledged to a
 * leader: a history that is at least as long as those of a quorum contains every commit, whichever disk it is on.
 */
export class HistoryFetch extends Learner {
  override readonly kind = 'following';
  protected override readonly infoPacket = Packet.FOLLOWERINFO;
  protected override readonly takesLeaderAcks = false;

  override start(): void {
    const reason = 'it has a longer one, but does not reach a quorum';
    this.ctx.out.log('info', `fetching the history of server ${this.leaderId}: ${reason}`);
    super.start();
  }

  protected override get introduction(): LearnerExtension {
    return { ...super.introduction, transfer: true };
  }

  /** Adopting a shorter history could lose an acknowledged write. */
  protected override objectionTo(peerEpoch: number, extension: LeaderExtension | undefined): string | undefined {
    const { reachedEpoch, lastLogged } = this.ctx.history;
    const zxid = parseZxidHex(extension?.last ?? '');
    if (extension?.transfer !== true || zxid === undefined) return 'it offers no history';
    const isLonger = compareHistories({ peerEpoch, zxid }, { peerEpoch: reachedEpoch, zxid: lastLogged }) > 0;
    return isLonger ? undefined : 'its history is not longer';
  }

  protected override isNewPromise(): boolean {
    return false;
  }

  protected override logged(): void {}

  protected override leaderAcked(): void {
    this.fail('unexpected ACK in a history transfer');
  }

  override persisted(): void {
    if (this.acknowledging && this.ctx.isDurable) this.ctx.restartElection('the history is complete');
  }
}
