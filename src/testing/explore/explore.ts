import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setErrorName } from '../../base/util/error-name.ts';
import { asError } from '../../base/util/exceptions.ts';
import {
  boolean,
  callback,
  checkedCopy,
  checkedWithRange,
  checkNames,
  type OptionRules,
  typed,
} from '../../base/validation/rules.ts';
import { hint } from '../hint.ts';
import { playerOf } from '../player/record.ts';
import { Violation } from '../probes/probe.ts';
import { formatLine } from '../time/trace.ts';
import { BlindSpots } from './blind-spots.ts';
import { describeFault } from './faults.ts';
import { Progress } from './progress.ts';
import { type ObservedRun, type RunOptions, type RunResult, runSeed } from './run.ts';
import { Shrinker } from './shrink.ts';

/** Options of {@link explore}. */
export interface ExploreOptions extends RunOptions {
  /**
   * The seeds: a list, or a number n for the seeds 1 to n. An iterable may stop when the time is
   * up.
   */
  readonly seeds: number | Iterable<number>;
  /** Whether to reject at the first failure. If false, it resolves: check `failures`. @default true */
  readonly stopAtFirst?: boolean | undefined;
  /** The maximum number of runs for shrinking a failure's fault plan; 0 disables shrinking. @default 100 */
  readonly shrinkRuns?: number | undefined;
  /** The longest real time for shrinking one failure, in ms. The smallest plan so far is then reported. @default 30000 */
  readonly shrinkTimeout?: number | undefined;
  /**
   * Prints one line of the report of a failing seed, or of the progress of its shrinking. Without this option, a
   * terminal also shows how many seeds have run.
   *
   * @default console.log
   */
  readonly print?: ((line: string) => void) | undefined;
  /**
   * The directory for the HTML page that replays a failing run; false for no page.
   *
   * @default a new temporary directory
   */
  readonly player?: string | false | undefined;
  /** Called after each run of a seed. */
  readonly onRun?: ((result: RunResult) => void) | undefined;
}

const isSeeds = (value: unknown): boolean =>
  typeof value === 'number' ? value >= 1 : typeof value === 'object' && value !== null && Symbol.iterator in value;

const RULES: OptionRules<ExploreOptions> = {
  seeds: typed('a count from 1 or an iterable of seeds', isSeeds),
  scenario: callback,
  simulateGlobals: boolean,
  fleet: checkedWithRange,
  simulation: checkedWithRange,
  setup: checkedWithRange,
  faults: checkedWithRange,
  duration: checkedWithRange,
  stopAtFirst: checkedWithRange,
  shrinkRuns: checkedWithRange,
  shrinkTimeout: typed('a number of ms from 0', (value) => typeof value === 'number' && value >= 0),
  print: checkedWithRange,
  player: checkedWithRange,
  onRun: checkedWithRange,
};

/** The result of an exploration that was not stopped by a failure. */
export interface Exploration {
  readonly runs: number;
  readonly events: number;
  readonly simulatedMs: number;
  /** How many faults all runs had in their plans, and how many of those were injected. */
  readonly plannedFaults: number;
  readonly injectedFaults: number;
  /** The failing runs, shrunk as far as the limits allowed. */
  readonly failures: readonly RunResult[];
}

/** A seed of an exploration failed. `cause` is the error of the run. */
export class ExplorationFailed extends Error {
  declare readonly name: 'ExplorationFailed';
  // Private, because Node would print the long result with the error.
  readonly #result: RunResult;

  constructor(result: RunResult) {
    super(`seed ${result.seed} fails, ${summary(result)}: ${result.failure?.message}`, { cause: result.failure });
    this.#result = result;
  }

  /** The failing run, after shrinking. */
  get result(): RunResult {
    return this.#result;
  }
}
setErrorName(ExplorationFailed, 'ExplorationFailed');
// Without `toJSON`, Vitest prints every property, including those of getters.
Object.defineProperty(ExplorationFailed.prototype, 'toJSON', {
  value(this: Error): object {
    const { name, message, stack, cause } = this;
    return { name, message, stack, cause };
  },
  writable: true,
  configurable: true,
});

const summary = ({ faults }: RunResult): string =>
  faults.length === 1 ? 'with 1 fault' : `with ${faults.length} faults`;

/**
 * Runs a scenario with many seeds, each with different timings and faults. For the first failing seed it shrinks the
 * fault plan, prints a report, and rejects with {@link ExplorationFailed}. With `stopAtFirst: false` it continues
 * instead. The report shows the application's locks, jobs, writes and notes, or the last events if one of the library's own
 * invariants was violated.
 *
 * A failing run is first replayed. If any event differs, the report says so: the code under test then takes time or
 * random numbers from outside the simulation.
 *
 * Rejects with BAD_OPTIONS if it has tested nothing: without a seed, if no run had a fault although `faults` is not
 * false, or if the programs wrote nothing in any run.
 */
export async function explore(options: ExploreOptions): Promise<Exploration> {
  checkedCopy(options, RULES, ['seeds']);
  const { seeds, stopAtFirst = true, onRun } = options;
  const failures: RunResult[] = [];
  const blindSpots = new BlindSpots(options);
  const progress = options.print === undefined ? new Progress(seeds) : undefined;
  const totals = { runs: 0, events: 0, simulatedMs: 0, plannedFaults: 0, injectedFaults: 0 };
  for (const seed of typeof seeds === 'number' ? counting(seeds) : seeds) {
    progress?.show(totals.runs, failures.length);
    const result = await runSeed(seed, options);
    totals.runs++;
    totals.events += result.events;
    totals.simulatedMs += result.simulatedMs;
    totals.plannedFaults += result.faults.length;
    totals.injectedFaults += result.injectedFaults;
    blindSpots.add(result);
    onRun?.(result);
    for (const fault of result.observations.skipped)
      hint(`the fault at ${describeFault(fault)} was skipped: ${WHY_SKIPPED}`);
    if (result.failure === null) continue;
    const least = await investigate(result, options);
    failures.push(least);
    if (stopAtFirst) throw new ExplorationFailed(least);
  }
  blindSpots.check();
  return { ...totals, failures };
}

/** Replays, shrinks and reports a failing run. Resolves to the smallest one. */
async function investigate(result: ObservedRun, options: ExploreOptions): Promise<ObservedRun> {
  const {
    shrinkRuns: runs = 100,
    shrinkTimeout: timeout = 30_000,
    print = (line: string) => console.log(line),
  } = options;
  const { seed, failure, faults } = result;
  // A fleet's runs are long, so the test might time out before the report.
  if (result.observations.isFleet && runs > 0) print(`shrinking seed ${seed}: ${failure?.message.split('\n', 1)}`);
  const isSame = (await runSeed(seed, options)).digest === result.digest;
  const shrinks = isSame && runs > 0 && faults.length > 0;
  const shrinker = shrinks ? new Shrinker(result, options, { runs, timeout }, print) : undefined;
  const least = (await shrinker?.run()) ?? result;
  for (const line of applicationReport(least) ?? report(least)) print(line);
  if (shrinker !== undefined) print(shrinker.progress);
  if (least.observations.suspectsStorage) print(CHECK_STORAGE);
  if (!isSame) print(NOT_REPEATABLE);
  if (options.player !== false) print(await savePlayer(least, options));
  return least;
}

/** Writes the page of a failing run. Returns what to print. */
async function savePlayer(result: RunResult, options: ExploreOptions): Promise<string> {
  try {
    const page = await playerOf(result, options);
    const directory = options.player || mkdtempSync(join(tmpdir(), 'zab-ensemble-'));
    const path = join(directory, `seed-${result.seed}.html`);
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, page);
    return `step by step: ${path}`;
  } catch (error) {
    return `the replay page could not be written: ${asError(error).message}`;
  }
}

const WHY_SKIPPED =
  'a fleet keeps `voters` instances and the disks of a majority, and has one deployment or scale-in at a time. Use sim.removeServer() to go further';

const CHECK_STORAGE =
  'Check simulation.storage: it must return an empty store for the first start of a server in each run, and the same data after a crash. Then test the store with storageConformance.';

const NOT_REPEATABLE =
  'THIS RUN CANNOT BE REPEATED: the same seed produced a different run. The code under test must take time and random numbers only from the simulation, and its modules must not keep state from an earlier run.';

/** Runs one seed of an exploration again. A failure is part of the result, which covers everything up to it. */
export async function replay(seed: number, options: RunOptions): Promise<RunResult> {
  checkNames(options, Object.keys(RULES));
  return runSeed(seed, options);
}

/**
 * A readable report of a failing run: the error, the needed faults, and the last events. First come
 * `lines` lines without the messages between servers, then the last ones with them.
 */
export function report(result: RunResult, lines = 40): string[] {
  const { failure, faults, story } = result;
  return [
    ...heading(result, describeFailure(failure), faults.length),
    'the last events:',
    ...story
      .filter(({ isDetail }) => !isDetail)
      .slice(-lines)
      .map(formatLine),
    'the very last events, with every message:',
    ...story.slice(-Math.ceil(lines / 2)).map(formatLine),
  ];
}

/** The most faults, and the most lines of an error, in the application's report. */
const SHOWN = 4;

function applicationReport(result: ObservedRun): string[] | undefined {
  const explanation = result.observations.explanation;
  const error = describeFailure(result.failure).filter((line) => !/^\s+at .*(?:node_modules|node:)/.test(line));
  return (
    explanation && [...heading(result, error.slice(0, SHOWN), SHOWN), 'what led to it (an excerpt):', ...explanation]
  );
}

function heading(
  { seed, faults, events, digest, simulatedMs }: RunResult,
  error: string[],
  mostFaults: number,
): string[] {
  return [
    `seed ${seed} failed after ${(simulatedMs / 1000).toFixed(3)} simulated seconds (${events} events, digest ${digest})`,
    ...error.map((line) => `  ${line}`),
    `faults needed to reproduce it: ${faults.length}${faults.length > mostFaults ? ', beginning with' : ''}`,
    ...faults.slice(0, mostFaults).map((fault) => `  ${describeFault(fault)}`),
  ];
}

/** A violation's message is sufficient. For any other error the stack shows its origin. */
function describeFailure(failure: Error | null): string[] {
  if (failure === null) return ['nothing'];
  const text = failure instanceof Violation ? failure.message : (failure.stack ?? failure.message);
  return text.split('\n').slice(0, 12);
}

function* counting(count: number): Iterable<number> {
  for (let seed = 1; seed <= count; seed++) yield seed;
}
