import { Learner } from './learner.ts';
import { Packet } from './messages.ts';

/**
 * A learner without a vote. It gets INFORM, which is proposal and commit in one message, and
 * acknowledges only NEWLEADER and UPTODATE.
 */
export class Observer extends Learner {
  override readonly kind = 'observing';
  protected override readonly introduction = Packet.OBSERVERINFO;
  protected override readonly takesLeaderAcks = false;

  protected override logged(): void {}

  protected override leaderAcked(): void {
    this.fail('ACK to an observer');
  }

  override persisted(): void {}
}
