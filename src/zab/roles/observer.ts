import { Packet } from '../messages.ts';
import { Learner } from './learner.ts';

/*
 * An observer is a learner without a vote. It keeps a full replica, serves reads and forwards writes, so observers add
 * capacity without enlarging the quorum that each write waits for.
 *
 * Once synchronised it receives only committed entries, as INFORM, which combines proposal and commit
 * (`Learner.#inform`). It acknowledges NEWLEADER and UPTODATE, but never an entry. Its disk must not count: an entry
 * that only the leader and an observer had would be lost when the other voters elect a leader among themselves.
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
