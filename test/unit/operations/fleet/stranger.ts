import { QuorumHandshake } from '../../../../src/io/transport/quorum-handshake.ts';
import { fleetSockets } from '../../../../src/operations/fleet/sockets.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../../../src/seams/sockets.ts';
import type { Address } from '../../../../src/server/membership/instance-address.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { encrypting } from '../../../../src/testing/fleet/secret-sockets.ts';
import type { FleetRig } from './fleet-rig.ts';

export const PORT = 2880;
const LOGIN = { username: 'shop', password: 'secret' };

/** A message with its length. */
export function framed(body: string | Uint8Array, length = Buffer.byteLength(body)): Buffer {
  const head = Buffer.alloc(4);
  head.writeInt32BE(length);
  return Buffer.concat([head, Buffer.from(body)]);
}

/** What has happened on a connection. */
export interface Conversation {
  /** The bytes that followed the authentication. */
  readonly received: Buffer[];
  isClosed: boolean;
}

/** A machine that `discover` does not list, and that sends any bytes to discovery ports. */
export class Stranger {
  readonly #rig: FleetRig;
  readonly #host: SimInstance;
  readonly #sockets: Sockets;

  constructor(rig: FleetRig) {
    this.#rig = rig;
    this.#host = rig.outsider();
    this.#host.machine.boot();
    const login = { name: LOGIN.username, secrets: [LOGIN.password] };
    this.#sockets = fleetSockets(encrypting(this.#host.setup.sockets, this.#host.machine.clock), login);
  }

  get address(): Address {
    return { host: this.#host.address, port: PORT };
  }

  /** Sends the bytes after it has authenticated. */
  send(to: SimInstance, bytes: Uint8Array): Conversation {
    return this.#converse(to, bytes);
  }

  /** Sends the bytes instead of authenticating. */
  sendUnauthenticated(to: SimInstance, bytes: Uint8Array): Conversation {
    return this.#converse(to, bytes, (socket) => socket.write(bytes));
  }

  /** Runs a real authentication, in which `change` can replace each of its own messages. */
  sendTampered(to: SimInstance, bytes: Uint8Array, change: (written: Uint8Array) => Uint8Array): Conversation {
    return this.#converse(to, bytes, undefined, change);
  }

  /** Responds to every instance that connects. */
  listen(response: () => Uint8Array): void {
    const accept = (socket: ByteSocket): SocketHandler => {
      const data = this.#authenticate(socket, 'accept', response, () => {});
      return { opened: () => {}, data, ended: () => socket.destroy(), closed: () => {} };
    };
    this.#sockets.listen(
      '::',
      PORT,
      accept,
      () => {},
      () => {},
    );
  }

  vanish(): void {
    this.#rig.crash(this.#host);
  }

  #converse(
    to: SimInstance,
    bytes: Uint8Array,
    instead?: (socket: ByteSocket) => void,
    change = (written: Uint8Array): Uint8Array => written,
  ): Conversation {
    const conversation: Conversation = { received: [], isClosed: false };
    const receive = (chunk: Uint8Array): void => void conversation.received.push(Buffer.from(chunk));
    let data = (_chunk: Uint8Array): void => {};
    const closed = (): void => {
      conversation.isClosed = true;
      socket.destroy();
    };
    const opened = (): void => {
      if (instead !== undefined) return instead(socket);
      const write = socket.write.bind(socket);
      socket.write = (written, ...rest) => write(change(written), ...rest);
      data = this.#authenticate(socket, 'dial', () => bytes, receive);
    };
    const handler: SocketHandler = { opened, data: (chunk) => data(chunk), ended: closed, closed };
    const socket = this.#sockets.connect(to.address, PORT, handler);
    return conversation;
  }

  /**
   * The only code here that knows how a connection is authenticated. Writes `message` afterwards, and returns the
   * consumer of the socket's input.
   */
  #authenticate(
    socket: ByteSocket,
    side: 'dial' | 'accept',
    message: () => Uint8Array,
    receive: (chunk: Uint8Array) => void,
  ): (chunk: Uint8Array) => void {
    const random = this.#rig.sim.chance;
    const auth = { login: LOGIN, users: new Map([[LOGIN.username, LOGIN.password]]), isRequired: true, random };
    let isDone = false;
    const done = (error: string | null, rest: Uint8Array): void => {
      if (error !== null) return socket.end();
      isDone = true;
      socket.write(message());
      receive(rest);
    };
    const sasl =
      side === 'dial' ? QuorumHandshake.dial(socket, LOGIN, random, done) : QuorumHandshake.accept(socket, auth, done);
    return (chunk) => (isDone ? receive(chunk) : sasl.data(chunk));
  }
}
