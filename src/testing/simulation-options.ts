import type Long from 'long';
import type { ServerSpec } from '../api/members.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { NODE_RULES } from '../node/option-tables.ts';
import type { Clock } from '../seams/clock.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { Sockets } from '../seams/sockets.ts';
import type { Storage } from '../seams/storage.ts';
import type { Transport } from '../seams/transport.ts';
import { checkedOptions, warnerOf } from '../session/option-rules.ts';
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
  readonly configVersion?: Long;
}

/** A server of a simulated ensemble. */
export type SimulatedServer = Pick<ServerSpec, 'id' | 'role' | 'weight' | 'group'>;

/** All times are in simulated milliseconds. */
export interface SimulationOptions {
  /** Decides everything random in the run: a whole number from 0 to 2^53 - 1. */
  readonly seed: number;
  /** The number of participants, or a list of all servers. @default 3 */
  readonly servers?: number | readonly SimulatedServer[];
  /** The number of observers, added after the participants. @default 0 */
  readonly observers?: number;
  /**
   * Options of every node. @default those of `createEnsembleNode`, with `digest: true` and
   * `clientPort: 2181`; `clientPort: undefined` turns the port off
   */
  readonly ensemble?: SharedOptions;
  /** Shortest and longest time of a piece of data between two servers. @default [0.1, 2] */
  readonly latency?: readonly [number, number];
  /** Shortest and longest time in which a disk makes data durable. @default [0.05, 1] */
  readonly diskLatency?: readonly [number, number];
  /**
   * The longest pause after every few znodes while a snapshot is read from the tree. Transactions
   * are applied during the pauses, as in a snapshot of a large tree. @default 0, which means no
   * pauses
   */
  readonly snapshotPause?: number;
  /**
   * The longest pause after every few transactions that a synchronisation sends or applies. Other
   * things happen in between, as for a server that has missed much. @default 0, which means no pauses
   */
  readonly syncPause?: number;
  /**
   * Gives every replica a thread of its own beside the application's. This is the shortest and the
   * longest time of a message between the two. @default they share a thread
   */
  readonly threadLatency?: readonly [number, number];
  /** Sizes of the log files, bytes. @default 65536 each */
  readonly preAllocSize?: number;
  readonly logSizeLimit?: number;
  /**
   * Creates the transport of a process each time it starts. @default `tcpTransport` over simulated
   * TCP
   */
  readonly transport?: (parts: ProcessParts) => Transport;
  /**
   * Creates the storage of a process each time it starts. After a crash it must hold what it had
   * made durable, as a real one does. @default `fileStorage` on the simulated disk
   */
  readonly storage?: (parts: ProcessParts) => Storage;
  /** How many lines of the story are kept, and as many of its details. @default 1000 */
  readonly story?: number;
  /** The run fails after this many events, because it may never end. @default 20000000 */
  readonly maxEvents?: number;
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
  /** Random numbers from the seed, in a stream of their own. */
  readonly chance: Chance;
}

/** Options of {@link Simulation.partition}. */
export interface PartitionOptions {
  /** Holds up only what the first group sends to the second. @default false */
  readonly oneWay?: boolean;
}

/** The checked options of every node, with the defaults of a simulation. */
export function sharedOptionsOf({ ensemble }: SimulationOptions): SharedOptions {
  return {
    digest: true,
    ...checkedOptions<SharedOptions>({ clientPort: CLIENT_PORT, ...ensemble }, NODE_RULES, warnerOf()),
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
