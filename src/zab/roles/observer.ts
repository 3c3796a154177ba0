import { Packet } from '../messages.ts';
import { Learner } from './learner.ts';

/**
 * A non-voting learner. It receives INFORM, which combines proposal and commit, and acknowledges only NEWLEADER and
 * UPTODATE.
 */
export class Observer extends Learner {
  override readonly kind = 'observing';
  protected override readonly infoPacket = Packet.OBSERVERINFO;
  protected override readonly takesLeaderAcks = false;

  protected override logged(): void {}

  protected override leaderAcked(): void {
    this.fail('unexpected ACK to an observer');
  }
}
