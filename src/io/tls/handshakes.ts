import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { ZabError } from '../../base/model/errors.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { clearTimeout, setImmediate, setTimeout } from '../../base/util/host-timers.ts';
import type { Renewable, TlsServerOptions } from '../../seams/tls.ts';
import { contextOptions, ReloadableTls } from './context.ts';
import { certificateFault, DISCONNECTED, handshakeFault, NO_CLIENT_CERTIFICATE } from './faults.ts';
import { rawSocketOf } from './raw-socket.ts';
import type { SecretKey } from './secret-key.ts';
import { asksForSecret, SecretServer } from './secret-server.ts';
import type { Trust } from './trust.ts';

/** The handshake timeout, in ms. */
const HANDSHAKE_TIMEOUT = 10_000;
/** The maximum number of concurrent handshakes. Exceeding it aborts the oldest, which is the least likely to finish. */
const MAX_HANDSHAKES = 1000;
/** The first byte of every TLS connection. No request and no four-letter word begins with it. */
const TLS_HANDSHAKE = 0x16;
/** A TLS record begins with its type, version and length. */
const RECORD_HEADER = 5;
const MAX_RECORD = RECORD_HEADER + 0x4000;

/** The listening port that accepted a connection. */
export interface Acceptor {
  /** Receives a connection that is ready: either encrypted and verified, or plaintext. */
  accept(socket: Socket, origin: Origin): void;
  /** Receives the reason for a rejection, for the log. */
  refused(reason: string): void;
}

/** Where a connection comes from. */
export interface Origin {
  /** The accepted connection. Under TLS, only it is certain to have the peer's address. */
  readonly raw: Socket;
  /** The position of its key in `secrets`, if it has used one. */
  readonly secretIndex?: number;
}

/** What a port accepts. */
export interface HandshakeOptions {
  readonly certificates?: Renewable<TlsServerOptions>;
  readonly secrets?: readonly SecretKey[];
  readonly acceptsPlaintext: boolean;
}

interface Handshake {
  readonly acceptor: Acceptor;
  readonly address: string;
  readonly timer: ReturnType<typeof setTimeout>;
}

/** Manages accepted connections until their TLS handshake completes. */
export class Handshakes {
  /** A Node.js TLS server that does not listen, but is handed connections. */
  readonly #server: ReloadableTls<TlsServerOptions, Server> | undefined;
  readonly #secrets: SecretServer | undefined;
  readonly #acceptsPlaintext: boolean;
  /** The oldest first. */
  readonly #inProgress = new Map<Socket, Handshake>();
  /** Connections that have sent their first TLS bytes and wait for the server's response. */
  readonly #awaitingServer = new Fifo<{ readonly socket: Socket; start(): void }>();
  refused = 0;

  /** Throws BAD_OPTIONS. */
  constructor({ certificates, secrets, acceptsPlaintext }: HandshakeOptions) {
    // A new server cannot resume the TLS sessions of its predecessor.
    this.#server =
      certificates && new ReloadableTls(certificates, (options, trust) => this.#createServer(options, trust));
    this.#secrets =
      secrets &&
      new SecretServer(secrets, {
        verified: (raw, socket, index) => this.#accept(raw, Object.assign(socket, { allowHalfOpen: true }), index),
        failed: (raw, reason) => this.#refuse(raw, reason),
      });
    this.#acceptsPlaintext = acceptsPlaintext;
  }

  #createServer(options: TlsServerOptions, trust: Trust): Server {
    const { clientAuth = 'need' } = options;
    checkServerOptions(options, clientAuth, trust);
    const server = createServer({
      ...contextOptions(options, trust),
      requestCert: clientAuth !== 'none',
      // Node.js then sends an alert to a client that presents no certificate.
      rejectUnauthorized: clientAuth === 'need',
    });
    if (clientAuth === 'need' && trust.overridesOpenssl) keepUnauthorized(server);
    server.on('secureConnection', (socket) => this.#done(socket, options, trust));
    server.on('tlsClientError', (error, socket) => {
      const { authorizationError } = socket;
      this.#refuse(
        rawSocketOf(socket),
        authorizationError ? badCertificate(authorizationError) : handshakeFault(error),
      );
    });
    return server;
  }

  get underWay(): number {
    return this.#inProgress.size;
  }

  /** Takes a new connection. */
  begin(socket: Socket, acceptor: Acceptor): void {
    const timer = setTimeout(
      () => this.#refuse(socket, `the TLS handshake took longer than ${HANDSHAKE_TIMEOUT} ms`),
      HANDSHAKE_TIMEOUT,
    );
    this.#inProgress.set(socket, { acceptor, address: addressOf(socket), timer });
    if (this.#inProgress.size > MAX_HANDSHAKES) {
      const [oldest] = this.#inProgress.keys();
      this.#refuse(oldest, `more than ${MAX_HANDSHAKES} TLS handshakes are in progress, and this one is the oldest`);
    }
    // Load balancers probe a port by connecting to it, so disconnecting without sending data is not an error.
    const left = (): void => void socket.destroy();
    socket.on('error', left).on('end', left);
    // Node.js reports why it rejected a certificate slightly later.
    socket.on('close', () => setImmediate(() => this.#take(socket)));
    // A connection costs little until its first byte arrives.
    let first: Buffer | undefined;
    const inspect = (chunk: Buffer): void => {
      first = first === undefined ? chunk : Buffer.concat([first, chunk]);
      const isTls = first[0] === TLS_HANDSHAKE;
      // The server name in the first record selects the key.
      if (isTls && this.#secrets !== undefined && !hasWholeRecord(first)) return;
      socket.off('data', inspect).off('end', left);
      socket.pause();
      socket.unshift(first);
      if (isTls) this.#beginTls(socket, first, acceptor);
      else if (this.#acceptsPlaintext) this.#accept(socket, socket);
      else this.#refuse(socket, 'it does not use TLS');
    };
    socket.on('data', inspect);
  }

  #beginTls(socket: Socket, hello: Buffer, acceptor: Acceptor): void {
    const secrets = asksForSecret(hello) ? this.#secrets : undefined;
    if (secrets === undefined && this.#server === undefined)
      return this.#refuse(socket, 'it uses TLS with certificates, and this port has none');
    const start = (): void => {
      if (secrets !== undefined) secrets.begin(socket, hello);
      else this.#server?.get(acceptor.refused).emit('connection', socket);
    };
    // A peer that has half-closed cannot finish the handshake. The TLS socket inherits this setting.
    socket.allowHalfOpen = false;
    socket.on('end', () => this.#inProgress.has(socket) && this.#refuse(socket, DISCONNECTED));
    destroyNextTurn(socket);
    this.#awaitingServer.push({ socket, start });
    if (this.#awaitingServer.length === 1) setImmediate(this.#startNext);
  }

  /**
   * Starts one handshake per turn of the event loop, because each takes milliseconds. After a failover all clients
   * connect at the same time, and the replica must keep hearing from its peers.
   */
  readonly #startNext = (): void => {
    const { socket, start } = this.#awaitingServer.shift()!;
    if (this.#inProgress.has(socket)) start();
    if (this.#awaitingServer.length > 0) setImmediate(this.#startNext);
  };

  /** Aborts all handshakes of a port that is closing. */
  end(acceptor: Acceptor): void {
    for (const [socket, handshake] of this.#inProgress) {
      if (handshake.acceptor !== acceptor) continue;
      // First, or the close that follows would be reported as the client's.
      this.#take(socket);
      socket.destroy();
    }
  }

  /** Node.js has completed the handshake. */
  #done(socket: TLSSocket, { clientAuth = 'need', checkClientIdentity }: TlsServerOptions, trust: Trust): void {
    const raw = rawSocketOf(socket);
    socket.allowHalfOpen = true;
    const certificate = clientAuth === 'none' ? undefined : socket.getPeerX509Certificate();
    if (certificate === undefined && clientAuth === 'need') return this.#refuse(raw, NO_CLIENT_CERTIFICATE);
    if (certificate !== undefined) {
      const fault = trust.verify(socket, 'clientAuth');
      if (fault !== undefined) return this.#refuse(raw, badCertificate(fault));
      const error = checkClientIdentity?.(addressOf(socket), socket.getPeerCertificate());
      if (error !== undefined) return this.#refuse(raw, `its certificate was rejected: ${error.message}`);
    }
    this.#accept(raw, socket);
  }

  /** Stops tracking a handshake. Returns undefined if it was no longer tracked. */
  #take(raw: Socket): Handshake | undefined {
    const handshake = this.#inProgress.get(raw);
    if (handshake !== undefined) clearTimeout(handshake.timer);
    this.#inProgress.delete(raw);
    return handshake;
  }

  #accept(raw: Socket, ready: Socket, secretIndex?: number): void {
    restoreDestroy(raw);
    this.#take(raw)?.acceptor.accept(ready, { raw, secretIndex });
  }

  #refuse(raw: Socket, reason: string): void {
    const handshake = this.#take(raw);
    if (handshake !== undefined) this.refused++;
    handshake?.acceptor.refused(`${handshake.address}: ${reason}`);
    // The alert with the reason might not have been sent yet.
    setImmediate(() => raw.destroySoon());
  }
}

/**
 * Node.js destroys a connection as soon as it rejects the handshake, but it holds back the alert with the reason until
 * its last write completes, which is in the next turn of the event loop.
 */
function destroyNextTurn(socket: Socket): void {
  socket.destroy = (error) => {
    restoreDestroy(socket);
    setImmediate(() => socket.destroy(error));
    return socket;
  };
}

/** Undoes destroyNextTurn. */
function restoreDestroy(socket: Partial<Socket>): void {
  delete socket.destroy;
}

/**
 * In Node.js, `rejectUnauthorized` both sends the alert to a client without a certificate and closes the connection of
 * a client that OpenSSL rejects. This disables only the latter. No other event exposes the socket before its handshake
 * ends. The key material is ignored.
 */
function keepUnauthorized(server: Server): void {
  server.on('keylog', (_line, socket) => Object.assign(socket, { _rejectUnauthorized: false }));
}

function checkServerOptions({ ca, key, pfx }: TlsServerOptions, clientAuth: string, trust: Trust): void {
  const bad = (what: string): ZabError => new ZabError('BAD_OPTIONS', `TLS options: ${what}`);
  if (!['need', 'want', 'none'].includes(clientAuth)) throw bad("clientAuth must be 'need', 'want' or 'none'");
  if (key === undefined && pfx === undefined) throw bad('a server must have cert and key, or pfx');
  if (clientAuth === 'none') return;
  // Without `ca`, a certificate from any public CA would be accepted.
  if (trust.ca === undefined) throw bad("ca is required to verify clients, unless clientAuth is 'none'");
  // An empty list deliberately trusts no client.
  if (trust.ca.length === 0 && [ca].flat().length > 0) throw bad('ca contains no PEM certificate');
}

/** On a dual-stack port, IPv4 addresses have a prefix that no certificate contains. */
const addressOf = (socket: Socket): string => socket.remoteAddress?.replace(/^::ffff:(?=[\d.]+$)/, '') ?? 'unknown';

const hasWholeRecord = (bytes: Buffer): boolean =>
  bytes.length >= RECORD_HEADER && bytes.length >= Math.min(RECORD_HEADER + bytes.readUInt16BE(3), MAX_RECORD);

const badCertificate = (code: unknown): string => `its certificate ${certificateFault(String(code))}`;
