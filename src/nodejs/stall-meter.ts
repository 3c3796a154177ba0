import { performance } from 'node:perf_hooks';
import { clearTimeout, monotonicNow, setImmediate, setTimeout } from '../base/util/host-timers.ts';
import { IS_NODE_JS } from './runtime.ts';

/** The shortest stall that is reported, and how often the longest one is reported, in ms. */
const RESOLUTION = 20;
const PERIOD = 1000;
/** With this many turns in twice the resolution, a timer costs less than a callback in each turn. */
const BUSY_TURNS = 16;

/** A clock that stands still while the event loop waits for events. */
const activeTime = (): number => monotonicNow() - performance.nodeTiming.idleTime;

/**
 * Measures the stalls of the event loop. `monitorEventLoopDelay` would wake an idle process 50 times a second for that.
 * An immediate without a reference wakes nobody: it runs in the next turn that has another cause.
 */
export class StallMeter {
  readonly #blocked: (ms: number) => void;
  #heartbeat: ReturnType<typeof setTimeout> | undefined;
  #isReportDue = false;
  #isStopped = false;
  #longest = 0;
  #turns = 0;
  #countedSince = 0;
  #activeAt = 0;

  /** Starts measuring. `blocked` receives the longest stall of each period that has one. */
  constructor(blocked: (ms: number) => void) {
    this.#blocked = blocked;
    this.#beat();
    this.#sample();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#heartbeat);
  }

  /** The delay of this timer also reveals a process that was suspended while it was idle. */
  readonly #beat = (): void => {
    this.#isReportDue = true;
    // This immediate keeps the event loop from going to sleep before the pending sample is taken.
    setImmediate(() => {});
    this.#heartbeat = this.#after(PERIOD, this.#beat);
  };

  /** A report follows a sample, so that a stall which has delayed the heartbeat too counts once. */
  #report(): void {
    const longest = this.#longest;
    this.#longest = 0;
    this.#isReportDue = false;
    if (longest > RESOLUTION) this.#blocked(longest);
  }

  readonly #sample = (): void => {
    if (this.#isStopped) return;
    if (this.#isReportDue) this.#report();
    if (!IS_NODE_JS || this.#isBusy()) return void this.#after(RESOLUTION, this.#sample);
    this.#activeAt = activeTime();
    // The stand-in for a faked `setImmediate` returns nothing. Its turns count as busy, so the timer takes over.
    setImmediate(this.#turnEnded)?.unref();
  };

  readonly #turnEnded = (): void => {
    this.#longest = Math.max(this.#longest, activeTime() - this.#activeAt);
    this.#sample();
  };

  #isBusy(): boolean {
    if (++this.#turns % BUSY_TURNS !== 0) return false;
    const since = this.#countedSince;
    this.#countedSince = monotonicNow();
    return this.#countedSince - since < 2 * RESOLUTION;
  }

  /** Sets a timer whose delay counts as a stall. */
  #after(ms: number, next: () => void): ReturnType<typeof setTimeout> {
    const due = monotonicNow() + ms;
    return setTimeout(() => {
      this.#longest = Math.max(this.#longest, monotonicNow() - due);
      next();
    }, ms).unref();
  }
}
