import type { ServerSpec } from '../../api/members.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { type Authentication, laterSecretText } from '../../client/session/authentication.ts';
import type { TreeEvents } from '../../client/session/tree-events.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { LogLevel } from '../../seams/logger.ts';
import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';
import { WatchKind, type WatchTable } from '../../tree/watches.ts';
import type { PortAddress, ResolvedOptions, ResolvedPort } from '../options/resolve.ts';
import type { HolderHost } from '../replica/hooks.ts';
import type { ReleaseWait } from '../replica/release-wait.ts';
import { addressOf } from './address.ts';
import type { Client, ConnectionHost } from './client.ts';
import { ClientConnection } from './client-connection.ts';
import { ClientReads } from './client-reads.ts';
import { ClientSessions, type SessionsHost, STOPPING } from './client-sessions.ts';
import { ClosureLog } from './closure-log.ts';
import { ListeningPort } from './listening-port.ts';
import { LoopTurn } from './loop-turn.ts';
import { OutputPool } from './output.ts';
import { PortReport, type ReportedPort, SWEEP_INTERVAL } from './report.ts';
import { RequestLimiter } from './request-limiter.ts';
import { PortStats } from './stats.ts';
import { TurnAllowance } from './turn-allowance.ts';

/*
 * The client port serves ZooKeeper clients, in plaintext, over TLS or both. This file accepts connections within the
 * limits, closes silent ones in a periodic *sweep*, and owns what the connections share:
 *
 * - `ClientSessions` opens and resumes sessions, and passes their writes to the replica.
 * - `ClientReads` answers reads from the local tree, and keeps the watches.
 * - `RequestLimiter` stops reading from connections while too many requests are outstanding.
 * - `TurnAllowance` limits the time that all connections together take in one turn of the event loop.
 * - `LoopTurn` gathers the replies of one turn of the event loop into one write per connection.
 *
 * A connection is not a session. Closing a connection removes its watches, but the session and its ephemeral znodes
 * remain until the client closes the session or the leader expires it.
 *
 * Only silence that is the client's own counts against it, not the time in which this server did not read. Otherwise an
 * overloaded server would close the connections that it has paused, and their clients would all reconnect at once.
 */

/** How long a client has for its first frame, and how long it can then stay without an open session, in ms. */
const HANDSHAKE_TIMEOUT = 10_000;

export type PortListener = (name: 'client' | 'secureClient', port: number) => void;

export class ClientPort implements ConnectionHost, SessionsHost, ReportedPort {
  readonly clock: Clock;
  readonly turn: LoopTurn;
  readonly allowance: TurnAllowance;
  readonly pool: OutputPool;
  readonly limiter: RequestLimiter;
  readonly stats: PortStats;
  readonly authentication: Authentication;
  readonly sessions: ClientSessions;
  readonly reads: ClientReads;
  readonly clients = new Set<ClientConnection>();
  readonly closures: ClosureLog;
  readonly maxFrame: number;
  /** The server is about to stop, so new clients are refused and move to another server immediately. */
  isLeaving = false;
  /** The node has begun to stop, which is then why it no longer serves. */
  isStopping = false;
  readonly #options: ResolvedOptions;
  readonly #port: ResolvedPort;
  readonly #replica: HolderHost;
  readonly #events: TreeEvents;
  readonly report: PortReport;
  /** Connections by address. */
  readonly #counts = new SteadyMap<string, number>();
  readonly #refusals = new LogThrottle();
  readonly #laterSecrets = new LogThrottle();
  #refused = 0;
  /** Null if only TLS clients are served. */
  readonly #plain: ListeningPort | null;
  readonly #secure: ListeningPort | null;
  /** This server's client address according to the ensemble's configuration. */
  #configuredAddress: ServerSpec['client'];
  #sweeper: TimerHandle | null = null;
  #isClosed = false;

  constructor(options: ResolvedOptions, replica: HolderHost, events: TreeEvents) {
    const { port } = options;
    this.#options = options;
    this.#port = port;
    const listening = (address: PortAddress | null, setting: string): ListeningPort | null =>
      address === null ? null : new ListeningPort(options, address, setting, (socket) => this.#accept(socket));
    this.#plain = listening(port.plain, 'clientPortAddress (option clientHost)');
    this.#secure = listening(port.secure, 'secureClientPortAddress (option secureClientHost)');
    this.#configuredAddress = options.self.client;
    this.#replica = replica;
    this.authentication = replica.authentication;
    this.#events = events;
    this.clock = options.clock;
    this.closures = new ClosureLog(options.clock, (level, text) => this.log(level, text));
    this.stats = new PortStats(options.metrics);
    this.maxFrame = options.maxRequestBytes;
    this.turn = new LoopTurn(options.clock, () => this.reads.update());
    this.allowance = new TurnAllowance(options.clock);
    this.limiter = new RequestLimiter(options.clock, port.globalOutstandingLimit, options.account);
    this.pool = new OutputPool(options.account);
    this.reads = new ClientReads(replica.control, replica.access, events, this.pool, options);
    this.sessions = new ClientSessions(options, this, replica);
    this.report = new PortReport(options, replica.control, this);
  }

  get #ports(): ListeningPort[] {
    return [this.#plain, this.#secure].filter((port) => port !== null);
  }

  /** Whether any client port is configured. */
  get isEnabled(): boolean {
    return this.#ports.length > 0;
  }

  /**
   * Opens the ports, and resolves when they are open. `failed` is called if that is not possible within `wait`.
   * `listening` is called for each port when it has opened or moved.
   */
  async open(failed: (error: Error) => void, wait: ReleaseWait, listening: PortListener): Promise<void> {
    if (!this.isEnabled) return;
    this.sessions.begin();
    this.#sweepLater();
    const open = (port: ListeningPort, resolve: () => void): void => {
      const opened = (): void => {
        listening(port === this.#plain ? 'client' : 'secureClient', port.port);
        resolve();
      };
      port.open(opened, (error) => {
        if (!wait.retries(error, () => open(port, resolve))) failed(error);
      });
    };
    await Promise.all(this.#ports.map((port) => new Promise<void>((resolve) => open(port, resolve))));
  }

  /** Moves the plaintext port to the client address in the configuration. */
  follow(client: ServerSpec['client']): void {
    const before = this.#configuredAddress;
    if (client === undefined || (client.host === before?.host && client.port === before.port)) return;
    this.#configuredAddress = client;
    // The first configured address might only be another spelling of the current one.
    if (before === undefined && client.port === this.clientPort) return;
    const { plain, needsLoopback } = this.#port;
    if (plain === null) return;
    const host = needsLoopback && !isLoopback(client.host) ? plain.host : client.host;
    this.#plain?.move(host === '0.0.0.0' ? '::' : host, client.port);
  }

  get clientPort(): number | undefined {
    return this.#plain?.port;
  }

  get secureClientPort(): number | undefined {
    return this.#secure?.port;
  }

  /** Closes every connection and releases the ports. */
  close(done: () => void): void {
    this.#isClosed = true;
    if (this.#sweeper !== null) this.clock.clearTimer(this.#sweeper);
    this.#sweeper = null;
    this.sessions.end();
    this.closures.closeAll([...this.clients], STOPPING);
    const ports = this.#ports;
    let open = ports.length;
    if (open === 0) return done();
    for (const port of ports) port.close(() => --open === 0 && done());
  }

  // ---- connections ----

  #accept(socket: ByteSocket): SocketHandler {
    const address = addressOf(socket.remote);
    const count = this.#counts.get(address) ?? 0;
    const refusal = this.#refusal(address, count);
    if (refusal !== null) {
      this.#refused++;
      this.stats.rejected++;
      if (this.#refusals.admits(refusal.text, this.clock.now())) this.log(refusal.level, refusal.text);
      socket.destroy();
      return REFUSED;
    }
    this.#counts.set(address, count + 1);
    if (socket.isSecure !== true) this.stats[isLoopback(address) ? 'plainLocal' : 'plainRemote']++;
    const client = new ClientConnection(this, socket, address);
    this.clients.add(client);
    this.#logLaterSecret(client);
    return client;
  }

  /** Why no connection is accepted from an address that already has `count`. Null if one is. */
  #refusal(address: string, count: number): { level: LogLevel; text: string } | null {
    const { maxClientCnxns, maxCnxns } = this.#port;
    if (this.#isClosed || this.isLeaving) {
      const reason = this.#isClosed ? STOPPING : 'the server has left the ensemble';
      return { level: 'info', text: `Refusing connections from ${address}: ${reason}` };
    }
    // ZooKeeper's wording, for operators who search for it.
    if (count >= maxClientCnxns)
      return {
        level: 'warn',
        text: `Too many connections from ${address} - max is ${maxClientCnxns} (maxClientCnxns)`,
      };
    if (this.clients.size < maxCnxns) return null;
    return { level: 'warn', text: `Too many connections - max is ${maxCnxns} (maxCnxns), refusing ${address}` };
  }

  /** The line recurs while the client stays connected, so its absence shows that the secret can be removed. */
  #logLaterSecret({ remote, secretIndex = 0 }: ClientConnection): void {
    if (secretIndex === 0) return;
    const text = laterSecretText(`client ${addressOf(remote)}`, secretIndex);
    if (this.#laterSecrets.admits(text, this.clock.now())) this.log('warn', text);
  }

  connectionClosed(client: ClientConnection, reason: string, level: LogLevel): void {
    this.clients.delete(client);
    for (const holder of [this.limiter, this.allowance, this.pool]) holder.forget(client);
    this.stats.dropped++;
    const address = addressOf(client.remote);
    const left = (this.#counts.get(address) ?? 1) - 1;
    if (left === 0) this.#counts.delete(address);
    else this.#counts.set(address, left);
    for (const table of this.reads.tables)
      if (table.pathsOf(client) !== undefined) this.allowance.run(this.#removeWatches(client, table));
    this.sessions.connectionClosed(client);
    this.closures.closed(client, reason, level);
  }

  /** When a network fails, all connections close at once, each with thousands of watches. */
  *#removeWatches(client: Client, table: WatchTable<Client>): Generator<void> {
    for (const path of table.pathsOf(client) ?? []) {
      table.remove(path, WatchKind.any, client);
      yield;
    }
    this.turn.scheduleEnd();
  }

  #sweepLater(): void {
    this.#sweeper = this.clock.setTimer(SWEEP_INTERVAL, () => {
      this.#sweepLater();
      this.#sweep();
    });
  }

  /**
   * Closes silent connections. Time is counted in sweeps, so a stall of this process's event loop
   * closes none.
   */
  #sweep(): void {
    for (const client of [...this.clients]) {
      this.#logLaterSecret(client);
      client.checkReading();
      if (!client.isHeld) client.silent += SWEEP_INTERVAL;
      if (client.state === 'closed' || client.silent <= this.idleTimeout(client)) continue;
      this.#options.metrics.silentConnections.add();
      client.closeSilent();
    }
    this.pool.resumeHeld();
    this.sessions.waited(SWEEP_INTERVAL, this.#port.readOnlyMode);
  }

  idleTimeout(client: Client): number {
    return client.state === 'open' ? Math.max(client.timeout, SWEEP_INTERVAL) : HANDSHAKE_TIMEOUT;
  }

  readOnlyChanged(readOnly: boolean): void {
    this.log(
      'info',
      readOnly
        ? 'the client port is read-only: there is no quorum'
        : 'the client port accepts writes again: the quorum is restored',
    );
    if (readOnly) this.#events.attach(this.#replica.control.tree);
  }

  // ---- for connections ----

  answerWord(client: Client, word: string): void {
    this.report.answer(client, word);
  }

  metrics(): Record<string, number> {
    return {
      clientsRefused: this.#refused,
      clientRequests: this.stats.requests,
      clientEvents: this.reads.events,
      clientBytesToSend: this.pool.waiting,
      clientConnections: this.clients.size,
      clientSessions: this.sessions.count,
      clientRequestsUnderWay: this.limiter.requests,
      clientWatches: this.reads.watchCount,
    };
  }

  get allowsFailedSasl(): boolean {
    return this.#options.auth.allowSaslFailedClients;
  }

  log(level: LogLevel, text: string): void {
    this.#options.logger(level, text, { server: this.#options.id });
  }
}

const REFUSED: SocketHandler = { opened() {}, data() {}, ended() {}, closed() {} };
