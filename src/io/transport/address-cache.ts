import { isIpAddress } from '../../base/util/ip-address.ts';
import { OutageLog } from '../../base/util/outage-log.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';
import { DeferredSocket } from './deferred-socket.ts';
import { LookupQueue } from './lookup-queue.ts';

/** How long a connection waits for a lookup before it uses the last known address, ms. */
const LOOKUP_WAIT = 100;
/** How often all names are resolved, ms. */
const REFRESH_PERIOD = 60_000;

interface Lookup {
  readonly startedAt: number;
  /** Each gets the reason of a failure, or null. */
  readonly waiters: ((failure: string | null) => void)[];
}

/** The last successful lookup result for each name. It outlives a transport that is reopened. */
export type KnownAddresses = Map<string, string[]>;

/**
 * Sockets that keep the servers of an ensemble connected while DNS fails or hangs. Every connection queries DNS first
 * and falls back to the last known addresses. Names are also resolved in advance, because a follower first connects to
 * another follower's quorum port during a failover.
 */
export class AddressCache implements Sockets {
  readonly #sockets: Sockets;
  readonly #known: KnownAddresses;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #queue: LookupQueue;
  readonly #lookups = new Map<string, Lookup>();
  readonly #outages = new OutageLog<string>();
  #names: ReadonlySet<string> = new Set();
  #timer: TimerHandle | null = null;

  constructor(
    sockets: Sockets,
    known: KnownAddresses,
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  ) {
    this.#sockets = sockets;
    this.#queue = new LookupQueue(sockets, clock);
    this.#known = known;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Keeps the addresses of these hosts up to date until {@link stop}, and forgets all others. */
  track(hosts: readonly string[]): void {
    this.#names = new Set(hosts.filter((host) => !isIpAddress(host)));
    for (const name of this.#known.keys()) if (!this.#names.has(name)) this.#known.delete(name);
    this.#refreshAll();
  }

  stop(): void {
    this.#clearTimer();
    this.#queue.clear();
    this.#lookups.clear();
  }

  #clearTimer(): void {
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
  }

  /** Resolves a host that might have a new address, for example because it has just connected. */
  refresh(host: string): void {
    if (this.#names.has(host)) this.#resolve(host);
  }

  #refreshAll(): void {
    this.#clearTimer();
    for (const name of this.#names) this.#resolve(name);
    if (this.#names.size > 0) this.#timer = this.#clock.setTimer(REFRESH_PERIOD, () => this.#refreshAll());
  }

  readonly listen: Sockets['listen'] = (...args) => this.#sockets.listen(...args);

  /** For the server's own name, whose ports are opened again after a repair. */
  readonly lookup: Sockets['lookup'] = (host, done) => {
    this.#sockets.lookup(host, (error, address, all) => {
      const known = this.#known.get(host);
      if (error === null || known === undefined) done(error, address, all);
      else done(null, known[0], known);
    });
  };

  connect(host: string, port: number, handler: SocketHandler, name?: string, source?: string): ByteSocket {
    const known = this.#known.get(host);
    if (known === undefined) return this.#connectUnknown(host, port, handler, name, source);
    const lookup = this.#resolve(host);
    const wait = lookup.startedAt + LOOKUP_WAIT - this.#clock.now();
    const timer = this.#clock.setTimer(wait, () => dial('DNS lookup timed out'));
    const socket = new DeferredSocket(`${host}:${port}`, () => {
      this.#clock.clearTimer(timer);
      this.#clock.defer(() => handler.closed(''));
    });
    const dial = (failure: string | null): void => {
      if (!socket.isWaiting) return;
      this.#clock.clearTimer(timer);
      const target = failure === null ? this.#resolved(host) : this.#fallback(host, known, failure);
      socket.attach(this.#sockets.connect(target, port, handler, name ?? host, source));
    };
    lookup.waiters.push(dial);
    return socket;
  }

  /** The sockets would look the name up for every attempt, so they share one lookup while the name is slow. */
  #connectUnknown(host: string, port: number, handler: SocketHandler, name?: string, source?: string): ByteSocket {
    const connect = (): ByteSocket => this.#sockets.connect(host, port, handler, name, source);
    this.refresh(host);
    const lookup = this.#lookups.get(host);
    if (lookup === undefined) return connect();
    if (this.#clock.now() - lookup.startedAt < LOOKUP_WAIT && !this.#queue.isSlow(host)) return connect();
    let reason = '';
    const socket = new DeferredSocket(`${host}:${port}`, () => this.#clock.defer(() => handler.closed(reason)));
    lookup.waiters.push((failure) => {
      if (!socket.isWaiting) return;
      if (failure === null) return socket.attach(connect());
      reason = failure;
      socket.destroy();
    });
    return socket;
  }

  /** With several addresses the choice is left to the sockets, which can try them concurrently. */
  #resolved(name: string): string {
    const addresses = this.#known.get(name);
    return addresses?.length === 1 ? addresses[0] : name;
  }

  /** Successive attempts take the addresses in turn. */
  #fallback(name: string, addresses: string[], reason: string): string {
    const address = addresses.shift() as string;
    addresses.push(address);
    const level = this.#outages.levelOf(name, this.#clock.now());
    this.#logger(level, `Cannot resolve ${name}; using its last known address ${address}`, { reason });
    return address;
  }

  /** Starts a lookup unless one is in flight: a resolver that hangs would only queue them. */
  #resolve(name: string): Lookup {
    const inFlight = this.#lookups.get(name);
    if (inFlight !== undefined) return inFlight;
    const lookup: Lookup = { startedAt: this.#clock.now(), waiters: [] };
    this.#lookups.set(name, lookup);
    this.#queue.lookup(name, (error, address, all) => {
      this.#lookups.delete(name);
      if (address !== undefined) this.#remember(name, all ?? [address]);
      for (const waiter of lookup.waiters) waiter(error?.message ?? null);
    });
    return lookup;
  }

  #remember(name: string, addresses: readonly string[]): void {
    if (this.#outages.end(name)) this.#logger('info', `${name} can be resolved again`);
    if (!this.#names.has(name)) return;
    const known = this.#known.get(name);
    // Unchanged addresses keep their rotation: with slow DNS, every attempt would otherwise dial the first one.
    const isSame = known?.length === addresses.length && known.every((address) => addresses.includes(address));
    if (!isSame) this.#known.set(name, [...addresses]);
  }
}
