import { type AddressInfo, connect, type Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';
import { setTimeout } from '../../base/util/host-timers.ts';

/** For both ends of a relay, so that it passes small messages and a half-close on. */
export const RELAY_OPTIONS = { allowHalfOpen: true, noDelay: true };
/** How long a peer that has ended its side can take to read what remains, in ms. */
const LINGER = 2000;

/**
 * Bun cannot start TLS on an accepted connection, so the server listens on loopback while it has connections, and their
 * encrypted bytes are relayed to it.
 */
export class RelayedEndpoint {
  readonly #create: () => Server;
  /** The accepted connections, with their relays once those exist. */
  readonly #relays = new Map<Socket, Socket | null>();
  #listening: Promise<Server> | null = null;

  constructor(create: () => Server) {
    this.#create = create;
  }

  begin(raw: Socket): void {
    // Ignore a destroyed socket, whose `close` event might have been emitted already.
    if (raw.destroyed) return;
    this.#relays.set(raw, null);
    raw.once('close', () => this.#release(raw));
    // Bun 1.3 reports a broken connection only as its end, and never finishes the pending writes.
    raw.once('end', () => setTimeout(() => raw.writableLength > 0 && raw.destroy(), LINGER).unref());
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
    const relay = connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, ...RELAY_OPTIONS });
    this.#relays.set(raw, relay);
    relay.on('error', () => raw.destroy()).on('close', () => drain(raw));
    relay.once('connect', () => raw.pipe(relay).pipe(raw));
  }

  #release(raw: Socket): void {
    const relay = this.#relays.get(raw);
    if (relay) drain(relay);
    this.#relays.delete(raw);
    if (this.#relays.size > 0) return;
    void this.#listening?.then(
      (server) => server.close(),
      () => {},
    );
    this.#listening = null;
  }
}

/** Closes after the pending writes. Input is discarded, or both ends could wait forever for the other to read. */
const drain = (socket: Socket): void => socket.unpipe().resume().destroySoon();
