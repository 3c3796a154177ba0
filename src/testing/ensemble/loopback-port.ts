import { ZabError } from '../../base/model/errors.ts';
import { setImmediate } from '../../base/util/host-timers.ts';
import { NetSocket, type NodeStream } from '../../io/transport/net-socket.ts';
import { portUnavailable } from '../../io/transport/open-port.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';

export const LOOPBACK = '127.0.0.1';

type Connection = NodeStream & { readonly remotePort?: number };

interface Server {
  on(event: 'error', listener: (error: Error) => void): void;
  listen(options: { host: string; port: number; exclusive: boolean }, listening: () => void): void;
  address(): { readonly port: number };
  close(closed: () => void): void;
}

interface Net {
  createServer(options: object, accept: (connection: Connection) => void): Server;
}

const host = globalThis as unknown as { readonly process?: { getBuiltinModule?(name: string): unknown } };

/** Loads the module on demand, so that this entry point also loads in runtimes without it. */
async function loadNet(): Promise<Net> {
  const name = 'node:net';
  try {
    // `getBuiltinModule` exists from Node.js 20.16 on. Unlike `import()`, it needs no flag under Jest.
    return (host.process?.getBuiltinModule?.(name) ?? (await import(name))) as Net;
  } catch (cause) {
    throw new ZabError('BAD_OPTIONS', `option clientPorts: cannot load ${name}`, 'not-done', undefined, { cause });
  }
}

/**
 * The client port of one node. It stays bound while the node is stopped, so that no other process can take its number
 * before a restart. Connections are then closed as they arrive.
 */
export class LoopbackPort {
  readonly #server: Server;
  readonly #connections = new Set<Connection>();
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
    const port = new LoopbackPort(await loadNet());
    const server = port.#server;
    await new Promise<void>((resolve, reject) => {
      // A later error concerns one connection that could not be accepted, and its client tries again.
      server.on('error', (error) => reject(portUnavailable(`${LOOPBACK}:0`, error)));
      server.listen({ host: LOOPBACK, port: 0, exclusive: true }, resolve);
    });
    port.#number = server.address().port;
    return port;
  }

  private constructor(net: Net) {
    this.#server = net.createServer({ allowHalfOpen: true, noDelay: true }, (connection) => this.#accepted(connection));
  }

  get number(): number {
    return this.#number;
  }

  #accepted(connection: Connection): void {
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
