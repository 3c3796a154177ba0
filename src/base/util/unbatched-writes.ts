/** Stop batching after this many unbatched writes in a row. */
const UNBATCHED_STREAK = 4;

/**
 * Detects that writes arrive one at a time. No other message is then likely to share a packet with the one being sent,
 * and waiting for a batch would only add latency.
 */
export class UnbatchedWrites {
  #streak = 0;

  /** `inFlight` is the number of transactions in flight when one was committed, including that one. */
  committed(inFlight: number): void {
    this.#streak = inFlight > 1 ? 0 : this.#streak + 1;
  }

  /** `inFlight` is the number of transactions in flight now. */
  areExpected(inFlight: number): boolean {
    return this.#streak >= UNBATCHED_STREAK && inFlight <= 1;
  }
}
