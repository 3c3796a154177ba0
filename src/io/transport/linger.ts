/** The most further turns of the event loop that a batch waits. More bring no further gain. */
const TURNS = 2;
/** The time that a batch may wait on average, and the most that batches can save up for a later one, in ms. */
const ALLOWANCE = 0.25;
const MAX_CREDIT = 8;

/**
 * Decides whether a batch of messages stays open for another turn of the event loop. The requests and ACKs that have
 * arrived while a leader was working are read in those turns, so their results share the packet and the follower's
 * disk write. It uses no timer, so on an idle loop the wait takes microseconds. A busy application has long turns,
 * which use up the allowance, and its batches then leave at once.
 */
export class Linger {
  #credit = 0;
  #turns = 0;
  #turnEndedAt = 0;

  /** A new batch has its first message. */
  begin(): void {
    this.#turns = 0;
    this.#credit = Math.min(this.#credit + ALLOWANCE, MAX_CREDIT);
  }

  /** Call this at the end of each turn until it returns false. `now` is monotonic, in ms. */
  waitsAt(now: number): boolean {
    if (this.#turns > 0) this.#credit -= now - this.#turnEndedAt;
    this.#turnEndedAt = now;
    return this.#credit > 0 && this.#turns++ < TURNS;
  }
}
