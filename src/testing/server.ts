import type { ServerSpec } from '../api/members.ts';
import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { type Engine, LocalNode } from '../node/ensemble-node.ts';
import type { ReplicaHooks } from '../replica/hooks.ts';
import type { Slicing } from '../replica/link-pacer.ts';
import { type ResolvedOptions, resolveOptions } from '../replica/options.ts';
import { Replica } from '../replica/replica.ts';
import type { Storage } from '../seams/storage.ts';
import type { Transport } from '../seams/transport.ts';
import { LISTENER_FAILED } from '../session/listeners.ts';
import { applicationOptions } from '../thread/application-options.ts';
import type { ZnodeTree } from '../tree/tree.ts';
import { asError } from '../util/assert.ts';
import type { Remains, SimDisk } from './disk/disk.ts';
import type { Probe } from './probes/probe.ts';
import { type Tapped, tapHooks, tapStorage, tapTransport } from './probes/taps.ts';
import { portEvent } from './probes/wire-events.ts';
import { type Program, programTools } from './program.ts';
import type { SlowWalk } from './slow-walk.ts';
import { type Delay, inTwoThreads } from './threads.ts';
import type { Chance } from './time/chance.ts';
import type { Machine } from './time/machine.ts';

/** Bytes that an application may leave unread before it gets a new tree: few, so that this happens. */
const MAX_UNREAD = 262_144;
/** The slices of a synchronisation with pauses: two or three small transactions. */
const SLICE_BYTES = 500;

/** The replica that each machine started last, for operations that only the admin port exposes. */
export const REPLICAS = new WeakMap<Machine, Replica>();

/** What a simulation gives to each of its servers. */
export interface ServerSetup {
  readonly spec: ServerSpec;
  readonly machine: Machine;
  readonly disk: SimDisk;
  readonly tapped: Tapped;
  readonly chance: Chance;
  /** All options of the node except the simulated parts. */
  readonly options: Omit<PortableNodeOptions, 'id' | 'transport' | 'storage' | 'clock' | 'random' | 'logger'>;
  readonly transport: () => Transport;
  readonly storage: () => Storage;
  readonly walk: () => SlowWalk;
  readonly syncPause?: number;
  /** When messages between application and replica arrive; null if they share a thread. */
  readonly threadDelay: Delay | null;
  /** Sees what the node shows if its replica has a thread of its own, and `tapped` sees the replica. */
  readonly applicationProbe: Probe;
}

/** A server of a simulated ensemble: the process that hosts a node, on a machine with a disk. */
export class SimServer {
  readonly id: number;
  readonly setup: ServerSetup;
  readonly machine: Machine;
  readonly disk: SimDisk;
  /** The node of the running process; null while the server is down. */
  node: EnsembleNode | null = null;
  /** The membership that an operator wrote into the options, replacing the initial one. */
  operatorMembers: Pick<PortableNodeOptions, 'servers' | 'configVersion'> | undefined;
  /** The error that ended the last node; null if there was none. */
  error: Error | null = null;
  readonly #programs: ((program: Program) => void)[] = [];
  #transport: Transport | null = null;
  #storage: Storage | null = null;
  #engine: Engine | null = null;
  #boots = 0;

  constructor(setup: ServerSetup) {
    this.setup = setup;
    this.id = setup.spec.id;
    this.machine = setup.machine;
    this.disk = setup.disk;
  }

  /** Runs `program` in this server's process: immediately if it is up, and again after each restart. */
  install(program: (program: Program) => void): void {
    this.#programs.push(program);
    if (this.node !== null) program(this.#program(this.node));
  }

  /** The tree that the node shows; null while the node is down. */
  get tree(): ZnodeTree | null {
    return this.node === null ? null : this.#engine!.tree;
  }

  /** Starts a process with a node. */
  boot(): void {
    if (this.machine.up) return;
    const { tapped } = this.setup;
    this.machine.boot();
    tapped.kernel.note(this.id, 'process starts');
    this.#transport = tapTransport(this.setup.transport(), tapped);
    this.#storage = tapStorage(this.setup.storage(), tapped, this.setup.walk());
    this.startNode();
  }

  /**
   * Starts a node in the running process: at its start, and again after only the node was stopped.
   */
  startNode(): void {
    const { tapped, chance, options } = this.setup;
    const { machine } = this;
    if (!machine.up || this.node !== null) return;
    tapped.probe.booted(this.id);
    this.error = null;
    const resolved = resolveOptions({
      ...options,
      ...this.operatorMembers,
      id: this.id,
      transport: this.#transport!,
      storage: this.#storage!,
      clock: machine.clock,
      random: chance.fork(`life ${++this.#boots}`),
      logger: (level, message, fields = {}) => {
        const event = portEvent(message);
        if (event !== null) tapped.probe.did(this.id, event);
        if (level !== 'debug') tapped.kernel.note(this.id, () => `${level}: ${message}${describeFields(fields)}`);
        if (message === LISTENER_FAILED) tapped.kernel.fail(asError(fields.error));
      },
    });
    const node = this.#newNode(resolved);
    this.node = node;
    const ended = (error: Error | null): void => {
      if (this.node !== node) return;
      this.node = null;
      this.error = error;
      tapped.kernel.note(this.id, error === null ? 'node has stopped' : `node has failed: ${error.message}`);
      tapped.probe.stopped(this.id, error);
    };
    node.closed.then(
      () => ended(null),
      (error: Error) => ended(error),
    );
    // `closed` reports a failed start too.
    node.start().catch(() => {});
    for (const program of this.#programs) program(this.#program(node));
  }

  #newNode(resolved: ResolvedOptions): LocalNode {
    const { tapped, threadDelay, applicationProbe } = this.setup;
    const tap = (newEngine: (hooks: ReplicaHooks) => Engine, probe: Probe) => (hooks: ReplicaHooks) => {
      const engine: Engine = newEngine(tapHooks(hooks, { ...tapped, probe }, () => engine));
      return engine;
    };
    const kept = (newEngine: (hooks: ReplicaHooks) => Engine) => (hooks: ReplicaHooks) => {
      this.#engine = newEngine(hooks);
      return this.#engine;
    };
    const replica = tap((hooks) => {
      const made = new Replica(resolved, hooks, this.#slicing());
      REPLICAS.set(this.machine, made);
      return made;
    }, tapped.probe);
    if (threadDelay === null) return new LocalNode(resolved, kept(replica));
    const remote = inTwoThreads(resolved, { engine: replica, delay: threadDelay, maxUnread: MAX_UNREAD });
    return new LocalNode(applicationOptions(resolved), kept(tap(remote, applicationProbe)));
  }

  #slicing(): Slicing | undefined {
    const { syncPause = 0 } = this.setup;
    if (syncPause === 0) return undefined;
    const { clock } = this.machine;
    const chance = this.setup.chance.fork(`slices ${this.#boots}`);
    return { bytes: SLICE_BYTES, later: (next) => void clock.setTimer((syncPause * chance.below(1000)) / 1000, next) };
  }

  /**
   * Kills the process, with `process` as by kill -9, with `power` together with its machine. Then
   * data that was not synced to disk may be lost, except what `remains`.
   */
  crash(how: 'process' | 'power', remains?: Remains): void {
    if (!this.machine.up) return;
    const { tapped } = this.setup;
    tapped.kernel.note(this.id, how === 'power' ? 'loses power' : 'process is killed');
    const ran = this.node !== null;
    this.node = null;
    this.machine.kill();
    this.disk.crash(how, remains);
    if (ran) tapped.probe.died(this.id);
  }

  #program(node: EnsembleNode): Program {
    return { server: this.id, node, ...programTools(this.machine, this.setup.chance.fork(`program ${this.#boots}`)) };
  }
}

function describeFields(fields: Readonly<Record<string, unknown>>): string {
  const shown = Object.entries(fields).filter(([name]) => name !== 'server');
  return shown.length === 0 ? '' : ` (${shown.map(([name, value]) => `${name}: ${String(value)}`).join(', ')})`;
}
