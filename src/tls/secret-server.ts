import { type AddressInfo, connect, type Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import type { SystemError } from './faults.ts';
import { rawSocketOf } from './raw-socket.ts';
import { NAME_SUFFIX, randomKey, type SecretKey } from './secret-key.ts';
import { IS_BUN, peerKeyOf, secretOptions } from './secret-pinning.ts';

/** Receives the result of a handshake on the connection `raw`. */
export interface SecretResults {
  /** `index` is the position of the client's key. */
  verified(raw: Socket, socket: TLSSocket, index: number): void;
  failed(raw: Socket, reason: string): void;
}

const WRONG_SECRET = 'it has a different secret';

/** Whether the first record of a connection asks for the key of a secret. */
export const asksForSecret = (hello: Buffer): boolean => hello.includes(NAME_SUFFIX);

/** TLS with the keys of secrets, for accepted connections. */
export class SecretServer {
  readonly #keys: readonly SecretKey[];
  readonly #results: SecretResults;
  /** By the position of the key, created on first use. */
  readonly #endpoints = new Map<number, Endpoint>();

  constructor(keys: readonly SecretKey[], results: SecretResults) {
    this.#keys = keys;
    this.#results = results;
  }

  /** `hello` is the first record, which is still to be read from `raw`. It only selects the key, and proves nothing. */
  begin(raw: Socket, hello: Buffer): void {
    const index = this.#keys.findIndex(({ name }) => hello.includes(name));
    const endpoint = this.#endpoints.get(index) ?? this.#createEndpoint(index);
    this.#endpoints.set(index, endpoint);
    endpoint.begin(raw);
  }

  /**
   * A client with an unknown secret meets a random key. It can then tell a wrong secret from a port without TLS, and
   * learns nothing about the right one.
   */
  #createEndpoint(index: number): Endpoint {
    const key = this.#keys[index] ?? randomKey();
    const create = (): Server => {
      // With `rejectUnauthorized`, Bun throws an uncaught error for a client without a certificate.
      const server = createServer({ ...secretOptions(key), requestCert: true, rejectUnauthorized: false });
      server.on('secureConnection', (socket) => {
        // Errors of a connection that has an owner reach that owner too.
        socket.on('error', () => {});
        const raw = endpoint.rawOf(socket);
        if (raw === undefined) socket.destroy();
        else if (peerKeyOf(socket, key) === 'same') this.#results.verified(raw, socket, index);
        else this.#results.failed(raw, WRONG_SECRET);
      });
      server.on('tlsClientError', (error: SystemError, socket) => {
        // Bun reports this verdict on the chain although it continues with `secureConnection`.
        if (error.code === 'DEPTH_ZERO_SELF_SIGNED_CERT') return;
        const raw = socket && endpoint.rawOf(socket);
        const cause = index < 0 ? WRONG_SECRET : `the TLS handshake failed: ${error.reason ?? error.message}`;
        if (raw !== undefined) this.#results.failed(raw, cause);
      });
      return server;
    };
    const endpoint: Endpoint = IS_BUN ? new RelayedEndpoint(create) : directEndpoint(create());
    return endpoint;
  }
}

/** Hands connections to a TLS server. */
interface Endpoint {
  begin(raw: Socket): void;
  /** Undefined for a socket that did not come from `begin`. */
  rawOf(socket: TLSSocket): Socket | undefined;
}

const directEndpoint = (server: Server): Endpoint => ({
  begin: (raw) => void server.emit('connection', raw),
  rawOf: rawSocketOf,
});

/**
 * Bun cannot start TLS on an accepted connection, so the server listens on loopback while it has connections, and their
 * encrypted bytes are relayed to it.
 */
class RelayedEndpoint implements Endpoint {
  readonly #create: () => Server;
  /** The accepted connections, with their relays once those exist. */
  readonly #relays = new Map<Socket, Socket | null>();
  #listening: Promise<Server> | null = null;

  constructor(create: () => Server) {
    this.#create = create;
  }

  begin(raw: Socket): void {
    this.#relays.set(raw, null);
    raw.once('close', () => this.#release(raw));
    this.#listening ??= new Promise((resolve, reject) => {
      const server = this.#create().on('error', reject);
      server.listen(0, '127.0.0.1', () => resolve(server));
    });
    this.#listening.then((server) => this.#relay(raw, server)).catch(() => raw.destroy());
  }

  rawOf({ remotePort }: TLSSocket): Socket | undefined {
    if (remotePort === undefined) return undefined;
    for (const [raw, relay] of this.#relays) if (relay?.localPort === remotePort) return raw;
    return undefined;
  }

  #relay(raw: Socket, server: Server): void {
    if (!this.#relays.has(raw)) return;
    const relay = connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, noDelay: true });
    this.#relays.set(raw, relay);
    relay.on('error', () => raw.destroy()).on('close', () => raw.destroySoon());
    relay.once('connect', () => raw.pipe(relay).pipe(raw));
  }

  #release(raw: Socket): void {
    this.#relays.get(raw)?.destroySoon();
    this.#relays.delete(raw);
    if (this.#relays.size > 0) return;
    void this.#listening?.then(
      (server) => server.close(),
      () => {},
    );
    this.#listening = null;
  }
}
