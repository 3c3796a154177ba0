import { asError } from '../../base/util/exceptions.ts';
import { checkNames } from '../../base/validation/rules.ts';
import type { Simulation } from '../api/simulation.ts';
import { drawFleetFaults, fleetDuration } from '../fleet/default-faults.ts';
import { hint } from '../hint.ts';
import { Journal } from '../journal/journal.ts';
import { Coverage } from '../probes/coverage.ts';
import type { SimulationOptions } from '../simulation-options.ts';
import { Simulator } from '../simulator.ts';
import { Chance } from '../time/chance.ts';
import type { TraceLine } from '../time/trace.ts';
import { drawFaults, type Fault, type FaultMix, type WholeFault, wholeFault } from './faults.ts';
import { finale } from './finale.ts';
import { Nemesis } from './nemesis.ts';
import { drawProgressFaults, writeMixOf } from './write-faults.ts';

/** Controls the faults during a scenario. */
export interface RunControl {
  /** Simulated ms during which faults happen. */
  readonly duration: number;
  /**
   * Ends all faults, except pauses, and starts every server that is down. The servers then need
   * some time to agree: see {@link Simulation.settled}.
   */
  calm(): void;
  /**
   * Ends all faults and permanently stops the servers in `dead`. The others must still form a quorum. Call it only
   * while {@link RunControl.mayLose} is true.
   */
  calmExcept(dead: readonly number[]): void;
  /**
   * False while a server has not recovered from a disk that lost data. No other server may be stopped permanently then.
   */
  readonly mayLose: boolean;
}

/**
 * The code under test, given its ensemble. If it throws or rejects, the run fails. It can resolve to a Map of counters.
 * If an invariant is violated or a program of {@link Simulation.spawn} throws, the scenario does not continue, and not
 * even a `finally` block runs.
 */
export type Scenario = (sim: Simulation, control: RunControl) => Promise<unknown>;

/** The options of one run, as {@link replay} takes them. */
export interface RunOptions {
  /**
   * Options of the ensemble, or a function that draws them from the seed. @default three servers
   */
  readonly simulation?:
    | Omit<SimulationOptions, 'seed'>
    | ((seed: number) => Omit<SimulationOptions, 'seed'>)
    | undefined;
  /**
   * Runs before the first fault, when all servers serve, and is awaited if it returns a promise. Faults can also hit
   * the clients that it creates. Like any writes, its last ones reach the other servers a moment later.
   */
  readonly setup?: ((sim: Simulation) => unknown) | undefined;
  /** Short for {@link SimulationOptions.fleet} in `simulation`. It also selects the default faults of a fleet. */
  readonly fleet?: SimulationOptions['fleet'] | undefined;
  /** Short for {@link SimulationOptions.simulateGlobals} in `simulation`. */
  readonly simulateGlobals?: boolean | undefined;
  /** How to generate faults, an explicit plan, or false for none. @default generated from the default kinds */
  readonly faults?: FaultMix | readonly Fault[] | false | undefined;
  /**
   * How long faults happen after the setup, simulated ms.
   *
   * @default 20000. For a fleet it follows from the session timeout, and is 120000 with the default one
   */
  readonly duration?: number | undefined;
  /**
   * Starts together with the faults, some of which are due at its first writes. When it has ended, the faults end too,
   * and all servers must reach the same state.
   */
  readonly scenario: Scenario;
}

/** The options of this library's own runs. */
export interface OwnRunOptions extends RunOptions {
  /** Replaces {@link Simulation.start}, for example to let the faults hit a founding. */
  readonly start?: (sim: Simulator) => Promise<unknown>;
  /** Replaces the final check, for a scenario that runs and checks instances of its own. */
  readonly finale?: (sim: Simulator) => Promise<unknown>;
  /** Whether the scenario causes all faults, and also restarts the servers itself. */
  readonly isUnsupervised?: boolean;
}

/** The result of a run. */
export interface RunResult {
  readonly seed: number;
  /** The error that ended the run; null if it has succeeded. */
  readonly failure: Error | null;
  /** A hash of all events. Identical runs have identical digests. */
  readonly digest: string;
  readonly events: number;
  readonly simulatedMs: number;
  /** The plan of faults. A generated plan follows the scenario's writes only as far as they went. */
  readonly faults: readonly WholeFault[];
  /** How many of `faults` were injected. The others found no target, or were not due before the scenario ended. */
  readonly injectedFaults: number;
  /** How many faults of each kind were injected, including those that the network counted. */
  readonly injected: ReadonlyMap<string, number>;
  /** The Map to which the scenario has resolved. */
  readonly counts: ReadonlyMap<string, number>;
  /** The last events of the run. */
  readonly story: readonly TraceLine[];
}

/** What `explore` needs to know of a run besides its result. */
interface Observations extends Pick<Journal, 'shortestHolderTimeout' | 'hasExpiredHolder'> {
  /** The fleet faults of an explicit plan that were skipped. Empty for a generated plan. */
  readonly skipped: readonly WholeFault[];
  readonly injected: ReadonlySet<WholeFault>;
  /** Whether the run had programs, but the generated faults waited in vain for their first write. */
  readonly hasIdlePrograms: boolean;
  readonly isFleet: boolean;
  /** Whether a custom storage might have caused the failure, which is not one of the scenario. */
  readonly suspectsStorage: boolean;
  /** A failure of the application, in its own terms. */
  readonly explanation: readonly string[] | undefined;
}

/** A result with what only the test tools and this library's own tests read. */
export interface ObservedRun extends RunResult {
  /** How often each transition of the protocol was reached. */
  readonly transitions: ReadonlyMap<string, number>;
  readonly observations: Observations;
}

export const isPlan = (faults: FaultMix | readonly Fault[]): faults is readonly Fault[] => Array.isArray(faults);

/**
 * Runs a scenario once. A failure of the run is part of the result. Rejects only if the options are
 * not valid.
 */
export function runSeed(seed: number, options: RunOptions): Promise<ObservedRun> {
  return runWatched(seed, options, () => {});
}

/** Like {@link runSeed}. `watch` receives the simulation before it starts, and must not change it. */
export async function runWatched(
  seed: number,
  options: RunOptions,
  watch: (sim: Simulator) => void,
): Promise<ObservedRun> {
  const { simulation = {}, simulateGlobals, fleet } = options;
  const drawn = typeof simulation === 'function' ? simulation(seed) : simulation;
  using sim = new Simulator({ simulateGlobals, fleet, ...drawn, seed });
  const { duration = sim.fleet !== undefined ? fleetDuration(sim) : 20_000 } = options;
  const coverage = new Coverage();
  sim.addProbe(coverage);
  const journal = new Journal(sim);
  watch(sim);
  const nemesis = new Nemesis(sim);
  const given = givenPlan(sim, options.faults);
  let faults = given ?? [];
  let hasBegun = false;
  const begin = (): void => {
    hasBegun = true;
    faults = given ?? drawPlan(sim, duration, options.faults as FaultMix | undefined);
    nemesis.begin(faults, duration);
  };
  let failure: Error | null = null;
  let counts: ReadonlyMap<string, number> = new Map();
  try {
    counts = await unlessItFails(sim, run(sim, nemesis, begin, duration, options));
  } catch (error) {
    failure = asError(error);
  }
  const { injected, skipped, waiting } = nemesis.dispatcher;
  const result: RunResult = {
    seed,
    failure: sim.failure ?? failure,
    digest: sim.digest,
    events: sim.kernel.trace.events,
    simulatedMs: sim.now,
    // A fault that has waited from the start has added no event, so the run replays without it.
    faults: given ?? faults.filter((fault) => fault.at > 0 || !waiting.has(fault)),
    injectedFaults: injected.size,
    injected: new Map([...nemesis.injected, ...sim.network.counts]),
    counts,
    story: sim.kernel.trace.lines(),
  };
  const { shortestHolderTimeout, hasExpiredHolder } = journal;
  const explanation = result.failure === null ? undefined : journal.explain(result.failure);
  const observations = {
    shortestHolderTimeout,
    hasExpiredHolder,
    explanation,
    injected,
    skipped: given ? skipped : [],
    suspectsStorage: drawn.storage !== undefined && (explanation === undefined || !hasBegun),
    hasIdlePrograms: journal.hasPrograms && !given && [...waiting].some(({ at, write }) => at === 0 && write === 1),
    isFleet: sim.fleet !== undefined,
  };
  for (const { id } of sim.specs) sim.customStoreOf(id)?.end();
  return { ...result, transitions: coverage.counts, observations };
}

/** The plan in the options; null if the plan has to be drawn. */
function givenPlan(sim: Simulator, faults: RunOptions['faults'] = {}): readonly WholeFault[] | null {
  if (faults === false) return [];
  if (isPlan(faults)) return faults.map((fault) => wholeFault(fault, sim.servers));
  checkNames(faults, ['kinds', 'density', 'longest', 'clients'], 'faults');
  return null;
}

function drawPlan(sim: Simulator, duration: number, mix: FaultMix = {}): readonly WholeFault[] {
  const chance = new Chance(sim.seed, 'faults');
  if (sim.fleet !== undefined) return drawFleetFaults(chance, sim, duration, mix);
  const timed = drawFaults(chance, sim.servers, duration, mix, sim.clients.length);
  return [...drawProgressFaults(chance.fork('progress'), writeMixOf(sim, mix), timed.length), ...timed];
}

async function run(sim: Simulator, nemesis: Nemesis, begin: () => void, duration: number, options: OwnRunOptions) {
  await (options.start?.(sim) ?? sim.start());
  if (options.setup !== undefined) await sim.run(async () => options.setup!(sim));
  if (!options.isUnsupervised) begin();
  const control: RunControl = {
    duration,
    calm: () => nemesis.end(),
    calmExcept: (dead) => nemesis.end(dead),
    get mayLose() {
      return nemesis.isIntact;
    },
  };
  const began = sim.now;
  const counts = await sim.run(() => options.scenario(sim, control));
  if (sim.now === began) hint('a scenario ended before any simulated time had passed; await sim.advance(duration)');
  nemesis.end();
  await (options.finale ?? finale)(sim);
  return counts instanceof Map ? (counts as ReadonlyMap<string, number>) : new Map<string, number>();
}

/** Rejects as soon as the simulation fails, because the scenario itself never settles then. */
function unlessItFails<T>(sim: Simulator, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    sim.kernel.supervise(reject);
    work.then(resolve, reject);
  });
}
