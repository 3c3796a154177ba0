import type { HeartbeatFields } from './extension.ts';
import type { LinkToken } from './outbox.ts';

/** One direction of a link. */
class Direction {
  /** In how many consecutive checks bytes were in flight and none had arrived. */
  stalls = 0;
  #received = -1;

  check(sent: number, received: number): void {
    this.stalls = sent > received && received === this.#received ? this.stalls + 1 : 0;
    this.#received = received;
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
    this.#toLeader.check(bytesSent, received);
    return Math.max(this.#toLearner.stalls, this.#toLeader.stalls);
  }
}
