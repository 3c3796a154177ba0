import type { EnsembleNode } from '../api/node.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import { DataError, ZabError } from '../model/errors.ts';
import type { LocalNode } from '../node/ensemble-node.ts';
import { randomServerId } from '../node/join.ts';
import type { Service } from '../node/service.ts';
import type { Guided } from '../replica/guidance.ts';
import { isInUse, ReleaseWait } from '../replica/release-wait.ts';
import type { Clock } from '../seams/clock.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { Logger } from '../seams/logger.ts';
import type { Random } from '../seams/random.ts';
import type { Sockets } from '../seams/sockets.ts';
import { abortError } from '../session/calls.ts';
import { silent } from '../session/listeners.ts';
import { asError } from '../util/assert.ts';
import { emitHostWarning } from '../util/host-warning.ts';
import { LogThrottle } from '../util/log-throttle.ts';
import { serversIn, versionOf } from '../zab/ensemble-config.ts';
import type { EnsembleInfo } from './ballots.ts';
import { type BootstrapView, nextRecord, obstacleOf } from './bootstrap.ts';
import { CopyFile, type CopyRecord } from './copy-file.ts';
import { discover } from './discovery.ts';
import { DiscoveryPort } from './discovery-port.ts';
import { Membership } from './membership.ts';
import type { ResolvedFleet, Slot } from './options.ts';
import { Peers, type Round, withGaps } from './peers.ts';
import { voterIds } from './policy.ts';
import { type Address, addressOf, type CopyState, formatAddress, specOf } from './status.ts';
import { Wakeup } from './wakeup.ts';

/** The delay between rounds, in ms: of the copy that proposes, of one without a leader, of the leader, and otherwise. */
const POLL = { proposer: 50, lost: 500, leader: 5000, member: 20_000 };
/** A copy queries at most one address per this many ms on average, unless it proposes. */
const POLL_PER_ADDRESS = 100;
/** How long a start waits for its first round, which can reveal a copy with the same id, in ms. */
const TWIN_WAIT = 1500;
const NO_ROUND: Round = { peers: [], gaps: ['the first queries are in flight'], quietFor: 0 };
/** A start that waits this long logs the reason, in ms. Without a logger it emits a warning after `WARN_AFTER`. */
const LOG_AFTER = 3000;
const WARN_AFTER = 10_000;

/** The options of the replica that the fleet layer determines. */
export interface CopyOptions
  extends Pick<PortableNodeOptions, 'id' | 'servers' | 'configVersion' | 'reconfigEnabled' | 'ensembleId'> {
  readonly listenHost: string;
}

/** What a copy needs from its host. */
export interface CopyHost {
  readonly dataDir: string;
  readonly fs: FileSystem;
  /** The sockets for connections between servers. */
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Logger;
  readonly signal?: AbortSignal;
  readonly listenHost?: string;
  /** The address of the client port, as it is published. */
  readonly client?: Address;
  readonly ensembleId?: string;
  /** How long to wait for the directory and the port, in ms. */
  readonly releaseTimeout: number;
  /** Creates the node, which must close `service` when it stops. */
  create(options: CopyOptions, service: Service): { readonly node: LocalNode; readonly replica: Guided };
}

/** Starts one copy of a fleet, and resolves once it serves as a member. */
export function startCopy(fleet: ResolvedFleet, host: CopyHost): Promise<EnsembleNode> {
  return new Copy(fleet, host).start();
}

/** The life of a copy: it claims its directory and port, founds or finds the ensemble, and then runs a node. */
class Copy {
  readonly #fleet: ResolvedFleet;
  readonly #host: CopyHost;
  readonly #logger: Logger;
  readonly #file: CopyFile;
  readonly #port: DiscoveryPort;
  /** Wake the start and the polling loop. */
  readonly #progress: Wakeup;
  readonly #schedule: Wakeup;
  readonly #throttle = new LogThrottle();
  readonly #startedAt: number;
  #slot!: Slot;
  #record!: CopyRecord;
  #peers!: Peers;
  #round = NO_ROUND;
  #node: LocalNode | null = null;
  #membership: Membership | null = null;
  /** When the node last started or stopped serving as a member, monotonic ms. */
  #changedAt = 0;
  #wasActive = false;
  #closed: Promise<void> | null = null;
  #abortLock: () => void = () => {};

  constructor(fleet: ResolvedFleet, host: CopyHost) {
    const { fs, clock, dataDir, logger = silent } = host;
    this.#fleet = fleet;
    this.#host = host;
    this.#logger = logger;
    this.#file = new CopyFile(fs, clock, dataDir);
    this.#port = new DiscoveryPort({ ...host, login: { username: fleet.name, password: fleet.secret } }, logger);
    this.#progress = new Wakeup(clock);
    this.#schedule = new Wakeup(clock);
    this.#startedAt = clock.now();
  }

  async start(): Promise<EnsembleNode> {
    const { signal } = this.#host;
    const aborted = (): void => {
      this.#abortLock();
      this.#progress.notify();
    };
    signal?.addEventListener('abort', aborted);
    try {
      await this.#claim();
      void this.#poll();
      return await this.#serve(await this.#findEnsemble());
    } catch (error) {
      await this.#node?.stop();
      await this.#close();
      throw signal?.aborted ? abortError(signal, undefined, 'not-done') : error;
    } finally {
      signal?.removeEventListener('abort', aborted);
    }
  }

  /** Waits for something to happen during the start. Throws if the start cannot continue. */
  async #next(): Promise<void> {
    await this.#progress.wait(POLL.lost);
    this.#host.signal?.throwIfAborted();
  }

  // ---- the directory and the port ----

  async #claim(): Promise<void> {
    const { clock, random, sockets, signal, releaseTimeout } = this.#host;
    const { name, defaultPort } = this.#fleet;
    const waiting = (reason: string, abort: () => void): void => {
      this.#abortLock = abort;
      this.#logger('warn', reason);
    };
    const release = new ReleaseWait({ clock, random, logger: this.#logger, releaseTimeout });
    release.begin();
    // If the lock is lost, so is that of the storage, which stops the node.
    await release.repeat(() => this.#file.lock({ waiting, lost: () => {} }), signal);
    this.#record = (await this.#file.read(name)) ?? { name, id: randomServerId(random) };
    this.#slot = await release.repeat(() => this.#listen(), signal);
    this.#peers = new Peers({
      clock,
      port: this.#port,
      slot: this.#slot,
      run: random.below(0x7fffffff),
      state: () => this.#state,
      discover: () => discover(this.#fleet.discover, defaultPort, sockets),
      changed: () => this.#update(),
    });
  }

  async #listen(): Promise<Slot> {
    const errors: ZabError[] = [];
    for (const slot of this.#fleet.slots) {
      try {
        await this.#port.listen({ host: this.#listenHost(slot), port: slot.port });
        return slot;
      } catch (error) {
        errors.push(error as ZabError);
      }
    }
    if (errors.length === 1) throw errors[0];
    const { message, cause } = errors.find(isInUse) ?? errors[0];
    const text = `no entry of discover is a free address of this machine: ${message}`;
    throw new ZabError('PORT_UNAVAILABLE', text, 'not-done', undefined, { cause });
  }

  #listenHost({ host }: Slot): string {
    return this.#host.listenHost ?? host ?? '::';
  }

  // ---- discovery ----

  get #state(): CopyState {
    const { id, promised, accepted, ensemble } = this.#record;
    return { id, promised, accepted, ensemble, client: this.#host.client, ...this.#membership?.state };
  }

  async #poll(): Promise<void> {
    const { clock } = this.#host;
    while (this.#closed === null) {
      // The members might be reachable although discovery fails.
      for (const server of serversIn(this.#state.ensemble?.config ?? '') ?? []) this.#peers.add(addressOf(server));
      this.#round = await this.#peers.round();
      this.#update();
      const endedAt = clock.now();
      const left = (): number => Math.max(endedAt, this.#changedAt) + this.#pollDelay - clock.now();
      while (this.#closed === null && left() > 0) await this.#schedule.wait(left());
    }
  }

  get #pollDelay(): number {
    const { id, ensemble, promised } = this.#record;
    if (ensemble === undefined && promised?.by === id && obstacleOf(this.#view) === null) return POLL.proposer;
    const role = !this.#membership?.isActive ? 'lost' : this.#node?.role === 'leading' ? 'leader' : 'member';
    return Math.max(POLL[role], POLL_PER_ADDRESS * this.#peers.addressCount);
  }

  #update(): void {
    if (this.#closed !== null) return;
    this.#membership?.update();
    const isActive = this.#membership?.isActive === true;
    if (isActive !== this.#wasActive) this.#changedAt = this.#host.clock.now();
    this.#wasActive = isActive;
    this.#progress.notify();
    this.#schedule.notify();
  }

  get #view(): BootstrapView {
    const { client, ensembleId } = this.#host;
    const { ownAddress: address, all: peers } = this.#peers;
    const { voters } = this.#fleet;
    return { record: this.#record, round: this.#round, address, peers, client, voters, ensembleId };
  }

  async #findEnsemble(): Promise<EnsembleInfo> {
    const { clock } = this.#host;
    const deadline = clock.now() + TWIN_WAIT;
    while (this.#round === NO_ROUND && clock.now() < deadline) await this.#next();
    const { twin } = this.#peers;
    if (twin !== undefined) {
      const cause = `the copy at ${formatAddress(twin)} has the same id, so one directory is a copy of the other`;
      throw new DataError('FOREIGN', `${this.#host.dataDir}: ${cause}. Start every new copy with an empty directory`);
    }
    while (this.#record.ensemble === undefined) {
      const record = nextRecord(this.#view, this.#host.random);
      if (record !== this.#record) await this.#store(record);
      else await this.#wait(obstacleOf(this.#view) ?? 'the copies are agreeing on the first members');
    }
    return this.#record.ensemble;
  }

  /** Other copies see a record only once it is durable. */
  async #store(record: CopyRecord): Promise<void> {
    await this.#file.write(record);
    this.#record = record;
    this.#schedule.notify();
  }

  // ---- the node ----

  async #serve(ensemble: EnsembleInfo): Promise<EnsembleNode> {
    const { id, hasServed = false } = this.#record;
    const { clock, client } = this.#host;
    const address = (): Address => this.#peers.ownAddress ?? { host: '127.0.0.1', port: this.#slot.port };
    const changed = (): void => clock.defer(() => this.#update());
    const service: Service = { open: () => {}, changed, close: () => this.#close() };
    const { node, replica } = this.#host.create(this.#optionsOf(ensemble, address()), service);
    const parts = { fleet: this.#fleet, peers: this.#peers, logger: this.#logger, clock, client, address };
    const isNew = !hasServed && voterIds(node.members.servers).includes(id);
    const membership = new Membership({ ...parts, node, replica, ensemble, isNew });
    this.#node = node;
    this.#membership = membership;
    node.shutdownSequence.beforeStop = (signal) => membership.handOver(signal);
    this.#logger('info', `starting as a copy of ensemble ${ensemble.id}`, { server: id });
    // The founders tell the others. If every copy did, the number of messages would be quadratic.
    if (isNew) this.#peers.announce();
    let failure: Error | undefined;
    const fail = (error: unknown): void => {
      failure = asError(error);
      this.#progress.notify();
    };
    node.start().then(() => node.closed.catch(fail), fail);
    for (;;) {
      if (failure !== undefined) throw failure;
      // A forced membership changes the identity.
      const isRecorded = this.#record.hasServed && this.#record.ensemble?.id === membership.ensembleId;
      if (node.serving && !isRecorded)
        await this.#store({ ...this.#record, hasServed: true, ensemble: membership.state.ensemble });
      else if (membership.isActive) return node;
      else await this.#wait(this.#waitReason(node));
    }
  }

  #waitReason({ serving, role, members }: EnsembleNode): string {
    if (serving) return 'the leader has not added this copy yet';
    if (role === 'stopped')
      return 'it is loading its data, or another process has one of its ports, such as the client or admin port';
    const leader = this.#round.peers.find(({ status }) => status.leader !== undefined);
    if (leader !== undefined) return `not yet synchronised with the leader at ${formatAddress(leader.address)}`;
    return withGaps(`no leader among the voters ${voterIds(members.servers).join(', ')}`, this.#round);
  }

  /** A server must be in its own options. A non-member is listed as an observer in version 0, which nobody adopts. */
  #optionsOf({ id: ensembleId, config }: EnsembleInfo, address: Address): CopyOptions {
    const { id } = this.#record;
    const members = serversIn(config) ?? [];
    const common = { id, reconfigEnabled: true, listenHost: this.#listenHost(this.#slot) };
    const identity = { ensembleId: this.#host.ensembleId ?? ensembleId };
    if (members.some((server) => server.id === id))
      return { ...common, ...identity, servers: members, configVersion: versionOf(config) };
    // The entry of a dead member might still have this copy's address. The guidance supplies the real one.
    const own = { ...specOf(id, { ...address, host: 'localhost.' }), role: 'observer' } as const;
    return { ...common, ...identity, servers: [...members, own] };
  }

  #wait(reason: string): Promise<void> {
    this.#reportWait(reason);
    return this.#next();
  }

  #reportWait(reason: string): void {
    const { clock, logger } = this.#host;
    const now = clock.now();
    if (now - this.#startedAt < (logger ? LOG_AFTER : WARN_AFTER)) return;
    if (!this.#throttle.admits(reason.slice(0, 20), now)) return;
    const text = `${this.#fleet.name} is waiting to start: ${reason}`;
    if (logger) logger('warn', text);
    else emitHostWarning(text);
  }

  #close(): Promise<void> {
    this.#closed ??= this.#release();
    return this.#closed;
  }

  async #release(): Promise<void> {
    this.#membership?.stop();
    this.#peers?.stop();
    this.#schedule.notify();
    await this.#port.close();
    await this.#file.unlock().catch((error: unknown) => this.#logger('warn', asError(error).message));
  }
}
