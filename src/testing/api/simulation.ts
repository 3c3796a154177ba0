import type { ServerSpec } from '../../api/members.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { Session, SessionOptions } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Remains } from '../disk/disk-faults.ts';
import type { SendFilter } from '../probes/taps.ts';
import type { Program } from '../program.ts';
import type { PartitionOptions, SimulatedServer } from '../simulation-options.ts';
import type { Chance } from '../time/chance.ts';
import type { ClientOptions, SimulatedClient } from './client.ts';
import type { SimulatedDisk, SimulatedMachine, SimulatedNetwork } from './faults.ts';

/**
 * A deterministic simulation of a whole ensemble in this process: real nodes with the real TCP codecs and file storage,
 * on simulated sockets, files and clocks. All randomness comes from one seed, so the same calls with the same seed
 * produce the same run, event for event.
 *
 * Time advances only while code awaits a promise of this object, or of the nodes and sessions that it returns. The
 * invariants of Zab and of the tree are checked at every event. If one is violated, all awaited promises reject with a
 * {@link Violation}.
 */
export interface Simulation extends Disposable {
  /** The seed of its options. */
  readonly seed: number;
  /**
   * The ids of all servers: the initial ones with participants first, then those that were added. In a fleet, read it
   * again after time has passed, because deployments replace instances.
   */
  readonly servers: readonly number[];
  /** The ids of the initial participants, or of all initial instances of a fleet. */
  readonly participants: readonly number[];
  /** The tick of every node, ms. */
  readonly tickTime: number;
  /**
   * The clock of the simulation itself. It shows the true time, without drift, and no crash stops
   * it.
   */
  readonly clock: Clock;
  /** A seeded PRNG for the caller, with an independent stream. */
  readonly chance: Chance;
  /** The network, for faults other than partitions. */
  readonly network: SimulatedNetwork;
  /** Simulated milliseconds since the start. */
  readonly now: number;
  /** A digest of all events so far. Equal runs have equal digests. */
  readonly digest: string;
  /** The error that has ended the simulation; null while it is running. */
  readonly failure: Error | null;
  /**
   * The id of the leader; undefined if there is none. If a deposed leader does not know that yet,
   * the one with the later epoch counts.
   */
  readonly leader: number | undefined;
  /** All clients, oldest first. */
  readonly clients: readonly SimulatedClient[];
  /**
   * Starts a new server with an empty disk, by default with the next id. It joins a fleet by itself. Beside static
   * members it follows without a vote until a reconfiguration adds the returned spec, which requires `reconfigEnabled`.
   */
  addServer(server?: SimulatedServer): ServerSpec;
  /** Deletes an instance of a fleet with its disk. If its process is running, that is killed first. */
  removeServer(id: number): void;
  /** Writes a line to the run's trace. */
  note(text: string): void;
  /** The last lines of the run's trace, as text. */
  story(lines?: number): string;
  /**
   * For a server, whether its process is up and its node has not ended. For a client, whether its
   * process is up.
   */
  isUp(id: number): boolean;
  /** The node of the running process. Throws if the server is down. */
  node(id: number): EnsembleNode;
  /** The error that ended the server's last node, such as a disk error; null if there was none. */
  errorOf(id: number): Error | null;
  /** The role, state and last zxid of every server, as text. */
  states(): string;
  /** Whether the server serves and follows this leader, or is this leader. */
  serves(id: number, leader: number): boolean;
  /** The disk of a server, for reading files and for faults. */
  disk(id: number): SimulatedDisk;
  /** The machine of a server or a client, with its clocks and pauses. */
  machine(id: number): SimulatedMachine;
  /**
   * Starts every server that is down and waits until all serve. Rejects if that takes longer than
   * `within` simulated ms.
   */
  start(within?: number): Promise<void>;
  /**
   * Resolves when all servers that are up serve with the same leader. Rejects if that takes longer
   * than `within` simulated ms after the last pause.
   */
  settled(within?: number): Promise<void>;
  /** Advances simulated time. */
  advance(ms: number): Promise<void>;
  /**
   * Resolves as soon as the condition is true. It is checked after every event. Rejects if that
   * takes longer than `within` simulated ms, or if the condition throws.
   */
  until(condition: () => boolean, within?: number): Promise<void>;
  /**
   * Runs the simulation until the promise, or the function's promise, settles. Use it for code that waits for something
   * other than a call of a node or a session, such as a watch or a timer of {@link clock}. Time would not advance
   * otherwise.
   */
  run<T>(work: Promise<T> | (() => Promise<T>)): Promise<T>;
  /** Opens a session in the process of a server. */
  openSession(id: number, options?: SessionOptions): Promise<Session>;
  /** Opens a session over the wire, from a new client. */
  connect(options?: ClientOptions): Promise<Session>;
  /**
   * A client process on its own machine. The first call with a name creates and starts it, and later calls return the
   * same one. Each call without a name creates a new one. It connects to the servers' client ports over the simulated
   * network, and can be partitioned, paused and killed like a server.
   */
  client(name?: string): SimulatedClient;
  /** Runs a program on every server, including those that are added later. */
  spawn(program: (program: Program) => unknown): void;
  /**
   * Runs a program in a server's process: immediately if the server is up, and again with each node that starts there.
   * The program ends with its process. If it throws, the simulation fails, unless the error only says that its node has
   * stopped.
   *
   * In a fleet it begins when `createEnsembleNode` would resolve, and an instance that a fault starts in place of this
   * one runs it too. The node of a static member might not be serving yet; `await program.node.start()` waits for that.
   */
  spawn(id: number, program: (program: Program) => unknown): void;
  /**
   * Kills the process, like kill -9. With `power` its machine also goes down and loses unsynced data, except what
   * `remains`, which is random by default.
   */
  crash(
    id: number,
    options?: {
      power?: boolean | undefined;
      remains?: Remains | undefined;
    },
  ): void;
  /**
   * Stops the node cleanly, and then its process. With `node: true` the process stays up, and
   * {@link restart} starts a new node in it.
   */
  stop(id: number, options?: { node?: boolean | undefined }): Promise<void>;
  /**
   * Does what an application does on SIGTERM: awaits `node.shutdown(options)` and exits. A paused process begins when it
   * wakes. Rejects with {@link ProcessDied} if the process is killed first.
   */
  shutdown(id: number, options?: { timeout?: number | undefined }): Promise<void>;
  /**
   * Restarts a server or a client. A server keeps its disk. Has no effect if it is up. If the node failed with an
   * error, its process is replaced too, unless `node` is true: a new node then starts in the same process.
   */
  restart(id: number, options?: { node?: boolean | undefined }): void;
  /** Blocks the event loop of the server or the client for `ms`. Incoming data waits. */
  pause(id: number, ms: number): void;
  /** Partitions the network between two groups of servers and clients until {@link heal}. */
  partition(groupA: readonly number[], groupB: readonly number[], options?: PartitionOptions): void;
  /** Cuts a server or a client off from all other servers and clients. */
  isolate(id: number): void;
  /** Ends every partition. */
  heal(): void;
  /**
   * Sets a filter that sees every quorum message before it is sent, and may hold it back. Null
   * removes the filter.
   */
  filterSends(filter: SendFilter | null): void;
  /**
   * Adds an invariant that is checked after every event. If it is false or throws, the simulation fails with a
   * {@link Violation}. Returns a function that removes it.
   *
   * @param rule its name, for reports
   */
  always(rule: string, holds: () => boolean): () => void;
  /**
   * Ends the simulation. Nothing more happens, and promises that are awaited never settle, as in a
   * process that has died. The globals that it has replaced are restored.
   */
  close(): void;
}
