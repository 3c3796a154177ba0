import type { Clock } from '../seams/clock.ts';
import { type Discovered, isLoopback } from './discovery.ts';
import type { DiscoveryPort } from './discovery-port.ts';
import type { Slot } from './options.ts';
import { type Address, type CopyState, type CopyStatus, formatAddress } from './status.ts';
import { Wakeup } from './wakeup.ts';

/** An address is forgotten when it has been neither discovered nor reached for this long, in ms. */
const RETENTION = 30_000;
/** Added to the age of a reported address, in ms, so that copies cannot keep it alive by repeating it to each other. */
const HOP_AGE = 1000;
/** How long a round waits for `discover`, in ms. A later result counts for the next round. */
const DISCOVERY_WAIT = 1000;
/** After this many ms, a result of `discover` is outdated, and a call in flight no longer prevents another one. */
const DISCOVERY_TIMEOUT = 10_000;
const MAX_ADDRESSES = 1000;
const MAX_LOGGED_GAPS = 5;

/** Another copy, as it last described itself. */
export interface Peer {
  readonly status: CopyStatus;
  readonly address: Address;
  /** Monotonic ms. */
  readonly heardAt: number;
}

/** The result of querying every known address once. */
export interface Round {
  /** The other copies that have responded. */
  readonly peers: readonly Peer[];
  /** What the round might have missed: discovery failures, and addresses without a response. */
  readonly gaps: readonly string[];
  /** How long no new address had appeared when it began, in ms. Negative if one appeared during the round. */
  readonly quietFor: number;
}

/** Appends the first gaps of a round to a line of the log. */
export function withGaps(text: string, { gaps }: Round): string {
  const more = gaps.length > MAX_LOGGED_GAPS ? [`and ${gaps.length - MAX_LOGGED_GAPS} more`] : [];
  return [text, ...gaps.slice(0, MAX_LOGGED_GAPS), ...more].join('; ');
}

export interface PeersHost {
  readonly clock: Clock;
  readonly port: DiscoveryPort;
  readonly slot: Slot;
  readonly run: number;
  state(): CopyState;
  discover(): Promise<Discovered>;
  /** A status has arrived. */
  changed(): void;
}

interface Entry {
  readonly address: Address;
  /** When it was last discovered or reached, monotonic ms. */
  seenAt: number;
}

/** Finds the other copies and this copy's own address, by discovery and by asking each copy whom it knows. */
export class Peers {
  /** The address of another running copy with the id of this one. */
  twin: Address | undefined;
  readonly #host: PeersHost;
  readonly #entries = new Map<string, Entry>();
  readonly #peers = new Map<number, Peer>();
  readonly #discovered: Wakeup;
  #ownHost: string | undefined;
  #seq = 0;
  #addedAt: number;
  #discovery: { readonly startedAt: number } | null = null;
  /** The failures in the last result of `discover`, and when it arrived. */
  #lastResult: { readonly failures: readonly string[]; readonly at: number } | null = null;

  constructor(host: PeersHost) {
    this.#host = host;
    this.#ownHost = host.slot.host;
    this.#addedAt = host.clock.now();
    this.#discovered = new Wakeup(host.clock);
    host.port.responder = (request, source) => {
      this.#received(request, source);
      return { ...this.#status(), source };
    };
  }

  /** Undefined until a copy has responded, unless the options name it. */
  get ownAddress(): Address | undefined {
    return this.#ownHost === undefined ? undefined : { host: this.#ownHost, port: this.#host.slot.port };
  }

  get all(): readonly Peer[] {
    return [...this.#peers.values()];
  }

  get addressCount(): number {
    return this.#entries.size;
  }

  get(id: number | undefined): Peer | undefined {
    return id === undefined ? undefined : this.#peers.get(id);
  }

  /** Includes an address in the next rounds. */
  add(address: Address, age = 0): void {
    const now = this.#host.clock.now();
    const key = formatAddress(address);
    const entry = this.#entries.get(key);
    if (entry !== undefined) entry.seenAt = Math.max(entry.seenAt, now - age);
    else if (age < RETENTION && this.#entries.size < MAX_ADDRESSES) {
      this.#entries.set(key, { address: { host: address.host, port: address.port }, seenAt: now - age });
      this.#addedAt = now;
    }
  }

  /** Sends this copy's status to the known copies, without waiting for them. */
  announce(): void {
    for (const { address } of this.#peers.values()) void this.#query(address);
  }

  /** Exchanges the status with one copy. Undefined if it does not respond at its last known address. */
  async query(id: number | undefined): Promise<CopyStatus | undefined> {
    const peer = this.get(id);
    const result = peer && (await this.#query(peer.address));
    return typeof result === 'object' && result.id === id ? result : undefined;
  }

  /** Resolves as soon as it is known whether a majority of these copies responds. This copy counts as responding. */
  reachesMajority(ids: readonly number[]): Promise<boolean> {
    const own = this.#host.state().id;
    return new Promise((resolve) => {
      let missing = Math.floor(ids.length / 2) + 1;
      const queries = ids.map(async (id) => {
        if ((id === own || (await this.query(id)) !== undefined) && --missing === 0) resolve(true);
      });
      void Promise.all(queries).then(() => resolve(false));
    });
  }

  async round(): Promise<Round> {
    await this.#discover();
    this.#forgetOld();
    const startedAt = this.#host.clock.now();
    const last = this.#lastResult;
    const gaps =
      last === null || startedAt - last.at > DISCOVERY_TIMEOUT ? ['discover is not returning'] : [...last.failures];
    const addresses = [...this.#entries.values()].map(({ address }) => address);
    const results = await Promise.all(addresses.map((address) => this.#query(address)));
    const peers = new Map<number, Peer>();
    const selves: string[] = [];
    for (const [i, result] of results.entries()) {
      if (typeof result === 'string') gaps.push(`${formatAddress(addresses[i])} does not respond: ${result}`);
      else if (result.run === this.#host.run) selves.push(addresses[i].host);
      else peers.set(result.id, this.#peerOf(result, addresses[i].host));
    }
    this.#locate([...selves, ...[...peers.values()].flatMap(({ status }) => status.source ?? [])]);
    const isComplete = this.#entries.size === addresses.length;
    return { peers: [...peers.values()], gaps, quietFor: isComplete ? startedAt - this.#addedAt : -1 };
  }

  /** Ends the wait for `discover`. */
  stop(): void {
    this.#discovered.notify();
  }

  async #discover(): Promise<void> {
    const startedAt = this.#host.clock.now();
    if (this.#discovery !== null && startedAt - this.#discovery.startedAt < DISCOVERY_TIMEOUT) return;
    const discovery = { startedAt };
    this.#discovery = discovery;
    let isAwaited = true;
    void this.#host.discover().then(({ addresses, failures }) => {
      if (this.#discovery === discovery) this.#discovery = null;
      for (const address of addresses) this.add(address);
      this.#lastResult = { failures, at: this.#host.clock.now() };
      if (isAwaited) this.#discovered.notify();
    });
    await this.#discovered.wait(DISCOVERY_WAIT);
    isAwaited = false;
  }

  #forgetOld(): void {
    const oldest = this.#host.clock.now() - RETENTION;
    for (const [key, { seenAt }] of this.#entries) if (seenAt < oldest) this.#entries.delete(key);
    for (const [id, { heardAt }] of this.#peers) if (heardAt < oldest) this.#peers.delete(id);
  }

  /** Chooses this copy's address among those at which it is known to be, and keeps the current one if it can. */
  #locate(hosts: readonly string[]): void {
    const external = hosts.filter((host) => !isLoopback(host));
    const candidates = external.length > 0 ? external : hosts;
    if (this.#host.slot.host !== undefined || candidates.length === 0) return;
    if (this.#ownHost !== undefined && candidates.includes(this.#ownHost)) return;
    const hasMoved = this.#ownHost !== undefined;
    this.#ownHost = candidates[0];
    if (hasMoved) this.announce();
  }

  async #query(address: Address): Promise<CopyStatus | string> {
    const result = await this.#host.port.query(address, () => this.#status());
    if (typeof result === 'string') return result;
    this.add(address);
    this.#received(result, address.host);
    return result;
  }

  #peerOf(status: CopyStatus, host: string): Peer {
    return { status, address: { host: status.host ?? host, port: status.port }, heardAt: this.#host.clock.now() };
  }

  /** `host` is the address that the status came from. */
  #received(status: CopyStatus, host: string): void {
    if (status.run === this.#host.run) return;
    const peer = this.#peerOf(status, host);
    // A source address might be one at which the copy cannot be reached.
    if (status.host !== undefined) this.add(peer.address);
    for (const known of status.known) this.add(known, known.age + HOP_AGE);
    const before = this.#peers.get(status.id)?.status;
    if (status.id === this.#host.state().id) this.twin = peer.address;
    else if (before?.run !== status.run || before.seq < status.seq) this.#peers.set(status.id, peer);
    this.#host.changed();
  }

  #status(): CopyStatus {
    const { clock, run, slot } = this.#host;
    const now = clock.now();
    const known = [...this.#entries.values()].map(({ address, seenAt }) => ({
      ...address,
      age: Math.ceil(now - seenAt),
    }));
    return { ...this.#host.state(), run, seq: this.#seq++, host: this.#ownHost, port: slot.port, known };
  }
}
