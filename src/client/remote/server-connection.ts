import type { TlsFault } from '../../base/model/errors.ts';
import { ownMessageOf } from '../../base/util/exceptions.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { SaslLogin } from '../../io/auth/sasl-client.ts';
import {
  type ConnectRequest,
  type ConnectResponse,
  decodeConnectResponse,
  encodeConnectRequest,
  SESSION_OFFERED,
} from '../../io/wire/client-connect.ts';
import { type ReplyHeader, readReplyHeader } from '../../io/wire/client-replies.ts';
import {
  encodeReadRequest,
  isReadOp,
  type ReadRequest,
  writeRequestHeader,
  Xid,
} from '../../io/wire/client-requests.ts';
import { FrameInput } from '../../io/wire/frame-input.ts';
import { JuteReader, JuteWriter } from '../../io/wire/jute.ts';
import { encodeRequestBody } from '../../io/wire/requests.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Random } from '../../seams/random.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';
import { tooLarge } from '../session/arguments.ts';
import type { ClientRequest } from './chroot.ts';
import { OutageWatch } from './outage-watch.ts';
import { SaslFailure, SaslHandshake } from './sasl-handshake.ts';
import type { ServerEndpoint } from './server-list.ts';

/** Receives the events of a {@link ServerConnection}. */
export interface ConnectionOwner {
  /** The handshake and any SASL authentication have completed. */
  accepted(response: ConnectResponse): void;
  /** SASL authentication failed. The connection is closed, and `ended` does not follow. */
  authFailed(reason: string): void;
  /** A reply or an event arrived. An exception thrown here closes the connection. */
  received(header: ReplyHeader, body: JuteReader): void;
  /**
   * A reply or an event of `bytes` bytes exceeded the limit. `body` has only its first int. An exception thrown here
   * closes the connection.
   */
  dropped(header: ReplyHeader, body: JuteReader, bytes: number): void;
  /**
   * Either side has closed the connection. This is the last event and occurs exactly once. `fault` is set if TLS
   * failed.
   */
  ended(reason: string, fault?: TlsFault): void;
}

/** The dependencies and limits of a connection. */
export interface ConnectionDependencies {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly random: Random;
  /** The SASL credentials to authenticate with before any request is sent, or null. */
  readonly sasl: SaslLogin | null;
  /** Whether the sockets use a secret instead of certificates. */
  readonly hasSecret: boolean;
  /** Largest frames that are sent and accepted, bytes. */
  readonly maxRequestBytes: number;
  readonly maxReplyBytes: number;
}

/** What a server with `clientSecret` demands. */
export const REQUIRES_SECRET =
  "requires the option secret, a command's secret (--secret-file or ZAB_CLIENT_SECRET), or a login that it verifies (clientSecret)";

/** What is read of a frame over the limit: its xid, zxid and error code, and the type of an event. */
const HEAD_BYTES = 20;

const isRead = (record: ClientRequest): record is ReadRequest => isReadOp(record.op);

/**
 * One connection to one server: frames in both directions, starting with the handshake
 * (docs/internals/protocol/encoding.md, docs/internals/protocol/client-port.md#handshake). All requests of one turn of
 * the event loop are sent in one write. Any protocol violation closes the connection.
 */
export class ServerConnection implements SocketHandler {
  /** The server's name for messages. */
  readonly name: string;
  /** When data was last received and sent, by the clock's `now`. */
  lastReceived: number;
  lastSent: number;
  /** When the newest answered request was sent. Every earlier event of the server has arrived. */
  confirmedAt = Number.NEGATIVE_INFINITY;
  readonly #parts: ConnectionDependencies;
  readonly #owner: ConnectionOwner;
  readonly #connectRequest: ConnectRequest;
  readonly #socket: ByteSocket;
  readonly #outages: OutageWatch;
  readonly #input = new FrameInput();
  readonly #reader: JuteReader;
  #batch = new JuteWriter();
  /** Whether the handshake was written. From then on, the server might have created a session. */
  hasSentHandshake = false;
  /** Whether the server has a `clientSecret`, and grants the session only if the client authenticates otherwise. */
  isOffered = false;
  #accepted = false;
  /** The handshake response, held while SASL authentication is in progress. */
  #response: ConnectResponse | null = null;
  #sasl: SaslHandshake | null = null;
  #isClosed = false;
  #flushScheduled = false;
  #requests = 0;
  #written = 0;
  /** When each request without a reply was written. */
  readonly #unanswered = new Fifo<number>();

  /** Starts to connect; `hello` is the handshake. */
  constructor(parts: ConnectionDependencies, server: ServerEndpoint, hello: ConnectRequest, owner: ConnectionOwner) {
    this.#parts = parts;
    this.name = server.name;
    this.#connectRequest = hello;
    this.#owner = owner;
    this.#reader = new JuteReader(new Uint8Array(0), 0, 0, parts.maxReplyBytes);
    this.lastReceived = this.lastSent = parts.clock.now();
    const connect = (handler: SocketHandler): ByteSocket =>
      parts.sockets.connect(server.address, server.port, handler, server.host);
    this.#socket = connect(this);
    this.#outages = new OutageWatch(parts.clock, connect, () => this.end('it stays silent after a network outage'));
    this.#outages.expect(this.lastSent);
  }

  /** Whether the request with this index was written to the socket. If not, it certainly was not applied. */
  hasWritten(index: number): boolean {
    return index < this.#written;
  }

  /**
   * Adds a request to the batch of this turn and returns its number. Throws BAD_ARGUMENTS for a
   * request over the size limit, because a server would end the connection for it.
   */
  send(xid: number, record: ClientRequest): number {
    const w = this.#batch;
    const start = w.pos;
    w.int(0);
    writeRequestHeader(w, xid, record.op);
    if (isRead(record)) encodeReadRequest(w, record);
    else encodeRequestBody(w, record);
    const bytes = w.pos - start - 4;
    w.setInt(start, bytes);
    if (bytes > this.#parts.maxRequestBytes) {
      w.pos = start;
      throw tooLarge(bytes, this.#parts.maxRequestBytes);
    }
    if (!this.#flushScheduled) {
      this.#flushScheduled = true;
      this.#parts.clock.defer(this.#flush);
    }
    return this.#requests++;
  }

  readonly #flush = (): void => {
    this.#flushScheduled = false;
    if (this.#isClosed) return;
    for (const now = this.#parts.clock.now(); this.#written < this.#requests; this.#written++)
      this.#unanswered.push(now);
    this.#write(this.#batch);
    if (this.#batch.buf.length > THRESHOLDS.clientKeptBytes) this.#batch = new JuteWriter();
    else this.#batch.reset();
  };

  #write(w: JuteWriter): void {
    this.lastSent = this.#parts.clock.now();
    this.#outages.expect(this.lastSent);
    this.#socket.write(w.copy());
  }

  /** Closes the connection immediately. */
  end(reason: string, fault?: TlsFault): void {
    if (this.#isClosed) return;
    this.#close();
    this.#owner.ended(reason, fault);
  }

  #close(): void {
    this.#isClosed = true;
    this.#outages.stop();
    this.#socket.destroy();
  }

  // ---- socket events ----

  opened(): void {
    if (this.#isClosed) return;
    this.hasSentHandshake = true;
    this.#outages.heard();
    const w = new JuteWriter(64);
    w.int(0);
    encodeConnectRequest(w, this.#connectRequest);
    w.setInt(0, w.pos - 4);
    this.#write(w);
  }

  data(chunk: Uint8Array): void {
    if (this.#isClosed) return;
    this.lastReceived = this.#parts.clock.now();
    this.#outages.heard();
    const input = this.#input;
    input.push(chunk);
    while (!this.#isClosed && input.length >= 4) {
      const length = input.peekInt(0);
      const isTooLong = length > this.#parts.maxReplyBytes;
      if (length <= 0 || (isTooLong && !this.#accepted))
        return this.end(`invalid frame length ${length}: this is not a ZooKeeper server`);
      // Of a reply over the limit only the head is read. The rest is dropped as it arrives.
      const used = isTooLong ? HEAD_BYTES : length;
      if (input.length < 4 + used) break;
      const start = input.pos + 4;
      input.skip(4 + length);
      this.#frame(start, start + used, isTooLong ? length : 0);
    }
    input.keep();
    if (!this.#isClosed && (!this.#accepted || this.#unanswered.length > 0)) this.#outages.expect(this.lastReceived);
  }

  #replyHeader(): ReplyHeader {
    const header = readReplyHeader(this.#reader);
    if (header.xid !== Xid.notification) this.confirmedAt = this.#unanswered.shift() ?? this.confirmedAt;
    return header;
  }

  /** `tooLong` is the length of a reply over the limit, otherwise 0. */
  #frame(start: number, end: number, tooLong: number): void {
    const reader = this.#reader;
    reader.buf = this.#input.buf;
    reader.pos = start;
    reader.end = end;
    try {
      if (tooLong > 0) this.#owner.dropped(this.#replyHeader(), reader, tooLong);
      else if (this.#accepted) this.#owner.received(this.#replyHeader(), reader);
      else if (this.#sasl === null) this.#onConnectResponse(decodeConnectResponse(reader));
      else if (this.#sasl.onResponse(this.#replyHeader(), reader)) this.#accept(this.#response!);
    } catch (error) {
      if (error instanceof SaslFailure) return this.#authFailed(error.message);
      this.#parts.logger('warn', `${this.name} sent a malformed frame; closing the connection`, { error });
      this.end(`it sent a malformed frame: ${ownMessageOf(error)}`);
    }
  }

  #onConnectResponse(response: ConnectResponse): void {
    const { sasl, random } = this.#parts;
    this.isOffered = response.protocolVersion === SESSION_OFFERED;
    // A server that refuses the session closes the connection.
    if (sasl === null || response.timeout <= 0) return this.#accept(response);
    this.#response = response;
    this.#sasl = new SaslHandshake(sasl, random, (xid, request) => this.send(xid, request));
  }

  #accept(response: ConnectResponse): void {
    this.#accepted = true;
    this.#owner.accepted(response);
  }

  #authFailed(reason: string): void {
    this.#close();
    this.#owner.authFailed(`${this.name}: ${reason}${this.isOffered ? `. It ${REQUIRES_SECRET}` : ''}`);
  }

  ended(): void {
    this.closed('');
  }

  closed(reason: string, fault?: TlsFault): void {
    const why = reason === '' ? 'the server closed the connection' : reason;
    // Many servers reject a certificate without sending an alert.
    const isSilentRejection =
      this.#socket.isSecure === true &&
      !this.#parts.hasSecret &&
      fault === undefined &&
      this.hasSentHandshake &&
      !this.#accepted;
    this.end(
      isSilentRejection ? `${why} after the TLS handshake: it might have rejected the client certificate` : why,
      fault,
    );
  }
}
