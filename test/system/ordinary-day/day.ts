import type * as recipes from '../../../src/recipes/index.ts';
import type * as testing from '../../../src/testing/index.ts';

/*
 * An *ordinary day* is a few simulated minutes of a healthy fleet, with one rolling deployment and some pauses that are
 * shorter than the election timeout. No guard against a disaster has a reason to act on it. The day uses only the
 * public API, so that it runs with every release since 0.5.0.
 */

/** The exports of `zab-ensemble/recipes` and `zab-ensemble/testing`, of this checkout or of a release. */
export type Library = typeof recipes & typeof testing;

/** What a user would notice. */
export interface Counts {
  /** Calls and jobs that were rejected, apart from those that the application's own timeouts and shutdowns explain. */
  readonly refusals: number;
  readonly warnings: number;
  readonly elections: number;
  readonly 'wrong results': number;
  readonly 'most runs of a job': number;
  readonly 'longest wait, ms': number;
  /** The operations that the slowest instance has finished, in percent of those of the fastest. */
  readonly 'slowest share, %': number;
}

/** What an application reports during the day. */
export class Tally {
  refusals = 0;
  wrongResults = 0;
  longestWait = 0;
  readonly runs = new Map<string, number>();
  readonly finished = new Map<number, number>();
  /** The start of each operation that somebody still waits for. */
  readonly waiting = new Map<unknown, number>();

  constructor(readonly sim: testing.Simulation) {}

  begin(operation: unknown): void {
    this.waiting.set(operation, this.sim.now);
  }

  /** `server` has finished the operation. Without a server it has failed. */
  end(operation: unknown, server?: number): void {
    this.longestWait = Math.max(this.longestWait, this.sim.now - (this.waiting.get(operation) ?? this.sim.now));
    if (this.waiting.delete(operation) && server !== undefined)
      this.finished.set(server, (this.finished.get(server) ?? 0) + 1);
  }

  /** Measures a call. Resolves to undefined if it is rejected. */
  async call<T>(server: number, call: Promise<T>): Promise<T | undefined> {
    this.begin(call);
    try {
      const result = await call;
      this.end(call, server);
      return result;
    } catch (error) {
      this.end(call);
      this.failed(error);
    }
  }

  ran(job: string): void {
    this.runs.set(job, (this.runs.get(job) ?? 0) + 1);
  }

  failed(error: unknown): void {
    if ((error as { code?: string }).code !== 'NODE_STOPPED') this.refusals++;
  }
}

/** What one start of an instance gets. */
export interface Instance extends testing.Program {
  readonly library: Library;
  readonly tally: Tally;
  /** Calls `work` at each multiple of `period` ms that it is not busy for, until the day or the instance ends. */
  every(period: number, work: () => Promise<unknown>): Promise<void>;
}

export type Application = (instance: Instance) => Promise<unknown>;

const DAY = 180_000;
const DEPLOYMENT_AT = 70_000;
/** The time in which the applications finish their work after the day, in ms. */
const EVENING = 20_000;

/** Returns the counts, and the text of the warnings. */
export async function runDay(
  library: Library,
  application: Application,
  seed: number,
): Promise<{ counts: Counts; warnings: string[] }> {
  const sim = library.createSimulation({ seed, fleet: true, story: 50_000 });
  try {
    await sim.start();
    await sim.advance(5000);
    const [tally, began, firstEpoch] = [new Tally(sim), sim.now, sim.node(sim.leader!).epoch];
    const leaving = new Set<number>();
    sim.spawn((program) => {
      const every: Instance['every'] = async (period, work) => {
        for (;;) {
          await program.sleep(period - ((sim.now - began) % period));
          if (leaving.has(program.server) || sim.now >= began + DAY) return;
          await work();
        }
      };
      return application({ ...program, library, tally, every });
    });
    await pauseUntil(sim, began + DEPLOYMENT_AT);
    for (const id of sim.servers) {
      leaving.add(id);
      await sim.shutdown(id);
      await sim.advance(1000);
      leaving.delete(id);
      sim.restart(id);
      await sim.settled();
      await sim.advance(5000);
    }
    await pauseUntil(sim, began + DAY);
    await sim.advance(EVENING);
    for (const operation of tally.waiting.keys()) tally.end(operation);
    const warnings = sim.story(Number.POSITIVE_INFINITY).match(/\b(?:warn|error): .*/g) ?? [];
    const finished = sim.servers.map((id) => tally.finished.get(id) ?? 0);
    const counts = {
      refusals: tally.refusals,
      warnings: warnings.length,
      elections: sim.node(sim.leader!).epoch - firstEpoch,
      'wrong results': tally.wrongResults,
      'most runs of a job': Math.max(0, ...tally.runs.values()),
      'longest wait, ms': Math.round(tally.longestWait),
      'slowest share, %': Math.round((100 * Math.min(...finished)) / Math.max(...finished)),
    };
    return { counts, warnings };
  } finally {
    sim.close();
  }
}

/** Pauses a random instance every few seconds, as a collection or a busy neighbour does. */
async function pauseUntil(sim: testing.Simulation, end: number): Promise<void> {
  while (sim.now < end) {
    sim.pause(sim.chance.pick(sim.servers), sim.chance.between(50, 500));
    await sim.advance(sim.chance.between(1000, 4000));
  }
}
