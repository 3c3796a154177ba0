import type { ServerSpec } from '../../api/members.ts';
import { DataError } from '../../base/model/errors.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { memoizeLast } from '../../base/util/memoize-last.ts';
import { isSameData } from '../../base/util/same-data.ts';
import { type Address, formatAddress } from '../../server/membership/instance-address.ts';
import type { Guidance, Place } from '../../server/node/guidance.ts';
import type { ResolvedFleet } from '../../server/options/fleet.ts';
import { configText, serversIn, versionOf } from '../../zab/ensemble-config.ts';
import type { BackupRota } from './backup-rota.ts';
import type { EnsembleInfo } from './ballots.ts';
import { Departure, type DepartureHost } from './departure.ts';
import type { PeerInstance, Peers } from './peers.ts';
import { type InstanceState, specOf } from './status.ts';

export interface MembershipHost extends DepartureHost {
  readonly fleet: ResolvedFleet;
  readonly peers: Pick<Peers, 'all' | 'get' | 'ownAddress' | 'announce' | 'probe' | 'incompatible'>;
  readonly place?: Place;
  readonly backupRota?: BackupRota;
  /** The ensemble that the instance has stored. */
  readonly ensemble: EnsembleInfo;
  /** Whether this instance is one of the first voters and has never served. */
  readonly isNew: boolean;
  readonly client: Address | undefined;
  /** The address of this instance, or a guess while that is unknown. */
  address(): Address;
  /** See {@link InstanceState.isEmpty}. */
  isEmpty?(): boolean;
  /** The shutdown no longer needs a quorum for its own work. */
  drained?(): void;
}

/** The part of an instance that runs alongside the application's node: it connects discovery with the replica. */
export class FleetMembership {
  readonly #host: MembershipHost;
  readonly #throttle = new LogThrottle();
  /** The statuses from other ensembles that have been counted. */
  readonly #refused = new WeakSet<InstanceState>();
  #foreignRefusals = 0;
  #split: string | undefined;
  readonly #startedAt: number;
  #wasLeader = false;
  #isStopped = false;
  #failuresTolerated = 0;
  #guidance: Guidance | undefined;
  readonly #newestConfig = memoizeLast((texts: string[]) =>
    [...new Set(texts)].reduce((a, b) => (isNewer(b, a) ? b : a)),
  );
  #departure: Departure | undefined;
  #warning: string | undefined;
  #isHeldBack = false;
  #isNew: boolean;

  constructor(host: MembershipHost) {
    this.#host = host;
    this.#startedAt = host.clock.now();
    this.#isNew = host.isNew;
    host.backupRota?.attach({
      ...host,
      isAvailable: () => this.isActive && !this.#isLeaving,
      changed: () => this.update(),
    });
    host.replica.verdictChanged = () => host.clock.defer(() => this.update());
    this.update();
  }

  /** Whether the node serves as a member. */
  get isActive(): boolean {
    const { node } = this.#host;
    return node.serving && node.members.servers.some(({ id }) => id === node.id);
  }

  get state(): Omit<InstanceState, 'id'> {
    const { node, ensemble } = this.#host;
    const { version, servers } = node.members;
    const config = version.isZero() ? ensemble.config : configText(servers, version);
    return {
      ensemble: { ...ensemble, id: this.ensembleId, config },
      ...(this.#isLeader && { leader: {} }),
      backups: this.#host.backupRota?.state,
      isLeaving: this.#isLeaving,
      isDraining: this.#departure?.isDraining,
    };
  }

  get #isLeaving(): boolean {
    return this.#departure !== undefined;
  }

  get #isLeader(): boolean {
    const { node } = this.#host;
    return node.serving && node.role === 'leading';
  }

  get ensembleId(): string {
    return this.#host.node.ensembleId ?? this.#host.ensemble.id;
  }

  /** Must be called when the node or a peer has changed. */
  update(): void {
    if (this.#isStopped) return;
    const { node, peers, replica } = this.#host;
    const [isLeader, wasLeader] = [this.#isLeader, this.#wasLeader];
    this.#wasLeader = isLeader;
    this.#host.backupRota?.update();
    this.#isNew &&= !node.serving;
    const before = this.#failuresTolerated;
    this.#failuresTolerated = node.serving ? replica.verdict.failuresTolerated : 0;
    this.#reportConflicts();
    this.#guide();
    if (isLeader && !wasLeader) peers.announce();
    this.#departure?.update();
    const { warning } = replica.verdict;
    if (warning !== undefined && warning !== this.#warning) this.#host.logger('warn', warning, { server: node.id });
    this.#warning = warning;
    if (this.#failuresTolerated !== before) node.emit('failuresTolerated', this.#failuresTolerated);
  }

  /** Keeps this instance unready even if it serves as a member, or ends that. */
  holdBack(isHeldBack: boolean): void {
    if (isHeldBack === this.#isHeldBack) return;
    this.#isHeldBack = isHeldBack;
    this.update();
  }

  /** Reports the shutdown to the leader, which then passes this instance's vote on, if it can. */
  leave(): void {
    const { node } = this.#host;
    this.#departure = new Departure(this.#host);
    this.update();
    // The report travels with the answer to a ping, which a sync causes at once.
    if (node.serving) node.sync().catch(() => {});
  }

  /** After {@link leave}, waits until the fleet no longer needs this instance. */
  handOver(signal: AbortSignal, due: number): Promise<void> {
    const departed = this.#departure!.wait(signal, due);
    this.#host.drained?.();
    return departed;
  }

  /**
   * Tells the store if this shutdown ends the fleet. It must follow the node's end: a leader that waited for the store
   * first would lose its followers meanwhile, and then wait for them to hand over.
   */
  signOff(): Promise<void> | undefined {
    return this.#departure?.endsFleet ? this.#host.backupRota?.fleetStopping?.() : undefined;
  }

  /** The members in the latest configuration that any instance has reported. */
  get latestMembers(): readonly ServerSpec[] {
    const { version, servers } = this.#host.node.members;
    const config = this.#reportedConfig;
    return compareZxid(versionOf(config) ?? ZXID_NONE, version) > 0 ? (serversIn(config) ?? servers) : servers;
  }

  get #reportedConfig(): string {
    const { peers, ensemble } = this.#host;
    const reported = peers.all.flatMap(({ status: { ensemble } }) =>
      ensemble?.id === this.ensembleId ? ensemble.config : [],
    );
    return this.#newestConfig([ensemble.config, ...reported]);
  }

  stop(): void {
    this.#isStopped = true;
  }

  #guide(): void {
    const { fleet, node, replica, peers, client, place } = this.#host;
    const others = peers.all.map(({ status, address }) => specOf(status.id, address));
    const addresses = [specOf(node.id, this.#host.address()), ...others];
    const config = this.#reportedConfig;
    const instances = [
      {
        id: node.id,
        spec: peers.ownAddress && specOf(node.id, peers.ownAddress, client),
        isLeaving: this.#isLeaving,
        place,
      },
      ...peers.all.map(({ status: { id, client, place, isLeaving = false }, address }) => ({
        id,
        spec: specOf(id, address, client),
        isLeaving,
        place,
      })),
    ];
    const { name, secrets, voters, replaceAfter, stableAfter } = fleet;
    const guidance: Guidance = {
      name,
      secrets,
      autopilot: { voters, replaceAfter, stableAfter },
      isNew: this.#isNew,
      isHeldBack: this.#isHeldBack,
      incompatible: peers.incompatible.map(({ status }) => status.id),
      foreignRefusals: this.#foreignRefusals,
      split: this.#split,
      backedUpAt: this.#host.backupRota?.backedUpAt,
      addresses,
      config,
      instances,
    };
    if (isSameData(guidance, this.#guidance)) return;
    this.#guidance = guidance;
    replica.guide(guidance);
  }

  /** Two ensembles do not list each other as members, so only their discovery ports meet. */
  #reportConflicts(): void {
    const { node, peers, fleet, clock, logger } = this.#host;
    // An instance without data is no second ensemble.
    if (node.ensembleId === undefined || this.#host.isEmpty?.()) return;
    // Only statuses received since this node started count. An older one can describe the lost ensemble that this one
    // replaces, which would be mistaken for a second ensemble.
    const foreign = peers.all
      .filter(({ heardAt }) => heardAt >= this.#startedAt)
      .filter(({ status }) => status.ensemble && status.ensemble.id !== this.ensembleId && !status.isEmpty);
    const fresh = foreign.filter(({ status }) => !this.#refused.has(status));
    for (const { status } of fresh) this.#refused.add(status);
    this.#foreignRefusals += fresh.length;
    const text = foreign.length === 0 ? undefined : describeSplit(fleet.name, this.ensembleId, foreign[0]);
    this.#split = text;
    if (text === undefined || fresh.length === 0 || !this.#throttle.admits('foreign', clock.now())) return;
    logger('error', text, { server: node.id });
    node.emit('dataError', new DataError('FOREIGN', text));
  }
}

function describeSplit(name: string, ownId: string, { address, status }: PeerInstance): string {
  const other = `the instance at ${formatAddress(address)} belongs to ensemble ${status.ensemble?.id}`;
  const advice = 'Decide whose data to keep, and only then stop the instances of the other and empty their directories';
  const page = 'docs/operations/recovery.md#a-split';
  return `two ensembles have the name ${name}: ${other}, and this one to ${ownId}. ${advice} (${page})`;
}

const isNewer = (a: string, b: string): boolean =>
  compareZxid(versionOf(a) ?? ZXID_NONE, versionOf(b) ?? ZXID_NONE) > 0;
