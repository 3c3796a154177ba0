/** The minimum interval between two lines of the same kind, in ms. */
const INTERVAL = 60_000;
/** How many kinds are tracked at a time. Further kinds are not logged. */
const MAX_KINDS = 1000;

/** Keeps a recurring error from filling the log: it is logged immediately, then once a minute. */
export class LogThrottle {
  readonly #written = new Map<string, number>();

  /** Whether a line of this kind should be logged at `now`, in monotonic ms. */
  admits(kind: string, now: number): boolean {
    const last = this.#written.get(kind);
    if (last !== undefined && now < last + INTERVAL) return false;
    if (last === undefined && this.#written.size >= MAX_KINDS) this.#forgetOld(now);
    if (last === undefined && this.#written.size >= MAX_KINDS) return false;
    this.#written.set(kind, now);
    return true;
  }

  /** Marks the condition as resolved. Returns whether it had been logged. */
  forget(kind: string): boolean {
    return this.#written.delete(kind);
  }

  #forgetOld(now: number): void {
    for (const [kind, last] of this.#written) if (now >= last + INTERVAL) this.#written.delete(kind);
  }
}
