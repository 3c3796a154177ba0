import type { ServerSpec } from '../../../src/api/members.ts';
import type { EnsembleNode } from '../../../src/api/node.ts';
import { AutopilotService } from '../../../src/fleet/autopilot-service.ts';
import { type InstanceHost, startInstance } from '../../../src/fleet/instance.ts';
import { resolveFleet } from '../../../src/fleet/options.ts';
import { LocalNode } from '../../../src/node/ensemble-node.ts';
import type { Service, ServiceHost } from '../../../src/node/service.ts';
import type { Guided } from '../../../src/replica/guidance.ts';
import { resolveOptions } from '../../../src/replica/options.ts';
import { Replica } from '../../../src/replica/replica.ts';
import type { Clock } from '../../../src/seams/clock.ts';
import type { Logger } from '../../../src/seams/logger.ts';
import type { Sockets } from '../../../src/seams/sockets.ts';
import { fileStorage } from '../../../src/storage/file-storage.ts';
import { type DiskImage, SimDisk } from '../../../src/testing/disk/disk.ts';
import { SimNetwork } from '../../../src/testing/network/network.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import { type Delay, inTwoThreads } from '../../../src/testing/threads.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { Kernel } from '../../../src/testing/time/kernel.ts';
import { Machine } from '../../../src/testing/time/machine.ts';
import { formatLine, Trace } from '../../../src/testing/time/trace.ts';
import { applicationOptions } from '../../../src/thread/application-options.ts';
import { tcpTransport } from '../../../src/transport/tcp.ts';
import { ApplicationThread } from './application.ts';
import { encrypting, notEncrypting } from './secret-sockets.ts';

/** What is deployed on a machine. */
export interface Deployment {
  readonly secret?: string | readonly string[];
  readonly allowPlaintext?: boolean;
  readonly host?: string;
  readonly listenHost?: string;
  /** Whether it connects like release 0.3.0, without encryption. */
  readonly isOldRelease?: boolean;
}

/** A machine with a disk, on which the application runs. */
export interface SimInstance {
  readonly machine: Machine;
  readonly disk: SimDisk;
  readonly sockets: Sockets;
  address: string;
  /** That of its last process. */
  deployment?: Deployment;
  /** The node of the running process, once it exists. */
  node: EnsembleNode | null;
  /** The node that has its replica: with threads, the one in the replica's thread. */
  server: EnsembleNode | null;
  /** What the HTTP ports of its last process would see. */
  host?: ServiceHost;
  application: ApplicationThread;
  /** Whether the start of the running process has resolved. */
  isReady: boolean;
  /** The server id, once a node has existed. */
  id?: number;
  downSince: number;
  /** When its replica last began to serve, and how often it has stopped serving. */
  servingSince: number;
  interruptions: number;
  /** Added to each of its lookups, in ms. */
  lookupDelay: number;
}

export interface WorldOptions {
  readonly seed: number;
  readonly voters: number;
  readonly thread?: boolean;
  readonly ensembleId?: string;
  /** Whether each instance writes a znode several times a second. */
  readonly writes?: boolean;
}

/** Identical instances on simulated machines, with the invariants of a fleet. */
export class World implements Disposable {
  readonly kernel = new Kernel(new Trace(5000), 20_000_000);
  readonly chance: Chance;
  readonly network: SimNetwork;
  /** The instances whose disks exist. */
  readonly instances: SimInstance[] = [];
  readonly acknowledged: string[] = [];
  /** Every membership that an autopilot has requested, with the version that it was to replace. */
  readonly proposals: { readonly after: bigint; readonly servers: readonly ServerSpec[] }[] = [];
  readonly lostIds = new Set<number>();
  readonly lines: string[] = [];
  /** The result of a DNS lookup by `instance`; null if it fails. */
  dns: (instance: SimInstance) => readonly string[] | null = () => this.instances.map(({ address }) => address);
  /** Addresses, as `host:port`, to which a firewall refuses connections. */
  readonly blocked = new Set<string>();
  dnsDelay = (): number => 1;
  /** The target that instances get when they start. */
  voters: number;
  /** What instances get when they start. */
  deployment: Deployment = { secret: 'secret' };
  /** Whether the network breaks off every TLS handshake. */
  breaksHandshakes = false;
  /** The connections that instances have begun without TLS. */
  plaintextConnections = 0;
  machines = 0;
  ensembleId: string | undefined;
  /** The latest epoch in which a server has served. */
  epoch = 0;
  readonly #options: WorldOptions;
  /** The latest membership that a server has committed. */
  #agreed: { readonly version: bigint; readonly servers: readonly ServerSpec[] } | undefined;
  readonly #leaders = new Map<number, number>();
  readonly #plaintext = new Set<{ readonly machine: Machine; readonly life: number }>();
  #addresses = 0;

  constructor(options: WorldOptions) {
    this.#options = options;
    this.voters = options.voters;
    this.chance = new Chance(options.seed, 'fleet');
    this.network = new SimNetwork(this.kernel, this.chance.fork('network'));
  }

  get leader(): SimInstance | undefined {
    const leaders = this.instances.filter(({ server }) => server?.role === 'leading' && server.serving);
    return leaders.sort((a, b) => b.server!.epoch - a.server!.epoch)[0];
  }

  get seed(): number {
    return this.#options.seed;
  }

  get hasThreads(): boolean {
    return this.#options.thread === true;
  }

  /** The membership that is in effect, and those that have been requested to replace it. */
  get possibleMemberships(): (readonly ServerSpec[])[] {
    const agreed = this.#agreed!;
    return [agreed, ...this.proposals.filter(({ after }) => after >= agreed.version)].map(({ servers }) => servers);
  }

  get openPlaintextConnections(): number {
    return [...this.#plaintext].filter(({ machine, life }) => machine.up && machine.life === life).length;
  }

  newAddress(): string {
    return `10.1.${++this.#addresses >> 8}.${this.#addresses & 255}`;
  }

  /** Adds a machine with an empty disk. Its process is not started. */
  add(address = this.newAddress()): SimInstance {
    const instance = this.#newMachine(address);
    this.instances.push(instance);
    return instance;
  }

  /** Adds a machine with a copy of a disk. It is not one of {@link instances}, and DNS does not list it. */
  clone({ disk }: SimInstance): SimInstance {
    return this.#newMachine(this.newAddress(), disk.image('all'));
  }

  #newMachine(address: string, image?: DiskImage): SimInstance {
    const machine = new Machine(this.kernel, ++this.machines, this.chance.below(1_000_000));
    const instance: SimInstance = {
      machine,
      disk: new SimDisk(machine, this.chance.fork(`disk ${machine.id}`), image),
      sockets: this.network.attach(machine, `machine${machine.id}`),
      address,
      node: null,
      server: null,
      application: new ApplicationThread(machine),
      isReady: false,
      downSince: this.kernel.now,
      servingSince: 0,
      interruptions: 0,
      lookupDelay: 0,
    };
    this.move(instance, address);
    return instance;
  }

  move(instance: SimInstance, address: string): void {
    instance.address = address;
    this.network.readdress(instance.machine.id, address);
  }

  crash(instance: SimInstance, how: 'process' | 'power' = 'process'): void {
    if (!instance.machine.up) return;
    this.kernel.note(instance.machine.id, `crashes (${how})`);
    this.network.crashed(instance.machine, how);
    instance.machine.kill();
    instance.disk.crash(how);
    Object.assign(instance, { node: null, server: null, isReady: false, downSince: this.kernel.now });
    instance.interruptions++;
  }

  /** Ends an instance for good, and returns the address that it has left. */
  destroy(instance: SimInstance, how: 'process' | 'power' = 'process'): string {
    const { address } = instance;
    this.crash(instance, how);
    this.kernel.note(instance.machine.id, 'loses its disk');
    this.instances.splice(this.instances.indexOf(instance), 1);
    if (instance.id !== undefined) this.lostIds.add(instance.id);
    this.move(instance, this.newAddress());
    return address;
  }

  /** Starts the application. A start that rejects, or a node that fails, ends the run unless `failed` handles it. */
  boot(instance: SimInstance, failed = (error: Error): void => this.kernel.fail(error)): void {
    const { machine } = instance;
    if (machine.up) return;
    machine.boot();
    instance.application = new ApplicationThread(machine);
    this.kernel.note(machine.id, `starts at ${instance.address}`);
    instance.deployment = this.deployment;
    const { isOldRelease: allowPlaintext, ...options } = this.deployment;
    const settings = { discover: 'app', name: 'shop', voters: this.voters, allowPlaintext, ...options };
    startInstance(
      resolveFleet(settings, () => {}),
      this.#hostOf(instance),
    ).then((node) => {
      instance.isReady = true;
      node.on('fatal', failed);
      if (this.#options.writes) void this.#write(instance, node);
    }, failed);
  }

  #hostOf(instance: SimInstance): InstanceHost {
    const { machine, application, disk: fs } = instance;
    const { clock } = machine;
    const { thread, ensembleId } = this.#options;
    const applicationClock = thread ? application.clock : clock;
    const random = this.chance.fork(`machine ${machine.id} life ${machine.life}`);
    const logger: Logger = (level, message, { reason } = {}) => {
      if (level === 'debug') return;
      const text = reason === undefined ? message : `${message} (${reason})`;
      this.kernel.note(machine.id, `${level}: ${text}`);
      this.lines.push(text);
    };
    const lookup: Sockets['lookup'] = (name, done) => {
      if (name !== 'app') return instance.sockets.lookup(name, done);
      machine.after(this.dnsDelay() + instance.lookupDelay, 'lookup', () => {
        const all = this.dns(instance) ?? [];
        if (all.length === 0) done(new Error('getaddrinfo ENOTFOUND app'));
        else done(null, all[0], all);
      });
    };
    const connect: Sockets['connect'] = (host, port, handler) =>
      instance.sockets.connect(host, this.blocked.has(`${host}:${port}`) ? 1 : port, handler);
    const sockets = { ...instance.sockets, connect, lookup };
    const secured = (inner: Sockets, loop: Clock): Sockets =>
      instance.deployment?.isOldRelease
        ? notEncrypting(inner)
        : { ...encrypting(inner, loop, () => this.breaksHandshakes), connect: this.#counting(machine, inner) };
    const create: InstanceHost['create'] = ({ listenHost, ...own }, service) => {
      const transport = tcpTransport({ sockets: secured(sockets, clock), listenHost });
      const storage = fileStorage({ dataDir: '/data', fs, preAllocSize: 65536, logSizeLimit: 65536 });
      const given = {
        ...own,
        transport,
        storage,
        clock,
        random,
        logger,
        selfRepair: true,
        leaderTimeout: thread ? 600 : 1000,
      };
      const resolved = {
        ...resolveOptions({ ...given, snapCount: 200, commitLogCount: 50 }),
        transparentFailover: true,
      };
      let inner: Replica;
      const local = (hooks: ConstructorParameters<typeof Replica>[1]): Replica => {
        inner = new Replica(resolved, hooks);
        return inner;
      };
      const services = [this.#observer(instance), new AutopilotService(clock, () => inner.surveyed)];
      const delay: Delay = (deliver, to) => void (to === 'replica' ? clock : applicationClock).setTimer(0.5, deliver);
      const engine = thread ? inTwoThreads(resolved, { engine: local, delay, services }) : local;
      let replica!: Guided;
      const keep: typeof engine = (hooks) => {
        const made = engine(hooks) as Replica;
        replica = made;
        return made;
      };
      const node = thread
        ? new LocalNode({ ...applicationOptions(resolved), clock: applicationClock }, keep, [service])
        : new LocalNode(resolved, keep, [service, ...services]);
      this.#observe(instance, node);
      return { node, replica };
    };
    const own = {
      sockets: secured(thread ? application.sockets(sockets) : sockets, applicationClock),
      clock: applicationClock,
    };
    const { listenHost } = this.deployment;
    return { ...own, listenHost, dataDir: '/data', fs, random, logger, ensembleId, releaseTimeout: 0, create };
  }

  #counting(machine: Machine, sockets: Sockets): Sockets['connect'] {
    return (host, port, handler) => {
      const connection = { machine, life: machine.life };
      this.plaintextConnections++;
      this.#plaintext.add(connection);
      const closed = (reason: string): void => {
        this.#plaintext.delete(connection);
        handler.closed(reason);
      };
      return sockets.connect(host, port, { ...handler, closed });
    };
  }

  #observe(instance: SimInstance, node: LocalNode): void {
    if ((instance.id ?? node.id) !== node.id)
      this.#fail('StableIdentity', `server ${instance.id} has become ${node.id}`);
    Object.assign(instance, { node, id: node.id });
  }

  /** Observes the node that has the replica. */
  #observer(instance: SimInstance): Service {
    const open: Service['open'] = (host) => {
      const { node } = host;
      instance.host = host;
      instance.server = node;
      node.on('serving', (serving) => {
        if (serving) this.#serves(instance, node);
        else instance.interruptions++;
      });
      node.on('config', () => this.#recordMembers(node));
      this.#recordProposals(node);
    };
    return { open, close: async () => {} };
  }

  #serves(instance: SimInstance, node: EnsembleNode): void {
    const { ensembleId, epoch, leaderId } = node;
    instance.servingSince = this.kernel.now;
    this.epoch = Math.max(this.epoch, epoch);
    this.#recordMembers(node);
    this.ensembleId ??= ensembleId;
    if (ensembleId !== this.ensembleId) this.#fail('OneEnsemble', `${this.ensembleId} and ${ensembleId} serve`);
    const leader = this.#leaders.get(epoch) ?? leaderId!;
    if (leader !== leaderId) this.#fail('OneLeader', `${leader} and ${leaderId} lead epoch ${epoch}`);
    this.#leaders.set(epoch, leader);
  }

  #recordMembers({ members }: EnsembleNode): void {
    const version = BigInt(members.version.toString());
    if (version > (this.#agreed?.version ?? -1n)) this.#agreed = { version, servers: members.servers };
  }

  #recordProposals(node: EnsembleNode): void {
    const reconfigure = node.reconfigure.bind(node);
    node.reconfigure = (change, options) => {
      this.proposals.push({ after: BigInt(node.members.version.toString()), servers: change.servers! });
      return reconfigure(change, options);
    };
  }

  #fail(rule: string, text: string): void {
    this.kernel.fail(new Violation(rule, text));
  }

  async #write({ machine }: SimInstance, node: EnsembleNode): Promise<void> {
    for (let i = 0; node.role !== 'stopped'; i++) {
      const path = `/w-${machine.id}-${machine.life}-${i}`;
      await node.session.create(path, 'x').then(
        () => this.acknowledged.push(path),
        () => {},
      );
      await new Promise<void>((resolve) => machine.clock.setTimer(100 + this.chance.below(1500), resolve));
    }
  }

  /** What distinguishes the fleet from a healthy one; null if nothing does. */
  get defect(): string | null {
    const { instances, leader } = this;
    const waiting = instances.find(({ node, isReady }) => !isReady || !node?.serving || node.leaderId !== leader?.id);
    if (waiting !== undefined) return `machine ${waiting.machine.id} does not serve`;
    const { servers } = leader!.node!.members;
    const voters = servers.filter(({ role }) => role !== 'observer').length;
    if (voters !== Math.min(this.voters, instances.length)) return `there are ${voters} voters`;
    if (servers.length !== instances.length) return `there are ${servers.length} members`;
    for (const { id, address, node } of instances) {
      if (servers.find((server) => server.id === id)?.host !== address)
        return `server ${id} is not listed at ${address}`;
      const { failuresTolerated } = node!.metrics();
      if (failuresTolerated !== Math.floor((voters - 1) / 2)) return `server ${id} tolerates ${failuresTolerated}`;
    }
    return null;
  }

  /** Waits until the fleet is healthy, and checks that every instance has every acknowledged write. */
  async settle(within = 120_000): Promise<void> {
    const deadline = this.kernel.now + within;
    while (this.defect !== null) {
      if (this.kernel.now > deadline) throw new Violation('Restored', `after ${within} ms, ${this.defect}`);
      await this.kernel.sleep(100);
    }
    await this.checkDurable(this.instances);
  }

  /** Checks that these instances have every acknowledged write: in the application's tree, unless that is blocked. */
  async checkDurable(instances: readonly SimInstance[]): Promise<void> {
    const expected = [...this.acknowledged];
    for (const instance of instances) {
      const { id } = instance;
      const node = instance.application.isBlocked ? instance.server : instance.node;
      const sync = (): Promise<unknown> => node!.sync().catch(() => node!.ready().then(sync));
      const timeout = this.kernel.after(60_000, null, 'timeout', () => this.#fail('Syncs', `server ${id} cannot sync`));
      await this.kernel.keepRunning(sync());
      this.kernel.cancel(timeout);
      const lost = expected.find((path) => node!.tree.exists(path) === undefined);
      if (lost !== undefined) throw new Violation('Durable', `server ${id} lacks the acknowledged ${lost}`);
    }
  }

  story(lines: number): string {
    return this.kernel.trace.lines().slice(-lines).map(formatLine).join('\n');
  }

  [Symbol.dispose](): void {
    this.kernel.close();
  }
}
