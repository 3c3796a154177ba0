import { link, mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ServerSpec } from 'zab-ensemble';
import { freePorts, loopbackServers } from '../../examples/support/ports.ts';
import { yellow } from '../../examples/support/print.ts';
import { sharedNow } from '../../examples/support/processes.ts';
import { type ApacheServer, apacheServer, ask, requirePackages } from '../compatibility/interop/apache.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import { processorTime } from './processor-time.ts';
import type { BenchHandlers } from './replica.ts';
import { type Result, type Row, tenths, whole } from './report.ts';
import { SoloReplica } from './solo-replica.ts';
import { spread } from './stats.ts';

const NEVER = 0x7fffffff;
/** How many znodes are being created at a time. Each batch of commits takes one turn. */
const LANES = 100;

export const big: Row = {
  name: 'big',
  warmth: 'Cold: starts and synchronisations happen in new processes.',
  how:
    'One replica creates znodes of 100 bytes with paths of 15 characters, 100 at a time, restarts from its log, writes a snapshot, restarts from that, and sends all to an observer with an empty directory. ' +
    'Apache ZooKeeper starts on the same files, in turns. Times are from the fork of a process until it serves; CPU: the CPU time of all its threads till then. The longest turn is that of the ' +
    'event loop, in CPU time. It is measured in a run of its own.',
  run: async ({ folder, quick, znodes = quick ? 100_000 : 1_000_000 }) => {
    const bench = new BigTree(temporaryDirectory('bench-big', { parent: folder }), await loopbackServers(2), znodes);
    try {
      await bench.run();
      return bench.results;
    } finally {
      await bench.close();
    }
  },
};

/** A server that a bench starts alone. */
type SoloServer = Pick<ApacheServer, 'start' | 'stop' | 'pid'>;

interface SoloStart {
  /** From the fork until it serves, ms. */
  readonly time: number;
  /** Processor time until it serves, ms. */
  readonly cpu: number;
}

interface Started extends SoloStart {
  readonly replica: RpcChild<BenchHandlers>;
}

class BigTree {
  readonly results: Result[] = [];
  readonly #folder: string;
  readonly #servers: readonly ServerSpec[];
  readonly #znodes: number;
  readonly #replicas = new Set<RpcChild<BenchHandlers>>();
  readonly #hasApache = hasApache();
  #server: SoloServer | undefined;

  constructor(folder: string, [first, second]: readonly ServerSpec[], znodes: number) {
    this.#folder = folder;
    this.#servers = [first, { ...second, role: 'observer' }];
    this.#znodes = znodes;
  }

  async run(): Promise<void> {
    await this.#grow();
    await this.#restart('log');
    if (await this.#hasSnapshot()) throw new Error('the restarts from the log had a snapshot to start from');
    await this.#snapshot();
    await this.#restart('snapshot');
    await this.#synchronise();
  }

  #add(what: string, unit: string, values: readonly number[], note?: string): void {
    this.results.push({ what, unit, value: spread(values), show: values[0] < 100 ? tenths : whole, note });
  }

  async #grow(): Promise<void> {
    const { replica } = await this.#start(1);
    // Code that runs for the first time is slow.
    await replica.call('fill', { parent: '/first', znodes: 10_000, lanes: LANES });
    const empty = await replica.call('liveBytes', undefined);
    await replica.call('longestTurn', undefined);
    const begin = sharedNow();
    await replica.call('fill', { parent: '/big', znodes: this.#znodes, lanes: LANES });
    const rate = (this.#znodes / (sharedNow() - begin)) * 1000;
    this.#add(
      'longest turn while the tree grows',
      'ms',
      [await replica.call('longestTurn', undefined)],
      `${whole(rate)} znodes/s`,
    );
    this.#add('memory per znode, after creation', 'bytes', [
      ((await replica.call('liveBytes', undefined)) - empty) / this.#znodes,
    ]);
    await this.#stop(replica);
  }

  async #restart(from: 'log' | 'snapshot'): Promise<void> {
    const own: SoloStart[] = [];
    const apache: SoloStart[] = [];
    const jvm = [`-Xmx${1024 + Math.ceil(this.#znodes / 1500)}m`];
    // In turns, because the machine may become faster or slower.
    for (let turn = 0; turn < (this.#znodes > 2_000_000 ? 1 : 5); turn++) {
      own.push(await this.#serve((dir, clientPort) => new SoloReplica(dir, clientPort)));
      if (this.#hasApache) apache.push(await this.#serve((dir, clientPort) => apacheServer({ dir, clientPort, jvm })));
    }
    this.#addStarts(`restart from a ${from}`, own);
    const { replica } = await this.#start(1, { isMeasured: true });
    this.#add('  its longest turn', 'ms', [await replica.call('longestTurn', undefined)]);
    await this.#stop(replica);
    this.#addStarts(`Apache ZooKeeper from the same ${from}`, apache);
  }

  #addStarts(what: string, starts: readonly SoloStart[]): void {
    if (starts.length === 0) return;
    const cpu = spread(starts.map((start) => start.cpu)).median;
    this.#add(
      what,
      'ms',
      starts.map((start) => start.time),
      `CPU ${whole(cpu)} ms`,
    );
  }

  /** Starts a standalone server on links to the replica's files. It adds some of its own and changes none. */
  async #serve(create: (dir: string, clientPort: number) => SoloServer): Promise<SoloStart> {
    const dir = join(this.#folder, 'solo');
    const [own, copy] = [join(this.#folder, '1', 'version-2'), join(dir, 'data', 'version-2')];
    await mkdir(copy, { recursive: true });
    for (const name of await readdir(own))
      if (/^(log|snapshot)\./.test(name)) await link(join(own, name), join(copy, name));
    const [clientPort] = await freePorts(1);
    const server = create(dir, clientPort);
    this.#server = server;
    const begin = sharedNow();
    await server.start();
    const start = { time: sharedNow() - begin, cpu: await processorTime(server.pid as number) };
    const count = Number(/^Node count: (\d+)$/m.exec(await ask(clientPort, 'srvr'))?.[1]);
    if (!(count >= this.#znodes)) throw new Error(`a server serves with ${count} znodes`);
    await server.stop();
    await rm(dir, { recursive: true });
    return start;
  }

  async #checkSize(replica: RpcChild<BenchHandlers>): Promise<void> {
    const { nodeCount } = await replica.call('status', undefined);
    if (nodeCount < this.#znodes) throw new Error(`a replica serves with ${nodeCount} znodes`);
  }

  /** Starts a replica that writes a snapshot at the first write. */
  async #snapshot(): Promise<void> {
    const { replica } = await this.#start(1, { snapCount: 2 });
    await replica.call('longestTurn', undefined);
    const begin = sharedNow();
    await replica.call('fill', { parent: '/snapshot', znodes: 1 });
    await eventually('a snapshot', () => this.#hasSnapshot(), { timeout: Infinity, interval: 5 });
    this.#add('writing a snapshot', 'ms', [sharedNow() - begin]);
    this.#add('  its longest turn', 'ms', [await replica.call('longestTurn', undefined)]);
    await this.#stop(replica);
  }

  async #hasSnapshot(): Promise<boolean> {
    return (await readdir(join(this.#folder, '1', 'version-2'))).some((name) => /^snapshot\.[0-9a-f]{2,}$/.test(name));
  }

  async #synchronise(): Promise<void> {
    const { replica: leader } = await this.#start(1);
    const first = await this.#start(2);
    this.#add('first synchronisation of a new server', 'ms', [first.time], `CPU ${whole(first.cpu)} ms`);
    await this.#checkSize(first.replica);
    await this.#stop(first.replica);
    await rm(join(this.#folder, '2'), { recursive: true });
    await leader.call('longestTurn', undefined);
    const { replica } = await this.#start(2, { isMeasured: true });
    this.#add("  the leader's longest turn", 'ms', [await leader.call('longestTurn', undefined)]);
    this.#add("  the new server's longest turn", 'ms', [await replica.call('longestTurn', undefined)]);
  }

  /** Starts a replica and waits until it serves. It writes no snapshot unless `snapCount` is given. */
  async #start(id: number, { snapCount = NEVER, isMeasured = false } = {}): Promise<Started> {
    const begin = sharedNow();
    const replica = new RpcChild<BenchHandlers>(`replica ${id}`, new URL('replica.ts', import.meta.url), [
      '--expose-gc',
    ]);
    this.#replicas.add(replica);
    if (isMeasured) await this.#warmUp(replica);
    const options = { snapCount, snapSizeLimitInKb: 0, initLimit: 1000 };
    await replica.call('start', { id, servers: this.#servers, dataDir: join(this.#folder, String(id)), options });
    return { replica, time: sharedNow() - begin, cpu: await processorTime(replica.pid) };
  }

  /** Lets code run for the first time, which is slow, and begins to measure turns. */
  async #warmUp(replica: RpcChild<BenchHandlers>): Promise<void> {
    const dataDir = join(this.#folder, 'warm');
    await replica.call('start', { id: 1, servers: this.#servers.slice(0, 1), dataDir, options: { standalone: true } });
    await replica.call('fill', { parent: '/warm', znodes: 10_000, lanes: LANES });
    await replica.call('stop', undefined);
    await rm(dataDir, { recursive: true });
    await replica.call('longestTurn', undefined);
  }

  async #stop(replica: RpcChild<BenchHandlers>): Promise<void> {
    await replica.call('stop', undefined);
    await replica.kill();
    this.#replicas.delete(replica);
  }

  async close(): Promise<void> {
    await Promise.all([...this.#replicas].map((replica) => replica.kill()));
    await this.#server?.stop();
    removeDirectory(this.#folder);
  }
}

function hasApache(): boolean {
  try {
    requirePackages('zookeeper.jar');
    return true;
  } catch {
    console.log(yellow('  not beside Apache ZooKeeper, which is not installed (Debian package libzookeeper-java)'));
    return false;
  }
}
