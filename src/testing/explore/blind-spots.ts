import { ZabError } from '../../base/model/errors.ts';
import { hint } from '../hint.ts';
import { DEFAULT_LONGEST, type Fault } from './faults.ts';
import { isPlan, type ObservedRun, type RunOptions } from './run.ts';

const WHY = 'due or possible before the scenario ended or called calm()';

/** Fails an exploration that has tested nothing, and warns of one that has tested less than it appears to. */
export class BlindSpots {
  readonly #wantsFaults: boolean;
  #runs = 0;
  /** The seeds that have passed without a fault. */
  readonly #untouched: number[] = [];
  /** The faults of an explicit plan that no run has injected or reported as skipped, by their position. */
  readonly #unused: Map<number, Fault>;
  #areProgramsIdle = true;
  #hasFailure = false;
  #longest: number;
  #timeout = Number.POSITIVE_INFINITY;
  #hasFaults = false;
  #hasExpiredHolder = false;

  constructor({ faults = {} }: RunOptions) {
    this.#wantsFaults = faults !== false && (isPlan(faults) ? faults.length > 0 : faults.density !== 0);
    this.#unused = new Map(faults !== false && isPlan(faults) ? faults.entries() : []);
    this.#longest = faults === false || isPlan(faults) ? 0 : (faults.longest ?? DEFAULT_LONGEST);
  }

  add(result: ObservedRun): void {
    const { shortestHolderTimeout, hasExpiredHolder, hasIdlePrograms, injected, skipped } = result.observations;
    this.#runs++;
    this.#areProgramsIdle &&= hasIdlePrograms;
    this.#hasFailure ||= result.failure !== null;
    for (const [i, fault] of result.faults.entries())
      if (injected.has(fault) || skipped.includes(fault)) this.#unused.delete(i);
    if (injected.size === 0 && result.failure === null) this.#untouched.push(result.seed);
    this.#longest = [...injected].reduce((longest, { ms }) => Math.max(longest, ms), this.#longest);
    this.#timeout = Math.min(this.#timeout, shortestHolderTimeout);
    this.#hasFaults ||= result.faults.length > 0;
    this.#hasExpiredHolder ||= hasExpiredHolder;
  }

  /** Throws BAD_OPTIONS. */
  check(): void {
    const problem = this.#whyNothingIsTested();
    if (problem !== undefined) throw new ZabError('BAD_OPTIONS', `explore ${problem}`);
    const [first] = this.#unused.values();
    if (this.#wantsFaults && this.#untouched.length > 0)
      hint(
        `explore injected no fault in ${this.#untouched.length} of ${this.#runs} runs, such as seed ${this.#untouched[0]}: none was ${WHY}`,
      );
    else if (first !== undefined && !this.#hasFailure)
      hint(
        `explore never injected ${this.#unused.size} of the plan's faults, such as the ${first.kind} at ${first.at} ms: it was not ${WHY}`,
      );
    this.#warnOfShortFaults();
  }

  #whyNothingIsTested(): string | undefined {
    if (this.#runs === 0) return 'had no seeds, so it has tested nothing';
    if (this.#wantsFaults && this.#untouched.length === this.#runs)
      return `injected no fault in any run: none was ${WHY}. Await its work or sim.advance(duration), or set faults: false`;
    return this.#areProgramsIdle && !this.#hasFailure
      ? 'saw no successful write in any run: the programs hang or ignore the errors of all their calls. If they only read, add one that writes'
      : undefined;
  }

  /** A missing fence shows only if a holder loses its session. */
  #warnOfShortFaults(): void {
    const [longest, timeout] = [this.#longest, this.#timeout];
    if (!this.#hasFaults || this.#hasExpiredHolder || longest > timeout || !Number.isFinite(timeout)) return;
    hint(
      `no fault can outlast a session that held a lock or a job, so a missing fence goes unnoticed: faults last at most ${longest} ms, and the session ${timeout} ms. Use the default faults of fleet: true, or raise faults.longest and duration`,
    );
  }
}
