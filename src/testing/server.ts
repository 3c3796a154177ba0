import type { ServerSpec } from '../api/members.ts';
import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { type AssembledNode, assembleApplication, assembleNode, assembleReplicaThread } from '../assembly/assemble.ts';
import { asError } from '../base/util/exceptions.ts';
import { LISTENER_FAILED } from '../client/session/listeners.ts';
import { fileStorage } from '../io/storage/file-storage.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
import type { Sockets } from '../seams/sockets.ts';
import type { Storage } from '../seams/storage.ts';
import type { Engine } from '../server/node/ensemble-node.ts';
import type { Service } from '../server/node/service.ts';
import type { SessionRecord } from '../server/node/sessions/abandoned.ts';
import type { Form } from '../server/options/forms.ts';
import { resolveOptions } from '../server/options/resolve.ts';
import type { ReplicaHooks } from '../server/replica/hooks.ts';
import type { Slicing } from '../server/replica/link-pacer.ts';
import type { Replica } from '../server/replica/replica.ts';
import type { ReplicaLink } from '../server/thread/link.ts';
import type { ZnodeTree } from '../tree/tree.ts';
import { CustomStore } from './custom-store.ts';
import { SimDisk } from './disk/disk.ts';
import type { Remains } from './disk/disk-faults.ts';
import { hint } from './hint.ts';
import { tell } from './journal/events.ts';
import type { ProbeFanOut } from './probes/fan-out.ts';
import type { Probe } from './probes/probe.ts';
import { type Tapped, tapHooks, tapStorage } from './probes/taps.ts';
import { portEvent, tapPortSockets } from './probes/wire-events.ts';
import { type Program, programTools } from './program.ts';
import type { ProcessParts, SharedOptions, SimulationOptions } from './simulation-options.ts';
import { SlowWalk } from './slow-walk.ts';
import { type Delay, openThread } from './threads.ts';
import type { Chance } from './time/chance.ts';
import type { Machine } from './time/machine.ts';

export const DATA_DIR = '/data';
/** Bytes that an application may leave unread before it gets a new tree: few, so that this happens. */
const MAX_UNREAD = 262_144;
/** The slices of a synchronisation with pauses: two or three small transactions. */
const SLICE_BYTES = 500;

/** What a simulation gives to each of its servers. */
export interface ServerSetup extends Pick<Tapped, 'idOfHost' | 'filter' | 'voteFilter'> {
  readonly spec: ServerSpec;
  readonly machine: Machine;
  readonly sockets: Sockets;
  readonly chance: Chance;
  readonly probes: ProbeFanOut;
  readonly simulation: SimulationOptions;
  readonly shared: SharedOptions;
}

/** What a form of server adds to its node. */
interface Wiring {
  readonly form: Form;
  /** The services of the application's thread, and those of the replica's. */
  readonly services?: readonly Service[];
  readonly replicaServices?: readonly Service[];
  /** The clock of an application whose replica has its own thread. @default the machine's */
  readonly applicationClock?: Clock;
  readonly sessionRecord?: SessionRecord;
}

/** A server of a simulated ensemble: the process that hosts a node, on a machine with a disk. */
export abstract class SimServer {
  readonly id: number;
  readonly setup: ServerSetup;
  readonly machine: Machine;
  readonly disk: SimDisk;
  /** The programs that run with each node, as soon as the application has the node. */
  readonly programs: ((program: Program) => void)[] = [];
  /** An instance of a fleet is `starting` until its application has the node. */
  state: 'down' | 'starting' | 'running' = 'down';
  /** Whether the server's process has been told to shut down. */
  isLeaving = false;
  /** The node of the running process; null while there is none. */
  node: EnsembleNode | null = null;
  /** The error that ended the last node; null if there was none. */
  error: Error | null = null;
  /** The replica that it has started last. */
  replica: Replica | undefined;
  readonly customStore: CustomStore | undefined;
  protected readonly tapped: Tapped;
  protected readonly parts: ProcessParts;
  protected storage!: Storage;
  readonly #threadChance: Chance;
  #engine: Engine | null = null;
  #boots = 0;

  constructor(setup: ServerSetup) {
    const { spec, machine, sockets, chance, probes, simulation } = setup;
    const { id } = spec;
    const [min, max] = simulation.diskLatency ?? [0.05, 1];
    this.setup = setup;
    this.id = id;
    this.machine = machine;
    this.disk = new SimDisk(machine, chance.fork('disk'));
    this.disk.latency = { cached: [min / 10, min], durable: [min, max] };
    this.tapped = { ...setup, id, kernel: machine.kernel, probe: this.hasThread ? probes.sides.replica : probes };
    this.parts = { id, clock: machine.clock, sockets, fs: this.disk, chance: chance.fork('parts') };
    this.customStore = simulation.storage && new CustomStore(machine, this.parts, simulation.storage);
    this.#threadChance = chance.fork('threads');
  }

  get hasThread(): boolean {
    return this.setup.simulation.threadLatency !== undefined;
  }

  /** Runs `program` in this server's process: immediately if it is up, and again after each restart. */
  install(program: (program: Program) => void): void {
    this.programs.push(program);
    if (this.state === 'running') program(this.#program());
  }

  /** The tree that the node shows; null while the node is down. */
  get tree(): ZnodeTree | null {
    return this.node === null ? null : this.#engine!.tree;
  }

  /** Starts a node, and first a process if none is running. */
  start(): void {
    if (!this.machine.up) {
      this.machine.boot();
      this.tapped.kernel.note(this.id, 'process starts');
      this.createSeams();
    }
    this.tapped.probe.booted(this.id);
    this.error = null;
    this.isLeaving = false;
    this.startNode(this.setup.chance.fork(`life ${++this.#boots}`));
  }

  stop(): Promise<void> {
    return this.end((node) => node.stop());
  }

  /** The signal is an event of the process, so it waits for the end of a pause. */
  shutdown(options: { readonly timeout?: number }): Promise<void> {
    this.isLeaving = true;
    return new Promise((resolve) =>
      this.machine.after(0, 'signal', () => resolve(this.end((node) => node.shutdown(options)))),
    );
  }

  /**
   * Kills the process, with `process` as by kill -9, with `power` together with its machine. Then
   * data that was not synced to disk may be lost, except what `remains`.
   */
  crash(how: 'process' | 'power', remains?: Remains): void {
    const { kernel, probe } = this.tapped;
    const ran = this.state !== 'down';
    kernel.note(this.id, how === 'power' ? 'loses power' : 'process is killed');
    this.state = 'down';
    this.node = null;
    this.machine.kill();
    this.disk.crash(how, remains);
    if (ran) probe.died(this.id);
  }

  /** Creates what all nodes of one process share. */
  protected createSeams(): void {
    const { preAllocSize = 65536, logSizeLimit = 65536, snapshotPause = 0 } = this.setup.simulation;
    this.storage = tapStorage(
      this.customStore?.start() ?? fileStorage({ dataDir: DATA_DIR, fs: this.disk, preAllocSize, logSizeLimit }),
      this.tapped,
      new SlowWalk(this.machine.clock, this.setup.chance.fork('walk'), snapshotPause),
    );
  }

  protected abstract startNode(random: Chance): void;

  protected end(how: (node: EnsembleNode) => Promise<void>): Promise<void> {
    return this.node === null ? Promise.resolve() : how(this.node);
  }

  /** Creates the node behind the taps. */
  protected assemble(own: Omit<PortableNodeOptions, 'storage' | 'clock'>, wiring: Wiring): AssembledNode {
    const { id, machine, storage, tapped } = this;
    const { sockets, probes } = this.setup;
    const {
      form,
      services = [],
      replicaServices = [],
      sessionRecord,
      applicationClock: clock = machine.clock,
    } = wiring;
    const options: PortableNodeOptions = {
      ...own,
      storage,
      clock: machine.processClock(),
      logger: (...line) => this.log(...line),
      sockets: tapPortSockets(sockets, (event) => probes.did(id, event)),
    };
    const tap = (probe: Probe) => (hooks: ReplicaHooks, engine: () => Engine) =>
      tapHooks(hooks, { ...tapped, probe }, engine);
    const replica = { tap: tap(tapped.probe), slicing: this.#slicing(), services: replicaServices };
    const open = (): ReplicaLink =>
      openThread(this.#threadDelay(clock), (link) => {
        this.replica = assembleReplicaThread(resolveOptions(options, form), {
          ...replica,
          link,
          maxUnread: MAX_UNREAD,
        });
      });
    const built = this.hasThread
      ? assembleApplication(resolveOptions({ ...options, clock }, form), {
          services,
          sessionRecord,
          open,
          tap: tap(probes.sides.application),
        })
      : assembleNode(resolveOptions(options, form), {
          ...replica,
          sessionRecord,
          services: [...replicaServices, ...services],
        });
    if (!this.hasThread) this.replica = built.replica as Replica;
    // A shutdown calls it too, and is checked like any other time until then.
    const stop = built.node.stop.bind(built.node);
    built.node.stop = () => {
      if (this.node === built.node) probes.stopping(id);
      return stop();
    };
    this.node = built.node;
    this.#engine = built.replica;
    return built;
  }

  /** Hands the node to the programs. */
  protected run(node: EnsembleNode): void {
    const ended = (error: Error | null): void => void (this.node === node && this.ended(error));
    this.state = 'running';
    node.closed.then(() => ended(null), ended);
    // `closed` reports a failed start too.
    node.start().catch(() => {});
    for (const program of this.programs) program(this.#program());
  }

  protected ended(error: Error | null): void {
    this.state = 'down';
    this.node = null;
    this.error = error;
    this.tapped.kernel.note(this.id, error === null ? 'node has stopped' : `node has failed: ${error.message}`);
    this.tapped.probe.stopped(this.id, error);
  }

  protected log(...[level, message, fields = {}]: Parameters<Logger>): void {
    const { kernel, probe } = this.tapped;
    const event = portEvent(message);
    if (event !== null) probe.did(this.id, event);
    if (isShutdownWarning(level, message))
      tell(kernel, this.id, 'process', `${level}: ${message}${describeFields(fields)}`);
    else if (level !== 'debug') kernel.note(this.id, () => `${level}: ${message}${describeFields(fields)}`);
    // A trace has no stacks, which depend on where the program is installed.
    if (typeof fields.stack === 'string' && 'procedure' in fields)
      hint(`the procedure ${fields.procedure} threw`, fields.stack);
    if (message === LISTENER_FAILED) kernel.fail(asError(fields.error));
  }

  #threadDelay(application: Clock): Delay {
    const [min, max] = this.setup.simulation.threadLatency!;
    return (deliver, to) => {
      const clock = to === 'application' ? application : this.machine.clock;
      clock.setTimer(min + ((max - min) * this.#threadChance.below(1000)) / 1000, deliver);
    };
  }

  #slicing(): Slicing | undefined {
    const { syncPause = 0 } = this.setup.simulation;
    if (syncPause === 0) return undefined;
    const { clock } = this.machine;
    const chance = this.setup.chance.fork(`slices ${this.#boots}`);
    return { bytes: SLICE_BYTES, later: (next) => void clock.setTimer((syncPause * chance.below(1000)) / 1000, next) };
  }

  #program(): Program {
    const tools = programTools(this.machine, this.setup.chance.fork(`program ${this.#boots}`));
    return { server: this.id, node: this.node!, ...tools };
  }
}

export const isShutdownWarning = (level: string, text: string): boolean =>
  text.startsWith('the shutdown') && (level === 'warn' || /disk is still needed|found no leader/.test(text));

function describeFields(fields: Readonly<Record<string, unknown>>): string {
  const shown = Object.entries(fields).filter(([name]) => name !== 'server' && name !== 'stack');
  return shown.length === 0 ? '' : ` (${shown.map(([name, value]) => `${name}: ${String(value)}`).join(', ')})`;
}
