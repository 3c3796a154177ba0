import type { ServerSpec } from '../../api/members.ts';
import type { EnsembleNode } from '../../api/node.ts';
import { DataError, ZabError } from '../../base/model/errors.ts';
import { asError } from '../../base/util/assert.ts';
import { emitHostWarning } from '../../base/util/host-warning.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import type { Warn } from '../../base/validation/rules.ts';
import { abortError } from '../../client/session/calls.ts';
import { silent } from '../../client/session/listeners.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import type { Plaintext } from '../../io/transport/fleet-sockets.ts';
import type { Clock } from '../../seams/clock.ts';
import type { FileSystem, LockNotes } from '../../seams/file-system.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Random } from '../../seams/random.ts';
import type { Sockets } from '../../seams/sockets.ts';
import { type Address, formatAddress, placeholderHost } from '../../server/membership/instance-address.ts';
import type { LocalNode } from '../../server/node/ensemble-node.ts';
import type { Guided, Place } from '../../server/node/guidance.ts';
import { randomServerId } from '../../server/node/joining/join.ts';
import type { Service } from '../../server/node/service.ts';
import type { ResolvedFleet, Slot } from '../../server/options/fleet.ts';
import type { FoundOptions } from '../../server/options/plan.ts';
import { isInUse, ReleaseWait } from '../../server/replica/release-wait.ts';
import { serversIn, versionOf } from '../../zab/ensemble-config.ts';
import type { BackupRota } from './backup-rota.ts';
import { BackupSearch, type BackupSource } from './backup-search.ts';
import type { EnsembleInfo } from './ballots.ts';
import {
  type BootstrapView,
  backupToRestore,
  ensemblesIn,
  FIRST_VERSION,
  foundingStep,
  foundsEmpty,
  hasOtherData,
  nextRecord,
  obstacleOf,
  seemsLost,
  shouldAbandon,
} from './bootstrap.ts';
import { Discovery } from './discovery.ts';
import { DiscoveryPort } from './discovery-port.ts';
import type { Content } from './empty-directory.ts';
import { Encryption } from './encryption.ts';
import { HostNames } from './host-names.ts';
import { InstanceFile, type InstanceRecord } from './instance-file.ts';
import { abandoned } from './lost-ensemble.ts';
import { Membership } from './membership.ts';
import { leaderlessReason, noDataAdvice } from './outage.ts';
import type { Pace } from './pace.ts';
import { Peers } from './peers.ts';
import { voterIds } from './policy.ts';
import { choosePace } from './poll-role.ts';
import { Resolver } from './resolver.ts';
import type { Seed } from './seed.ts';
import { addressOf, type InstanceState, specOf } from './status.ts';

/*
 * A *fleet* is an ensemble of identical *instances*, which have no configured ids or members and find each other on a
 * discovery port. This file is the life of one instance. `start` takes it through four stages:
 *
 * 1. `#claim` locks the data directory, reads or chooses the server id, and opens the discovery port. From then on
 *    `#poll` queries the other instances in the background.
 * 2. `#claimId` looks for a *twin*: a running instance with the same stored id, as after a directory was copied. The id
 *    is *tentative* until then.
 * 3. `#findEnsemble` finds the ensemble, or founds it by a ballot among the instances (bootstrap.ts). A *seed* is data
 *    to found it from: that of a single server, or a restored backup.
 * 4. `#serve` creates the node, and waits until it serves as a member. The leader decides its role (policy.ts). If
 *    the ensemble is lost before the node has got data, `#abandon` leads back to stage 3 (lost-ensemble.ts).
 *
 * The *record* is what an instance remembers across restarts: its id, its promises in the ballot, and its ensemble.
 * Other instances see a change of the record only once it is durable (`#store`). Otherwise an instance could accept one
 * plan for the first members, crash, and accept another, and the fleet could found two ensembles.
 */

/** How often a start looks again without having been woken, in ms. */
const START_PERIOD = 500;
/** How long a member is without a leader before it looks for moved instances, in ms. Most elections are shorter. */
const ELECTION_TIME = 500;
/** How long a start waits for its first queries, which can reveal an instance with the same id, in ms. */
const TWIN_WAIT = 1500;
/** A start that waits this long logs the reason, in ms. Without a logger it emits a warning after `WARN_AFTER`. */
const LOG_AFTER = 3000;
const WARN_AFTER = 10_000;

const MANUAL_CHANGE =
  'the autopilot of a fleet undoes reconfigure() and leave(): use the option voters, and shutdown()';

/** The options of the replica that the fleet layer determines. */
export interface InstanceOptions extends FoundOptions {
  readonly listenHost: string;
}

/** What an instance needs from its host. */
export interface InstanceHost {
  readonly dataDir: string;
  readonly fs: FileSystem;
  /** The sockets for connections between servers. */
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger?: Logger;
  /** Reports a mistake in the options or in their use. */
  readonly warn: Warn;
  /** See {@link Place.machine}. */
  readonly machine: string;
  /** How the other instances name this one when it is missing. */
  readonly hostName?: string;
  readonly signal?: AbortSignal;
  readonly listenHost?: string;
  /** The address of the client port, as it is published. */
  readonly client?: Address;
  readonly ensembleId?: string;
  /** Set with the option `backups`. It has a rota if this instance takes backups. */
  readonly backups?: BackupSource & { readonly rota?: BackupRota };
  /** How long to wait for the directory and the port, in ms. */
  readonly releaseTimeout: number;
  /** The id for an empty directory, which no other can ever have had. @default a random one */
  newId?(): number;
  /** Creates a node of the form `fleet`, with `service` among its services. */
  create(options: InstanceOptions, service: Service): { readonly node: LocalNode; readonly guided?: Guided };
}

/** Starts one instance of a fleet, and resolves once it serves as a member. */
export function startInstance(fleet: ResolvedFleet, host: InstanceHost): Promise<LocalNode> {
  return new Instance(fleet, host).start();
}

class Instance {
  readonly #fleet: ResolvedFleet;
  readonly #host: InstanceHost;
  readonly #logger: Logger;
  readonly #file: InstanceFile;
  readonly #resolver: Resolver;
  readonly #encryption: Encryption;
  readonly #port: DiscoveryPort;
  /** Wake the start and the polling loop. */
  readonly #progress: Wakeup;
  readonly #schedule: Wakeup;
  readonly #throttle = new LogThrottle();
  readonly #startedAt: number;
  /** When the start began, or found its ensemble. The brief steps after a long search are not worth a warning. */
  #waitingSince: number;
  readonly #place: Place;
  #slot!: Slot;
  /** The record that is durable, and the one that is once all writes have ended. */
  #record!: InstanceRecord;
  #nextRecord!: InstanceRecord;
  #hostNames!: HostNames;
  #isStoringHostNames = false;
  #peers!: Peers;
  #discovery!: Discovery;
  /** Whether another running instance might have the stored id. */
  #isTentative = false;
  /** What the directory held of the ensemble at the last look. */
  #content: Content = 'nothing';
  /** Set while the node stops and the instance continues. */
  #isAbandoning = false;
  /** Until this instance has the data of an ensemble: the data in its directory, or its search for a backup. */
  #seed: Seed | undefined;
  #backups: BackupSearch | undefined;
  #node: LocalNode | null = null;
  #membership: Membership | null = null;
  /** When the node last stopped serving as a member, monotonic ms. */
  #lostAt = Number.NEGATIVE_INFINITY;
  #wasActive = false;
  #isHostChecked = false;
  #closed: Promise<void> | null = null;
  #abortLock: () => void = () => {};

  constructor(fleet: ResolvedFleet, host: InstanceHost) {
    const { fs, clock, dataDir, logger = silent } = host;
    this.#fleet = fleet;
    this.#host = host;
    this.#logger = logger;
    this.#place = { zone: fleet.zone, machine: host.machine };
    this.#file = new InstanceFile(fs, clock, dataDir);
    this.#resolver = new Resolver(host.sockets, clock);
    this.#encryption = new Encryption(fleet, host.sockets, clock, logger);
    const { sockets } = this.#encryption;
    this.#port = new DiscoveryPort({ ...host, sockets, login: fleet }, this.#resolver, logger);
    this.#progress = new Wakeup(clock);
    this.#schedule = new Wakeup(clock);
    this.#startedAt = clock.now();
    this.#waitingSince = this.#startedAt;
  }

  async start(): Promise<LocalNode> {
    const { signal } = this.#host;
    const aborted = (): void => {
      this.#abortLock();
      this.#progress.notify();
    };
    signal?.addEventListener('abort', aborted);
    try {
      await this.#claim();
      void this.#poll();
      if (this.#isTentative) await this.#claimId();
      for (;;) {
        const node = await this.#serve(await this.#findEnsemble());
        if (node !== null) return node;
        await this.#abandon();
      }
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
    await this.#progress.wait(START_PERIOD);
    this.#host.signal?.throwIfAborted();
  }

  // ---- the directory and the port ----

  async #claim(): Promise<void> {
    const { clock, random, signal, releaseTimeout } = this.#host;
    const { name, defaultPort } = this.#fleet;
    const release = new ReleaseWait({ clock, random, logger: this.#logger, releaseTimeout });
    release.begin();
    await release.repeat(() => this.#file.lock(this.#lockNotes), signal);
    const stored = await this.#file.read(name);
    // Treating data as empty would discard it, or let this instance found an ensemble although it has a history.
    if (stored?.ensemble === undefined)
      this.#seed = await release.repeat(() => this.#file.seed(this.#lockNotes), signal);
    else this.#content = await this.#file.content(stored);
    const seededId = this.#seed?.serverId;
    const record = stored ?? { name, id: seededId ?? this.#host.newId?.() ?? randomServerId(random) };
    // A single server can have run in the directory since an earlier attempt to start.
    this.#record = (seededId ?? record.id) === record.id ? record : { name, id: seededId as number };
    this.#nextRecord = this.#record;
    this.#hostNames = new HostNames(stored?.hosts);
    this.#isTentative = stored !== undefined || seededId !== undefined;
    this.#encryption.begin(stored);
    const isUnsealed = stored?.isSealed && !this.#encryption.isSealed;
    if (stored !== undefined && (isUnsealed || stored.isRehearsal !== this.#isRehearsal)) await this.#store(stored);
    this.#slot = await release.repeat(() => this.#listen(), signal);
    this.#discovery = new Discovery({
      source: this.#fleet.discover,
      port: defaultPort,
      resolver: this.#resolver,
      clock,
      logger: (...line) => this.#closed ?? this.#logger(...line),
      returned: (addresses) => {
        for (const address of addresses) this.#peers.add(address);
        void this.#checkHost(addresses);
        this.#update();
      },
    });
    this.#peers = new Peers({
      clock,
      discovery: this.#discovery,
      port: this.#port,
      slot: this.#slot,
      run: random.below(0x7fffffff),
      id: this.#record.id,
      ensembleId: () => this.#ensembleId,
      state: () => this.#state,
      changed: () => this.#update(),
    });
  }

  readonly #lockNotes: LockNotes = {
    waiting: (reason, abort) => {
      this.#abortLock = abort;
      this.#logger('warn', reason);
    },
    // If the lock is lost, so is that of the storage, which stops the node.
    lost: () => {},
  };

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

  /**
   * Warns if the option `host` resolves to a loopback address. Debian maps the host name to 127.0.1.1, where no other
   * machine would find this instance.
   */
  async #checkHost(discovered: readonly Address[]): Promise<void> {
    const { host } = this.#slot;
    const remote = discovered.find((address) => !isLoopback(address.host));
    if (host === undefined || remote === undefined || this.#isHostChecked) return;
    this.#isHostChecked = true;
    const own = await this.#resolver.resolve(host);
    if (typeof own === 'string' || !own.every(isLoopback)) return;
    const problem = `option host: ${host} is the loopback address ${own[0]} here, which ${remote.host} cannot reach`;
    this.#host.warn(`${problem}. Omit the option, or set it to an address of this machine's network`);
  }

  #listenHost({ host }: Slot): string {
    return this.#host.listenHost ?? host ?? '::';
  }

  // ---- discovery ----

  get #ensembleId(): string | undefined {
    return this.#membership?.ensembleId ?? this.#record.ensemble?.id;
  }

  get #state(): InstanceState {
    const { id, promised, accepted, ensemble, lost } = this.#record;
    const membership = this.#membership;
    const own = {
      id,
      promised: ensemble === undefined ? promised : undefined,
      accepted,
      ensemble,
      lost,
      isEmpty: this.#isEmpty || undefined,
      client: this.#host.client,
      place: this.#place,
      hostName: this.#host.hostName,
      hosts: membership?.isActive === false ? this.#hostNames.of(voterIds(membership.latestMembers)) : undefined,
      encryption: this.#encryption.state,
    };
    const data = ensemble === undefined && this.#data;
    return { ...own, ...data, ...(this.#isTentative && { isTentative: true }), ...membership?.state };
  }

  get #data(): Pick<InstanceState, 'seed' | 'backup'> {
    const { ensemble } = this.#record;
    if (ensemble === undefined && this.#seed !== undefined) return { seed: this.#seed.name };
    const backup = this.#host.backups?.restores ? (this.#backups?.newest ?? null) : undefined;
    // The store comes before a copy of the ensemble's seed, because the ensemble might have taken backups since.
    const hasNoBackup = backup === undefined || backup === '';
    return ensemble !== undefined && this.#content === 'seed' && hasNoBackup ? { seed: ensemble.seed } : { backup };
  }

  async #poll(): Promise<void> {
    while (this.#closed === null) {
      // The members might be reachable although discovery fails.
      const members = this.#members;
      // The addresses of lost members must expire, or they would prevent a restore for good.
      if (!(this.#seemsLost && hasOtherData(this.#view)))
        for (const server of members) this.#peers.add(addressOf(server));
      const pace = this.#paceAmong(members);
      const delays = [this.#discovery.poll(pace.discovery), this.#peers.poll(pace)];
      await this.#schedule.wait(Math.min(...delays, this.#graceLeft || Number.POSITIVE_INFINITY));
    }
  }

  /**
   * The known members. Includes this instance only before it has a node, because another instance with its id might be
   * at that address.
   */
  get #members(): readonly ServerSpec[] {
    const { id, ensemble } = this.#record;
    const others = this.#node?.members.servers.filter((server) => server.id !== id);
    return others ?? serversIn(ensemble?.config ?? '') ?? [];
  }

  /** The ms for which a member that has lost its leader still polls like a member. */
  get #graceLeft(): number {
    return Math.max(0, this.#lostAt + ELECTION_TIME - this.#host.clock.now());
  }

  #paceAmong(members: readonly ServerSpec[]): Pace {
    return choosePace({
      record: this.#record,
      peers: this.#peers,
      members,
      activeNode: this.#membership?.isActive ? this.#node : null,
      isInGrace: this.#graceLeft > 0,
      isTentative: this.#isTentative,
      isPinned: this.#host.ensembleId !== undefined,
      watchesMembers: this.#encryption.watchesMembers,
      canPropose: () => obstacleOf(this.#view) === null && backupToRestore(this.#view) === undefined,
    });
  }

  #update(): void {
    if (this.#closed !== null) return;
    const isActive = this.#membership?.isActive === true;
    this.#updateEncryption(isActive);
    this.#updateHostNames();
    this.#membership?.update();
    if (this.#wasActive && !isActive) this.#lostAt = this.#host.clock.now();
    this.#wasActive = isActive;
    this.#progress.notify();
    this.#schedule.notify();
  }

  #updateEncryption(isActive: boolean): void {
    const encryption = this.#encryption;
    const wasSealed = encryption.isSealed;
    const members = this.#members.map(({ id }) => id).filter((id) => id !== this.#record.id);
    encryption.update({ ensembleId: this.#ensembleId, members, peers: this.#peers.all, isActive });
    if (wasSealed || !encryption.isSealed) return;
    this.#store(this.#nextRecord).then(
      () => this.#logger('info', 'every member encrypts, so plaintext is refused from now on'),
      (error) => this.#logger('warn', `cannot record that plaintext is refused: ${asError(error).message}`),
    );
  }

  /** Has at most one write in progress, so that a hung disk does not collect them. */
  #updateHostNames(): void {
    if (this.#isStoringHostNames || this.#closed !== null) return;
    const peers = this.#peers.all.map(({ status }) => status);
    // Only an instance that serves knows who has left.
    if (this.#membership?.isActive) this.#hostNames.retain(this.#members, peers);
    // The names that a first start learns are written together with `hasServed`.
    if (!this.#hostNames.learn(peers) || !this.#nextRecord.hasServed) return;
    this.#isStoringHostNames = true;
    void this.#store(this.#nextRecord)
      .catch((error) => this.#logger('warn', `cannot record the hosts of the instances: ${asError(error).message}`))
      .then(() => {
        this.#isStoringHostNames = false;
        this.#updateHostNames();
      });
  }

  get #view(): BootstrapView {
    const { client, ensembleId } = this.#host;
    const { ownAddress: address, all: peers, round } = this.#peers;
    const { voters } = this.#fleet;
    const waitedFor = this.#host.clock.now() - this.#startedAt;
    return {
      ...this.#data,
      record: this.#record,
      round,
      storeObstacle: this.#backups?.obstacle,
      waitedFor,
      address,
      peers,
      client,
      place: this.#place,
      voters,
      ensembleId,
    };
  }

  /** Throws if another running instance has the stored id. Otherwise lets the others associate it with this address. */
  async #claimId(): Promise<void> {
    const { clock } = this.#host;
    const deadline = clock.now() + TWIN_WAIT;
    // While a copy waits, a restart of its original would be refused too.
    while (this.#peers.twin === undefined && !this.#peers.hasTriedAll && clock.now() < deadline) await this.#next();
    const { twin } = this.#peers;
    if (twin !== undefined) throw this.#twinError(twin);
    this.#isTentative = false;
    this.#peers.announce();
  }

  #twinError(twin: Address): DataError {
    const reason = this.#seed ? 'both have the data of a single server' : 'one directory is a copy of the other';
    const cause = `the instance at ${formatAddress(twin)} has the same id, so ${reason}`;
    return new DataError(
      'FOREIGN',
      `${this.#host.dataDir}: ${cause}. Start every new instance with an empty directory`,
    );
  }

  #searchBackups(): void {
    const { backups, clock } = this.#host;
    if (backups !== undefined) this.#backups ??= new BackupSearch(backups, clock, () => this.#update());
  }

  async #findEnsemble(): Promise<EnsembleInfo> {
    const { random, signal } = this.#host;
    if (this.#record.ensemble === undefined) this.#searchBackups();
    while (this.#record.ensemble === undefined) {
      const view = this.#view;
      if (this.#seed !== undefined && this.#peers.twin !== undefined) throw this.#twinError(this.#peers.twin);
      const needsBackup = backupToRestore(view) !== undefined;
      const record = needsBackup ? this.#record : nextRecord(view, random);
      if (foundsEmpty(this.#record, record)) this.#backups?.foundedEmpty();
      if (record !== this.#record) await this.#store(record);
      else if (!needsBackup || !(await this.#backups!.restore(signal, () => ensemblesIn(this.#view).length === 0)))
        await this.#wait(this.#backups?.failure ?? obstacleOf(view) ?? foundingStep(view));
      if (record.ensemble !== undefined) this.#waitingSince = this.#host.clock.now();
      // A restore that has failed at its end has left the data too.
      if (needsBackup) this.#seed = await this.#file.seed(this.#lockNotes);
    }
    const { ensemble } = this.#record;
    if (this.#isSeeding) await this.#file.adoptSeed(ensemble.id, this.#lockNotes);
    if (this.#isSeeding && this.#seed?.zxid !== undefined) this.#backups?.foundedFrom(this.#seed.zxid);
    await this.#file.unlockSeed();
    if (this.#isEmpty) this.#searchBackups();
    this.#update();
    return ensemble;
  }

  /** Whether the data of this instance founds the ensemble, and it has not served yet. */
  get #isSeeding(): boolean {
    const { id, ensemble, hasServed } = this.#record;
    return (
      !hasServed &&
      ensemble?.seed !== undefined &&
      versionOf(ensemble.config)?.equals(FIRST_VERSION) === true &&
      serversIn(ensemble.config)?.[0].id === id
    );
  }

  get #isRehearsal(): true | undefined {
    const { backups } = this.#host;
    return (backups !== undefined && backups.rota === undefined) || undefined;
  }

  /** Writes the record, and then makes it the one that other instances see. */
  async #store(changed: InstanceRecord): Promise<void> {
    const record = {
      forgotten: this.#nextRecord.forgotten,
      ...changed,
      isRehearsal: this.#isRehearsal,
      isSealed: this.#encryption.isSealed || undefined,
      hosts: this.#hostNames.all,
    };
    this.#nextRecord = record;
    await this.#file.write(record);
    this.#record = record;
    this.#schedule.notify();
  }

  // ---- the node ----

  /** Resolves to null if the ensemble is to be abandoned. */
  async #serve(ensemble: EnsembleInfo): Promise<LocalNode | null> {
    const { id, hasServed = false } = this.#record;
    const { clock, client } = this.#host;
    const address = (): Address => this.#peers.ownAddress ?? { host: '127.0.0.1', port: this.#slot.port };
    const { node, guided } = this.#host.create(this.#optionsOf(ensemble, address()), this.#service());
    const parts = { fleet: this.#fleet, peers: this.#peers, logger: this.#logger, clock, client, address };
    const isNew =
      !hasServed && !this.#record.forgotten?.includes(ensemble.id) && voterIds(node.members.servers).includes(id);
    const plaintext = (): Plaintext => this.#encryption.plaintext;
    const membership = new Membership({
      ...parts,
      alarm: node.alarms!.raise,
      isEmpty: () => this.#isEmpty,
      place: this.#place,
      backupRota: this.#host.backups?.rota,
      plaintext,
      node,
      replica: guided!,
      ensemble,
      isNew,
    });
    this.#node = node;
    this.#membership = membership;
    this.#logger('info', `starting as an instance of ensemble ${ensemble.id}`, { server: id });
    // The founders tell the others. If every instance did, the number of messages would be quadratic.
    if (isNew) this.#peers.announce();
    let failure: Error | undefined;
    const fail = (error: unknown): void => {
      failure = asError(error);
      this.#progress.notify();
    };
    node.start().then(() => node.closed.catch(fail), fail);
    for (;;) {
      if (failure !== undefined) throw failure;
      if (node.serving) this.#backups?.stop();
      // A forced membership changes the identity.
      const isRecorded = this.#record.hasServed && this.#record.ensemble?.id === membership.ensembleId;
      // A mismatch of encryption holds back the start even if the node serves, so that a rollout stops here.
      const mismatch = this.#encryption.mismatchWith(this.#peers.round.peers);
      // The first writes of an instance that has founded the ensemble from its data would be on one disk.
      const isAlone =
        ensemble.seed !== undefined && this.#fleet.voters > 1 && node.members.version.equals(FIRST_VERSION);
      const hindrance = mismatch ?? (isAlone && node.serving ? 'no other voter has its data yet' : undefined);
      membership.holdBack(hindrance !== undefined);
      if (node.serving && !isRecorded)
        await this.#store({ ...this.#record, hasServed: true, ensemble: membership.state.ensemble });
      else if (membership.isActive && hindrance === undefined) return node;
      else if (this.#seemsLost && (await this.#mustAbandon(node))) return null;
      else await this.#wait(hindrance ?? this.#waitReason(node));
    }
  }

  /** Can be outdated while the node synchronises, so only the directory of a stopped node decides. */
  get #isEmpty(): boolean {
    const { ensemble, hasServed } = this.#record;
    return ensemble !== undefined && !hasServed && this.#content !== 'data' && !this.#node?.serving && !this.#isSeeding;
  }

  get #seemsLost(): boolean {
    return this.#isEmpty && seemsLost(this.#view, this.#state.ensemble!);
  }

  async #mustAbandon(node: LocalNode): Promise<boolean> {
    if (node.role !== 'looking') return false;
    const content = await this.#file.content(this.#record);
    // A replica that runs and has written nothing here has another storage, which might have data.
    this.#content = content === 'nothing' ? 'data' : content;
    return this.#isEmpty && shouldAbandon(this.#view, this.#state.ensemble!);
  }

  /** Stops the node, and gives up its ensemble unless data has arrived in the meantime. */
  async #abandon(): Promise<void> {
    const { id } = this.#record.ensemble!;
    const keepsSeed = this.#content === 'seed' && !this.#data.backup;
    this.#isAbandoning = true;
    this.#membership!.stop();
    await this.#node!.stop();
    this.#isAbandoning = false;
    this.#node = null;
    this.#membership = null;
    this.#content = await this.#file.content(this.#record);
    if (this.#content === 'data') return;
    if (this.#content === 'promise')
      await this.#store({ ...this.#record, forgotten: [...(this.#record.forgotten ?? []), id] });
    await this.#file.clearReplica(keepsSeed);
    this.#seed = await this.#file.seed(this.#lockNotes);
    await this.#store(abandoned(this.#record, id));
    this.#logger('warn', `no instance has the data of ensemble ${id}, so this one, which never got it, has left it`);
  }

  /** How the node calls this instance. */
  #service(): Service {
    return {
      open: () => {},
      changed: () => this.#host.clock.defer(() => this.#update()),
      reconfiguring: () => this.#host.warn(MANUAL_CHANGE),
      explainOutage: () => `Cause: ${this.#waitReason(this.#node!)}`,
      shutdownBegun: () => this.#membership?.leave(),
      beforeStop: (signal) => this.#membership?.handOver(signal),
      close: () => (this.#isAbandoning ? Promise.resolve() : this.#close()),
    };
  }

  #waitReason({ serving, role }: EnsembleNode): string {
    if (serving) return 'the leader has not added this instance yet';
    if (role === 'stopped')
      return 'it is loading its data, or another process has one of its ports, such as the client or admin port';
    const { round } = this.#peers;
    const leader = round.peers.find(({ status }) => status.leader !== undefined);
    if (leader !== undefined) return `not yet synchronised with the leader at ${formatAddress(leader.address)}`;
    const advice = this.#seemsLost ? (this.#backups?.failure ?? noDataAdvice(this.#view)) : undefined;
    return leaderlessReason(this.#state, this.#membership!.latestMembers, round, advice);
  }

  /** A server must be in its own options. A non-member is listed as an observer in version 0, which nobody adopts. */
  #optionsOf({ id: ensembleId, config }: EnsembleInfo, address: Address): InstanceOptions {
    const { id } = this.#record;
    const members = serversIn(config) ?? [];
    const common = { id, reconfigEnabled: true, listenHost: this.#listenHost(this.#slot) };
    const identity = { ensembleId: this.#host.ensembleId ?? ensembleId };
    if (members.some((server) => server.id === id))
      return { ...common, ...identity, servers: members, configVersion: versionOf(config) };
    // The entry of a dead member might still have this instance's address. The guidance supplies the real one.
    const own = { ...specOf(id, { ...address, host: placeholderHost(members) }), role: 'observer' } as const;
    return { ...common, ...identity, servers: [...members, own] };
  }

  #wait(reason: string): Promise<void> {
    this.#reportWait(reason);
    return this.#next();
  }

  #reportWait(reason: string): void {
    const { clock, logger } = this.#host;
    const now = clock.now();
    if (now - this.#waitingSince < (logger ? LOG_AFTER : WARN_AFTER)) return;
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
    this.#backups?.stop();
    this.#resolver.stop();
    this.#schedule.notify();
    await this.#port.close();
    await this.#file.unlock().catch((error: unknown) => this.#logger('warn', asError(error).message));
  }
}
