import type { WatchListing } from '../../client/session/watches.ts';
import type { Clock } from '../../seams/clock.ts';

/** How long the application's thread can take to list its watches, in ms. */
const TIMEOUT = 1000;

/** Asks the application's thread for its watches. Callers share one request, so that none pile up while it is blocked. */
export class WatchQuery {
  readonly #clock: Clock;
  readonly #send: () => void;
  #answer: Promise<WatchListing | null> | undefined;
  #resolve: ((listing: WatchListing | null) => void) | undefined;

  constructor(clock: Clock, send: () => void) {
    this.#clock = clock;
    this.#send = send;
  }

  /** Resolves to null if the application does not answer in time. */
  ask(): Promise<WatchListing | null> {
    this.#answer ??= new Promise((resolve) => {
      const timer = this.#clock.setTimer(TIMEOUT, () => resolve(null));
      this.#resolve = (listing) => {
        this.#clock.clearTimer(timer);
        resolve(listing);
      };
      this.#send();
    });
    return this.#answer;
  }

  /** Ends the request with the application's answer, or with null if none will come. */
  settle(listing: WatchListing | null): void {
    this.#resolve?.(listing);
    this.#answer = this.#resolve = undefined;
  }
}
