import type { ByteSocket, Listener, SocketHandler, Sockets } from '../../seams/sockets.ts';
import type {
  OpenTransport,
  QuorumLink,
  QuorumLinkHandler,
  ServerAddress,
  Transport,
  TransportHandler,
  TransportOptions,
} from '../../seams/transport.ts';
import type { ElectionMessage } from '../../zab/messages.ts';
import { AddressCache, type KnownAddresses } from './address-cache.ts';
import { openPort } from './open-port.ts';
import { authTo, type QuorumAuth } from './quorum-handshake.ts';
import { ElectionManager } from './tcp-election.ts';
import { TcpQuorumLink } from './tcp-quorum.ts';

/*
 * The transport between servers, in ZooKeeper's wire format. This file owns a server's two ports and the lifetime of
 * their sockets. It uses only the `Sockets` seam, so the same code runs on Node.js and in the simulator.
 *
 * - The *election port* carries votes. The `ElectionManager` (tcp-election.ts) keeps one connection for each other
 *   server, and reconnects by itself.
 * - The *quorum port* carries everything between a leader and a learner. The learner dials, and each connection is a
 *   *link* (tcp-quorum.ts). The transport never reconnects a link: messages might have been lost, so the learner must
 *   synchronise again.
 *
 * Both ports stay open in every role, and move when a reconfiguration changes their numbers. `close` completes only
 * when every socket and port is released, including a port that is still opening. Otherwise a node that is restarted in
 * the same process could find its own port in use.
 */

/**
 * The largest packet that a learner accepts from its leader, bytes. A transaction can be far larger
 * than its request, for example when a session with a hundred thousand ephemeral znodes is closed.
 * A learner that refused it could never join again (ZOOKEEPER-3496, ZOOKEEPER-706, ZOOKEEPER-4306).
 */
const MAX_TRANSACTION_BYTES = 0x10000000;

/**
 * The options of the runtime-independent TCP transport.
 *
 * @internal
 */
export interface TcpTransportOptions {
  /**
   * The address of the quorum and election ports: `::` for all addresses, `0.0.0.0` for all IPv4 addresses.
   *
   * @default the host of this server in `servers`
   */
  readonly listenHost?: string | undefined;
  /** The implementation of TCP connections. */
  readonly sockets: Sockets;
  /** SASL authentication between servers. Disabled if omitted. */
  readonly logins?: QuorumAuth | null | undefined;
  /** Called with the membership when the transport opens, and after each change. */
  readonly setMembers?: ((members: readonly ServerAddress[]) => void) | undefined;
}

/** The options with which a replica opens a TCP transport. */
export interface TcpOpenOptions extends TransportOptions {
  /** Replaces the SASL settings of the transport. */
  readonly logins?: QuorumAuth;
  /** Wraps the sockets of the transport. */
  readonly secure?: (sockets: Sockets) => Sockets;
  /**
   * The part of `connectTimeout` within which a connection must open, in ms. TCP doubles the delay between its own
   * attempts, so only a new connection notices quickly that a network works again.
   */
  readonly openTimeout?: number;
  /** Whether the ports may listen beyond loopback only with credentials. The transport of Node.js enforces that. */
  readonly isClosed?: boolean;
}

/** How a transport connects to other servers. */
export interface Dialer {
  readonly sockets: Sockets;
  readonly logins: QuorumAuth | null;
}

/** The key of a transport's dialer. It is a property, so that a wrapper such as `{ ...transport, open }` keeps it. */
const DIALER = Symbol('dialer');

interface DialingTransport extends Transport {
  readonly [DIALER]?: () => Dialer;
}

/** Undefined for a transport that {@link tcpTransport} did not create. */
export const dialerOf = (transport: DialingTransport): Dialer | undefined => transport[DIALER]?.();

/** The TCP transport on top of any implementation of sockets. nodejs/tcp-transport.ts supplies those of Node.js. */
export function tcpTransport(options: TcpTransportOptions): DialingTransport {
  const { sockets, logins = null } = options;
  const known: KnownAddresses = new Map();
  return {
    // A function, so that printing the transport shows no password.
    [DIALER]: () => ({ sockets, logins }),
    open(openOptions: TcpOpenOptions, handler, done) {
      const tcp = { ...options, logins: openOptions.logins ?? logins };
      const addresses = new AddressCache(openOptions.secure?.(sockets) ?? sockets, known, openOptions);
      const transport = new TcpTransport(tcp, addresses, openOptions, handler);
      transport.listen((error) => (error === null ? done(null, transport) : done(error)));
    },
  };
}

type PortName = 'quorumPort' | 'electionPort';
const PORTS: readonly PortName[] = ['quorumPort', 'electionPort'];

class TcpTransport implements OpenTransport {
  readonly #options: TcpOpenOptions;
  readonly #tcp: TcpTransportOptions;
  readonly #sockets: AddressCache;
  readonly #handler: TransportHandler;
  readonly #election: ElectionManager;
  readonly #links = new Set<TcpQuorumLink>();
  /** Every socket that is not fully closed. */
  readonly #alive = new Set<ByteSocket>();
  #servers: readonly ServerAddress[];
  #self: ServerAddress;
  /** The open ports by name. Empty once they are being closed. */
  readonly #listeners = new Map<PortName, { readonly port: number; readonly listener: Listener }>();
  /** Number of ports that are opening, open or closing. */
  #openPorts = 0;
  /** The addresses on which the first port listens. */
  #ownAddresses: readonly string[] | undefined;
  /** Cancels the attempts to open the ports of a changed configuration. */
  #moving = new AbortController();
  /** Whether both ports are open. */
  #isOpen = false;
  #closed = false;
  #onClosed: (() => void)[] = [];

  constructor(tcp: TcpTransportOptions, sockets: AddressCache, options: TcpOpenOptions, handler: TransportHandler) {
    this.#tcp = tcp;
    this.#sockets = sockets;
    this.#options = options;
    this.#handler = handler;
    const { self, servers, clock, logger, connectTimeout, election: algorithm, acceptsOthers = false } = options;
    this.#servers = servers;
    this.#self = self;
    const { logins = null } = tcp;
    tcp.setMembers?.(servers);
    this.#trackNames();
    const made = (socket: ByteSocket): void => void this.#alive.add(socket);
    this.#election = new ElectionManager(
      {
        self,
        servers,
        clock,
        logger,
        connectTimeout,
        openTimeout: options.openTimeout ?? connectTimeout,
        algorithm,
        acceptsOthers,
        sockets,
        logins,
        ownAddress: () => this.#ownAddresses?.find((address) => !/^[0.:]+$/.test(address)),
        socketCreated: made,
        socketClosed: this.#socketClosed,
      },
      handler,
    );
  }

  #trackNames(): void {
    this.#sockets.track([this.#self, ...this.#servers].map(({ host }) => host));
  }

  // ---- opening ----

  listen(done: (error: Error | null) => void): void {
    const { electionPortBindRetry = 3, signal } = this.#options;
    this.#listenOn('quorumPort', electionPortBindRetry, signal, (quorumError) => {
      if (quorumError !== null) {
        this.#sockets.stop();
        return done(quorumError);
      }
      this.#listenOn('electionPort', electionPortBindRetry, signal, (electionError) => {
        if (electionError !== null) return this.close(() => done(electionError));
        this.#isOpen = true;
        done(null);
      });
    });
  }

  setServers(servers: readonly ServerAddress[], self: ServerAddress): void {
    if (this.#closed) return;
    this.#servers = servers;
    this.#self = self;
    this.#tcp.setMembers?.(servers);
    this.#trackNames();
    this.#election.setServers(servers, self);
    this.#moving.abort();
    this.#moving = new AbortController();
    const { signal } = this.#moving;
    // The other members know only the new port, so it is retried indefinitely.
    for (const name of PORTS)
      if (this.#listeners.get(name)?.port !== self[name]) this.#listenOn(name, 0, signal, () => {});
  }

  /** Opens a port and then closes the one that it replaces. */
  #listenOn(
    name: PortName,
    bindRetry: number,
    signal: AbortSignal | undefined,
    done: (error: Error | null) => void,
  ): void {
    const { clock, logger, connectTimeout } = this.#options;
    const { listenHost = this.#options.self.host } = this.#tcp;
    const port = this.#self[name];
    this.#openPorts++;
    const cancel = openPort(
      {
        sockets: this.#sockets,
        clock,
        logger,
        host: listenHost,
        addresses: this.#ownAddresses,
        port,
        setting: name,
        bindRetry,
        lookupTime: connectTimeout,
        waitsForPort: true,
        settingForAll: 'quorumListenOnAllIPs=true (option listenHost "::")',
        accept: name === 'quorumPort' ? (socket) => this.#accept(socket) : (socket) => this.#election.accept(socket),
      },
      (error, listener, addresses) => {
        signal?.removeEventListener('abort', cancel);
        if (listener === undefined) {
          this.#portClosed();
          return done(error);
        }
        // The configuration changed again while this port was opening.
        if (this.#isOpen && signal?.aborted) return this.#closePort(listener);
        this.#ownAddresses = addresses;
        const old = this.#listeners.get(name);
        this.#listeners.set(name, { port, listener });
        if (old !== undefined) this.#closePort(old.listener);
        done(null);
      },
    );
    if (signal?.aborted) cancel();
    else signal?.addEventListener('abort', cancel);
  }

  // ---- quorum links ----

  #accept(socket: ByteSocket): SocketHandler {
    const link = this.#newLink('leader', socket.remote, this.#tcp.logins ?? null);
    this.#attachSocket(link, socket);
    // The election port is not open yet. The learner will connect again.
    if (this.#closed || !this.#isOpen) link.close('the transport is not open');
    else link.attach(this.#handler.incoming(link));
    return link;
  }

  dial(peer: number, handler: QuorumLinkHandler): QuorumLink {
    const address = this.#servers.find((server) => server.id === peer);
    if (this.#closed || address === undefined)
      return this.#deadLink(peer, handler, this.#closed ? null : `server ${peer} is not in the ensemble`);
    const logins = authTo(this.#tcp.logins ?? null, peer);
    const link = this.#newLink('learner', `${address.host}:${address.quorumPort}`, logins);
    this.#attachSocket(link, this.#sockets.connect(address.host, address.quorumPort, link));
    link.attach(handler);
    return link;
  }

  #attachSocket(link: TcpQuorumLink, socket: ByteSocket): void {
    this.#alive.add(socket);
    link.attachSocket(socket);
  }

  #newLink(side: 'leader' | 'learner', remote: string, logins: QuorumAuth | null): TcpQuorumLink {
    const { clock, logger, connectTimeout, openTimeout = connectTimeout } = this.#options;
    const maxPacket =
      side === 'learner' ? Math.max(this.#options.maxPacket, MAX_TRANSACTION_BYTES) : this.#options.maxPacket;
    const released = (link: TcpQuorumLink, reason: string): void => {
      this.#links.delete(link);
      logger('debug', 'quorum link closed', { remote, reason });
    };
    const link = new TcpQuorumLink({
      clock,
      side,
      remote,
      maxPacket,
      logins,
      connectTimeout,
      openTimeout,
      linkCount: () => this.#links.size,
      released,
      socketClosed: this.#socketClosed,
    });
    this.#links.add(link);
    return link;
  }

  /**
   * A link for an attempt that cannot start. Reports its end in a later turn, or never if `reason`
   * is null.
   */
  #deadLink(peer: number, handler: QuorumLinkHandler, reason: string | null): QuorumLink {
    let isReported = reason === null;
    this.#options.clock.defer(() => {
      if (isReported || this.#closed) return;
      isReported = true;
      handler.closed(reason ?? '');
    });
    return {
      remote: `server ${peer}`,
      buffered: 0,
      send() {},
      close() {
        isReported = true;
      },
    };
  }

  // ---- election links ----

  sendElection(peer: number, message: ElectionMessage): void {
    this.#election.send(peer, message);
  }

  electionLinkUp(peer: number): boolean {
    return this.#election.isUp(peer);
  }

  reconnectElection(only?: readonly number[]): void {
    this.#election.reconnect(only);
  }

  backOffElection(peer: number): void {
    this.#election.backOff(peer);
  }

  dropElection(peer: number): void {
    this.#election.dropSilent(peer);
  }

  // ---- closing ----

  close(done: () => void): void {
    this.#onClosed.push(done);
    if (!this.#closed) {
      this.#closed = true;
      this.#sockets.stop();
      this.#election.close();
      for (const link of [...this.#links]) link.close('the transport closed');
      for (const socket of this.#alive) socket.destroy();
      this.#moving.abort();
      for (const { listener } of this.#listeners.values()) this.#closePort(listener);
      this.#listeners.clear();
    }
    this.#options.clock.defer(() => this.#checkClosed());
  }

  #closePort(listener: Listener): void {
    listener.close(this.#portClosed);
  }

  readonly #portClosed = (): void => {
    this.#openPorts--;
    this.#checkClosed();
  };

  /** Called when a socket is fully closed. */
  readonly #socketClosed = (socket: ByteSocket): void => {
    this.#alive.delete(socket);
    this.#checkClosed();
  };

  #checkClosed(): void {
    if (!this.#closed || this.#openPorts > 0 || this.#alive.size > 0) return;
    const waiting = this.#onClosed;
    this.#onClosed = [];
    for (const done of waiting) done();
  }
}
