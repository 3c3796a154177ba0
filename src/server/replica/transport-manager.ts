import type { TcpOpenOptions } from '../../io/transport/tcp.ts';
import type { OpenTransport, ServerAddress, TransportHandler } from '../../seams/transport.ts';
import type { EnsembleConfig } from '../../zab/ensemble-config.ts';
import type { ResolvedOptions } from '../options/resolve.ts';

/** Allows for one retransmission, which TCP sends after a second. */
const MIN_OPEN_TIMEOUT = 2000;

/** How to reach the other servers, if they share a secret and their addresses can change. */
export interface Routing extends Required<Pick<TcpOpenOptions, 'logins' | 'secure'>> {
  /** The current addresses of this server and of others. They override those in the configuration. */
  readonly addresses: readonly ServerAddress[];
}

/** A replica's transport, kept up to date with the ensemble's membership. */
export class TransportManager {
  readonly #options: ResolvedOptions;
  readonly #ensemble: EnsembleConfig;
  readonly #handler: TransportHandler;
  /** Where the open transport listens. */
  #listenAddress: ServerAddress;
  #open: OpenTransport | null = null;
  /** The servers that the open transport knows, as text. */
  #known = '';
  /** Whether the transport is being opened or closed. */
  #isBusy = false;
  #closed: (() => void) | null = null;
  #opening = new AbortController();
  #routing: Routing | undefined;

  constructor(options: ResolvedOptions, ensemble: EnsembleConfig, handler: TransportHandler) {
    this.#options = options;
    this.#ensemble = ensemble;
    this.#handler = handler;
    this.#listenAddress = options.self;
  }

  /**
   * This server's address. A removed server keeps its old one: a server that missed the reconfiguration might know no
   * other.
   */
  get self(): ServerAddress {
    return this.#located(this.#ensemble.known.find(({ id }) => id === this.#options.id) ?? this.#listenAddress);
  }

  get #servers(): readonly ServerAddress[] {
    return this.#ensemble.known.map((server) => this.#located(server));
  }

  #located(server: ServerAddress): ServerAddress {
    return this.#routing?.addresses.find(({ id }) => id === server.id) ?? server;
  }

  /** Uses the credentials and addresses of `routing` from now on. */
  route(routing: Routing): void {
    this.#routing = routing;
    this.#relocate();
  }

  #relocate(): void {
    const isCurrent = addressesOf([...this.#servers, this.self]) === this.#known;
    if (!isCurrent && this.#routing !== undefined) this.change();
  }

  /** Null while it is not open. */
  get current(): OpenTransport | null {
    return this.#open;
  }

  /** Opens the transport with the current members. `done` is not called after {@link close}. */
  open(done: (error: Error | null) => void, electionPortBindRetry = this.#options.electionPortBindRetry): void {
    const { transport, clock, logger, election, initTime, leaderTimeout, maxRequestBytes } = this.#options;
    // A learner recognises a blocked quorum port only if its attempt fails before `initLimit` ends the role.
    const connectTimeout = Math.min(Math.ceil(0.8 * initTime), 5000);
    const servers = this.#servers;
    const routing = this.#routing;
    this.#listenAddress = this.self;
    this.#known = addressesOf([...servers, this.#listenAddress]);
    const options: TcpOpenOptions = {
      self: this.#listenAddress,
      servers,
      acceptsOthers: this.#ensemble.learnsFromVotes,
      ...(routing ? { logins: routing.logins, secure: routing.secure } : { isClosed: !this.#options.insecure }),
      clock,
      logger,
      election,
      connectTimeout,
      openTimeout: Math.min(connectTimeout, Math.max(MIN_OPEN_TIMEOUT, 2 * (leaderTimeout || connectTimeout))),
      electionPortBindRetry,
      signal: this.#opening.signal,
      maxPacket: maxRequestBytes * 2 + 65536,
    };
    this.#isBusy = true;
    transport.open(options, this.#handler, (error, open) => {
      this.#isBusy = false;
      this.#open = open ?? null;
      if (this.#closed !== null) return this.close(this.#closed);
      this.#relocate();
      done(error ?? (open === undefined ? new Error('the transport returned no result') : null));
    });
  }

  /** Updates the open transport's members. Returns false if it has to be reopened for that. */
  change(): boolean {
    const open = this.#open;
    if (open === null) return true;
    const servers = this.#servers;
    const before = this.#known;
    this.#listenAddress = this.self;
    this.#known = addressesOf([...servers, this.#listenAddress]);
    if (open.setServers === undefined) return this.#known === before;
    open.setServers(servers, this.#listenAddress);
    return true;
  }

  /** Closes the transport, which drops all links without notification, and reopens it. */
  reopen(done: (error: Error | null) => void): void {
    const open = this.#open;
    if (open === null) return;
    this.#open = null;
    this.#isBusy = true;
    open.close(() => {
      this.#isBusy = false;
      if (this.#closed !== null) this.close(this.#closed);
      else this.open(done);
    });
  }

  /** Closes the transport permanently. `done` is called only when its ports are free. */
  close(done: () => void): void {
    this.#closed = done;
    this.#opening.abort();
    if (this.#isBusy) return;
    const open = this.#open;
    this.#open = null;
    if (open === null) done();
    else open.close(done);
  }
}

const addressesOf = (servers: readonly ServerAddress[]): string =>
  servers.map(({ id, host, quorumPort, electionPort }) => `${id} ${host} ${quorumPort} ${electionPort}`).join();
