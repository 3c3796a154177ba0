import type { TlsFault } from '../../base/model/errors.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { OutageLog } from '../../base/util/outage-log.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { Logger, LogLevel } from '../../seams/logger.ts';
import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';
import type { ServerAddress, TransportHandler } from '../../seams/transport.ts';
import type { ElectionMessage } from '../../zab/messages.ts';
import {
  type ElectionAlgorithm,
  ElectionDecoder,
  type ElectionHeader,
  encodeElectionHeader,
  encodeElectionMessage,
  readElectionHeader,
} from '../wire/election.ts';
import { FrameInput } from '../wire/frame-input.ts';
import { JuteReader, JuteUnderflow, JuteWriter } from '../wire/jute.ts';
import { startsAuthentication } from '../wire/quorum-auth.ts';
import type { AddressCache } from './address-cache.ts';
import {
  authTo,
  isOfFleet,
  noSaslRequest,
  noSaslResponse,
  type QuorumAuth,
  QuorumHandshake,
  UNEXPECTED_SASL,
} from './quorum-handshake.ts';

/** Wait before the next attempt to connect, ms. It doubles from the first value to the last. */
const RETRY_FIRST = 10;
const RETRY_LAST = 1000;
/** How long to wait for a server with a larger id to connect back before the next knock, ms. */
const KNOCK_TIMEOUT = 200;
/** The maximum number of connections that have not sent a header. Beyond it, the oldest is closed. */
const MAX_ANONYMOUS = 128;
/** The maximum number of connected non-members. Beyond it, the oldest is dropped. */
const MAX_NON_MEMBERS = 32;
/** If SASL is optional, a server that is silent for this many ms is treated as not authenticating. */
const SASL_TIMEOUT = 1000;
const NOTHING = new Uint8Array(0);

export interface ElectionManagerOptions {
  readonly self: ServerAddress;
  readonly servers: readonly ServerAddress[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly connectTimeout: number;
  readonly openTimeout: number;
  readonly algorithm: ElectionAlgorithm;
  readonly acceptsOthers: boolean;
  readonly sockets: AddressCache;
  readonly logins: QuorumAuth | null;
  /** The address on which this server listens, unless it listens on all. */
  readonly ownAddress: () => string | undefined;
  /** Called for every new socket, so that the transport can wait for its end. */
  readonly socketCreated: (socket: ByteSocket) => void;
  /** Called once for each socket when it is fully closed. */
  readonly socketClosed: (socket: ByteSocket) => void;
}

/** The address at which to connect to a server. */
interface DialAddress extends ServerAddress {
  /** The name that its certificate must have, if `host` is the address that it has connected from. */
  readonly name?: string;
}

/** The state of the connection to another server. */
interface ElectionPeer {
  address: DialAddress;
  /**
   * The address in its last knock, until that has been tried. It might have moved in a reconfiguration that this server
   * missed.
   */
  knockedFrom: DialAddress | null;
  /** Whether the last attempt went to the address in a knock, and no message has arrived since. */
  isKnockUnconfirmed: boolean;
  /**
   * Whether it belongs to the ensemble. Any other server is forgotten when its link breaks, and has
   * to connect again.
   */
  isMember: boolean;
  /** The open connection, or null. */
  link: ElectionConnection | null;
  /** When the link opened, on the clock. */
  linkSince: number;
  /**
   * Our attempt to connect. It becomes a link, or it is a knock that asks a server with a larger id
   * to connect back.
   */
  attempt: ElectionConnection | null;
  /** The message that waits for a link. A newer one replaces it. */
  waiting: ElectionMessage | null;
  /** The newest message, sent or not. A new link sends it first. */
  last: ElectionMessage | null;
  /** Whether a link was requested. If so, it is re-established after it breaks. */
  wanted: boolean;
  retryAfter: number;
  retryTimer: TimerHandle | null;
  /** Whether the server has got a knock, but has not connected back. */
  isReached: boolean;
}

/**
 * A socket and its current phase. One that we dialled becomes a link or a knock. An accepted one
 * becomes a link, once it has sent its header.
 */
class ElectionConnection implements SocketHandler {
  socket!: ByteSocket;
  hasOpened = false;
  /** Whether one side has refused the credentials of the other. No restart explains that. */
  isRefused = false;
  /** The handler of the current phase. */
  phase: Partial<SocketHandler> = {};
  readonly #socketClosed: ElectionManagerOptions['socketClosed'];

  constructor(socketClosed: ElectionManagerOptions['socketClosed']) {
    this.#socketClosed = socketClosed;
  }

  opened(): void {
    this.hasOpened = true;
    this.phase.opened?.();
  }

  data(chunk: Uint8Array): void {
    this.phase.data?.(chunk);
  }

  ended(): void {
    this.phase.ended?.();
  }

  closed(reason: string, code?: TlsFault): void {
    // A port that closes during the handshake looks like one without TLS.
    this.isRefused ||= code !== undefined && code !== 'TLS_PLAIN_PORT';
    this.phase.closed?.(reason);
    this.#socketClosed(this.socket);
  }
}

/**
 * Follows ZooKeeper's rules for election connections (docs/internals/protocol/election.md#connections). Each
 * pair of servers has one connection, opened by the server with the larger id. If a server with a
 * smaller id needs one, it knocks: it connects, sends its header and closes. The server with the
 * larger id then drops its old connection and connects back.
 */
export class ElectionManager {
  readonly #options: ElectionManagerOptions;
  readonly #handler: TransportHandler;
  readonly #peers = new Map<number, ElectionPeer>();
  readonly #anonymous = new Set<ElectionConnection>();
  #self: ServerAddress;
  #header: Uint8Array;
  #acceptsOthers: boolean;
  /** Limits repeated log lines about other servers, and about refused connections. */
  readonly #throttle = new LogThrottle();
  readonly #refusalLogThrottle = new LogThrottle();
  readonly #outages = new OutageLog<number>();
  /** The number of refused incoming connections. */
  #rejected = 0;
  #closed = false;

  constructor(options: ElectionManagerOptions, handler: TransportHandler) {
    this.#options = options;
    this.#handler = handler;
    this.#self = options.self;
    this.#header = headerOf(options.self);
    this.#acceptsOthers = options.acceptsOthers;
    for (const address of options.servers) if (address.id !== options.self.id) this.#add(address, true);
  }

  #add(address: DialAddress, isMember: boolean): ElectionPeer {
    const peer: ElectionPeer = {
      address,
      knockedFrom: null,
      isKnockUnconfirmed: false,
      isMember,
      link: null,
      linkSince: 0,
      attempt: null,
      waiting: null,
      last: null,
      wanted: false,
      retryAfter: RETRY_FIRST,
      retryTimer: null,
      isReached: false,
    };
    this.#peers.set(address.id, peer);
    return peer;
  }

  /** See {@link OpenTransport.setServers}. */
  setServers(servers: readonly ServerAddress[], self: ServerAddress): void {
    this.#self = self;
    this.#header = headerOf(self);
    this.#acceptsOthers = true;
    for (const peer of this.#peers.values()) peer.isMember = false;
    for (const address of servers) {
      const peer = this.#peers.get(address.id);
      if (peer !== undefined) Object.assign(peer, { address, isMember: true });
      else if (address.id !== self.id) this.#add(address, true);
    }
    for (const peer of [...this.#peers.values()]) if (!peer.isMember && peer.link === null) this.#forget(peer);
  }

  #forget(peer: ElectionPeer): void {
    this.#stopRetry(peer);
    this.#peers.delete(peer.address.id);
    this.#outages.end(peer.address.id);
    for (const connection of [peer.attempt, peer.link]) connection?.socket.destroy();
    peer.attempt = null;
    peer.link = null;
  }

  send(id: number, message: ElectionMessage): void {
    const peer = this.#peers.get(id);
    if (this.#closed || peer === undefined) return;
    peer.waiting = message;
    peer.last = message;
    peer.wanted = true;
    if (peer.link !== null) this.#write(peer, peer.link);
    else if (peer.retryTimer === null) this.#connect(peer);
  }

  /** See {@link OpenTransport.backOffElection}. */
  backOff(id: number): void {
    const peer = this.#peers.get(id);
    if (peer !== undefined) peer.retryAfter = RETRY_LAST;
  }

  /** See {@link OpenTransport.dropElection}. */
  dropSilent(id: number): void {
    const peer = this.#peers.get(id);
    const link = peer?.link;
    if (peer !== undefined && link) this.#options.clock.defer(() => this.#lost(peer, link, 'no response in time'));
  }

  isUp(id: number): boolean {
    return (this.#peers.get(id)?.link ?? null) !== null;
  }

  /** See {@link OpenTransport.reconnectElection}. */
  reconnect(only?: readonly number[]): void {
    if (this.#closed) return;
    for (const [id, peer] of this.#peers) {
      if (only?.includes(id) === false) continue;
      peer.wanted = true;
      peer.retryAfter = RETRY_FIRST;
      if (peer.link === null) this.#connect(peer);
    }
  }

  close(): void {
    this.#closed = true;
    for (const peer of this.#peers.values()) {
      this.#stopRetry(peer);
      peer.attempt?.socket.destroy();
      peer.link?.socket.destroy();
      peer.attempt = null;
      peer.link = null;
    }
    for (const { socket } of this.#anonymous) socket.destroy();
  }

  // ---- connecting ----

  #connect(peer: ElectionPeer): void {
    this.#stopRetry(peer);
    if (this.#closed || peer.attempt !== null || peer.link !== null) return;
    const { clock, sockets, connectTimeout, openTimeout, socketClosed } = this.#options;
    const { id, host, electionPort, name } = this.#nextAddress(peer);
    const logins = authTo(this.#options.logins, id);
    const connection = new ElectionConnection(socketClosed);
    let failure = '';
    const abandon = (reason: string): void => {
      failure = reason;
      connection.socket.destroy();
    };
    const startedAt = clock.now();
    const timedOut = (): void => abandon(failure || 'connect timeout');
    let timer = clock.setTimer(openTimeout, timedOut);
    const ready = (rest: Uint8Array): void => {
      // The timer of a knock runs until the other side has closed too.
      if (id > this.#self.id) return this.#knock(peer, connection, timer);
      clock.clearTimer(timer);
      peer.attempt = null;
      this.#adopt(peer, connection, rest);
    };
    connection.phase = {
      opened: () => {
        clock.clearTimer(timer);
        timer = clock.setTimer(startedAt + connectTimeout - clock.now(), timedOut);
        // Messages wait until the header has been sent.
        connection.socket.write(this.#header, () => this.#write(peer, connection));
        if (logins === null || logins.login === null) return ready(NOTHING);
        const done = (error: string | null, rest: Uint8Array): void => (error === null ? ready(rest) : abandon(error));
        failure = noSaslResponse(logins);
        const login = QuorumHandshake.dial(connection.socket, logins.login, logins.random, done, logins.rejection);
        connection.phase.data = (chunk) => {
          login.data(chunk);
          // In a fleet, a deployment can give the address to another instance.
          connection.isRefused = login.failure !== null && !isOfFleet(logins);
        };
        connection.phase.ended = () => abandon(login.failure ?? failure);
      },
      closed: (reason) => {
        clock.clearTimer(timer);
        this.#attemptFailed(peer, connection, failure || reason || 'closed', clock.now() - startedAt);
      },
    };
    peer.attempt = connection;
    // A server that does not know this one connects back to the source of the knock. On a host with several addresses,
    // that might not be where this server listens.
    const source = peer.isReached ? this.#options.ownAddress() : undefined;
    this.#attachSocket(connection, sockets.connect(host, electionPort, connection, name, source));
  }

  /** Knocks that pass a NAT lead nowhere. However often they come, every other attempt goes to the known address. */
  #nextAddress(peer: ElectionPeer): DialAddress {
    const knocked = peer.isKnockUnconfirmed ? null : peer.knockedFrom;
    peer.knockedFrom = null;
    peer.isKnockUnconfirmed = knocked !== null;
    return knocked ?? peer.address;
  }

  #attachSocket(connection: ElectionConnection, socket: ByteSocket): void {
    connection.socket = socket;
    this.#options.socketCreated(socket);
  }

  #knock(peer: ElectionPeer, connection: ElectionConnection, timer: TimerHandle): void {
    connection.phase = {
      closed: () => {
        this.#options.clock.clearTimer(timer);
        this.#knockDone(peer, connection);
      },
    };
    connection.socket.end();
  }

  /** The other server has our header and has to connect back. */
  #knockDone(peer: ElectionPeer, connection: ElectionConnection): void {
    if (this.#closed || peer.attempt !== connection) return;
    peer.attempt = null;
    if (peer.link !== null) return;
    if (!peer.isMember) return this.#forget(peer);
    if (peer.isReached) this.#logUnreachable(peer, 'it is reachable but does not connect back to this server');
    peer.isReached = true;
    peer.retryAfter = Math.max(peer.retryAfter, KNOCK_TIMEOUT);
    this.#retryLater(peer);
  }

  /** Handles an attempt that ended without a link, after `duration` ms. */
  #attemptFailed(peer: ElectionPeer, connection: ElectionConnection, reason: string, duration: number): void {
    if (this.#closed || peer.attempt !== connection) return;
    peer.attempt = null;
    if (peer.link !== null) return;
    if (!peer.isMember) return this.#forget(peer);
    peer.isReached = false;
    this.#logUnreachable(peer, reason, connection.isRefused);
    // The attempt itself has been the backoff.
    if (duration >= RETRY_LAST) peer.retryAfter = RETRY_FIRST;
    this.#retryLater(peer);
    this.#handler.electionLink(peer.address.id, false);
  }

  /** Logs that there is no connection to `peer`, in ZooKeeper's wording, because operators search for it. */
  #logUnreachable({ address }: ElectionPeer, reason: string, isRefused = false): void {
    const { clock, logger } = this.#options;
    const level = this.#outages.levelOf(address.id, clock.now());
    const isDue = isRefused && this.#throttle.admits(`none ${address.id}`, clock.now());
    logger(isDue ? 'warn' : isRefused ? 'debug' : level, `Cannot open channel to ${nameOf(address)}`, { reason });
  }

  #retryLater(peer: ElectionPeer): void {
    if (peer.retryTimer !== null || !peer.wanted) return;
    peer.retryTimer = this.#options.clock.setTimer(peer.retryAfter, () => {
      peer.retryTimer = null;
      this.#connect(peer);
    });
    peer.retryAfter = Math.min(2 * peer.retryAfter, RETRY_LAST);
  }

  #stopRetry(peer: ElectionPeer): void {
    if (peer.retryTimer !== null) this.#options.clock.clearTimer(peer.retryTimer);
    peer.retryTimer = null;
  }

  // ---- accepting ----

  /** Accepts a connection on the election port. It must send its header in time. */
  accept(socket: ByteSocket): SocketHandler {
    const { clock, connectTimeout, socketClosed, logins } = this.#options;
    const connection = new ElectionConnection(socketClosed);
    this.#attachSocket(connection, socket);
    if (this.#closed) {
      socket.destroy();
      return connection;
    }
    // Members send their header immediately, so close the connection that has been silent longest.
    if (this.#anonymous.size >= MAX_ANONYMOUS)
      for (const oldest of this.#anonymous) {
        this.#reject(oldest, 'too many connections without a header');
        break;
      }
    this.#anonymous.add(connection);
    const acceptedAt = clock.now();
    const timer = clock.setTimer(connectTimeout, () => this.#reject(connection, 'timed out waiting for the header'));
    const leave = (): void => {
      clock.clearTimer(timer);
      this.#anonymous.delete(connection);
    };
    const input = new FrameInput();
    connection.phase = {
      data: (chunk) => {
        input.push(chunk);
        const r = new JuteReader(input.buf, input.pos, input.end);
        let header: ElectionHeader;
        try {
          header = readElectionHeader(r);
        } catch (error) {
          return error instanceof JuteUnderflow ? input.keep() : this.#reject(connection, (error as Error).message);
        }
        const introduce = (rest: Uint8Array): void => {
          leave();
          this.#introduced(connection, header, rest, acceptedAt);
        };
        const rest = input.buf.subarray(r.pos, input.end);
        if (logins === null) introduce(rest);
        else this.#authenticate(connection, logins, rest, introduce);
      },
      ended: () => socket.destroy(),
      closed: leave,
    };
    return connection;
  }

  /**
   * The SASL exchange follows the header. A server that does not authenticate sends nothing more if it only knocks, and
   * waits for this server's first message if it has none to send yet.
   */
  #authenticate(
    connection: ElectionConnection,
    logins: QuorumAuth,
    rest: Uint8Array,
    introduce: (rest: Uint8Array) => void,
  ): void {
    const { clock } = this.#options;
    const { phase } = connection;
    const login = QuorumHandshake.accept(connection.socket, logins, (error, after) => {
      if (error === null) introduce(after);
      else this.#reject(connection, error);
    });
    const silent = logins.isRequired ? null : clock.setTimer(SASL_TIMEOUT, () => introduce(NOTHING));
    const stopWaiting = (): void => {
      if (silent !== null) clock.clearTimer(silent);
    };
    connection.phase = {
      data(chunk) {
        stopWaiting();
        login.data(chunk);
      },
      ended: () => {
        stopWaiting();
        if (logins.isRequired) this.#reject(connection, noSaslRequest(logins));
        else introduce(NOTHING);
      },
      closed(reason) {
        stopWaiting();
        phase.closed?.(reason);
      },
    };
    if (rest.length > 0) connection.data(rest);
  }

  #introduced(connection: ElectionConnection, header: ElectionHeader, rest: Uint8Array, acceptedAt: number): void {
    const { sid } = header;
    const peer = this.#peers.get(sid) ?? this.#addNonMember(header, connection.socket.remote);
    if (peer === undefined)
      return this.#reject(
        connection,
        sid === this.#self.id
          ? `it claims to be server ${sid}, which is this server`
          : `server ${sid} is not in the ensemble`,
      );
    this.#options.sockets.refresh(peer.address.host);
    if (sid < this.#self.id) {
      // A knock. A server that knocks has no link, even if ours still looks open.
      connection.socket.destroy();
      peer.knockedFrom = this.#dialAddressOf(header, connection.socket.remote);
      peer.wanted = true;
      if (peer.link !== null) {
        // But the knock might be older than the link, however long its authentication has taken. Dropping the link
        // could then repeat forever.
        if (acceptedAt - peer.linkSince < KNOCK_TIMEOUT) return;
        this.#drop(peer, 'the other server has lost its connection');
      }
      return this.#connect(peer);
    }
    peer.retryAfter = RETRY_FIRST;
    this.#adopt(peer, connection, rest);
  }

  /**
   * The address of a connecting server, if reconfiguration is enabled: its source address and the port in its header,
   * so that it cannot make this server connect to a third machine. An instance of a fleet has authenticated, and
   * announces an address at which it is reachable, while its source address might be that of a proxy.
   */
  #dialAddressOf({ sid, addresses }: ElectionHeader, remote: string): DialAddress | null {
    const [, host, digits] = /^\[?(.*?)\]?:(\d{1,5})$/.exec(addresses[0] ?? '') ?? [];
    const port = Number(digits);
    if (!this.#acceptsOthers || !(port > 0 && port < 65536)) return null;
    // A wildcard address, such as 0.0.0.0, is in no certificate.
    const name = /^[0.:]*$/.test(host) ? undefined : host;
    const source = remote.slice(0, remote.lastIndexOf(':'));
    // An instance announces a loopback address until it knows its own.
    const isInstance = this.#options.logins?.loginTo !== undefined && name !== undefined && !isLoopback(host);
    return { id: sid, host: isInstance ? host : source, quorumPort: 0, electionPort: port, name };
  }

  /** A server outside the ensemble. */
  #addNonMember(header: ElectionHeader, remote: string): ElectionPeer | undefined {
    const dialAddress = this.#dialAddressOf(header, remote);
    if (dialAddress === null || header.sid === this.#self.id) return undefined;
    const others = [...this.#peers.values()].filter(({ isMember }) => !isMember);
    if (others.length >= MAX_NON_MEMBERS) this.#forget(others[0]);
    return this.#add(dialAddress, false);
  }

  #reject({ socket }: ElectionConnection, reason: string): void {
    socket.destroy();
    if (this.#closed) return;
    const refused = ++this.#rejected;
    const { remote } = socket;
    const isDue = this.#refusalLogThrottle.admits(remote.slice(0, remote.lastIndexOf(':')), this.#options.clock.now());
    // An instance gets connections for the last owner of its address. Its discovery port reports a wrong secret.
    const level = isOfFleet(this.#options.logins) ? 'info' : 'warn';
    this.#options.logger(isDue ? level : 'debug', 'election connection refused', { remote, reason, refused });
  }

  // ---- established links ----

  /** Makes `connection` the link to `peer` and closes the old one. `rest` is the input that it has already received. */
  #adopt(peer: ElectionPeer, connection: ElectionConnection, rest: Uint8Array): void {
    this.#stopRetry(peer);
    const old = peer.link;
    peer.link = connection;
    peer.linkSince = this.#options.clock.now();
    old?.socket.destroy();
    // A knock that connects later would end this link.
    if (peer.attempt?.hasOpened === false) peer.attempt.socket.destroy();
    peer.isReached = false;
    if (this.#outages.end(peer.address.id)) this.#options.logger('info', `Opened channel to ${nameOf(peer.address)}`);
    const decoder = new ElectionDecoder({ header: false, algorithm: this.#options.algorithm });
    const messages: ElectionMessage[] = [];
    connection.phase = {
      data: (chunk) => {
        let bad: Error | null = null;
        try {
          decoder.push(chunk, messages);
        } catch (error) {
          bad = startsAuthentication(chunk) ? new Error(UNEXPECTED_SASL) : (error as Error);
        }
        for (const message of messages) this.#deliver(peer, connection, message);
        messages.length = 0;
        if (bad !== null) this.#lost(peer, connection, `bad input: ${bad.message}`, 'warn');
      },
      ended: () => this.#lost(peer, connection, 'closed by the other side'),
      closed: (reason) =>
        this.#lost(peer, connection, reason || 'closed by the other side', connection.isRefused ? 'warn' : 'info'),
    };
    this.#handler.electionLink(peer.address.id, true);
    peer.waiting ??= peer.last;
    this.#write(peer, connection);
    connection.data(rest);
  }

  #deliver(peer: ElectionPeer, connection: ElectionConnection, message: ElectionMessage): void {
    if (peer.link !== connection) return;
    // The other server sends valid messages, so the next failure starts with a short wait.
    peer.retryAfter = RETRY_FIRST;
    peer.isKnockUnconfirmed = false;
    this.#handler.election(peer.address.id, message);
  }

  /** Sends the waiting message, unless the network has not yet taken the last one. */
  #write(peer: ElectionPeer, connection: ElectionConnection): void {
    if (peer.waiting === null || peer.link !== connection || connection.socket.pending > 0) return;
    const w = new JuteWriter(512);
    encodeElectionMessage(w, peer.waiting);
    peer.waiting = null;
    connection.socket.write(w.view(), () => this.#write(peer, connection));
  }

  #lost(peer: ElectionPeer, connection: ElectionConnection, reason: string, level: LogLevel = 'info'): void {
    connection.socket.destroy();
    if (this.#closed || peer.link !== connection) return;
    const isDue = this.#throttle.admits(`${level} ${peer.address.id}`, this.#options.clock.now());
    this.#options.logger(isDue ? level : 'debug', `Connection broken for id ${peer.address.id}`, { reason });
    this.#drop(peer, reason);
    if (peer.isMember) this.#retryLater(peer);
    else this.#forget(peer);
  }

  #drop(peer: ElectionPeer, reason: string): void {
    peer.link?.socket.destroy();
    peer.link = null;
    this.#options.logger('debug', 'election link down', { peer: peer.address.id, reason });
    this.#handler.electionLink(peer.address.id, false);
  }
}

/** What a server sends first on an election connection. */
export function headerOf({ id, host, electionPort }: ServerAddress): Uint8Array {
  const name = host.includes(':') ? `[${host}]` : host;
  return encodeElectionHeader({ sid: id, addresses: [`${name}:${electionPort}`] });
}

const nameOf = ({ id, host, electionPort }: ServerAddress): string =>
  `${id} at election address ${host}:${electionPort}`;
