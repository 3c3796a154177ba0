import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { freePortRanges } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import { EtcdCluster, etcdVersion } from './etcd.ts';
import { processorTime } from './processor-time.ts';
import { hundredths, type Result, type Row, tenths, whole } from './report.ts';
import { spread } from './stats.ts';
import type { VersusHandlers } from './versus-process.ts';
import type { Work } from './versus-work.ts';
import { WARM, warmUp } from './warm-up.ts';

type Application = RpcChild<VersusHandlers>;

interface Side {
  readonly name: string;
  readonly isEtcd: boolean;
  readonly application: Application;
  /** The side's other processes. */
  readonly others: readonly number[];
  /** Whether the application is at a follower. */
  follows(): Promise<boolean>;
}

/** One turn of one side. The CPU times are per operation, in µs. */
interface Sample {
  readonly rate: number;
  readonly cpu: number;
  readonly applicationCpu: number;
}

/** `target` is the least ratio to etcd with the client etcd3. */
const KINDS: readonly (Omit<Work, 'seconds'> & { readonly name: string; readonly target: number })[] = [
  { name: 'one write', operation: 'write', inFlight: 1, target: 1.2 },
  { name: '100 writes', operation: 'write', inFlight: 100, target: 1 },
  { name: 'one read', operation: 'read', inFlight: 1, target: 1 },
  { name: 'lock', operation: 'lock', inFlight: 1, target: 1 },
];

/** Each side's time for each kind of work, in s. */
const FULL = { turn: 1, turns: 12 };
const QUICK = { turn: 0.5, turns: 4 };

export const versus: Row = {
  name: 'versus',
  warmth: WARM,
  how:
    'A fleet of three with its defaults and a secret, with and without `thread`, and three members of etcd without TLS, ' +
    'through the client etcd3 and through a lean one. The application is at a follower: writes of 100 bytes, one or 100 in ' +
    'flight, linearizable reads, and a free lock that it acquires and releases. The sides take turns, and ' +
    'a ratio compares turns of the same round. CPU time is per operation, summed over the processes of a side.',
  run: async ({ folder, quick, isAlone }) => {
    const time = quick ? QUICK : FULL;
    const version = isAlone ? undefined : etcdVersion();
    await using stage = new Stage(temporaryDirectory('versus', { parent: folder }));
    const sides = [await stage.fleet('fleet', false), await stage.fleet('with thread', true)];
    if (version !== undefined) sides.push(...(await stage.etcd(version)));
    await warmUp(async () => {
      for (const kind of KINDS) for (const side of sides) await measure(side, { ...kind, seconds: 1 });
    }, sides.length);
    const results: Result[] = [];
    for (const kind of KINDS) {
      const samples = new Map<Side, Sample[]>(sides.map((side) => [side, []]));
      for (let round = 0; round < time.turns; round++) {
        // No side always runs after the same one, whose background work might not have ended.
        for (const side of round % 2 === 0 ? sides : [...sides].reverse())
          samples.get(side)!.push(await measure(side, { ...kind, seconds: time.turn }));
      }
      results.push(...rates(kind.name, samples), ...ratios(kind.name, kind.target, samples));
    }
    if (version === undefined && !isAlone) console.log('  no comparison: etcd is not installed');
    return results;
  },
};

async function measure({ name, application, others, follows }: Side, work: Work): Promise<Sample> {
  const used = (): Promise<number[]> => Promise.all([application.pid, ...others].map(processorTime));
  const before = await used();
  const { count, seconds } = await application.call('perform', work);
  const costs = (await used()).map((ms, i) => (1000 * (ms - before[i])) / count);
  if (!(await follows())) throw new Error(`${name}: the application is no longer at a follower`);
  return { rate: count / seconds, cpu: costs.reduce((sum, cost) => sum + cost), applicationCpu: costs[0] };
}

/** The note shows what limits a side: the machine's cores, the application's process, or else latency. */
function rates(kind: string, samples: ReadonlyMap<Side, Sample[]>): Result[] {
  return [...samples].map(([side, turns]) => {
    const median = (of: (sample: Sample) => number): number => spread(turns.map(of)).median;
    const [total, own] = [median(({ cpu }) => cpu), median(({ applicationCpu }) => applicationCpu)];
    const cores = median(({ cpu, rate }) => (cpu * rate) / 1e6);
    return {
      what: `${kind}: ${side.name}`,
      unit: 'per s',
      value: spread(turns.map(({ rate }) => rate)),
      show: whole,
      note: `CPU ${whole(total)} µs, ${whole(own)} of them in the application's process; ${tenths(cores)} cores busy`,
    };
  });
}

function ratios(kind: string, target: number, samples: ReadonlyMap<Side, Sample[]>): Result[] {
  const fleets = [...samples].filter(([side]) => !side.isEtcd);
  const rivals = [...samples].filter(([side]) => side.isEtcd);
  return fleets.flatMap(([fleet, own]) =>
    rivals.map(([rival, theirs], i) => ({
      what: `${kind}: ${fleet.name} / ${rival.name}`,
      unit: 'times',
      value: spread(own.map(({ rate }, round) => rate / theirs[round].rate)),
      show: hundredths,
      target: i === 0 ? { value: target, better: 'more' as const } : undefined,
    })),
  );
}

/** Starts the sides, and owns their processes and files. */
class Stage implements AsyncDisposable {
  readonly #applications: Application[] = [];
  #etcd: EtcdCluster | undefined;

  constructor(readonly root: string) {}

  async fleet(name: string, thread: boolean): Promise<Side> {
    const discover = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`);
    const instances = discover.map((address) => this.#application(address));
    const options = { discover, thread, secret: randomBytes(32).toString('hex') };
    await Promise.all(
      instances.map((instance, i) =>
        instance.call('startInstance', { ...options, dataDir: join(this.root, `${name} ${i}`) }),
      ),
    );
    const application = await eventually(
      'three voters',
      async () => {
        const roles = await Promise.all(instances.map((instance) => instance.call('role', undefined)));
        return roles.filter((role) => role === 'following').length === 2 && instances[roles.indexOf('following')];
      },
      { interval: 5 },
    );
    await application.call('useInstance', undefined);
    const others = instances.filter((instance) => instance !== application).map(({ pid }) => pid);
    const follows = async (): Promise<boolean> => (await application.call('role', undefined)) === 'following';
    return { name, isEtcd: false, application, others, follows };
  }

  /** The side with the client etcd3 comes first. */
  async etcd(version: string): Promise<Side[]> {
    const cluster = await EtcdCluster.start(this.root);
    this.#etcd = cluster;
    const leader = await cluster.leader();
    const [member] = cluster.members.filter((one) => one !== leader);
    const others = cluster.members.map(({ process }) => process.pid as number);
    const follows = async (): Promise<boolean> => (await cluster.leader()) !== member;
    const side = async (client: string, use: 'useEtcd3' | 'useLeanClient'): Promise<Side> => {
      const application = this.#application(client);
      await application.call(use, member.url);
      return { name: `etcd ${version}, ${client}`, isEtcd: true, application, others, follows };
    };
    return [await side('etcd3', 'useEtcd3'), await side('lean', 'useLeanClient')];
  }

  #application(name: string): Application {
    const application: Application = new RpcChild(name, new URL('./versus-process.ts', import.meta.url));
    this.#applications.push(application);
    return application;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#applications.map((application) => application.kill()));
    await this.#etcd?.close();
    removeDirectory(this.root);
  }
}
