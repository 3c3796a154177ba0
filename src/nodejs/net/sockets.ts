import { lookup as defaultLookup } from 'node:dns';
import { type AddressInfo, createServer, isIP, Socket } from 'node:net';
import { detached } from '../../base/util/detached.ts';
import { setImmediate } from '../../base/util/host-timers.ts';
import { TlsClient } from '../../io/tls/client.ts';
import { textOf } from '../../io/tls/faults.ts';
import { type Acceptor, Handshakes } from '../../io/tls/handshakes.ts';
import { NO_TLS, SecretClient } from '../../io/tls/secret-client.ts';
import { keyOf } from '../../io/tls/secret-key.ts';
import { DeferredSocket } from '../../io/transport/deferred-socket.ts';
import type { ListenDone } from '../../io/transport/listen-addresses.ts';
import { NetSocket } from '../../io/transport/net-socket.ts';
import {
  type EncryptingSockets,
  type SecretSockets,
  type SharedSecrets,
  WITH_SECRETS,
} from '../../seams/secret-sockets.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';
import type { Renewable, TlsClientOptions, TlsServerOptions } from '../../seams/tls.ts';
import { directSocket, readingDirectly, withDirectReads } from './direct-reads.ts';
import { listenOptions } from './listen-options.ts';

/**
 * The signature of `dns.lookup`, declared here so that the published types do not depend on those of Node.js.
 *
 * @internal
 */
export type LookupFunction = (
  hostname: string,
  options: {
    readonly all?: boolean;
    readonly family?: number | 'IPv4' | 'IPv6';
    readonly hints?: number;
    readonly order?: 'ipv4first' | 'ipv6first' | 'verbatim';
    readonly verbatim?: boolean;
  },
  callback: (error: Error | null, address: string | { address: string; family: number }[], family?: number) => void,
) => void;

/**
 * The listen backlog. When a server fails, all its clients connect to the next one at the same time, and the operating
 * system delays those that do not fit by a second.
 */
const BACKLOG = 4096;

/** Options of `nodeSockets`. */
export interface NodeSocketsOptions {
  /** Resolves host names. It has the signature of `dns.lookup`. @default dns.lookup */
  readonly lookup?: LookupFunction | undefined;
  /** Uses TLS with these options for outgoing connections. @default no TLS */
  readonly connectTls?: Renewable<TlsClientOptions> | undefined;
  /** Uses TLS with these options for incoming connections. @default no TLS */
  readonly listenTls?: Renewable<TlsServerOptions> | undefined;
  /** Whether ports with `listenTls` also accept plaintext connections. @default false */
  readonly portUnification?: boolean | undefined;
}

/**
 * `noDelay`: small messages are sent immediately. `keepAlive`: a dead host is eventually detected. `allowHalfOpen`:
 * responses can still be sent after the peer has ended its side.
 */
const SOCKET_OPTIONS = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 10_000 };

/**
 * Node.js TCP connections, with or without TLS. Throws BAD_OPTIONS for invalid TLS options. `reusesChunks` is for the
 * library's own handlers: an application's might rely on chunks that stay valid.
 */
export function nodeSockets(options: NodeSocketsOptions = {}, { reusesChunks = false } = {}): EncryptingSockets {
  const { lookup: resolve = defaultLookup, connectTls, listenTls: certificates, portUnification = false } = options;
  const tls = connectTls === undefined ? null : new TlsClient(connectTls);
  const acceptsPlaintext = certificates === undefined || portUnification;
  const listening = (handshakes: Handshakes | undefined): Pick<Sockets, 'handshakes' | 'listen'> => ({
    handshakes,
    listen: (host, port, accept, done, acceptFailed) =>
      listen({ host, port, handshakes, reusesChunks }, accept, done, acceptFailed),
  });
  const sockets: Sockets = {
    ...listening(certificates === undefined ? undefined : new Handshakes({ certificates, acceptsPlaintext })),
    connect: connecting(resolve, tls, reusesChunks),
    lookup: (host, done) => lookup(host, resolve, done),
  };
  function encrypt(this: Sockets, { scope, secrets }: SharedSecrets): SecretSockets | undefined {
    if (this.connect !== sockets.connect || this.listen !== sockets.listen) return undefined;
    const keys = secrets.map((secret) => keyOf(scope, secret));
    return {
      ...sockets,
      lookup: (host, done) => this.lookup(host, done),
      ...(acceptsPlaintext && listening(new Handshakes({ certificates, secrets: keys, acceptsPlaintext }))),
      ...(tls === null && { connect: holdingWrites(connecting(resolve, new SecretClient(keys[0]), reusesChunks)) }),
      fingerprints: keys.map(({ fingerprint }) => fingerprint),
    };
  }
  return { ...sockets, [WITH_SECRETS]: encrypt };
}

type ClientTls = Pick<TlsClient, 'connect' | 'explain'>;

const connecting =
  (resolve: LookupFunction, tls: ClientTls | null, reusesChunks = false): Sockets['connect'] =>
  (host, port, handler, name = host, source = undefined) => {
    const socket = detached(() => dial({ host, port, localAddress: source }, resolve, tls, name, reusesChunks));
    const dialled = new NetSocket(socket, `${host}:${port}`, tls?.explain);
    if (tls instanceof SecretClient) dialled.secretIndex = 0;
    dialled.setHandler(handler);
    return dialled;
  };

/** Passes nothing to the runtime before the server is verified, because a runtime might send it just before that. */
const holdingWrites =
  (connect: Sockets['connect']): Sockets['connect'] =>
  (host, port, handler, name, source) => {
    const held = new DeferredSocket(`${host}:${port}`, () => socket.destroy());
    const events: SocketHandler = {
      opened() {
        held.attach(socket);
        handler.opened();
      },
      data: (chunk) => (held.isWaiting ? socket.destroy() : handler.data(chunk)),
      ended: () => (held.isWaiting ? socket.destroy() : handler.ended()),
      closed(reason, code) {
        const wasOpening = held.isWaiting;
        held.destroy();
        if (wasOpening && reason === '') handler.closed(NO_TLS.reason, NO_TLS.code);
        else handler.closed(reason, code);
      },
    };
    const socket = connect(host, port, events, name, source);
    return held;
  };

interface Route {
  readonly host: string;
  readonly port: number;
  readonly localAddress: string | undefined;
}

function dial(
  route: Route,
  lookup: LookupFunction,
  tls: ClientTls | null,
  name: string,
  reusesChunks: boolean,
): Socket {
  const { host, localAddress } = route;
  try {
    // Node.js would treat an empty host as localhost.
    if (host === '') throw new Error('no host to connect to');
    // The peer may listen on only one family of its name, so both are tried, whatever the default of the process is.
    const family = localAddress === undefined ? { autoSelectFamily: true } : { family: isIP(localAddress) };
    const target = { ...SOCKET_OPTIONS, ...route, ...family, lookup: listing(lookup) };
    const openTls = (option = {}): Socket => tls!.connect({ ...target, ...option }, name);
    if (tls !== null) return reusesChunks ? readingDirectly(openTls) : openTls();
    return (reusesChunks ? directSocket(SOCKET_OPTIONS) : new Socket(SOCKET_OPTIONS)).connect(target);
  } catch (error) {
    // Node.js throws synchronously for an invalid port.
    const none = new Socket();
    setImmediate(() => none.destroy(error as Error));
    return none;
  }
}

/** A custom lookup function might ignore `all` and return a single address. Node.js would reject that. */
const listing =
  (resolve: LookupFunction): LookupFunction =>
  (host, options, done) =>
    resolve(host, options, (error, found, family) => {
      if (error || !options.all || Array.isArray(found)) done(error, found, family);
      else done(null, [{ address: found, family: isIP(found) }]);
    });

interface ListenTarget {
  readonly host: string;
  readonly port: number;
  readonly handshakes: Handshakes | undefined;
  readonly reusesChunks: boolean;
}

function listen(
  { host, port, handshakes, reusesChunks }: ListenTarget,
  accept: (socket: ByteSocket) => SocketHandler,
  done: ListenDone,
  acceptFailed: (reason: string) => void,
): void {
  const acceptor: Acceptor = {
    accept(socket, { raw, secretIndex }) {
      const accepted = new NetSocket(socket, `${raw.remoteAddress ?? 'unknown'}:${raw.remotePort ?? 0}`);
      accepted.secretIndex = secretIndex;
      accepted.setHandler(accept(accepted));
    },
    refused: acceptFailed,
  };
  const server = createServer(SOCKET_OPTIONS, (socket) => {
    if (handshakes !== undefined) return handshakes.begin(socket, acceptor);
    const raw = reusesChunks ? withDirectReads(socket, SOCKET_OPTIONS) : socket;
    acceptor.accept(raw, { raw });
  });
  server.once('error', done);
  try {
    // Node.js would treat an empty host as all addresses.
    if (host === '') throw new Error('no address to listen on');
    server.listen({ ...listenOptions(host, port), backlog: BACKLOG }, () => {
      server.off('error', done);
      server.on('error', (error) => acceptFailed(textOf(error)));
      done(null, {
        port: (server.address() as AddressInfo).port,
        close(closed) {
          // The callback of `close` would wait for all open connections. The port is free at the
          // end of this turn or the next.
          server.close();
          handshakes?.end(acceptor);
          setImmediate(() => setImmediate(closed));
        },
      });
    });
  } catch (error) {
    // Node.js throws synchronously for an invalid port.
    server.off('error', done);
    setImmediate(() => done(error as Error));
  }
}

function lookup(
  host: string,
  resolve: LookupFunction,
  done: (error: Error | null, address?: string, all?: readonly string[]) => void,
): void {
  let answered = false;
  // A custom lookup function might call back synchronously, or twice.
  const answer = (error: Error | null, all: readonly string[] = []): void => {
    if (answered) return;
    answered = true;
    setImmediate(() => {
      if (all.length > 0) done(null, all[0], all);
      else done(error ?? new Error(`${host} has no address`));
    });
  };
  if (isIP(host) !== 0) return answer(null, [host]);
  if (host === '') return answer(new Error('no host name to resolve'));
  try {
    resolve(host, { all: true }, (error, found) => {
      if (error) answer(error);
      else answer(null, Array.isArray(found) ? found.map(({ address }) => address) : [found]);
    });
  } catch (error) {
    answer(error as Error);
  }
}
