import { RpcChild } from '../support/children.ts';
import type { GeneratorHandlers, GeneratorLoad } from './generator.ts';
import { Histogram, type Spread, spread } from './stats.ts';
import { warmUp } from './warm-up.ts';

/* The load generator at several ensembles, in turns. */

/** A load, by what it asks for. */
export interface Config extends Pick<GeneratorLoad, 'outstanding' | 'size' | 'reads'> {
  readonly what: string;
}

export const writes = (outstanding: number, size = 100): Config => ({
  what: `setData ${size} B`,
  outstanding,
  size,
  reads: 0,
});
export const reads = (outstanding: number): Config => ({ what: 'getData 100 B', outstanding, size: 100, reads: 100 });

const SESSIONS = 30;

export interface Run {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly failed: number;
}

/** An ensemble with its load generator. */
export class Side {
  readonly runs: Run[][];
  readonly #configs: readonly Config[];
  readonly #generator: RpcChild<GeneratorHandlers>;

  constructor(name: string, configs: readonly Config[]) {
    this.#configs = configs;
    this.runs = configs.map(() => []);
    this.#generator = new RpcChild(`${name} load`, new URL('generator.ts', import.meta.url));
  }

  async open(ports: readonly number[], sessions = SESSIONS): Promise<void> {
    await this.#generator.call('open', { ports, sessions });
    await this.#generator.call('prepare', undefined);
  }

  /** One round of a warm-up. Code that runs once per batch is compiled only under a load with many small batches. */
  async exercise(): Promise<void> {
    for (const config of [writes(30), ...this.#configs])
      await this.#generator.call('load', { ...config, leadIn: 0, seconds: 0.5 });
  }

  async measure(at: number, seconds: number, leadIn = 0.5): Promise<void> {
    const { answered, failed, counts } = await this.#generator.call('load', { ...this.#configs[at], leadIn, seconds });
    const latencies = new Histogram(counts);
    this.runs[at].push({
      perSecond: answered / seconds,
      p50: latencies.percentile(0.5),
      p99: latencies.percentile(0.99),
      failed,
    });
  }

  async close(): Promise<void> {
    await this.#generator.kill();
  }
}

/** Warms up the ensembles of `sides` in short turns, because the sessions of a side that waits for long would expire. */
export const warmUpSides = (sides: readonly Side[]): Promise<void> =>
  warmUp(async () => {
    for (const side of sides) await side.exercise();
  }, sides.length);

export const rate = (runs: readonly Run[]): Spread => spread(runs.map((run) => run.perSecond));

export function note(runs: readonly Run[]): string {
  const median = (pick: (run: Run) => number): string => spread(runs.map(pick)).median.toFixed(2);
  const failed = runs.reduce((sum, run) => sum + run.failed, 0);
  return `p50 ${median((r) => r.p50)} ms, p99 ${median((r) => r.p99)} ms${failed > 0 ? `, ${failed} FAILED` : ''}`;
}
