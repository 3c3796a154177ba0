import type { Clock } from '../../seams/clock.ts';
import { type Address, formatAddress } from '../../server/membership/instance-address.ts';
import type { Slot } from '../../server/options/fleet.ts';
import type { Discovery } from './discovery.ts';
import type { DiscoveryPort } from './discovery-port.ts';
import { chooseHost } from './own-address.ts';
import type { Pace } from './pace.ts';
import { incompatibilityOf, PROTOCOL } from './protocol.ts';
import { QueryLane } from './query-lane.ts';
import { type InstanceState, type InstanceStatus, MAX_INSTANCES } from './status.ts';

/** An address is forgotten when it has been neither discovered nor reached for this long, in ms. */
const RETENTION = 30_000;
/**
 * Added to the age of a reported address, in ms, so that instances cannot keep it alive by repeating it to each other.
 */
const HOP_AGE = 1000;
/** A query that fails after this many ms has met dropped packets rather than a closed port. */
const SILENCE = 1000;
/** Up to this many addresses are always queried at once. */
const FEW_ADDRESSES = 8;
/** The size of a group of gradual first queries, and how long one that hangs delays the next group, in ms. */
const GROUP_SIZE = 4;
const GROUP_WAIT = 500;
/** Beyond this many addresses, queries that nothing waits for go through lanes. */
const MANY_ADDRESSES = 16;
/** How often the proposer of such a fleet queries a responsive address while another is silent, in ms. */
const STALLED_PERIOD = 20_000;
const MAX_LOGGED_GAPS = 5;

/** Another instance, as it last described itself. */
export interface PeerInstance {
  readonly status: InstanceStatus;
  readonly address: Address;
  /** Monotonic ms. */
  readonly heardAt: number;
}

/** An instance whose release cannot run beside this one. */
export interface IncompatibleInstance extends PeerInstance {
  /** Names the instance, and says how to upgrade. */
  readonly problem: string;
}

/** The result of the last query of every known address. */
export interface QueryRound {
  /** The other instances that have responded. */
  readonly peers: readonly PeerInstance[];
  /** What the round might have missed: discovery failures, and addresses without a response. */
  readonly gaps: readonly string[];
  /** How long no new address had appeared when its oldest query began, in ms. Negative if one has appeared since. */
  readonly quietFor: number;
  /** The state of each other address in the last answer of `discover`; undefined while there is no such answer. */
  readonly listed: readonly (InstanceStatus | 'pending' | 'silent')[] | undefined;
}

/** Appends the first gaps of a round to a line of the log, and then what the user can do. */
export function withGaps(text: string, { gaps }: QueryRound, advice?: string): string {
  const more = gaps.length > MAX_LOGGED_GAPS ? [`and ${gaps.length - MAX_LOGGED_GAPS} more`] : [];
  const line = [text, ...gaps.slice(0, MAX_LOGGED_GAPS), ...more].join('; ');
  return advice === undefined ? line : `${line}. ${advice}`;
}

export interface PeersHost {
  readonly clock: Clock;
  readonly port: DiscoveryPort;
  readonly discovery: Discovery;
  readonly slot: Slot;
  readonly run: number;
  readonly id: number;
  ensembleId(): string | undefined;
  state(): InstanceState;
  /** A status has arrived, or a query has failed. */
  changed(): void;
  /** Called once for each process that is refused for its release. */
  warn(text: string): void;
}

/** An address that is queried. Times are monotonic ms. */
interface Entry {
  readonly address: Address;
  /** When the address was last discovered or reached. */
  seenAt: number;
  isInFlight: boolean;
  /** The last query that has ended. A string is the cause of a failure. */
  last?: {
    readonly result: InstanceStatus | string;
    readonly startedAt: number;
    readonly endedAt: number;
  };
  /** When an ordinary query was last omitted. The schedule continues, so that they are not all due together later. */
  skippedAt?: number;
  /** The number of announcements when it was last sent this instance's status. */
  informedOf: number;
}

/**
 * Finds the other instances and this instance's own address, by discovery and by asking each instance whom it knows.
 * Each address has its own schedule, so one that hangs does not keep delaying those that respond.
 */
export class Peers {
  /** The address of another running instance with the id of this one. */
  twin: Address | undefined;
  readonly #host: PeersHost;
  readonly #entries = new Map<string, Entry>();
  readonly #peers = new Map<number, PeerInstance>();
  readonly #incompatible = new Map<number, IncompatibleInstance>();
  readonly #lanes: Readonly<Record<'silent' | 'responsive', QueryLane>>;
  #ownHost: string | undefined;
  /** Whether `#ownHost` was chosen with a result from every known address. */
  #isLocated = false;
  #seq = 0;
  #announcements = 0;
  #addedAt: number;
  #nextGroupAt = Number.NEGATIVE_INFINITY;

  constructor(host: PeersHost) {
    this.#host = host;
    this.#lanes = { silent: new QueryLane(host.clock), responsive: new QueryLane(host.clock) };
    this.#ownHost = host.slot.host;
    this.#addedAt = host.clock.now();
    host.port.responder = (request, source) => {
      const refusal = this.#screen(request, source);
      // The source is no substitute for `host`: it might be a proxy, or an address at which the instance does not
      // listen.
      if (refusal === undefined) this.#received(request, request.host);
      host.changed();
      return refusal === undefined ? { ...this.#status(), source } : undefined;
    };
  }

  /** Undefined until an instance has responded, unless the options name it. */
  get ownAddress(): Address | undefined {
    return this.#ownHost === undefined ? undefined : { host: this.#ownHost, port: this.#host.slot.port };
  }

  get all(): readonly PeerInstance[] {
    return [...this.#peers.values()];
  }

  /** The instances that are refused for their release. They are no peers, and their addresses count as gaps. */
  get incompatible(): readonly IncompatibleInstance[] {
    return [...this.#incompatible.values()];
  }

  /** The known instances whose last query has timed out. They might only be slow. */
  get silent(): readonly PeerInstance[] {
    return this.all.filter(({ address }) => isSilent(this.#entries.get(formatAddress(address))));
  }

  get addressCount(): number {
    return this.#entries.size;
  }

  /** Whether `discover` has returned, and every known address has been tried. */
  get hasTriedAll(): boolean {
    return this.#host.discovery.hasReturned && this.#entries.values().every(({ last }) => last !== undefined);
  }

  get round(): QueryRound {
    const { clock, discovery, run } = this.#host;
    const peers = new Map<number, PeerInstance>();
    const gaps = [...discovery.failures];
    let startedAt = clock.now();
    for (const { address, last } of this.#entries.values()) {
      startedAt = Math.min(startedAt, last?.startedAt ?? Number.NEGATIVE_INFINITY);
      const { result, endedAt = 0 } = last ?? {};
      if (typeof result === 'string') gaps.push(`${formatAddress(address)} does not respond: ${result}`);
      else if (result !== undefined && result.run !== run) peers.set(result.id, peerOf(result, address.host, endedAt));
    }
    const listed = discovery.addresses?.flatMap((address) => this.#stateAt(address) ?? []);
    return { peers: [...peers.values()], gaps, quietFor: startedAt - this.#addedAt, listed };
  }

  get(id: number | undefined): PeerInstance | undefined {
    return id === undefined ? undefined : this.#peers.get(id);
  }

  /** Has an address queried from now on. */
  add(address: Address, age = 0): void {
    const now = this.#host.clock.now();
    const key = formatAddress(address);
    const entry = this.#entries.get(key);
    if (entry !== undefined) entry.seenAt = Math.max(entry.seenAt, now - age);
    else if (age < RETENTION && this.#entries.size < MAX_INSTANCES) {
      const { host, port } = address;
      const informedOf = this.#announcements;
      this.#entries.set(key, { address: { host, port }, seenAt: now - age, isInFlight: false, informedOf });
      this.#addedAt = now;
    }
  }

  /** Sends this instance's status to the known instances, without waiting for them. {@link poll} repeats what fails. */
  announce(): void {
    this.#announcements++;
    for (const { address } of this.#peers.values()) {
      const entry = this.#entries.get(formatAddress(address));
      if (entry?.isInFlight === false) void this.#refresh(entry);
    }
  }

  /** Exchanges the status with an address. A process that is `silent` might only be paused, or cut off. */
  async probe(address: Address): Promise<InstanceStatus | 'silent' | 'absent'> {
    const { clock } = this.#host;
    const startedAt = clock.now();
    const result = await this.#exchange(address);
    this.#host.changed();
    if (typeof result !== 'string') return this.#isForeign(result) ? 'absent' : result;
    return clock.now() - startedAt >= SILENCE ? 'silent' : 'absent';
  }

  /** Starts the queries that are due. Returns the ms until the next one, unless something changes before. */
  poll(pace: Pace): number {
    this.#forgetOld();
    const now = this.#host.clock.now();
    const awaited = new Set(pace.awaited.map(formatAddress));
    const exempt = new Set(pace.exempt.map(formatAddress));
    const members = new Set(pace.members.map(formatAddress));
    const instances = new Set(this.all.map(({ address }) => formatAddress(address)));
    let delay = Math.min(pace.ordinary, this.#makeFirstQueries(pace));
    const isStalled = this.#isStalled(pace);
    const heads = new Map<QueryLane, Entry>();
    for (const [key, entry] of this.#entries) {
      const { last, skippedAt } = entry;
      if (entry.isInFlight || (last === undefined && skippedAt === undefined)) continue;
      const hasFailed = typeof last?.result === 'string';
      // Two instances that restart together see each other as tentative, so neither is a peer of the other yet.
      const isInstance = instances.has(key) || (typeof last?.result === 'object' && last.result.isTentative === true);
      const isOwed = isInstance && entry.informedOf < this.#announcements;
      const isUrgent = isOwed || awaited.has(key) || (isSilent(entry) && pace.isLost);
      const startedAt = startOf(entry);
      const period = isStalled && typeof last?.result === 'object' ? STALLED_PERIOD : pace.ordinary;
      const dueAt = isUrgent ? startedAt + pace.urgent : Math.max(startedAt, skippedAt ?? startedAt) + period;
      const left = isOwed && !hasFailed ? 0 : dueAt - now;
      const mightBeMovedVoter = members.size > 0 && !members.has(key) && !isInstance;
      const lane = awaited.has(key) || mightBeMovedVoter ? undefined : this.#laneOf(entry, pace);
      if (left > 0) delay = Math.min(delay, left);
      else if (!isUrgent && exempt.has(key)) entry.skippedAt = now;
      else if (lane === undefined) void this.#refresh(entry);
      else if (startedAt <= startOf(heads.get(lane) ?? entry)) heads.set(lane, entry);
    }
    for (const [lane, entry] of heads) {
      const { wait } = lane;
      if (wait > 0) delay = Math.min(delay, wait);
      else void this.#refresh(entry, lane);
    }
    return delay;
  }

  /**
   * A founding needs the last query of every address to have succeeded. If the proposer of an overloaded fleet kept
   * repeating them all, one of them would always time out.
   */
  #isStalled({ needsAll }: Pace): boolean {
    return needsAll && this.#entries.size > MANY_ADDRESSES && this.#entries.values().some(isSilent);
  }

  /** An overloaded instance is silent too. If every instance retried every other, that would sustain the overload. */
  #laneOf(entry: Entry, { needsAll, isLost }: Pace): QueryLane | undefined {
    if (needsAll || this.#entries.size <= MANY_ADDRESSES) return undefined;
    if (isSilent(entry)) return this.#lanes.silent;
    return isLost ? this.#lanes.responsive : undefined;
  }

  /** Returns the ms until more of them can be made. */
  #makeFirstQueries({ first }: Pace): number {
    const { clock, slot, run, id } = this.#host;
    const now = clock.now();
    const entries = [...this.#entries.values()];
    const untried = entries.filter(({ last, isInFlight }) => last === undefined && !isInFlight);
    if (first === 'now' || first === 'new' || entries.length <= FEW_ADDRESSES) {
      for (const entry of untried) if (first !== 'new' || entry.skippedAt === undefined) void this.#refresh(entry);
      return Number.POSITIVE_INFINITY;
    }
    // The best evidence of its own address is that it reaches itself there.
    const isLocated =
      slot.host !== undefined ||
      entries.some(({ last }) => typeof last?.result === 'object' && last.result.run === run);
    if (first === 'later' && isLocated) {
      for (const entry of untried) entry.skippedAt ??= now;
      return Number.POSITIVE_INFINITY;
    }
    const own = untried.find(({ address }) => address.host === this.#ownHost && address.port === slot.port);
    if (own !== undefined && !isLocated) void this.#refresh(untried.splice(untried.indexOf(own), 1)[0]);
    if (entries.some(({ last, isInFlight }) => last === undefined && isInFlight) && now < this.#nextGroupAt)
      return this.#nextGroupAt - now;
    this.#nextGroupAt = now + GROUP_WAIT;
    // Each instance begins elsewhere in the list.
    for (let i = 0; i < Math.min(GROUP_SIZE, untried.length); i++)
      void this.#refresh(untried[(id + i) % untried.length]);
    return untried.length > GROUP_SIZE ? GROUP_WAIT : Number.POSITIVE_INFINITY;
  }

  /** Undefined for an address of this instance. */
  #stateAt(address: Address): InstanceStatus | 'pending' | 'silent' | undefined {
    const result = this.#entries.get(formatAddress(address))?.last?.result;
    if (typeof result !== 'object') return result === undefined ? 'pending' : 'silent';
    if (result.run === this.#host.run) return undefined;
    const latest = this.get(result.id)?.status;
    return latest?.run === result.run && latest.seq > result.seq ? latest : result;
  }

  #forgetOld(): void {
    const oldest = this.#host.clock.now() - RETENTION;
    for (const [key, { seenAt }] of this.#entries) if (seenAt < oldest) this.#entries.delete(key);
    for (const instances of [this.#peers, this.#incompatible])
      for (const [id, { heardAt }] of instances) if (heardAt < oldest) instances.delete(id);
  }

  async #refresh(entry: Entry, lane?: QueryLane): Promise<void> {
    const { clock } = this.#host;
    const startedAt = clock.now();
    const announcements = this.#announcements;
    entry.isInFlight = true;
    lane?.started();
    const result = await this.#exchange(entry.address);
    entry.isInFlight = false;
    lane?.ended(clock.now() - startedAt);
    entry.last = { result, startedAt, endedAt: clock.now() };
    if (typeof result !== 'string') entry.informedOf = announcements;
    this.#locate();
    this.#host.changed();
  }

  #locate(): void {
    const { slot, run } = this.#host;
    if (slot.host !== undefined) return;
    const selves: string[] = [];
    const sources: string[] = [];
    for (const { address, last } of this.#entries.values()) {
      if (typeof last?.result !== 'object') continue;
      if (last.result.run === run) selves.push(address.host);
      else if (last.result.source !== undefined) sources.push(last.result.source);
    }
    const before = this.#ownHost;
    // The first response might not be the best evidence.
    this.#ownHost = chooseHost(this.#isLocated ? before : undefined, selves, sources) ?? before;
    this.#isLocated ||= this.#ownHost !== undefined && this.hasTriedAll;
    if (before !== undefined && this.#ownHost !== before) this.announce();
  }

  async #exchange(address: Address): Promise<InstanceStatus | string> {
    const result = await this.#host.port.query(address, () => this.#status());
    if (typeof result === 'string') return result;
    const refusal = this.#screen(result, address.host);
    if (refusal !== undefined) return refusal;
    if (!this.#isForeign(result)) this.add(address);
    this.#received(result, address.host);
    return result;
  }

  /** Records whether the sender of a status can run beside this instance. Returns the reason if it cannot. */
  #screen(status: InstanceStatus, host: string): string | undefined {
    const before = this.#incompatible.get(status.id);
    const reason = incompatibilityOf(status);
    if (reason === undefined) return void this.#incompatible.delete(status.id);
    const peer = peerOf(status, host, this.#host.clock.now());
    const problem = `the instance at ${formatAddress(peer.address)} is refused, because it ${reason}`;
    this.#peers.delete(status.id);
    this.#incompatible.set(status.id, { ...peer, problem });
    if (before?.status.run !== status.run) this.#host.warn(problem);
    return `it ${reason}`;
  }

  #isForeign({ ensemble }: InstanceStatus): boolean {
    const own = this.#host.ensembleId();
    return own !== undefined && ensemble !== undefined && ensemble.id !== own;
  }

  /** `host` is where the sender can be reached, if that is known. */
  #received(status: InstanceStatus, host: string | undefined): void {
    const { run, clock } = this.#host;
    if (status.run === run) return;
    const peer = host === undefined ? undefined : peerOf(status, host, clock.now());
    // One reused address must not make two fleets query each other for good.
    if (!this.#isForeign(status)) {
      if (peer !== undefined && status.host !== undefined) this.add(peer.address);
      for (const known of status.known) this.add(known, known.age + HOP_AGE);
    }
    if (peer === undefined) return;
    const before = this.#peers.get(status.id)?.status;
    if (status.id === this.#host.id) this.twin = peer.address;
    else if (status.isTentative) return;
    else if (before?.run !== status.run || before.seq < status.seq) this.#peers.set(status.id, peer);
  }

  #status(): InstanceStatus {
    const { clock, run, slot } = this.#host;
    const now = clock.now();
    const known = [...this.#entries.values()].map(({ address, seenAt }) => ({
      ...address,
      age: Math.ceil(now - seenAt),
    }));
    return {
      ...this.#host.state(),
      protocol: PROTOCOL,
      run,
      seq: this.#seq++,
      host: this.#ownHost,
      port: slot.port,
      known,
    };
  }
}

const startOf = ({ last }: Entry): number => last?.startedAt ?? Number.NEGATIVE_INFINITY;

const isSilent = ({ last }: Partial<Entry> = {}): boolean =>
  typeof last?.result === 'string' && last.endedAt - last.startedAt >= SILENCE;

const peerOf = (status: InstanceStatus, host: string, heardAt: number): PeerInstance => ({
  status,
  address: { host: status.host ?? host, port: status.port },
  heardAt,
});
