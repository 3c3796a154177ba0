import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { setImmediate } from '../../base/util/host-timers.ts';
import { handshakeFault, type SystemError } from './faults.ts';
import { rawSocketOf } from './raw-socket.ts';
import { NAME_SUFFIX, randomKey, type SecretKey } from './secret-key.ts';
import { IS_BUN, peerKeyOf, secretOptions } from './secret-pinning.ts';
import { RELAY_OPTIONS, RelayedEndpoint } from './secret-relay.ts';

/** Receives the result of a handshake on the connection `raw`. */
export interface SecretResults {
  /** `index` is the position of the client's key. */
  verified(raw: Socket, socket: TLSSocket, index: number): void;
  failed(raw: Socket, reason: string): void;
}

const WRONG_SECRET = 'it has a different secret';

/** Whether the end of a connection can be seen before the last bytes of its handshake have been processed. */
export const IS_RELAYED = IS_BUN;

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
    const refuse = (socket: TLSSocket, reason: string): void => {
      const raw = endpoint.rawOf(socket);
      if (raw !== undefined) this.#results.failed(raw, reason);
      // Behind a relay, the TLS socket is a connection of its own, and must be closed separately.
      if (raw === undefined || IS_RELAYED) setImmediate(() => socket.destroy());
    };
    const create = (): Server => {
      // With `rejectUnauthorized`, Bun throws an uncaught error for a client without a certificate.
      const options = { ...secretOptions(key), requestCert: true, rejectUnauthorized: false };
      const server = createServer({ ...options, ...(IS_BUN && RELAY_OPTIONS) });
      server.on('secureConnection', (socket) => {
        // Errors of a connection that has an owner reach that owner too.
        socket.on('error', () => {});
        const raw = endpoint.rawOf(socket);
        if (raw === undefined || peerKeyOf(socket, key) !== 'same') refuse(socket, WRONG_SECRET);
        // After this event, Bun 1.3 emits `secureConnect` and resumes the socket. Neither must affect its owner.
        else if (IS_BUN) process.nextTick(() => this.#results.verified(raw, socket, index));
        else this.#results.verified(raw, socket, index);
      });
      server.on('tlsClientError', (error: SystemError, socket) => {
        // Bun reports this verdict on the chain although it continues with `secureConnection`.
        if (error.code === 'DEPTH_ZERO_SELF_SIGNED_CERT') return;
        if (socket) refuse(socket, index < 0 ? WRONG_SECRET : handshakeFault(error));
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
