import type { TlsFault } from '../../base/model/errors.ts';
import { isIpAddress } from '../../base/util/ip-address.ts';
import { Timer } from '../../io/async/timer.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Random } from '../../seams/random.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { ClientAddress } from './address.ts';

/** The DNS lookup timeout, in ms. After it, the lookup counts as failed and the next round repeats it. */
const LOOKUP_TIMEOUT = 10_000;

/** The dependencies of the list, and the hosts of the connect string. */
export interface ServerListDependencies {
  readonly servers: readonly ClientAddress[];
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
}

/** One server: one address of a host of the connect string. */
export class ServerEndpoint {
  /** Why the last attempt to open or resume a session there has failed. */
  failure = '';
  /** The TLS fault of that attempt. */
  fault: TlsFault | undefined;

  constructor(
    readonly host: string,
    readonly port: number,
    readonly address: string,
  ) {}

  get name(): string {
    const { host, port, address } = this;
    const target = `${host.includes(':') ? `[${host}]` : host}:${port}`;
    return host === address ? target : `${target} (${address})`;
  }

  /** Equal for two host names with the same address and port. */
  get key(): string {
    return `${this.address} ${this.port}`;
  }
}

/** A host of the connect string, and the addresses from its last successful lookup. */
class HostEntry {
  addresses: readonly string[] = [];
  failure = '';
  /** When the current lookup started. Null if none is in flight. */
  lookupStartedAt: number | null = null;
  readonly isAddress: boolean;

  constructor(
    readonly host: string,
    readonly port: number,
  ) {
    this.isAddress = isIpAddress(host);
    if (this.isAddress) this.addresses = [host];
  }
}

/**
 * The servers in the order in which they are tried, round by round. Each round starts by resolving the host names. A
 * name can have many addresses, and each counts as a server.
 *
 * A name that does not resolve keeps its previous addresses. A Kubernetes headless service has none while its servers
 * elect a leader, and the session must survive that.
 */
export class ServerList {
  readonly #parts: ServerListDependencies;
  /** The hosts of the connect string. */
  readonly #initialHosts: readonly HostEntry[];
  #hosts: readonly HostEntry[];
  readonly #timer: Timer;
  /** The next server first. A server that was tried moves to the end. */
  #servers: ServerEndpoint[] = [];
  /** How many servers are still to be tried in this round. */
  #left = 0;
  /** Called when enough lookups have completed. */
  #ready: (() => void) | null = null;
  /** Whether the wait for all lookups has timed out. One address is then enough to start the round. */
  #isLate = false;

  constructor(parts: ServerListDependencies) {
    this.#parts = parts;
    this.#initialHosts = parts.servers.map(({ host, port }) => new HostEntry(host, port));
    this.#hosts = this.#initialHosts;
    this.#timer = new Timer(parts.clock);
  }

  /** How many servers are known; 0 before the first look-up. */
  get size(): number {
    return this.#servers.length;
  }

  get isRoundOver(): boolean {
    return this.#left === 0;
  }

  /** The known reasons why there is no session. */
  get failure(): string {
    const hosts = this.#hosts.map(({ host, failure, lookupStartedAt }) => {
      return [host, failure === '' && lookupStartedAt !== null ? 'DNS lookup still in progress' : failure];
    });
    return [...hosts, ...this.#servers.map(({ name, failure }) => [name, failure])]
      .filter(([, failure]) => failure !== '')
      .map((parts) => parts.join(': '))
      .join('; ');
  }

  /** Why TLS fails on every server. Undefined if any server failed for another reason or has not failed. */
  get fault(): TlsFault | undefined {
    const faults = this.#servers.map(({ fault }) => fault);
    if (faults.includes(undefined) || this.#hosts.some(({ addresses }) => addresses.length === 0)) return undefined;
    // A server that is starting looks like a port without TLS, so this one is the least certain.
    return faults.includes('TLS_PLAIN_PORT') ? 'TLS_PLAIN_PORT' : faults[0];
  }

  /**
   * Passes the next server to `found`, or null if a new round has no address. Before a new round it waits for the
   * lookups, but at most `wait` ms if an address is known. A new call cancels the previous one.
   */
  next(wait: number, found: (server: ServerEndpoint | null) => void): void {
    this.stop();
    if (this.#left > 0) return found(this.#take());
    this.#lookUp(wait, () => {
      this.#update();
      this.#left = this.#servers.length;
      found(this.#left === 0 ? null : this.#take());
    });
  }

  /** Cancels a pending {@link next}. */
  stop(): void {
    this.#ready = null;
    this.#timer.clear();
  }

  /** Replaces the server list, starting with the next round. */
  follow(servers: readonly ClientAddress[]): void {
    this.#hosts = servers.map(
      ({ host, port }) =>
        this.#hosts.find((known) => known.host === host && known.port === port) ?? new HostEntry(host, port),
    );
  }

  /** No server responded, so the next rounds include the hosts of the connect string again. */
  includeInitialHosts(): void {
    this.#hosts = [...new Set([...this.#hosts, ...this.#initialHosts])];
  }

  /** Ends the round: the next call of {@link next} looks the names up again. */
  endRound(): void {
    this.#left = 0;
  }

  /** Starts a round with this server, without a DNS lookup. */
  startWith(server: ServerEndpoint): void {
    this.#servers = [server, ...this.#servers.filter((other) => other !== server)];
    this.#left = this.#servers.length;
  }

  #take(): ServerEndpoint {
    const server = this.#servers.shift()!;
    this.#servers.push(server);
    this.#left--;
    return server;
  }

  // ---- names ----

  #lookUp(wait: number, ready: () => void): void {
    this.#ready = ready;
    this.#isLate = false;
    this.#timer.set(wait, () => {
      this.#isLate = true;
      this.#timer.set(LOOKUP_TIMEOUT, () => this.#begin());
      this.#check();
    });
    const now = this.#parts.clock.now();
    for (const host of this.#hosts) {
      // The resolver would only queue a second lookup after the first.
      const isInFlight = host.lookupStartedAt !== null && now - host.lookupStartedAt < LOOKUP_TIMEOUT;
      if (!host.isAddress && !isInFlight) this.#resolve(host, now);
    }
    this.#check();
  }

  #resolve(host: HostEntry, now: number): void {
    host.lookupStartedAt = now;
    this.#parts.sockets.lookup(host.host, (error, address, all) => {
      // A late result of a lookup that timed out is still used.
      host.lookupStartedAt = null;
      host.failure = error?.message ?? '';
      if (address !== undefined) host.addresses = all ?? [address];
      this.#check();
    });
  }

  #check(): void {
    if (this.#ready === null) return;
    const isComplete = this.#hosts.every(({ lookupStartedAt }) => lookupStartedAt === null);
    if (isComplete || (this.#isLate && this.#hosts.some(({ addresses }) => addresses.length > 0))) this.#begin();
  }

  #begin(): void {
    const ready = this.#ready;
    this.stop();
    ready?.();
  }

  /** Removes addresses that are gone, and inserts new ones at random places. */
  #update(): void {
    const found = new Map<string, ServerEndpoint>();
    for (const { host, port, addresses } of this.#hosts) {
      for (const address of addresses) {
        const server = new ServerEndpoint(host, port, address);
        if (!found.has(server.key)) found.set(server.key, server);
      }
    }
    this.#servers = this.#servers.filter(({ key }) => found.delete(key));
    for (const server of found.values())
      this.#servers.splice(this.#parts.random.below(this.#servers.length + 1), 0, server);
  }
}
