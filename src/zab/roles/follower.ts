import type Long from 'long';
import { compareZxid, counterOf, epochOf, makeZxid } from '../../base/model/zxid.ts';
import { assert } from '../../base/util/assert.ts';
import type { LogEntry } from '../entry.ts';
import { Packet, type QuorumMessage } from '../messages.ts';
import { Learner } from './learner.ts';

/*
 * A follower is a learner that acknowledges proposals. `Learner.#propose` appends each proposal to the log, and
 * `logged` below sends the ACK. The leader counts it in `Leader.#countAcks` (leader.ts), and sends COMMIT when a quorum
 * has acknowledged. An ACK covers all earlier entries, so a leader of this library gets only the last of a batch.
 *
 * The ACK is a durable send: it leaves only when the entry is on this server's disk. Otherwise, among three servers,
 * this follower could complete a quorum, lose power, and elect the third server, which never saw the committed write.
 *
 * With `earlyCommit`, which is the default, ACKs also travel the other way. A leader that forms a quorum with this
 * follower alone reports what is on its own disk (`leaderAcked`). The follower applies an entry as soon as both disks
 * have it, without waiting for COMMIT, which saves local clients' writes a round trip to the leader.
 */

export class Follower extends Learner {
  override readonly kind = 'following';
  protected override readonly infoPacket = Packet.FOLLOWERINFO;

  /** Sequence number of the disk write that holds the last logged entry. */
  #loggedSeq = 0;
  #durableSeq = 0;
  /** The last zxid that the leader has acknowledged and this server has not committed. */
  #leaderAcked: Long | null = null;
  /** The ACK that the next one implies. Null under Apache ZooKeeper, which needs one for each proposal. */
  #lastAck: QuorumMessage | null = null;

  protected override get takesLeaderAcks(): boolean {
    return this.ctx.config.earlyCommit;
  }

  protected override logged(entry: LogEntry): void {
    const { history, out } = this.ctx;
    assert(this.acknowledging, 'follower acknowledged a proposal before NEWLEADER');
    assert(compareZxid(entry.zxid, history.lastLogged) <= 0, 'follower acknowledged an entry that is not logged');
    this.#loggedSeq = out.seq;
    if (this.link === null) return;
    const ack = { type: Packet.ACK, zxid: entry.zxid };
    out.supersedeDurable(this.link, ack, this.#lastAck);
    if (this.hasExtendedLeader) this.#lastAck = ack;
  }

  protected override leaderAcked(zxid: Long): void {
    if (!this.isActive || epochOf(zxid) !== this.epoch) return this.fail('unexpected ACK');
    this.#leaderAcked = zxid;
    this.#commitDurable(zxid);
  }

  override persisted(seq: number): void {
    super.persisted(seq);
    this.#durableSeq = seq;
    if (this.#leaderAcked !== null) this.#commitDurable(this.#leaderAcked);
  }

  /** Commits up to `zxid`, as far as this server has it on disk. */
  #commitDurable(zxid: Long): void {
    const { lastLogged } = this.ctx.history;
    if (epochOf(lastLogged) !== this.epoch) return;
    // Each write after the durable ones holds one entry at most.
    const durable = counterOf(lastLogged) - Math.max(0, this.#loggedSeq - this.#durableSeq);
    if (counterOf(zxid) <= durable) {
      this.#leaderAcked = null;
      this.commit(zxid);
    } else if (durable > 0) this.commit(makeZxid(this.epoch, durable));
  }
}
