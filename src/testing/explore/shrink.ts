import { monotonicNow } from '../../base/util/host-timers.ts';
import type { Fault } from './faults.ts';
import { PROGRESS_PERIOD } from './progress.ts';
import { type ObservedRun, type RunOptions, runWatched } from './run.ts';

export interface ShrinkLimits {
  readonly runs: number;
  /** Real ms. */
  readonly timeout: number;
}

/**
 * Shrinks a failing run: removes faults and shortens the others, as long as the run still violates the same rule. The
 * result is not necessarily the smallest plan, but no single fault can be removed from it unless a limit was reached.
 */
export class Shrinker {
  readonly #failing: ObservedRun;
  readonly #options: RunOptions;
  readonly #limits: ShrinkLimits;
  readonly #print: (line: string) => void;
  readonly #now: () => number;
  readonly #began: number;
  #printedAt: number;
  #least: ObservedRun;
  #runs = 0;
  /** The option whose limit has ended the search. */
  #limit: 'shrinkRuns' | 'shrinkTimeout' | undefined;

  constructor(
    failing: ObservedRun,
    options: RunOptions,
    limits: ShrinkLimits,
    print: (line: string) => void,
    now = monotonicNow,
  ) {
    this.#failing = this.#least = failing;
    this.#options = options;
    this.#limits = limits;
    this.#print = print;
    this.#now = now;
    this.#began = this.#printedAt = now();
  }

  /** One line that says how far the search has come. */
  get progress(): string {
    const { seed, faults } = this.#failing;
    const limit = this.#limit === undefined ? '' : `; stopped by ${this.#limit}, so fewer might be enough`;
    return `shrinking seed ${seed}: ${this.#least.faults.length} of ${faults.length} faults left after ${this.#runs} runs${limit}`;
  }

  async run(): Promise<ObservedRun> {
    // The faults that have not happened can usually go in one step.
    const { faults } = this.#failing;
    const injected = faults.filter((fault) => this.#failing.observations.injected.has(fault));
    if (injected.length > 0 && injected.length < faults.length) await this.#fails(injected);
    await this.#remove();
    await this.#shorten();
    return this.#least;
  }

  async #remove(): Promise<void> {
    for (let size = Math.ceil(this.#least.faults.length / 2); size > 0;) {
      const before = this.#least.faults.length;
      for (let from = 0; from < this.#least.faults.length;) {
        const { faults } = this.#least;
        if (!(await this.#fails([...faults.slice(0, from), ...faults.slice(from + size)]))) from += size;
      }
      // Halve the size. At size 1, repeat while faults are removed, because each removal can make another unneeded.
      if (size > 1) size = Math.ceil(size / 2);
      else if (this.#least.faults.length === before) size = 0;
    }
  }

  async #shorten(): Promise<void> {
    for (let i = 0; i < this.#least.faults.length;) {
      const { faults } = this.#least;
      const ms = Math.floor(faults[i].ms / 2);
      if (ms === 0 || !(await this.#fails(faults.map((fault, k) => (k === i ? { ...fault, ms } : fault))))) i++;
    }
  }

  /** Whether the run also fails with these faults. If so, they become the new plan. False after a limit. */
  async #fails(faults: readonly Fault[]): Promise<boolean> {
    if (this.#runs >= this.#limits.runs) this.#limit ??= 'shrinkRuns';
    if (!this.#continues()) return false;
    // The time limit also ends a run in progress, because a run with other faults might never end by itself.
    const result = await runWatched(this.#failing.seed, { ...this.#options, faults }, ({ kernel }) =>
      kernel.afterEvery(() => this.#continues() || kernel.fail(new Error('shrinking has timed out'))),
    );
    this.#runs++;
    if (result.failure === null || ruleOf(result) !== ruleOf(this.#failing)) return false;
    this.#least = result;
    return true;
  }

  /** Checks the time limit, and prints the progress when that is due. */
  #continues(): boolean {
    const now = this.#now();
    if (now - this.#began >= this.#limits.timeout) this.#limit ??= 'shrinkTimeout';
    if (this.#limit !== undefined) return false;
    if (now - this.#printedAt >= PROGRESS_PERIOD) {
      this.#printedAt = now;
      this.#print(this.progress);
    }
    return true;
  }
}

/** The rule that a run breaks. It must stay the same while faults are removed. */
function ruleOf({ failure }: ObservedRun): string {
  if (failure === null) return '';
  return 'rule' in failure ? String(failure.rule) : `${failure.name}: ${failure.message.replace(/\d+/g, '#')}`;
}
