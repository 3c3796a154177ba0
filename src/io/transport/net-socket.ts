import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { Fifo } from '../../base/util/fifo.ts';
import { setImmediate } from '../../base/util/host-timers.ts';
import { countTraffic } from '../../base/util/traffic.ts';
import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';
import { type ConnectionFault, type SystemError, textOf } from '../tls/faults.ts';

/** A socket with or without TLS. */
type NodeStream = Socket & Partial<Pick<TLSSocket, 'encrypted' | 'authorized' | 'getPeerX509Certificate'>>;

const RESOLVED = Promise.resolve(null);
const NO_BYTES = new Uint8Array(0);
/** Fewer bytes do not count as traffic, so that the pings of an idle replica never add up to a collection. */
const LARGE = 4096;

/** A Node.js connection, with or without TLS. */
export class NetSocket implements ByteSocket {
  readonly remote: string;
  readonly isSecure: boolean;
  /** Set for a connection that uses a secret. */
  secretIndex: number | undefined;
  readonly #socket: NodeStream;
  readonly #explain: (error: SystemError, isOpen: boolean) => ConnectionFault;
  /** Callbacks to run when the network has accepted each write, in write order. */
  readonly #writeCallbacks = new Fifo<() => void>();
  /** Whether `end` was called, after which nothing more is sent. */
  #ended = false;
  /** Whether `closed` is the only event left to report. */
  #destroyed = false;
  #fault: ConnectionFault | null = null;
  #isOpen = false;
  #isPaused = false;
  /** Events that Node.js emits even while the socket is paused: the peer's end of stream, and the close. */
  #heldEnd = false;
  #heldClose = false;
  #handler!: SocketHandler;

  /** `explain` translates a connection error into a fault. */
  constructor(
    socket: NodeStream,
    remote: string,
    explain: (error: SystemError, isOpen: boolean) => ConnectionFault = plainFault,
  ) {
    this.#socket = socket;
    this.remote = remote;
    this.isSecure = socket.encrypted === true;
    this.#explain = explain;
  }

  get localAddress(): string | undefined {
    return this.#socket.localAddress;
  }

  get peerCertificate(): Uint8Array | undefined {
    const socket = this.#socket;
    // The certificate of a secret names no user.
    return socket.authorized && this.secretIndex === undefined ? socket.getPeerX509Certificate?.()?.raw : undefined;
  }

  /** Sets the handler. Call this in the turn that created the socket. */
  setHandler(handler: SocketHandler): void {
    const socket = this.#socket;
    this.#handler = handler;
    socket.on(this.isSecure ? 'secureConnect' : 'connect', () => {
      // An earlier listener has rejected the server's certificate.
      if (socket.destroyed) return;
      this.#isOpen = true;
      if (!this.#destroyed) handler.opened();
    });
    socket.on('data', (chunk: Uint8Array) => {
      if (chunk.length >= LARGE) countTraffic(chunk.length);
      if (!this.#destroyed) handler.data(chunk);
    });
    socket.on('end', () => {
      this.#heldEnd = true;
      // The TLS alert with the reason for a rejection is reported after the end of the stream.
      if (this.isSecure) setImmediate(this.#reportEnd);
      else this.#reportEnd();
    });
    socket.on('error', (error) => {
      this.#fault = this.#explain(error, this.#isOpen);
      this.#destroyed = true;
      socket.destroy();
    });
    socket.on('close', () => {
      // Without an error, both sides have ended the connection. If the socket is paused, the handler must receive the
      // peer's end first.
      this.#heldClose = true;
      this.#reportEnd();
    });
    // A socket whose first bytes were inspected is paused.
    if (!this.#isPaused) socket.resume();
  }

  /** Reports the deferred events that are now due. */
  readonly #reportEnd = (): void => {
    if (this.#heldEnd && !this.#isPaused && !this.#destroyed) {
      this.#heldEnd = false;
      this.#handler.ended();
    }
    if (!this.#heldClose || (this.#heldEnd && !this.#destroyed)) return;
    this.#heldClose = false;
    this.#destroyed = true;
    this.#handler.closed(this.#fault?.reason ?? '', this.#fault?.code);
  };

  get pending(): number {
    return this.#socket.writableLength;
  }

  write(bytes: Uint8Array, taken?: () => void): void {
    if (this.#ended || this.#destroyed) return;
    const socket = this.#socket;
    if (bytes.length >= LARGE) countTraffic(bytes.length);
    if (taken === undefined) return void socket.write(bytes);
    this.#writeCallbacks.push(taken);
    if (this.isSecure || socket.writableLength > 0) return void socket.write(bytes, this.#taken);
    // The kernel usually accepts the bytes at once. A callback would then cost a `nextTick`, and a microtask is cheaper.
    socket.write(bytes);
    if (socket.writableLength === 0 && socket.writable) RESOLVED.then(this.#taken);
    else socket.write(NO_BYTES, this.#taken);
  }

  end(): void {
    if (this.#ended || this.#destroyed) return;
    this.#ended = true;
    this.#socket.end();
  }

  pause(): void {
    this.#isPaused = true;
    this.#socket.pause();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#socket.resume();
    if (this.#heldEnd) setImmediate(this.#reportEnd);
  }

  destroy(): void {
    this.#destroyed = true;
    this.#socket.destroy();
    if (this.#heldClose) setImmediate(this.#reportEnd);
  }

  /** One callback for all writes, because Node.js completes them in order. After an error, 'close' follows. */
  readonly #taken = (error?: Error | null): void => {
    if (!error && !this.#destroyed) this.#writeCallbacks.shift()?.();
  };
}

const plainFault = (error: SystemError): ConnectionFault => ({ reason: textOf(error) });
