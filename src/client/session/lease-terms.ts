/** A replica thread notices that it was paused if that lasts longer than this, in ms. */
export const NOTICED_PAUSE = 600;

/** What an in-process session knows about its lease, beyond the leader's replies. A network session knows nothing. */
export class LeaseTerms {
  /** Whether the lease stays valid while the session is suspended (docs/internals/protocol/sessions.md#holds). */
  isAssured = false;
  /** Since when a replica thread has been keeping the session alive, by the session's clock. Infinity without one. */
  keptSince = Number.POSITIVE_INFINITY;
  /** Called when the terms have become worse. */
  readonly listeners = new Set<() => void>();

  /** Whether a replica thread has kept the session alive since `time`, during which this one was blocked for `ms`. */
  wasKept(time: number, ms: number): boolean {
    return this.keptSince < time && ms > NOTICED_PAUSE;
  }

  /** The session has ended or cannot reconnect. */
  withdraw(): void {
    this.isAssured = false;
    this.#changed();
  }

  /** The replica thread runs again at the time `now`, after a long pause. */
  paused(now: number): void {
    this.keptSince = now;
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.listeners) listener();
  }
}
