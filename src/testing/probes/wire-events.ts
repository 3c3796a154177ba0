import { Op } from '../../base/model/codes.ts';
import type { ConnectRequest, ConnectResponse } from '../../io/wire/client-connect.ts';
import type { ByteSocket, Sockets } from '../../seams/sockets.ts';
import { opName } from './describe.ts';
import type { WireProbe } from './wire-tap.ts';

/** The events of a session over the wire. */
export const CLIENT_EVENTS = [
  'client is killed',
  'client opens a session',
  'client goes on at the same server',
  'client moves to another server',
  'client gets no answer when it asks for its session',
  'client is told that its session does not exist',
  'client gives its session up by its own clock',
  'client is served without a quorum',
  'client has a quorum again',
  'client loses calls with a connection',
  'client is told an event',
  'client restores its watches',
  'client is told what it has missed',
] as const;

/** The requests of the client that an exploration must have seen answered. */
export const CLIENT_REQUESTS = [
  'create2',
  'createContainer',
  'createTtl',
  'delete',
  'setData',
  'setAcl',
  'multi',
  'closeSession',
  'sync',
  'exists',
  'getData',
  'getChildren2',
  'ping',
  'auth',
  'setWatches',
  'setWatches2',
  'addWatch',
  'removeWatches',
] as const;

/** Why a client port closes a connection, by the prefix of the logged reason. */
export const PORT_EVENTS = {
  'no data received for': 'port drops a connection that nothing comes from',
  'Refusing session request: the client has seen zxid': 'port turns away a client that has seen more',
  'ZooKeeperServer not running': 'port turns away a client, for it does not serve',
  'Refusing session request for not-read-only client':
    'port turns away a client that wants to write, for it has no quorum',
  'its client has reconnected': 'port drops a connection whose client has come again',
  'the session was resumed in process on this server': 'port drops a connection whose session goes on in its process',
  'the session has moved': 'port drops a connection whose session has moved',
  'the session has expired or was closed': 'port drops a connection whose session is over',
  'the server has lost its quorum': 'port drops a connection when it loses its ensemble',
  'the quorum is restored': 'port drops a connection when it has a quorum again',
} as const;

const THROTTLED = 'port stops reading from a client';

/** The events of sessions over the wire and of client ports that {@link Probe.did} reports. */
export type WireDeed =
  | (typeof CLIENT_EVENTS)[number]
  | (typeof PORT_EVENTS)[keyof typeof PORT_EVENTS]
  | typeof THROTTLED
  | `client is answered: ${string}`;

export const WIRE_EVENTS: readonly WireDeed[] = [
  ...CLIENT_EVENTS,
  ...CLIENT_REQUESTS.map((op) => `client is answered: ${op}` as const),
  ...Object.values(PORT_EVENTS),
  THROTTLED,
];

/** Turns the calls of a {@link WireProbe} for one session into named events. */
export class WireEvents implements WireProbe {
  readonly #did: (event: WireDeed) => void;
  /** The server that last served the session; 0 before the first. */
  #server = 0;
  #readOnly = false;
  #asked: 'nothing' | 'new' | 'again' = 'nothing';
  #refused = false;
  #unanswered = 0;
  #restoring = 0;

  constructor(did: (event: WireDeed) => void) {
    this.#did = did;
  }

  asks(_server: number, { sessionId }: ConnectRequest): void {
    this.#asked = sessionId.isZero() ? 'new' : 'again';
  }

  answered(server: number, { timeout, readOnly }: ConnectResponse): void {
    const asked = this.#asked;
    this.#asked = 'nothing';
    if (timeout <= 0) {
      this.#refused = true;
      return this.#did('client is told that its session does not exist');
    }
    if (asked === 'new') this.#did('client opens a session');
    else if (this.#server !== 0)
      this.#did(server === this.#server ? 'client goes on at the same server' : 'client moves to another server');
    if (readOnly === true) this.#did('client is served without a quorum');
    else if (this.#readOnly) this.#did('client has a quorum again');
    this.#server = server;
    this.#readOnly = readOnly === true;
  }

  sent(_xid: number, op: number): void {
    this.#unanswered++;
    if (op === Op.setWatches || op === Op.setWatches2) this.#restoring++;
  }

  replied(op: number): void {
    this.#unanswered--;
    this.#did(`client is answered: ${opName(op)}`);
    if (op !== Op.setWatches && op !== Op.setWatches2) return;
    this.#restoring--;
    this.#did('client restores its watches');
  }

  told(): void {
    this.#did(this.#restoring > 0 ? 'client is told what it has missed' : 'client is told an event');
  }

  ended(): void {
    if (this.#asked !== 'nothing') this.#did('client gets no answer when it asks for its session');
    if (this.#unanswered > 0) this.#did('client loses calls with a connection');
    this.#asked = 'nothing';
    this.#unanswered = this.#restoring = 0;
  }

  /** Called when the client reports that the session has expired. */
  expired(): void {
    if (!this.#refused) this.#did('client gives its session up by its own clock');
  }
}

/** The event of the client port in a line of the server's log; null if there is none. */
export function portEvent(message: string): WireDeed | null {
  const reason = /^Closed socket connection for client .*?(?:\)|sessionid \w+): (.*)$/.exec(message)?.[1];
  if (reason === undefined) return null;
  const found = Object.entries(PORT_EVENTS).find(([beginning]) => reason.startsWith(beginning));
  return found?.[1] ?? null;
}

/** Sockets for a client port that report when it stops reading from a client with a session. */
export function tapPortSockets(inner: Sockets, did: (event: WireDeed) => void): Sockets {
  return {
    ...inner,
    listen: (host, port, accept, done, onError) =>
      inner.listen(host, port, (socket) => accept(new PortSocket(socket, () => did(THROTTLED))), done, onError),
  };
}

class PortSocket implements ByteSocket {
  readonly #inner: ByteSocket;
  readonly #throttled: () => void;
  /**
   * The port also stops reading during the handshake. The first bytes that it writes answer the
   * handshake.
   */
  #hasAnswered = false;

  constructor(inner: ByteSocket, throttled: () => void) {
    this.#inner = inner;
    this.#throttled = throttled;
  }

  get remote(): string {
    return this.#inner.remote;
  }
  get pending(): number {
    return this.#inner.pending;
  }
  write(bytes: Uint8Array, taken?: () => void): void {
    this.#hasAnswered = true;
    this.#inner.write(bytes, taken);
  }
  end(): void {
    this.#inner.end();
  }
  pause(): void {
    if (this.#hasAnswered) this.#throttled();
    this.#inner.pause();
  }
  resume(): void {
    this.#inner.resume();
  }
  destroy(): void {
    this.#inner.destroy();
  }
}
