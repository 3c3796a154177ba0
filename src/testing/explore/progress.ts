import { monotonicNow } from '../../base/util/host-timers.ts';

/** The least real time between two lines of progress, in ms. */
export const PROGRESS_PERIOD = 2000;

/** Writes a line for a person who is watching. Vitest's workers have no terminal, but learn of it from `FORCE_TTY`. */
function writeToTerminal(line: string): void {
  if (process.stderr.isTTY || process.env.FORCE_TTY) process.stderr.write(`${line}\n`);
}

/** Shows on a terminal how far an exploration has come, because one of a fleet can take minutes. */
export class Progress {
  readonly #total: number | undefined;
  readonly #now: () => number;
  readonly #began: number;
  #shownAt: number;

  constructor(seeds: number | Iterable<number>, now: () => number = monotonicNow) {
    this.#total = typeof seeds === 'number' ? seeds : Array.isArray(seeds) ? seeds.length : undefined;
    this.#now = now;
    this.#began = this.#shownAt = now();
  }

  show(runs: number, failures: number): void {
    const now = this.#now();
    if (now - this.#shownAt < PROGRESS_PERIOD) return;
    this.#shownAt = now;
    const total = Number.isFinite(this.#total) ? ` of ${this.#total}` : '';
    writeToTerminal(
      `explore: ${runs}${total} seeds run in ${Math.round((now - this.#began) / 1000)} s, ${failures} failed`,
    );
  }
}
