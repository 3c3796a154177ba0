import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'zab-ensemble';
import { freePorts } from '../../examples/support/ports.ts';
import { yellow } from '../../examples/support/print.ts';
import { until } from '../../examples/support/processes.ts';
import { Cluster } from './cluster.ts';
import type { Contention } from './recipes/contend.ts';
import { type Library, libraries, Program } from './recipes/contenders.ts';
import { hundredths, type Result, type Row, whole } from './report.ts';
import { Rival } from './rival.ts';
import { type Spread, spread } from './stats.ts';

const CONTENTIONS: readonly (Pick<Contention, 'sessions' | 'tasks'> & { readonly what: string })[] = [
  { what: 'nobody else', sessions: 1, tasks: 1 },
  { what: '10 sessions', sessions: 10, tasks: 1 },
  { what: '10 tasks of a session', sessions: 1, tasks: 10 },
];
/** Of sessions that contend for a lock, ms. */
const LOCK_TIMEOUT = 30_000;
/** Of sessions that stand for election: the shortest that the servers grant, ms. */
const LEADER_TIMEOUT = 4000;

export const recipes: Row = {
  name: 'recipes',
  how:
    'A lock is taken and released in a closed loop by our Lock, Curator’s InterProcessMutex and kazoo’s Lock, in turns, at the same three servers of Apache ZooKeeper and at three of ours, ' +
    'from one process each, and by ours also in the process of a replica. A hand-over is the time from the call that releases until the next one has the lock. ' +
    `The leader of an election is killed with SIGKILL while its session has a timeout of ${whole(LEADER_TIMEOUT)} ms.`,
  run: async ({ folder, quick }) => {
    const rival = await Rival.start(folder);
    if (rival === null) {
      console.log(yellow('  not measured: Apache ZooKeeper is not installed (Debian package libzookeeper-java)'));
      return [];
    }
    const classes = await mkdtemp(join(folder, 'zab-bench-recipes-'));
    const ports = await freePorts(3);
    const cluster = await Cluster.create(folder, 3, [], (id) => ({
      clientPort: ports[id - 1],
      clientHost: '127.0.0.1',
    }));
    try {
      await cluster.start(...cluster.ids);
      const known = libraries(classes);
      const servers = { 'Apache’s': rival.ports, ours: ports };
      const pairs = Object.entries(servers).flatMap(([where, ports]) =>
        known.map((library): Pair => ({ where, library, ports })),
      );
      const leader = await cluster.leader();
      const follower = cluster.get(cluster.ids.find((id) => id !== leader)!);
      const bench = new LockBench(pairs, (contention) => follower.call('contend', contention));
      return [...(await bench.run(quick)), ...(await elections(pairs, quick ? 1 : 5))];
    } finally {
      await rival.stop();
      await cluster.close();
      await rm(classes, { recursive: true, force: true });
    }
  },
};

/** A library at an ensemble. */
interface Pair {
  readonly where: string;
  readonly library: Library;
  readonly ports: readonly number[];
}

/** Something that takes and releases a lock, and the times of its hand-overs in each run, by contention. */
interface Contender {
  readonly name: string;
  readonly where: string;
  readonly contend: (contention: Contention) => Promise<number[]>;
  readonly runs: number[][][];
}

class LockBench {
  readonly #programs: readonly Program[];
  readonly #contenders: readonly Contender[];
  readonly #writes: ReadonlyMap<string, { readonly ports: readonly number[]; readonly times: number[] }>;

  constructor(pairs: readonly Pair[], inReplica: Contender['contend']) {
    this.#programs = pairs.map(({ library, ports }) => new Program(library, ports, LOCK_TIMEOUT));
    const runs = (): number[][][] => CONTENTIONS.map(() => []);
    const own = { name: 'zab-ensemble in a replica', where: 'ours', contend: inReplica, runs: runs() };
    this.#contenders = [
      ...pairs.map(({ library, where }, i) => ({
        name: library.name,
        where,
        contend: this.#programs[i].contend,
        runs: runs(),
      })),
      own,
    ];
    this.#writes = new Map(pairs.map(({ where, ports }) => [where, { ports, times: [] }]));
  }

  async run(quick: boolean): Promise<Result[]> {
    const seconds = quick ? 1.5 : 2;
    try {
      // The first round does not count: the compilers of clients and servers have to get warm.
      await this.#round(quick ? 2 : 5, false);
      for (let round = 0; round < (quick ? 1 : 5); round++) await this.#round(seconds, true);
    } finally {
      await Promise.all(this.#programs.map((program) => program.kill()));
    }
    const writes = [...this.#writes].map(([where, { times }]): Result => {
      return { what: `a write and its answer, at ${where}`, unit: 'ms', value: spread(times), show: hundredths };
    });
    return [
      ...writes,
      ...CONTENTIONS.flatMap((_, at) => this.#contenders.map((contender) => this.#result(contender, at, seconds))),
    ];
  }

  async #round(seconds: number, counts: boolean): Promise<void> {
    for (const [at, { sessions, tasks }] of CONTENTIONS.entries()) {
      for (const { contend, runs } of this.#contenders) {
        const times = await contend({ path: `/zab-bench/lock-${at}`, sessions, tasks, seconds });
        if (counts) runs[at].push(times);
      }
    }
    for (const { ports, times } of this.#writes.values()) if (counts) times.push(await writeTime(ports));
  }

  #result({ name, where, runs }: Contender, at: number, seconds: number): Result {
    const rate = (of: readonly number[][][]): Spread => spread(of[at].map((times) => times.length / seconds));
    const value = rate(runs);
    const times = this.#contenders
      .filter((other) => other.where === where && !other.name.startsWith('zab-ensemble'))
      .map((other) => `${(value.median / rate(other.runs).median).toFixed(1)} times ${other.name}’s`);
    const handOver = spread(runs[at].map((times) => median(times))).median;
    const notes = [
      ...(at > 0 ? [`hand-over p50 ${hundredths(handOver)} ms`] : []),
      ...(name.startsWith('zab-ensemble') ? times : []),
    ];
    return {
      what: `${CONTENTIONS[at].what}, ${name} at ${where}`,
      unit: 'locks/s',
      value,
      show: whole,
      note: notes.join(', '),
    };
  }
}

const median = (times: readonly number[]): number => (times.length === 0 ? Number.NaN : spread(times).median);

/** How long a write takes until its answer is there, ms. */
async function writeTime(ports: readonly number[]): Promise<number> {
  const session = await connect(`127.0.0.1:${ports[0]}`, { timeout: LOCK_TIMEOUT });
  const times: number[] = [];
  for (let i = 0; i < 200; i++) {
    const begin = performance.now();
    await session.setData('/zab-bench', '');
    times.push(performance.now() - begin);
  }
  await session.close();
  return median(times);
}

/** How long there is no leader after the death of one. All pairs at a time: they do nothing but wait. */
async function elections(pairs: readonly Pair[], runs: number): Promise<Result[]> {
  return Promise.all(
    pairs.map(async ({ where, library, ports }, i): Promise<Result> => {
      const path = `/zab-bench/election-${i}`;
      const gaps: number[] = [];
      const programs: Program[] = [];
      const stand = (): Promise<void> => {
        const program = new Program(library, ports, LEADER_TIMEOUT);
        programs.push(program);
        return program.lead(path);
      };
      const session = await connect(`127.0.0.1:${ports[0]}`, { timeout: LOCK_TIMEOUT });
      try {
        await stand();
        for (let run = 0; run < runs; run++) {
          const next = stand();
          await until('two candidates', async () => (await session.getChildren(path)).children.length === 2);
          const begin = performance.now();
          await programs[run].kill();
          await next;
          gaps.push(performance.now() - begin);
        }
      } finally {
        await Promise.all(programs.map((program) => program.kill()));
        await session.close();
      }
      return { what: `next leader, ${library.name} at ${where}`, unit: 'ms', value: spread(gaps), show: whole };
    }),
  );
}
