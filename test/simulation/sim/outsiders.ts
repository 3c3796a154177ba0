import type { ServerSpec } from '../../../src/api/members.ts';
import type { EnsembleNode } from '../../../src/api/node.ts';
import type { PortableNodeOptions } from '../../../src/api/node-options.ts';
import { assembleNode } from '../../../src/assembly/assemble.ts';
import { fileStorage } from '../../../src/io/storage/file-storage.ts';
import { tcpTransport } from '../../../src/io/transport/tcp.ts';
import type { Sockets } from '../../../src/seams/sockets.ts';
import { resolveOptions } from '../../../src/server/options/resolve.ts';
import type { Replica } from '../../../src/server/replica/replica.ts';
import { SimDisk } from '../../../src/testing/disk/disk.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { Machine } from '../../../src/testing/time/machine.ts';

/*
 * Servers on the network of a simulation that are not part of its ensemble. The simulation's checks do not see them, so
 * anything that a member takes over from them is a violation.
 */

export interface Host {
  readonly name: string;
  readonly machine: Machine;
  readonly disk: SimDisk;
  readonly sockets: Sockets;
}

export type OutsiderOptions = Omit<PortableNodeOptions, 'transport' | 'storage' | 'clock' | 'random'>;

/** The data directory of every outsider, so that one can run on a member's disk. */
export const OUTSIDE = '/outside';

/** A further machine. `number` is not the id of any server. */
export function newHost(sim: Simulator, number: number): Host {
  const machine = new Machine(sim.kernel, number);
  const name = `outside${number}`;
  return {
    name,
    machine,
    disk: new SimDisk(machine, new Chance(sim.seed, name)),
    sockets: sim.network.attach(machine, name),
  };
}

export const specAt = (host: Host, id: number): ServerSpec => ({
  id,
  host: host.name,
  quorumPort: 2888,
  electionPort: 3888,
});

/** Replaces the data directory of an outsider by a copy. */
export function copyDirectory(from: SimDisk, folder: string, to: SimDisk): void {
  to.remove(OUTSIDE);
  for (const path of from.list(folder)) to.put(OUTSIDE + path.slice(folder.length), from.get(path)!);
}

export class Outsider {
  node!: EnsembleNode;
  replica!: Replica;
  /** The code and the message of each `dataError`. */
  readonly errors: string[] = [];
  readonly lines: string[] = [];
  /** What has stopped the node. */
  fatal: Error | undefined;

  constructor(
    readonly sim: Simulator,
    readonly host: Host,
    readonly options: OutsiderOptions,
  ) {}

  start(more: Partial<PortableNodeOptions> = {}): this {
    const { machine, disk, sockets, name } = this.host;
    machine.boot();
    this.fatal = undefined;
    const options: PortableNodeOptions = {
      ...this.options,
      transport: tcpTransport({ sockets }),
      storage: fileStorage({ dataDir: OUTSIDE, fs: disk, preAllocSize: 0 }),
      clock: machine.clock,
      random: new Chance(this.sim.seed, `${name} ${machine.life}`),
      logger: (level, text) => {
        if (level === 'debug') return;
        this.lines.push(text);
        this.sim.note(`outsider ${this.options.id} at ${name}: ${text}`);
      },
      ...more,
    };
    Object.assign(this, assembleNode(resolveOptions(options), {}));
    this.node.on('dataError', ({ code, message }) => this.errors.push(`${code}: ${message}`));
    this.node.on('fatal', (error) => (this.fatal = error));
    this.node.start().catch(() => {});
    return this;
  }

  kill(): void {
    const { machine, disk } = this.host;
    if (!machine.up) return;
    this.sim.network.crashed(machine, 'process');
    machine.kill();
    disk.crash('process');
  }

  get names(): string[] {
    return (this.node.tree.getChildren('/') ?? []).filter((name) => name !== 'zookeeper').sort();
  }
}

/** Servers of one ensemble with these ids, on new hosts that are numbered from `firstHost`. None is started. */
export function outsiders(
  sim: Simulator,
  firstHost: number,
  ids: readonly number[],
  options: Partial<OutsiderOptions>,
): Outsider[] {
  const hosts = ids.map((_, i) => newHost(sim, firstHost + i));
  const servers = hosts.map((host, i) => specAt(host, ids[i]));
  return hosts.map((host, i) => new Outsider(sim, host, { ...options, id: ids[i], servers }));
}

/** Restarts all of them, which begins a new epoch, and creates these znodes. */
export async function runEpoch(servers: readonly Outsider[], ...paths: string[]): Promise<void> {
  for (const server of servers) server.kill();
  for (const server of servers) server.start();
  await write(servers, ...paths);
}

/** Waits until all of them serve, creates these znodes, and waits until all have them. */
export async function write(servers: readonly Outsider[], ...paths: string[]): Promise<void> {
  const [{ sim, node }] = servers;
  await sim.until(() => servers.every((server) => server.node.serving && server.node.epoch === node.epoch));
  await sim.run(async () => {
    const session = await node.openSession();
    for (const path of paths) await session.create(path, path);
    await session.close();
  });
  await sim.advance(100);
}
