import type { ServerSpec } from '../../api/members.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Address } from '../../server/membership/instance-address.ts';
import type { LocalNode } from '../../server/node/ensemble-node.ts';
import type { Place } from '../../server/node/guidance.ts';
import type { ResolvedFleet } from '../../server/options/fleet.ts';
import { serversIn } from '../../zab/ensemble-config.ts';
import { BackupSearch } from './backup-search.ts';
import { type BootstrapView, backupToRestore, hasOtherData, obstacleOf, seemsLost } from './bootstrap.ts';
import type { InstanceClaim } from './claim.ts';
import { Discovery } from './discovery.ts';
import type { InstanceHost } from './instance-host.ts';
import type { InstanceLifecycle } from './instance-states.ts';
import type { FleetMembership } from './membership.ts';
import type { Pace } from './pace.ts';
import { Peers } from './peers.ts';
import { voterIds } from './policy.ts';
import { choosePace } from './poll-role.ts';
import { addressOf, type InstanceState } from './status.ts';

/** How long a member is without a leader before it looks for moved instances, in ms. Most elections are shorter. */
const ELECTION_TIME = 500;

/** What an instance has in every state. */
export interface InstanceParts {
  readonly fleet: ResolvedFleet;
  readonly host: InstanceHost;
  /** Discards its lines if the host has no logger. */
  readonly logger: Logger;
  readonly life: InstanceLifecycle;
}

/** The node of an instance, and the part that connects it with discovery. */
export interface InstanceNode {
  readonly node: LocalNode;
  readonly membership: FleetMembership;
}

/** An instance among the others, from its claim until it closes: it answers with its status, and polls theirs. */
export class Presence {
  readonly peers: Peers;
  readonly place: Place;
  /** Set in the states `joining` and `serving`, and in `abandoning` until the node has stopped. */
  member: InstanceNode | null = null;
  readonly #parts: InstanceParts;
  readonly #claim: InstanceClaim;
  readonly #changed: () => void;
  readonly #discovery: Discovery;
  /** Wakes the polling loop. */
  readonly #schedule: Wakeup;
  readonly #startedAt: number;
  #backups: BackupSearch | undefined;
  /** When the node last stopped serving as a member, monotonic ms. */
  #lostAt = Number.NEGATIVE_INFINITY;
  #wasActive = false;
  #isHostChecked = false;

  /** @param changed called when another instance, the store or the node has changed */
  constructor(parts: InstanceParts, claim: InstanceClaim, changed: () => void) {
    const { fleet, host, logger } = parts;
    const { clock, random } = host;
    const { directory, port, slot, resolver } = claim;
    this.place = { zone: fleet.zone, machine: host.machine };
    this.#parts = parts;
    this.#claim = claim;
    this.#changed = changed;
    this.#schedule = new Wakeup(clock);
    this.#startedAt = clock.now();
    directory.stored = this.#schedule.notify;
    this.#discovery = new Discovery({
      source: fleet.discover,
      port: fleet.defaultPort,
      resolver,
      clock,
      logger: (...line) => this.#isClosed || logger(...line),
      returned: (addresses) => {
        for (const address of addresses) this.peers.add(address);
        void this.#checkHost(addresses);
        this.update();
      },
    });
    this.peers = new Peers({
      clock,
      discovery: this.#discovery,
      port,
      slot,
      run: random.below(0x7fffffff),
      id: directory.record.id,
      ensembleId: () => this.#ensembleId,
      state: () => this.state,
      changed: () => this.update(),
      warn: (text) => host.logger('warn', text),
    });
    void this.#poll();
  }

  /** The search of the store, once {@link searchBackups} has begun it. */
  get backups(): BackupSearch | undefined {
    return this.#backups;
  }

  searchBackups(): void {
    const { backups, clock } = this.#parts.host;
    if (backups !== undefined) this.#backups ??= new BackupSearch(backups, clock, () => this.update());
  }

  /** What the other instances are told. */
  get state(): InstanceState {
    const { host, life } = this.#parts;
    const { directory, rotation } = this.#claim;
    const { id, promised, accepted, ensemble, lost } = directory.record;
    const membership = this.member?.membership;
    const own = {
      id,
      promised: ensemble === undefined ? promised : undefined,
      accepted,
      ensemble,
      lost,
      isEmpty: this.isEmpty || undefined,
      client: host.client,
      place: this.place,
      hostName: host.hostName,
      hosts: membership?.isActive === false ? directory.hostNames.of(voterIds(membership.latestMembers)) : undefined,
      encryption: rotation.state,
    };
    const data = ensemble === undefined && { ...this.#data, marks: this.#marks };
    return { ...own, ...data, ...(life.state === 'verifying' && { isTentative: true }), ...membership?.state };
  }

  get view(): BootstrapView {
    const { fleet, host } = this.#parts;
    const { ownAddress: address, all: peers, round } = this.peers;
    return {
      ...this.#data,
      marks: this.#marks,
      record: this.#claim.directory.record,
      round,
      storeObstacle: this.#backups?.obstacle,
      waitedFor: host.clock.now() - this.#startedAt,
      address,
      peers,
      client: host.client,
      place: this.place,
      voters: fleet.voters,
      ensembleId: host.ensembleId,
    };
  }

  /** Can be outdated while the node synchronises, so only the directory of a stopped node decides. */
  get isEmpty(): boolean {
    return this.#claim.directory.lacksData && !this.member?.node.serving;
  }

  get seemsLost(): boolean {
    return this.isEmpty && seemsLost(this.view, this.state.ensemble!);
  }

  /** Must be called when the node has changed. */
  update(): void {
    if (this.#isClosed) return;
    const isActive = this.member?.membership.isActive === true;
    if (isActive && this.#claim.rotation.isInProgress) this.#followRotation();
    this.#updateHostNames();
    this.member?.membership.update();
    if (this.#wasActive && !isActive) this.#lostAt = this.#parts.host.clock.now();
    this.#wasActive = isActive;
    this.#changed();
    this.#schedule.notify();
  }

  /** Must be called in the state `closed`. */
  stop(): void {
    this.member?.membership.stop();
    this.#backups?.stop();
    this.#schedule.notify();
  }

  get #isClosed(): boolean {
    return this.#parts.life.state === 'closed';
  }

  get #ensembleId(): string | undefined {
    return this.member?.membership.ensembleId ?? this.#claim.directory.record.ensemble?.id;
  }

  /** The data from which this instance could found an ensemble. */
  get #data(): Pick<InstanceState, 'seed' | 'backup'> {
    const { record, seed, content } = this.#claim.directory;
    const { ensemble } = record;
    if (ensemble === undefined && seed !== undefined) return { seed: seed.name };
    const backup = this.#parts.host.backups?.restores ? (this.#backups?.backup ?? null) : undefined;
    // The store comes before a copy of the ensemble's seed, because the ensemble might have taken backups since.
    const hasNoBackup = backup === undefined || backup === '';
    return ensemble !== undefined && content === 'seed' && hasNoBackup ? { seed: ensemble.seed } : { backup };
  }

  get #marks(): InstanceState['marks'] {
    // An instance that has not begun its search has not seen a mark either.
    if (this.#backups === undefined) return this.#parts.host.backups && [];
    const own = this.#claim.directory.record.id;
    return this.#backups.marks?.filter((id) => id === own || this.peers.get(id) !== undefined);
  }

  /**
   * The known members. Includes this instance only before it has a node, because another instance with its id might be
   * at that address.
   */
  get #members(): readonly ServerSpec[] {
    const { id, ensemble } = this.#claim.directory.record;
    const others = this.member?.node.members.servers.filter((server) => server.id !== id);
    return others ?? serversIn(ensemble?.config ?? '') ?? [];
  }

  /** The ms for which a member that has lost its leader still polls like a member. */
  get #graceLeft(): number {
    return Math.max(0, this.#lostAt + ELECTION_TIME - this.#parts.host.clock.now());
  }

  async #poll(): Promise<void> {
    while (!this.#isClosed) {
      // The members might be reachable although discovery fails.
      const members = this.#members;
      // The addresses of lost members must expire, or they would prevent a restore for good.
      if (!(this.seemsLost && hasOtherData(this.view))) for (const server of members) this.peers.add(addressOf(server));
      const pace = this.#paceAmong(members);
      const delays = [this.#discovery.poll(pace.discovery), this.peers.poll(pace)];
      await this.#schedule.wait(Math.min(...delays, this.#graceLeft || Number.POSITIVE_INFINITY));
    }
  }

  #paceAmong(members: readonly ServerSpec[]): Pace {
    const { host, life } = this.#parts;
    const { directory, rotation } = this.#claim;
    return choosePace({
      record: directory.record,
      peers: this.peers,
      members,
      activeNode: this.member?.membership.isActive ? this.member.node : null,
      isInGrace: this.#graceLeft > 0,
      isTentative: life.state === 'verifying',
      isPinned: host.ensembleId !== undefined,
      watchesMembers: rotation.isInProgress,
      canPropose: () => obstacleOf(this.view) === null && backupToRestore(this.view) === undefined,
    });
  }

  #followRotation(): void {
    const statuses = this.#members.map(({ id }) => this.peers.get(id)?.status);
    const isOwn = (status?: InstanceState): boolean => (status?.ensemble?.id ?? this.#ensembleId) === this.#ensembleId;
    this.#claim.rotation.update(statuses.map((status) => (isOwn(status) ? status?.encryption : undefined)));
  }

  readonly #updateHostNames = (): void => {
    if (this.#isClosed) return;
    const peers = this.peers.all.map(({ status }) => status);
    // Only an instance that serves knows who has left.
    const members = this.member?.membership.isActive ? this.#members : undefined;
    this.#claim.directory.learnHosts(peers, members, this.#updateHostNames);
  };

  /**
   * Warns if the option `host` resolves to a loopback address. Debian maps the host name to 127.0.1.1, where no other
   * machine would find this instance.
   */
  async #checkHost(discovered: readonly Address[]): Promise<void> {
    const { host } = this.#claim.slot;
    const remote = discovered.find((address) => !isLoopback(address.host));
    if (host === undefined || remote === undefined || this.#isHostChecked) return;
    this.#isHostChecked = true;
    const own = await this.#claim.resolver.resolve(host);
    if (typeof own === 'string' || !own.every(isLoopback)) return;
    const problem = `option host: ${host} is the loopback address ${own[0]} here, which ${remote.host} cannot reach`;
    this.#parts.host.logger('warn', `${problem}. Omit the option, or set it to an address of this machine's network`);
  }
}
