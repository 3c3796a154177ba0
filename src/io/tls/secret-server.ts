import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { handshakeFault, type SystemError } from './faults.ts';
import { rawSocketOf } from './raw-socket.ts';
import { NAME_SUFFIX, randomKey, type SecretKey } from './secret-key.ts';
import { peerKeyOf, secretOptions } from './secret-pinning.ts';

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
  readonly #servers = new Map<number, Server>();

  constructor(keys: readonly SecretKey[], results: SecretResults) {
    this.#keys = keys;
    this.#results = results;
  }

  /** `hello` is the first record, which is still to be read from `raw`. It only selects the key, and proves nothing. */
  begin(raw: Socket, hello: Buffer): void {
    const index = this.#keys.findIndex(({ name }) => hello.includes(name));
    this.#servers.getOrInsertComputed(index, () => this.#createServer(index)).emit('connection', raw);
  }

  /**
   * A client with an unknown secret meets a random key. It can then tell a wrong secret from a port without TLS, and
   * learns nothing about the right one.
   */
  #createServer(index: number): Server {
    const key = this.#keys[index] ?? randomKey();
    // The key is pinned, so the runtime's verdict on the chain does not count.
    const server = createServer({ ...secretOptions(key), requestCert: true, rejectUnauthorized: false });
    server.on('secureConnection', (socket) => {
      // Errors of a connection that has an owner reach that owner too.
      socket.on('error', () => {});
      if (peerKeyOf(socket, key) === 'same') this.#results.verified(rawSocketOf(socket), socket, index);
      else this.#results.failed(rawSocketOf(socket), WRONG_SECRET);
    });
    return server.on('tlsClientError', (error: SystemError, socket) =>
      this.#results.failed(rawSocketOf(socket), index < 0 ? WRONG_SECRET : handshakeFault(error)),
    );
  }
}
