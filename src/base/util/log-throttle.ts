/** The minimum interval between two lines of the same kind, in ms. */
const INTERVAL = 60_000;

/** Keeps a recurring error from filling the log: it is logged immediately, then once a minute. */
export class LogThrottle {
  /** How many kinds are tracked at a time. Further kinds are not logged. */
  protected readonly maxKinds: number = 1000;
  readonly #written = new Map<string, number>();

  /** Whether a line of this kind should be logged at `now`, in monotonic ms. */
  admits(kind: string, now: number): boolean {
    const last = this.#written.get(kind);
    if (last !== undefined && now < last + INTERVAL) return false;
    if (last === undefined && this.#written.size >= this.maxKinds) this.#forgetOld(now);
    if (last === undefined && this.#written.size >= this.maxKinds) return false;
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
