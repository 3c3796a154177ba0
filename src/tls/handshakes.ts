import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { ZabError } from '../model/errors.ts';
import type { Renewable, TlsServerOptions } from '../seams/tls.ts';
import { Fifo } from '../util/fifo.ts';
import { clearTimeout, setImmediate, setTimeout } from '../util/host-timers.ts';
import { contextOptions, Renewed } from './context.ts';
import { certificateFault, type NodeError } from './faults.ts';
import type { Trust } from './trust.ts';

/** How long a handshake may take, ms. */
const PATIENCE = 10_000;
/** Handshakes that may be under way. One more ends the oldest, the least likely to finish. */
const MOST = 1000;
/** The first byte of every TLS connection. No request and no four-letter word begins with it. */
const TLS_HANDSHAKE = 0x16;

const LEFT = 'it left during the TLS handshake';
const NO_CERTIFICATE = 'it shows no certificate';

/** The port that a connection has come to. */
export interface Door {
  /** Takes a connection that is ready: encrypted and checked, or plain. */
  accept(socket: Socket): void;
  /** Gets the reason for the log. */
  refused(reason: string): void;
}

interface Handshake {
  readonly door: Door;
  readonly address: string;
  readonly timer: ReturnType<typeof setTimeout>;
}

/** Accepted connections until their TLS handshake is done. */
export class Handshakes {
  /** Node's TLS server, which does not listen but is given connections. */
  readonly #server: Renewed<TlsServerOptions, Server>;
  readonly #takesPlain: boolean;
  /** The oldest first. */
  readonly #underWay = new Map<Socket, Handshake>();
  /** Those that have sent the first bytes of TLS and have no answer yet. */
  readonly #begun = new Fifo<{ readonly socket: Socket; readonly door: Door }>();
  refused = 0;

  /** Throws BAD_OPTIONS. */
  constructor(source: Renewable<TlsServerOptions>, takesPlain: boolean) {
    // A new server knows no sessions that an earlier one could resume.
    this.#server = new Renewed(source, (options, trust) => this.#makeServer(options, trust));
    this.#takesPlain = takesPlain;
  }

  #makeServer(options: TlsServerOptions, trust: Trust): Server {
    const { clientAuth = 'need' } = options;
    checkServerOptions(options, clientAuth, trust);
    const server = createServer({
      ...contextOptions(options, trust),
      requestCert: clientAuth !== 'none',
      // Node then tells a client without a certificate by an alert that it needs one.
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
    return this.#underWay.size;
  }

  /** Takes a new connection. */
  begin(socket: Socket, door: Door): void {
    const timer = setTimeout(() => this.#refuse(socket, `the TLS handshake took longer than ${PATIENCE} ms`), PATIENCE);
    this.#underWay.set(socket, { door, address: addressOf(socket), timer });
    if (this.#underWay.size > MOST) {
      const [oldest] = this.#underWay.keys();
      this.#refuse(oldest, `there are more than ${MOST} TLS handshakes, and this one is the oldest`);
    }
    // Load balancers test a port by connecting to it, so one that leaves without a word is no trouble.
    const left = (): void => void socket.destroy();
    socket.on('error', left).on('end', left);
    // Node tells a moment later why it has refused a certificate.
    socket.on('close', () => setImmediate(() => this.#take(socket)));
    // A connection costs little until its first byte has come.
    socket.once('data', (chunk: Uint8Array) => {
      socket.off('end', left);
      socket.pause();
      socket.unshift(chunk);
      if (chunk[0] === TLS_HANDSHAKE) this.#beginTls(socket, door);
      else if (this.#takesPlain) this.#accept(socket, socket);
      else this.#refuse(socket, 'it does not speak TLS');
    });
  }

  #beginTls(socket: Socket, door: Door): void {
    // Who has ended its side can't finish the handshake. The TLS socket takes this over.
    socket.allowHalfOpen = false;
    socket.on('end', () => this.#refuse(socket, LEFT));
    destroyNextTurn(socket);
    this.#begun.push({ socket, door });
    if (this.#begun.length === 1) setImmediate(this.#answerNext);
  }

  /**
   * One in each turn of the event loop, because each takes milliseconds: after a failover all clients
   * come at once, and the replica must hear its peers meanwhile.
   */
  readonly #answerNext = (): void => {
    const { socket, door } = this.#begun.shift()!;
    if (this.#underWay.has(socket)) this.#server.get(door.refused).emit('connection', socket);
    if (this.#begun.length > 0) setImmediate(this.#answerNext);
  };

  /** Ends all that have come to a port which is closed. */
  end(door: Door): void {
    for (const [socket, handshake] of this.#underWay) {
      if (handshake.door !== door) continue;
      // First, or the end that follows is reported as one that the client has made.
      this.#take(socket);
      socket.destroy();
    }
  }

  /** Node has done the handshake. */
  #done(socket: TLSSocket, { clientAuth = 'need', checkClientIdentity }: TlsServerOptions, trust: Trust): void {
    const raw = rawSocketOf(socket);
    socket.allowHalfOpen = true;
    const certificate = clientAuth === 'none' ? undefined : socket.getPeerX509Certificate();
    if (certificate === undefined && clientAuth === 'need') return this.#refuse(raw, NO_CERTIFICATE);
    if (certificate !== undefined) {
      const fault = trust.verify(socket, 'clientAuth');
      if (fault !== undefined) return this.#refuse(raw, badCertificate(fault));
      const error = checkClientIdentity?.(addressOf(socket), socket.getPeerCertificate());
      if (error !== undefined) return this.#refuse(raw, `its certificate is refused: ${error.message}`);
    }
    this.#accept(raw, socket);
  }

  /** Ends the handshake's part here. Undefined if that was done before. */
  #take(raw: Socket): Handshake | undefined {
    const handshake = this.#underWay.get(raw);
    if (handshake !== undefined) clearTimeout(handshake.timer);
    this.#underWay.delete(raw);
    return handshake;
  }

  #accept(raw: Socket, ready: Socket): void {
    destroyAtOnce(raw);
    this.#take(raw)?.door.accept(ready);
  }

  #refuse(raw: Socket, reason: string): void {
    const handshake = this.#take(raw);
    if (handshake !== undefined) this.refused++;
    handshake?.door.refused(`${handshake.address}: ${reason}`);
    // The alert that says why may still be on its way.
    setImmediate(() => raw.destroySoon());
  }
}

/**
 * Node destroys a connection as soon as it refuses the handshake. But it holds the alert that says why
 * until it counts its last write as done, which is in the next turn of the event loop.
 */
function destroyNextTurn(socket: Socket): void {
  socket.destroy = (error) => {
    destroyAtOnce(socket);
    setImmediate(() => socket.destroy(error));
    return socket;
  };
}

/** Undoes destroyNextTurn. */
function destroyAtOnce(socket: Partial<Socket>): void {
  delete socket.destroy;
}

/**
 * Node's `rejectUnauthorized` both sends the alert to a client without a certificate and closes the
 * connection of one that OpenSSL refuses. This turns off only the latter. No other event gives the
 * socket before its handshake ends; the key material is ignored.
 */
function keepUnauthorized(server: Server): void {
  server.on('keylog', (_line, socket) => Object.assign(socket, { _rejectUnauthorized: false }));
}

function checkServerOptions({ ca, key, pfx }: TlsServerOptions, clientAuth: string, trust: Trust): void {
  const bad = (what: string): ZabError => new ZabError('BAD_OPTIONS', `TLS options: ${what}`);
  if (!['need', 'want', 'none'].includes(clientAuth)) throw bad("clientAuth must be 'need', 'want' or 'none'");
  if (key === undefined && pfx === undefined) throw bad('a server must have cert and key, or pfx');
  if (clientAuth === 'none') return;
  // Without it, a certificate of any public authority would do.
  if (trust.ca === undefined) throw bad("ca must be given to check clients, or clientAuth must be 'none'");
  // An empty list trusts nobody on purpose.
  if (trust.ca.length === 0 && [ca].flat().length > 0) throw bad('ca has no certificate in PEM');
}

/** An address of IPv4 has a prefix on a port of both families, which no certificate has. */
const addressOf = (socket: Socket): string => socket.remoteAddress?.replace(/^::ffff:(?=[\d.]+$)/, '') ?? 'unknown';

/** Node keeps the connection under a TLS socket in this field, and has no other way to it. */
const rawSocketOf = (socket: TLSSocket): Socket => (socket as unknown as { readonly _parent: Socket })._parent;

const badCertificate = (code: unknown): string => `its certificate ${certificateFault(String(code))}`;

function handshakeFault({ code = '', reason, message }: NodeError): string {
  if (code === 'ECONNRESET') return LEFT;
  if (code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') return NO_CERTIFICATE;
  return `the TLS handshake failed: ${reason ?? message}`;
}
