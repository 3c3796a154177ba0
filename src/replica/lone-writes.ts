/** Stop batching after this many unbatched writes in a row. */
const ENOUGH = 4;

/**
 * Detects that writes arrive one at a time. No other message is then likely to share a packet with the one being sent,
 * and waiting for a batch would only add latency.
 */
export class LoneWrites {
  #inRow = 0;

  /** `inFlight` is the number of transactions in flight when one was committed, including that one. */
  committed(underWay: number): void {
    this.#inRow = underWay > 1 ? 0 : this.#inRow + 1;
  }

  /** `inFlight` is the number of transactions in flight now. */
  areExpected(underWay: number): boolean {
    return this.#inRow >= ENOUGH && underWay <= 1;
  }
}
