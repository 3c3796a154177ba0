import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EnsembleNode } from '../../../src/index.ts';
import { prometheusRoutes } from '../../../src/nodejs/http/services.ts';
import type { SimInstance } from '../../../src/testing/fleet/instance.ts';
import type { SimulationOptions } from '../../../src/testing/simulation-options.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { readText, root } from '../../repo/files.ts';
import { Environment } from '../../simulation/sim/fleet/environment.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { MemoryStore, useBackups } from '../../unit/operations/fleet/data.ts';

export const RULES = 'examples/fleet/alerts.yml';
export const MINUTE = 60_000;

/** The values of one instance, by the name of a series with its labels. */
export type Sample = Readonly<Record<string, number>>;

export const parseMetrics = (text: string): Sample =>
  Object.fromEntries([...text.matchAll(/^(\w.*) (\S+)$/gm)].map(([, series, value]) => [series, Number(value)]));

/** Calls the route `/metrics` as a caller that may see everything. */
async function scrape({ host }: SimInstance): Promise<Sample> {
  const route = prometheusRoutes({ processMetrics: false } as never).find(({ paths }) => paths.includes('/metrics'))!;
  const caller = { canSee: () => true, visibleMetrics: (families: unknown) => families };
  const response = await route.answer({ url: new URL('http://localhost/metrics'), caller, host } as never);
  return parseMetrics((response as { body: string }).body);
}

/** A simulated fleet with backups, and what Prometheus would have recorded of it. */
export class WatchedFleet extends Environment implements Disposable {
  readonly store = new MemoryStore();
  /** Instances that are scraped too, but hidden from the simulator's checks. */
  readonly outsiders: SimInstance[] = [];
  /** One entry per minute. */
  readonly #scrapes: ReadonlyMap<number, Sample>[] = [];
  readonly #expectations: unknown[] = [];

  constructor(options: Partial<SimulationOptions> = {}) {
    super(createSimulation({ seed: 1, fleet: true, servers: 3, ...options }));
    useBackups(this.sim, { to: this.store });
  }

  get running(): SimInstance[] {
    return [...this.instances, ...this.outsiders].filter(({ isReady }) => isReady);
  }

  get node(): EnsembleNode {
    return this.leader!.node!;
  }

  get follower(): SimInstance {
    return this.instances.find(({ node }) => node?.role === 'following')!;
  }

  /** Starts three instances that discover only each other, and so found a second ensemble. */
  async foundAnother(): Promise<void> {
    const { outsiders, instances } = this;
    outsiders.push(this.outsider(), this.outsider(), this.outsider());
    this.dns = (asker) => (outsiders.includes(asker) ? outsiders : instances).map(({ address }) => address);
    for (const [placement, outsider] of outsiders.entries()) Object.assign(outsider, { placement }).start();
    await this.sim.until(() => outsiders.every(({ isReady }) => isReady));
  }

  /** Steps every wall clock, which is much cheaper than simulating that time. */
  async skip(ms: number): Promise<void> {
    for (const { machine } of this.instances) machine.jumpWall(ms);
    await this.sim.advance(5000);
  }

  /** Records `/metrics` and `node.metrics()` of each instance as the next minute, and returns them by its id. */
  async record(): Promise<ReadonlyMap<number, Sample>> {
    const samples = new Map<number, Sample>();
    for (const one of this.running)
      samples.set(one.id, { ...one.node!.metrics(), ...(await this.sim.run(scrape(one))) });
    this.#scrapes.push(samples);
    return samples;
  }

  /** Repeats the last record for longer than any rule waits. */
  hold(): void {
    this.#scrapes.push(...Array(31).fill(this.#scrapes.at(-1)));
  }

  /** Demands that exactly these alerts fire at the last record, and for no other job. {@link checkAlerts} verifies it. */
  expectAlerts(names: readonly string[]): void {
    this.#expectations.push({
      expr: 'group by (alertname, job) (ALERTS{alertstate="firing"})',
      eval_time: `${this.#scrapes.length - 1}m`,
      exp_samples: names.map((name) => ({ labels: `{alertname="${name}",job="shop"}`, value: 1 })),
    });
  }

  checkAlerts(): void {
    const file = join(temporaryDirectory('alerts'), 'test.json');
    const tests = [
      { interval: '1m', input_series: [...this.#series(), ...this.#otherJobs()], promql_expr_test: this.#expectations },
    ];
    writeFileSync(file, JSON.stringify({ rule_files: [join(root, RULES)], tests }));
    runChildSync('promtool', ['test', 'rules', file]);
  }

  /** The series that the rules mention. */
  #series(): unknown[] {
    const used = new Set(readText(RULES).match(/\w+_\w+/g));
    return [...this.fleet.all.keys()].flatMap((id) => {
      const samples = this.#scrapes.map((all) => all.get(id) ?? {});
      return [...new Set(samples.flatMap(Object.keys))].flatMap((key) => {
        const [name, labels = '}'] = key.split('{');
        const values = samples.map((sample) => sample[key] ?? 'stale').join(' ');
        return used.has(name) ? { series: `${name}{job="shop",instance="${id}",${labels}`, values } : [];
      });
    });
  }

  /** A healthy fleet with the same queues and schedules, a server that is no fleet, and another program. */
  #otherJobs(): unknown[] {
    const keys = new Set(this.#scrapes.flatMap((all) => [...all.values()].flatMap(Object.keys)));
    const recipes = [...keys].filter((key) => /^(?:queue|schedule)_/.test(key));
    const values = {
      ...Object.fromEntries(recipes.map((key) => [key.replace('{', '{job="blog",'), 0])),
      'failures_tolerated{job="blog"}': 1,
      'backup_age_seconds{job="blog"}': 0,
      'foreign_refusals_count{job="single"}': 0,
      'up{job="database"}': 0,
    };
    return Object.entries(values).map(([series, value]) => ({ series, values: `${value}+0x${this.#scrapes.length}` }));
  }

  [Symbol.dispose](): void {
    this.sim.close();
  }
}
