import { emitHostWarning } from '../../base/util/host-warning.ts';
import { warnOnce } from '../warn-once.ts';
import { DEFAULT_LONGEST } from './faults.ts';
import { isPlan, OBSERVATIONS, type RunOptions, type RunResult } from './run.ts';

/** Warns of an exploration that has tested less than it appears to. */
export class BlindSpots {
  readonly #wantsFaults: boolean;
  #runs = 0;
  /** The seeds that have passed without a fault. */
  readonly #untouched: number[] = [];
  #longest: number;
  #timeout = Number.POSITIVE_INFINITY;
  #hasFaults = false;
  #hasExpiredHolder = false;

  constructor({ faults = {} }: RunOptions) {
    this.#wantsFaults = faults !== false && (isPlan(faults) ? faults.length > 0 : faults.density !== 0);
    this.#longest = faults === false || isPlan(faults) ? 0 : (faults.longest ?? DEFAULT_LONGEST);
  }

  add(result: RunResult): void {
    const { shortestHolderTimeout, hasExpiredHolder, injected } = OBSERVATIONS.get(result)!;
    this.#runs++;
    if (injected.size === 0 && result.failure === null) this.#untouched.push(result.seed);
    this.#longest = [...injected].reduce((longest, { ms }) => Math.max(longest, ms), this.#longest);
    this.#timeout = Math.min(this.#timeout, shortestHolderTimeout);
    this.#hasFaults ||= result.faults.length > 0;
    this.#hasExpiredHolder ||= hasExpiredHolder;
  }

  warn(): void {
    this.#warnOfUntouched();
    this.#warnOfShortFaults();
  }

  #warnOfUntouched(): void {
    if (this.#runs === 0) emitHostWarning('explore had no seeds, so it has tested nothing');
    if (!this.#wantsFaults || this.#untouched.length === 0) return;
    emitHostWarning(
      `explore injected no fault in ${this.#untouched.length} of ${this.#runs} runs, such as seed ${this.#untouched[0]}: none was due or possible before the scenario ended or called calm(). Await its work or sim.advance(duration), or set faults: false`,
    );
  }

  /** A missing fence shows only if a holder loses its session. */
  #warnOfShortFaults(): void {
    const [longest, timeout] = [this.#longest, this.#timeout];
    if (!this.#hasFaults || this.#hasExpiredHolder || longest > timeout || !Number.isFinite(timeout)) return;
    warnOnce(
      `no fault can outlast a session that held a lock or a job, so a missing fence goes unnoticed: faults last at most ${longest} ms, and the session ${timeout} ms. Use the default faults of fleet: true, or raise faults.longest and duration`,
    );
  }
}
