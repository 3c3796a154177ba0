import type { HeartbeatFields } from './extension.ts';
import type { LinkToken } from './outbox.ts';

/** One direction of a link. */
class Direction {
  /** In how many consecutive checks bytes were in flight and none had arrived. */
  stalls = 0;
  #progress = -1;

  check(sent: number, received: number, progress = received): void {
    this.stalls = sent > received && progress === this.#progress ? this.stalls + 1 : 0;
    this.#progress = progress;
  }
}

/**
 * Compares the byte counts at the two ends of a learner's quorum link. Silence alone cannot tell a link that delivers
 * nothing from one that carries a large proposal, or whose other end waits for its disk.
 */
export class StallDetector {
  readonly #toLearner = new Direction();
  readonly #toLeader = new Direction();

  /** Returns in how many consecutive checks a direction has been stuck. */
  check({ bytesSent, bytesReceived }: LinkToken, { sent, received }: HeartbeatFields): number {
    if (bytesSent === undefined || bytesReceived === undefined || sent === undefined || received === undefined)
      return 0;
    this.#toLearner.check(sent, bytesReceived);
    // The first message waits for the transport's handshake, whose progress only the learner counts.
    this.#toLeader.check(bytesSent, received, received || bytesReceived);
    return Math.max(this.#toLearner.stalls, this.#toLeader.stalls);
  }
}
