import PQueue from 'p-queue';
import { setImmediate } from '../../base/util/host-timers.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Stepwise } from '../../server/client-port/long-reports.ts';
import type { PortView } from '../../server/client-port/port-view.ts';

/* Keeps HTTP requests from starving the replica, which shares their thread. */

/** Resolves after this turn of the event loop, so that the replica's I/O comes first. */
export const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Makes a long report within the time that the clients of the port share. */
export const inSlices = <T>(report: PortView, steps: Stepwise<T>): Promise<T> =>
  new Promise((resolve, reject) => report.inSlices(steps, resolve, reject));

/** Gives each caller its own turn of the event loop, in order. */
export class Turns {
  #last: Promise<void> = Promise.resolve();

  take(): Promise<void> {
    this.#last = this.#last.then(nextTurn);
    return this.#last;
  }
}

/** Limits for requests that read files or walk the tree: how many run concurrently, and how many can be queued. */
const MAX_RUNNING = 2;
const MAX_WAITING = 100;

/** Limits the long requests in flight, each of which might hold a past tree. */
export class LongRequests {
  readonly #queue = new PQueue({ concurrency: MAX_RUNNING });

  get isFull(): boolean {
    return this.#queue.size >= MAX_WAITING;
  }

  /** Undefined, without running `work`, if the signal aborts while it waits. */
  run<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T | undefined> {
    return this.#queue.add(async () => (signal.aborted ? undefined : work()));
  }
}

/** How long a search runs before it yields, in ms, because it shares the thread with the application and the replica. */
const SLICE = 5;

/** Periodically yields to the event loop. */
export class TimeSlice {
  readonly #clock: Clock;
  #until: number;

  /** A simulated clock stands still during the work, so a run does not depend on the speed of its machine. */
  constructor(clock: Clock) {
    this.#clock = clock;
    this.#until = clock.now() + SLICE;
  }

  get isDue(): boolean {
    return this.#clock.now() > this.#until;
  }

  async take(): Promise<void> {
    await nextTurn();
    this.#until = this.#clock.now() + SLICE;
  }
}
