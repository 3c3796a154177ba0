import { Op } from '../../base/model/codes.ts';
import {
  type ConnectRequest,
  type ConnectResponse,
  decodeConnectRequest,
  decodeConnectResponse,
} from '../../io/wire/client-connect.ts';
import {
  decodeWatcherEvent,
  type ReplyHeader,
  readReplyHeader,
  type WatcherEvent,
} from '../../io/wire/client-replies.ts';
import { Xid } from '../../io/wire/client-requests.ts';
import { JuteReader } from '../../io/wire/jute.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';

/**
 * Observes what a session over the wire sends and receives, from inside its process, one connection at a time. Sent
 * data is reported when it is passed to the network, and received data when the client has processed the whole chunk
 * that contained it. A probe must not change anything. `server` is an id.
 */
export interface WireProbe {
  /**
   * The client asks a server for a new session, or for one that it has. This is the first call for
   * each connection.
   */
  asks(server: number, request: ConnectRequest): void;
  /** The server has answered that request. A timeout of 0 means that the session does not exist. */
  answered(server: number, response: ConnectResponse): void;
  /** The client sent a request. */
  sent(xid: number, op: number): void;
  /** `op` is the operation of the request. */
  replied(op: number, header: ReplyHeader): void;
  /** The client received a watch event. */
  told(event: WatcherEvent): void;
  /** The client has ended or lost the connection on which it had asked. */
  ended(server: number): void;
}

/** Splits a stream of bytes into frames. */
class Frames {
  #rest = new Uint8Array(0);

  /** The frames that this piece completes, copied into memory of their own. */
  push(piece: Uint8Array): JuteReader[] {
    const bytes = new Uint8Array(this.#rest.length + piece.length);
    bytes.set(this.#rest);
    bytes.set(piece, this.#rest.length);
    const frames: JuteReader[] = [];
    let at = 0;
    while (bytes.length - at >= 4) {
      const end = at + 4 + new DataView(bytes.buffer).getInt32(at);
      if (end > bytes.length) break;
      frames.push(new JuteReader(bytes, at + 4, end));
      at = end;
    }
    this.#rest = bytes.subarray(at);
    return frames;
  }
}

/** The four-letter word `isro` as a number. Four-letter words have no frames. */
const IS_READ_ONLY = 0x6973726f;

/**
 * Sockets that report what is sent and received. `serverAt` returns the id of the server with a
 * name.
 */
export function tapSockets(inner: Sockets, serverAt: (host: string) => number, probes: readonly WireProbe[]): Sockets {
  return {
    ...inner,
    connect: (host, port, handler) => {
      const tap = new Tap(serverAt(host), probes, handler);
      tap.socket = inner.connect(host, port, tap);
      return tap;
    },
  };
}

/** Sits between the client and the network, as a socket to the one and a handler to the other. */
class Tap implements ByteSocket, SocketHandler {
  socket!: ByteSocket;
  readonly #server: number;
  readonly #probes: readonly WireProbe[];
  readonly #handler: SocketHandler;
  readonly #out = new Frames();
  readonly #in = new Frames();
  /** Operations of unanswered requests, by xid. */
  readonly #ops = new Map<number, number>([
    [Xid.ping, Op.ping],
    [Xid.auth, Op.auth],
  ]);
  /** `question`: the connection carries a four-letter word, not a session. */
  #state: 'new' | 'asked' | 'answered' | 'question' | 'over' = 'new';
  /**
   * True while the client processes a piece of data. If it destroys the connection meanwhile, its
   * end is reported after that data.
   */
  #hearing = false;
  #destroyed = false;

  constructor(server: number, probes: readonly WireProbe[], handler: SocketHandler) {
    this.#server = server;
    this.#probes = probes;
    this.#handler = handler;
  }

  get remote(): string {
    return this.socket.remote;
  }
  get pending(): number {
    return this.socket.pending;
  }
  write(bytes: Uint8Array, taken?: () => void): void {
    if (this.#state === 'new' && new JuteReader(bytes).int() === IS_READ_ONLY) this.#state = 'question';
    if (this.#state !== 'question' && this.#state !== 'over')
      for (const frame of this.#out.push(bytes)) this.#says(frame);
    this.socket.write(bytes, taken);
  }
  end(): void {
    this.socket.end();
  }
  pause(): void {
    this.socket.pause();
  }
  resume(): void {
    this.socket.resume();
  }
  destroy(): void {
    this.socket.destroy();
    if (this.#hearing) this.#destroyed = true;
    else this.#over();
  }

  opened(): void {
    this.#handler.opened();
  }
  data(chunk: Uint8Array): void {
    const frames = this.#state === 'question' || this.#state === 'over' ? [] : this.#in.push(chunk);
    this.#hearing = true;
    this.#handler.data(chunk);
    this.#hearing = false;
    for (const frame of frames) this.#hears(frame);
    if (this.#destroyed) this.#over();
  }
  ended(): void {
    this.#handler.ended();
  }
  closed(reason: string): void {
    this.#over();
    this.#handler.closed(reason);
  }

  #notify(notify: (probe: WireProbe) => void): void {
    for (const probe of this.#probes) notify(probe);
  }

  #says(frame: JuteReader): void {
    if (this.#state === 'new') {
      const request = decodeConnectRequest(frame);
      this.#state = 'asked';
      return this.#notify((probe) => probe.asks(this.#server, request));
    }
    const xid = frame.int();
    const op = frame.int();
    this.#ops.set(xid, op);
    this.#notify((probe) => probe.sent(xid, op));
  }

  #hears(frame: JuteReader): void {
    if (this.#state === 'asked') {
      const response = decodeConnectResponse(frame);
      this.#state = 'answered';
      return this.#notify((probe) => probe.answered(this.#server, response));
    }
    const header = readReplyHeader(frame);
    if (header.xid === Xid.notification) {
      const event = decodeWatcherEvent(frame);
      return this.#notify((probe) => probe.told(event));
    }
    const op = this.#ops.get(header.xid) ?? 0;
    if (header.xid >= 0) this.#ops.delete(header.xid);
    this.#notify((probe) => probe.replied(op, header));
  }

  #over(): void {
    const was = this.#state;
    this.#state = 'over';
    if (was === 'asked' || was === 'answered') this.#notify((probe) => probe.ended(this.#server));
  }
}
