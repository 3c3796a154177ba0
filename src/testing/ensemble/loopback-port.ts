import { type AddressInfo, createServer, type Socket } from 'node:net';
import { ZabError } from '../../base/model/errors.ts';
import { setImmediate } from '../../base/util/host-timers.ts';
import { NetSocket } from '../../io/transport/net-socket.ts';
import { portUnavailable } from '../../io/transport/open-port.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';

export const LOOPBACK = '127.0.0.1';

/**
 * The client port of one node. It stays bound while the node is stopped, so that no other process can take its number
 * before a restart. Connections are then closed as they arrive.
 */
export class LoopbackPort {
  readonly #server = createServer({ allowHalfOpen: true, noDelay: true }, (connection) => this.#accepted(connection));
  readonly #connections = new Set<Socket>();
  #accept: ((socket: ByteSocket) => SocketHandler) | null = null;
  #number = 0;

  /** The sockets for the node. They can only listen, and only on this port. */
  readonly sockets: Sockets = {
    listen: (_host, _port, accept, done) => {
      this.#accept = accept;
      const close = (closed: () => void): void => {
        this.#accept = null;
        setImmediate(closed);
      };
      setImmediate(() => done(null, { close }));
    },
    connect: () => {
      throw new ZabError('UNIMPLEMENTED', 'UNIMPLEMENTED: a client port opens no connections');
    },
    lookup: (_host, done) => void setImmediate(() => done(null, LOOPBACK)),
  };

  /** Binds a free port. Rejects with PORT_UNAVAILABLE. */
  static async open(): Promise<LoopbackPort> {
    const port = new LoopbackPort();
    const server = port.#server;
    await new Promise<void>((resolve, reject) => {
      // A later error concerns one connection that could not be accepted, and its client tries again.
      server.on('error', (error) => reject(portUnavailable(`${LOOPBACK}:0`, error)));
      server.listen({ host: LOOPBACK, port: 0, exclusive: true }, resolve);
    });
    port.#number = (server.address() as AddressInfo).port;
    return port;
  }

  get number(): number {
    return this.#number;
  }

  #accepted(connection: Socket): void {
    if (this.#accept === null) return void connection.destroy();
    this.#connections.add(connection);
    connection.on('close', () => this.#connections.delete(connection));
    const socket = new NetSocket(connection, `${LOOPBACK}:${connection.remotePort ?? 0}`);
    socket.setHandler(this.#accept(socket));
  }

  /** Releases the port and destroys its connections. */
  close(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    // Node.js releases the handles at the end of the turn in which it calls back.
    return new Promise((resolve) => this.#server.close(() => setImmediate(() => setImmediate(resolve))));
  }
}
