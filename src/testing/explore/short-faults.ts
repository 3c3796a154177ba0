import { warnOnce } from '../warn-once.ts';
import { DEFAULT_LONGEST } from './faults.ts';
import { isPlan, OBSERVATIONS, type RunOptions, type RunResult } from './run.ts';

/** Notices an exploration that cannot find a missing fence, because no holder can lose its session. */
export class ShortFaults {
  #longest: number;
  #timeout = Number.POSITIVE_INFINITY;
  #hasFaults = false;
  #hasExpiredHolder = false;

  constructor({ faults = {} }: RunOptions) {
    this.#longest = faults === false || isPlan(faults) ? 0 : (faults.longest ?? DEFAULT_LONGEST);
  }

  add(result: RunResult): void {
    const { shortestHolderTimeout, hasExpiredHolder } = OBSERVATIONS.get(result)!;
    this.#longest = result.faults.reduce((longest, { ms }) => Math.max(longest, ms), this.#longest);
    this.#timeout = Math.min(this.#timeout, shortestHolderTimeout);
    this.#hasFaults ||= result.faults.length > 0;
    this.#hasExpiredHolder ||= hasExpiredHolder;
  }

  warn(): void {
    const [longest, timeout] = [this.#longest, this.#timeout];
    if (!this.#hasFaults || this.#hasExpiredHolder || longest > timeout || !Number.isFinite(timeout)) return;
    warnOnce(
      `no fault can outlast a session that held a lock or a job, so a missing fence goes unnoticed: faults last at most ${longest} ms, and the session ${timeout} ms. Use the default faults of fleet: true, or raise faults.longest and duration`,
    );
  }
}
