import type Long from 'long';
import type { ServerSpec } from '../api/members.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { boolean, checkedCopy, checkedWithRange, fields, type OptionRules } from '../base/validation/rules.ts';
import { optionError } from '../base/validation/values.ts';
import type { Clock } from '../seams/clock.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { Sockets } from '../seams/sockets.ts';
import type { Storage } from '../seams/storage.ts';
import type { Transport } from '../seams/transport.ts';
import { NODE_RULES } from '../server/options/tables.ts';
import { type Reasons, refuseUnusable } from './ensemble/node-options.ts';
import type { Chance } from './time/chance.ts';

const QUORUM_PORT = 2888;
const ELECTION_PORT = 3888;
/** The default client port of the servers. */
const CLIENT_PORT = 2181;
/** A name with the addresses of all servers. */
export const ENSEMBLE_NAME = 'ensemble';

/**
 * The options that all servers of a simulated ensemble share: those of {@link PortableNodeOptions}
 * that are not simulated.
 */
export interface SharedOptions
  extends Omit<
    PortableNodeOptions,
    'id' | 'servers' | 'configVersion' | 'transport' | 'storage' | 'clock' | 'random' | 'logger' | 'sockets'
  > {
  readonly configVersion?: Long | undefined;
}

/** A server of a simulated ensemble. */
export type SimulatedServer = Pick<ServerSpec, 'id' | 'role' | 'weight' | 'group'>;

/** Options of {@link createSimulation}. All times are in simulated milliseconds. */
export interface SimulationOptions {
  /** Determines all randomness in the run: an integer from 0 to 2^53 - 1. */
  readonly seed: number;
  /**
   * Starts the servers as a fleet, as `createEnsembleNode` does with `discover`: with its defaults, its founding and its
   * autopilot. An instance's id is its number in the simulation.
   *
   * @default false, which means static members
   */
  readonly fleet?:
    | boolean
    | { readonly voters?: number | undefined; readonly replaceAfter?: number | undefined }
    | undefined;
  /** The number of participants, or of a fleet's instances, or a list of all servers. @default 3 */
  readonly servers?: number | readonly SimulatedServer[] | undefined;
  /** The number of observers, added after the participants. @default 0 */
  readonly observers?: number | undefined;
  /**
   * Options of every node. @default those of `createEnsembleNode`, with `digest: true` and
   * `clientPort: 2181`; `clientPort: undefined` turns the port off
   */
  readonly ensemble?: SharedOptions | undefined;
  /** The minimum and maximum network latency between two servers. @default [0.1, 2] */
  readonly latency?: readonly [number, number] | undefined;
  /** The minimum and maximum latency of a disk sync. @default [0.05, 1] */
  readonly diskLatency?: readonly [number, number] | undefined;
  /**
   * The longest pause after every few znodes while a snapshot is read from the tree. Transactions
   * are applied during the pauses, as in a snapshot of a large tree. @default 0, which means no
   * pauses
   */
  readonly snapshotPause?: number | undefined;
  /**
   * The longest pause after every few transactions that a synchronisation sends or applies. Other events interleave, as
   * for a server that is far behind.
   *
   * @default 0, which means no pauses
   */
  readonly syncPause?: number | undefined;
  /**
   * Gives every replica its own simulated thread, with this minimum and maximum message latency to the application's
   * thread.
   *
   * @default they share a thread
   */
  readonly threadLatency?: readonly [number, number] | undefined;
  /** Sizes of the log files, bytes. @default 65536 each */
  readonly preAllocSize?: number | undefined;
  readonly logSizeLimit?: number | undefined;
  /**
   * Creates the transport of a process each time it starts. @default `tcpTransport` over simulated
   * TCP
   */
  readonly transport?: ((parts: ProcessParts) => Transport) | undefined;
  /**
   * Creates the storage of a process each time it starts. It must be empty in a new simulation, and after a crash it
   * must hold what it had made durable. It can be the same object again. If the storage of the dead process is in the
   * way, it is closed. Disk faults only hit a storage that uses {@link ProcessParts.fs}.
   *
   * @default `fileStorage` on the simulated disk
   */
  readonly storage?: ((parts: ProcessParts) => Storage) | undefined;
  /**
   * Makes the timers, `Date`, `Temporal.Now`, `performance.now`, `Math.random` and the UUIDs of a simulated process its
   * own: they pause, drift and die with it, and follow the seed. Other code is unaffected, and `close()` restores the
   * globals. Without it, a process that waits for a real timer fails the run.
   *
   * @default false
   */
  readonly simulateGlobals?: boolean | undefined;
  /** How many trace lines are retained, and as many detail lines. @default 1000 */
  readonly story?: number | undefined;
  /** The run fails after this many events, as a guard against endless runs. @default 20000000 */
  readonly maxEvents?: number | undefined;
}

/**
 * What the transport and the storage of a process can use. Everything ends with the process, except
 * data that was made durable on the disk.
 */
export interface ProcessParts {
  /** The server's id. */
  readonly id: number;
  readonly clock: Clock;
  /** Simulated TCP. */
  readonly sockets: Sockets;
  /** The simulated disk. */
  readonly fs: FileSystem;
  /** A seeded PRNG with an independent stream. */
  readonly chance: Chance;
}

/** Options of {@link Simulation.partition}. */
export interface PartitionOptions {
  /** Holds back only what the first group sends to the second. @default false */
  readonly oneWay?: boolean | undefined;
}

const FLEET_RULE = fields({ voters: checkedWithRange, replaceAfter: checkedWithRange });

const RULES: OptionRules<SimulationOptions> = {
  seed: checkedWithRange,
  fleet: (value, name) => (typeof value === 'object' ? FLEET_RULE : boolean)(value, name),
  servers: checkedWithRange,
  observers: checkedWithRange,
  ensemble: checkedWithRange,
  latency: checkedWithRange,
  diskLatency: checkedWithRange,
  snapshotPause: checkedWithRange,
  syncPause: checkedWithRange,
  threadLatency: checkedWithRange,
  preAllocSize: checkedWithRange,
  logSizeLimit: checkedWithRange,
  transport: checkedWithRange,
  storage: checkedWithRange,
  story: checkedWithRange,
  maxEvents: checkedWithRange,
  simulateGlobals: boolean,
};

/** Refuses an option that is unknown or has no effect, with which a run would test something else. */
export function checkSimulationOptions(options: SimulationOptions): void {
  const { fleet, servers = 3, observers, transport } = checkedCopy(options, RULES);
  if (!fleet) return;
  const refuse = (option: string, why: string): never => {
    throw optionError(option, `not available with fleet: ${why}`);
  };
  if (transport !== undefined) refuse('transport', 'the instances connect over TCP');
  if (observers) refuse('observers', 'count them in servers');
  if (typeof servers !== 'number' && servers.some(({ role, weight, group }) => (role ?? weight ?? group) !== undefined))
    refuse('servers with a role, weight or group', 'the autopilot determines the members');
}

/** The node options that the simulation supplies itself. */
const SIMULATED: Reasons = {
  id: "use the simulation's option servers",
  servers: "use the simulation's option servers",
  storage: "use the simulation's option storage",
  transport: "use the simulation's option transport",
  clock: 'time is simulated',
  random: 'random numbers follow the seed',
  sockets: 'the network is simulated',
  logger: 'the lines go to the trace',
};

/** The checked options of every node, with the defaults of a simulation. */
export function sharedOptionsOf({ ensemble }: SimulationOptions): SharedOptions {
  refuseUnusable(ensemble ?? {}, 'the option ensemble of a simulation', SIMULATED);
  return {
    digest: true,
    ...checkedCopy<SharedOptions>({ clientPort: CLIENT_PORT, ...ensemble }, NODE_RULES),
  };
}

/** The servers of the options, each on a host of its own. */
export function specsOf(options: SimulationOptions): ServerSpec[] {
  const { servers = 3, observers = 0 } = options;
  const wanted: SimulatedServer[] =
    typeof servers === 'number' ? Array.from({ length: servers }, (_, i) => ({ id: i + 1 })) : [...servers];
  const first = Math.max(...wanted.map((server) => server.id)) + 1;
  for (let i = 0; i < observers; i++) wanted.push({ id: first + i, role: 'observer' });
  return wanted.map(specOf);
}

export const specOf = (server: SimulatedServer): ServerSpec => ({
  ...server,
  host: `server${server.id}`,
  quorumPort: QUORUM_PORT,
  electionPort: ELECTION_PORT,
});
