import type { Members, ServerSpec } from '../api/members.ts';
import type { EnsembleNode } from '../api/node.ts';
import type { Session, SessionOptions } from '../api/session.ts';
import { ZabError } from '../base/model/errors.ts';
import { formatZxid } from '../base/model/zxid.ts';
import { asError } from '../base/util/exceptions.ts';
import { checkNames } from '../base/validation/rules.ts';
import { show } from '../base/validation/values.ts';
import { badArgument } from '../client/session/arguments.ts';
import type { Clock } from '../seams/clock.ts';
import type { Replica } from '../server/replica/replica.ts';
import type { ZnodeTree } from '../tree/tree.ts';
import type { ClientOptions } from './api/client.ts';
import type { Simulation } from './api/simulation.ts';
import { awaitable } from './awaitable.ts';
import { Checks } from './checks/all.ts';
import { Holds } from './checks/holds.ts';
import { SimClient } from './client.ts';
import type { CustomStore } from './custom-store.ts';
import type { SimDisk } from './disk/disk.ts';
import type { Remains } from './disk/disk-faults.ts';
import { SimFleet } from './fleet/fleet.ts';
import type { SimInstance } from './fleet/instance.ts';
import { observeRecipes, tell } from './journal/events.ts';
import { SimNetwork } from './network/network.ts';
import { DurableEnds } from './probes/durable.ts';
import { ProbeFanOut } from './probes/fan-out.ts';
import { type Probe, Violation } from './probes/probe.ts';
import type { SendFilter, VoteFilter } from './probes/taps.ts';
import type { Program } from './program.ts';
import { Scopes } from './scopes/scopes.ts';
import type { ServerSetup, SimServer } from './server.ts';
import {
  checkSimulationOptions,
  ENSEMBLE_NAME,
  type PartitionOptions,
  type SharedOptions,
  type SimulatedServer,
  type SimulationOptions,
  sharedOptionsOf,
  specOf,
  specsOf,
} from './simulation-options.ts';
import { StaticMember } from './static-member.ts';
import { Chance } from './time/chance.ts';
import { Kernel } from './time/kernel.ts';
import { Machine } from './time/machine.ts';
import { FIRST_CLIENT, formatLine, Trace, whoIs } from './time/trace.ts';

/*
 * This file assembles the simulator, and implements the controls of a test (docs/internals/architecture.md#the-simulator).
 *
 * The `Kernel` is the queue of events, and its position is the simulated time. A `Machine` is a process with its
 * clocks, and killing it drops its events. Each server has a machine, a `SimDisk` and sockets on the `SimNetwork`, and
 * runs the production code on top of them. A *program* is application code that lives and dies with a simulated
 * process. *Probes* observe the servers, and the `Checks` among them end the run when an invariant is violated.
 *
 * A run must depend only on its seed and on the test's calls, or a failure could not be replayed. So nothing here uses
 * the host's clock or randomness, and the network, each machine and the caller draw from separate forks of one
 * `Chance`. With a single stream, one more random number in a test would change every later network delay, and the
 * failure under investigation would disappear.
 */

/** The implementation of a simulation. The test tools and this library's own tests also use its further members. */
export class Simulator implements Simulation {
  readonly seed: number;
  readonly kernel: Kernel;
  readonly network: SimNetwork;
  readonly participants: readonly number[];
  /** All servers with their addresses. In a fleet only `id` and `host` apply. */
  readonly specs: readonly ServerSpec[];
  readonly #options: SimulationOptions;
  readonly clock: Clock;
  readonly chance: Chance;
  readonly checks: Checks;
  /** The end of each server's durable history. */
  readonly durable = new DurableEnds();
  readonly #servers = new Map<number, SimServer>();
  #ids: number[] = [];
  /** Undefined with static members. */
  readonly fleet: SimFleet | undefined;
  /** The programs that every server runs, including one that is added. */
  readonly #programs: ((program: Program) => void)[] = [];
  readonly #clients = new Map<string, SimClient>();
  readonly #root: Chance;
  /** The machine of {@link clock}. */
  readonly #own: Machine;
  readonly #scopes: Scopes;
  readonly #ensemble: SharedOptions;
  readonly #probes: ProbeFanOut;
  readonly holds: Holds;
  readonly tickTime: number;
  #filter: SendFilter | null = null;
  #voteFilter: VoteFilter | null = null;

  constructor(options: SimulationOptions) {
    const { seed } = options;
    if (!Number.isSafeInteger(seed) || seed < 0)
      throw new RangeError(`seed must be an integer from 0 to 2^53 - 1, not ${String(seed)}`);
    checkSimulationOptions(options);
    this.seed = seed;
    this.#options = options;
    this.kernel = new Kernel(new Trace(options.story ?? 1000), options.maxEvents ?? 20_000_000);
    const root = new Chance(seed, 'simulation');
    this.#root = root;
    this.#ensemble = sharedOptionsOf(options);
    this.chance = root.fork('caller');
    const specs = specsOf(options);
    this.specs = specs;
    this.participants = specs.filter((spec) => spec.role !== 'observer').map((spec) => spec.id);
    this.#own = new Machine(this.kernel, 0);
    this.clock = this.#own.clock;
    this.network = new SimNetwork(this.kernel, root.fork('network'));
    const [min, max] = options.latency ?? [0.1, 2];
    this.network.latency = { min, max };
    this.checks = new Checks(options.fleet ? [] : specs, (violation) => this.kernel.fail(violation));
    this.holds = new Holds(this.kernel, options.threadLatency?.[1]);
    this.#probes = new ProbeFanOut([this.checks, this.durable, this.holds]);
    this.tickTime = this.#ensemble.tickTime ?? 2000;
    const { network, checks } = this;
    const provision = (id = this.#nextId): SimInstance => this.#provision({ id }) as SimInstance;
    this.fleet = options.fleet ? new SimFleet(options, { network, checks, provision }) : undefined;
    this.#list([]);
    for (const spec of specs) this.#add(spec, [...specs]);
    this.#scopes = new Scopes(this.kernel, root.fork('scopes'), options.simulateGlobals ?? false);
  }

  get servers(): readonly number[] {
    return this.#ids;
  }

  addServer(server: SimulatedServer = { id: this.#nextId }): ServerSpec {
    const { id, setup } = this.#provision(server);
    this.restart(id);
    return setup.spec;
  }

  removeServer(id: number): void {
    if (this.fleet === undefined) throw new RangeError('only a fleet can lose a server for good: set the option fleet');
    this.crash(this.#present(id).id);
    this.kernel.note(id, 'is deleted with its disk');
    this.fleet.remove(id);
    this.#list(this.#ids.filter((other) => other !== id));
  }

  #list(ids: number[]): void {
    this.#ids = ids;
    this.network.alias(ENSEMBLE_NAME, ids);
  }

  get #nextId(): number {
    return Math.max(0, ...this.#servers.keys()) + 1;
  }

  #provision(server: SimulatedServer): SimServer {
    if (this.#servers.has(server.id)) throw new RangeError(`server ${server.id} already exists`);
    const spec = specOf(server);
    // List the new server as an observer in its own options, so that it cannot found an ensemble.
    const added = this.#add(spec, [...this.specs.map((other) => ({ ...other })), { ...spec, role: 'observer' }]);
    (this.specs as ServerSpec[]).push(spec);
    return added;
  }

  #add(spec: ServerSpec, members: readonly ServerSpec[]): SimServer {
    const chance = this.#root.fork(`server ${spec.id}`);
    const machine = this.#newMachine(spec.id, chance);
    const setup: ServerSetup = {
      spec,
      machine,
      chance,
      sockets: this.network.attach(machine, spec.host),
      probes: this.#probes,
      simulation: this.#options,
      shared: this.#ensemble,
      idOfHost: this.fleet === undefined ? (host) => this.network.serverAt(host) : null,
      filter: () => this.#filter,
      voteFilter: () => this.#voteFilter,
    };
    const server = this.fleet?.add(setup) ?? new StaticMember(setup, members);
    server.programs.push(...this.#programs);
    this.#servers.set(spec.id, server);
    // A loop that replaces the instances of a fleet must not reach the new ones.
    if (this.fleet !== undefined) this.#list([...this.#ids, spec.id]);
    else this.#ids.push(spec.id);
    return server;
  }

  /**
   * The clocks of the machines start at different values. Ordinary code compares dates across machines, so with
   * simulated globals, and in a fleet, the wall clocks agree until a fault moves one.
   */
  #newMachine(id: number, chance: Chance): Machine {
    const machine = new Machine(this.kernel, id, chance.below(1_000_000));
    if (this.#options.simulateGlobals || this.fleet !== undefined) machine.jumpWall(this.now - machine.clock.now());
    this.holds.observe(machine);
    observeRecipes(machine);
    return machine;
  }

  // ---- inspection ----

  get now(): number {
    return this.kernel.now;
  }

  get digest(): string {
    return this.kernel.trace.digest;
  }

  get failure(): Error | null {
    return this.kernel.failure;
  }

  note(text: string): void {
    tell(this.kernel, 0, 'note', text);
  }

  story(lines = 50): string {
    const kept = this.kernel.trace.lines();
    return kept.slice(-lines).map(formatLine).join('\n');
  }

  isUp(id: number): boolean {
    return this.#clientAt(id)?.machine.up ?? this.#server(id).node !== null;
  }

  node(id: number): EnsembleNode {
    const server = this.#present(id);
    if (server.node === null)
      throw new Error(`server ${id} is ${server.state}${server.error === null ? '' : `: ${server.error.message}`}`);
    return awaitable(server.node, this.kernel, server.machine);
  }

  errorOf(id: number): Error | null {
    return this.#server(id).error;
  }

  get leader(): number | undefined {
    const leading = [...this.#servers.values()].filter(({ node }) => node?.role === 'leading' && node.serving);
    leading.sort((a, b) => b.node!.epoch - a.node!.epoch);
    return leading[0]?.id;
  }

  states(): string {
    const stateOf = ({ id, state, node, error, tree }: SimServer): string => {
      if (node === null || tree === null)
        return `server ${id} is ${state}${error === null ? '' : ` (${error.message})`}`;
      return `server ${id} is ${node.role}${node.serving ? ', serving' : ''} at ${formatZxid(tree.lastZxid)}`;
    };
    return this.#ids.map((id) => stateOf(this.#server(id))).join('; ');
  }

  /** The custom storage of a server, if the options have one. */
  customStoreOf(id: number): CustomStore | undefined {
    return this.#server(id).customStore;
  }

  /** The replica that a server has started last, for operations that only the admin port exposes. */
  replicaOf(id: number): Replica | undefined {
    return this.#server(id).replica;
  }

  /** The tree that a server shows. Throws if its node is down. */
  treeOf(id: number): ZnodeTree {
    const { tree } = this.#server(id);
    if (tree === null) throw new Error(`server ${id} is down`);
    return tree;
  }

  serves(id: number, leader: number): boolean {
    const { node } = this.#server(id);
    return node?.serving === true && node.leaderId === leader;
  }

  disk(id: number): SimDisk {
    return this.#server(id).disk;
  }

  machine(id: number): Machine {
    return (this.#clientAt(id) ?? this.#server(id)).machine;
  }

  // ---- waiting ----

  async start(within = this.#settleTimeout): Promise<void> {
    const voters = this.fleet?.ensembleId === undefined ? this.fleet?.settings.voters : 0;
    if (this.#ids.length < (voters ?? 0))
      throw new ZabError(
        'BAD_OPTIONS',
        `option servers: a new fleet needs as many as fleet.voters, which is ${voters}`,
      );
    for (const id of this.#ids) this.restart(id);
    await this.settled(within);
  }

  async settled(within = this.#settleTimeout): Promise<void> {
    const isSettled = (): boolean => {
      const { leader } = this;
      return [...this.#servers.values()].every(
        ({ id, state, isLeaving }) =>
          state === 'down' || (state === 'running' && !isLeaving && leader !== undefined && this.serves(id, leader)),
      );
    };
    await this.kernel.until(
      isSettled,
      this.#paused() + within,
      () => `all running servers have the same leader; ${this.states()}`,
    );
  }

  /** The time for an election, and for the round trips in which an application in another thread gets its tree. */
  get #settleTimeout(): number {
    return 30 * this.tickTime + 20 * (this.#options.threadLatency?.[1] ?? 0);
  }

  advance(ms: number): Promise<void> {
    if (typeof ms !== 'number' || Number.isNaN(ms)) throw badArgument(`advance takes a number of ms, not ${show(ms)}`);
    return this.kernel.sleep(ms);
  }

  until(condition: () => boolean, within = 60_000): Promise<void> {
    return this.kernel.until(
      () => isTrue(condition),
      within,
      () => condition.toString(),
    );
  }

  run<T>(work: Promise<T> | (() => Promise<T>)): Promise<T> {
    const result = typeof work === 'function' ? this.#scopes.scenario(this.#own, work) : work;
    return this.kernel.keepRunning(Promise.resolve(result));
  }

  openSession(id: number, options?: SessionOptions): Promise<Session> {
    return this.node(id).openSession(options);
  }

  connect(options?: ClientOptions): Promise<Session> {
    return this.client().connect(options);
  }

  // ---- clients ----

  get clients(): readonly SimClient[] {
    return [...this.#clients.values()];
  }

  client(name?: string): SimClient {
    const known = name === undefined ? undefined : this.#clients.get(name);
    if (known !== undefined) return known;
    const number = this.#clients.size + 1;
    const called = name ?? `client${number}`;
    if (this.network.serverAt(called) !== 0) throw new RangeError(`another machine already has the name ${called}`);
    const chance = this.#root.fork(`client ${number}`);
    const machine = this.#newMachine(FIRST_CLIENT + number - 1, chance);
    const servers = (): readonly number[] => this.#ids;
    const client = new SimClient({
      name: called,
      machine,
      sockets: this.network.attach(machine, called),
      chance,
      get servers() {
        return servers();
      },
      ensemble: this.fleet === undefined ? undefined : ENSEMBLE_NAME,
      addresses: (servers) => this.#addresses(servers),
      serverAt: (host) => this.network.serverAt(host),
      did: (event) => this.#probes.did(machine.id, event),
      crashed: (how) => this.network.crashed(machine, how),
      inScope: (program) => this.#scopes.program(machine, program),
      failed: (error) => this.kernel.fail(asError(error)),
    });
    this.#clients.set(called, client);
    return client;
  }

  /** The client ports of the given servers, as a connect string. */
  #addresses(servers: readonly number[] | string): string {
    const { clientPort } = this.#ensemble;
    if (clientPort === undefined) throw new Error('the servers have no client port: ensemble.clientPort is undefined');
    const hosts = typeof servers === 'string' ? [servers] : servers.map((id) => this.#server(id).setup.spec.host);
    return hosts.map((host) => `${host}:${clientPort}`).join(',');
  }

  /** The client with this id; undefined if the id is that of a server. */
  #clientAt(id: number): SimClient | undefined {
    return id < FIRST_CLIENT ? undefined : this.clients[id - FIRST_CLIENT];
  }

  // ---- processes ----

  spawn(program: (program: Program) => unknown): void;
  spawn(id: number, program: (program: Program) => unknown): void;
  spawn(target: number | ((program: Program) => unknown), own?: (program: Program) => unknown): void {
    const isShared = typeof target === 'function';
    const run = (context: Program): void =>
      void this.#scopes.program(this.machine(context.server), () => this.#begin(context, isShared ? target : own!));
    if (isShared) this.#programs.push(run);
    for (const id of isShared ? this.#ids : [target]) this.#present(id).install(run);
  }

  async #begin(context: Program, program: (program: Program) => unknown): Promise<void> {
    const { node, server } = context;
    this.kernel.listener?.spawned();
    let fatal: Error | null = null;
    node.once('fatal', (error) => {
      fatal = error;
    });
    try {
      await program(context);
    } catch (thrown) {
      const error = asError(thrown);
      // In production a supervisor restarts such a process. Here the caller restarts the server.
      if (error === fatal || (error instanceof ZabError && error.code === 'NODE_STOPPED'))
        this.kernel.note(server, 'a program has ended with its node');
      else {
        tell(this.kernel, server, 'process', 'a program throws');
        this.kernel.fail(error);
      }
    }
  }

  crash(id: number, options: { power?: boolean | undefined; remains?: Remains | undefined } = {}): void {
    checkNames(options, ['power', 'remains']);
    const client = this.#clientAt(id);
    if (client !== undefined) return client.crash({ power: options.power });
    const server = this.#server(id);
    if (!server.machine.up) return void this.#present(id);
    const how = options.power ? 'power' : 'process';
    this.network.crashed(server.machine, how);
    server.crash(how, options.remains);
  }

  async stop(id: number, options: { node?: boolean | undefined } = {}): Promise<void> {
    checkNames(options, ['node']);
    const server = this.#server(id);
    if (server.state !== 'down') await this.#end(server, () => server.stop());
    if (!options.node) this.crash(id);
  }

  async shutdown(id: number, options: { timeout?: number | undefined } = {}): Promise<void> {
    checkNames(options, ['timeout']);
    const server = this.#present(id);
    if (server.state !== 'down') {
      tell(this.kernel, id, 'process', 'gets SIGTERM');
      await this.#end(server, () => server.shutdown(options));
    }
    this.crash(id);
  }

  #end({ machine }: SimServer, end: () => Promise<void>): Promise<void> {
    return awaitable({ end }, this.kernel, machine).end();
  }

  restart(id: number, options: { node?: boolean | undefined } = {}): void {
    checkNames(options, ['node']);
    const client = this.#clientAt(id);
    if (client !== undefined) return client.restart();
    const server = this.#present(id);
    if (server.state !== 'down') return;
    if (server.error !== null && !options.node) this.crash(id);
    this.#scopes.boot(server.machine, () => server.start());
  }

  /**
   * Restarts a server with the current membership in its options. An operator must do this for a server that was down
   * while all members that it knew moved.
   */
  guide(id: number, { version, servers }: Members): void {
    const server = this.#server(id);
    if (!(server instanceof StaticMember)) throw new RangeError('the instances of a fleet find the members themselves');
    const isMember = servers.some((member) => member.id === id);
    // An older version than the ensemble's, so that the server adopts the ensemble's.
    server.members = isMember
      ? { servers, configVersion: version }
      : { servers: [...servers, { ...server.setup.spec, role: 'observer' }], configVersion: version.sub(1) };
    this.kernel.note(id, 'gets the current membership from its operator');
    this.crash(id);
    this.restart(id);
  }

  pause(id: number, ms: number): void {
    this.kernel.note(id, `is paused for ${ms} ms`);
    this.machine(id).pause(ms);
  }

  /** How long the longest current pause of a server still lasts, ms. */
  #paused(): number {
    return Math.max(...this.servers.map((id) => this.machine(id).pausedUntil - this.now), 0);
  }

  // ---- network ----

  partition(groupA: readonly number[], groupB: readonly number[], options: PartitionOptions = {}): void {
    checkNames(options, ['oneWay']);
    const [a, b] = [groupA, groupB].map((group) => group.map((id) => (id < FIRST_CLIENT ? id : whoIs(id))).join());
    this.kernel.note(0, `partition: ${a} ${options.oneWay ? '-/->' : '|'} ${b}`);
    this.network.partition(groupA, groupB, options);
  }

  isolate(id: number): void {
    if (this.#servers.has(id)) this.#present(id);
    const all = [...this.servers, ...this.clients.map((client) => client.id)];
    this.partition(
      [id],
      all.filter((other) => other !== id),
    );
  }

  heal(): void {
    this.kernel.note(0, 'the network is healed');
    this.network.heal();
  }

  filterSends(filter: SendFilter | null): void {
    this.#filter = filter;
  }

  /** Like {@link filterSends}, for election messages. */
  filterVotes(filter: VoteFilter | null): void {
    this.#voteFilter = filter;
  }

  // ---- rules ----

  always(rule: string, holds: () => boolean): () => void {
    this.kernel.listener?.ownsRule(rule);
    return this.kernel.afterEvery(() => {
      try {
        if (!isTrue(holds)) this.kernel.fail(new Violation(rule, `does not hold: ${holds.toString()}`));
      } catch (error) {
        this.kernel.fail(new Violation(rule, asError(error).message));
      }
    });
  }

  /** Adds a probe that observes the servers. It can implement any subset of {@link Probe}. */
  addProbe(probe: Partial<Probe>): void {
    this.#probes.add(probe);
  }

  close(): void {
    this.kernel.close();
    this.#scopes.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** A server that has not been deleted. */
  #present(id: number): SimServer {
    const server = this.#server(id);
    if (this.#ids.includes(id)) return server;
    throw new RangeError(`server ${id} has been deleted, as by a deployment; sim.servers is now ${this.servers}`);
  }

  #server(id: number): SimServer {
    const server = this.#servers.get(id);
    if (server === undefined) throw new RangeError(`server ${id} does not exist; the servers are ${this.servers}`);
    return server;
  }
}

/**
 * Creates an ensemble that runs in simulated time. Its servers are down until {@link
 * Simulation.start}.
 */
export function createSimulation(options: SimulationOptions): Simulation {
  return new Simulator(options);
}

/** Refuses a promise, which would always count as true. */
function isTrue(condition: () => unknown): boolean {
  const value = condition();
  if (value instanceof Promise) throw new TypeError('a condition must not be asynchronous');
  return Boolean(value);
}
