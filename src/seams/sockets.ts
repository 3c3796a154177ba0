import type { TlsFault } from '../base/model/errors.ts';

/**
 * The events of a connection. None is delivered synchronously from a call made by the owner. The owner can call any
 * method of the socket from inside them, and from inside `accept` and `taken`.
 */
export interface SocketHandler {
  /**
   * An outgoing connection is established. Called once, before `data` and `ended`, even while the socket is paused. Not
   * called for an accepted connection, or for an attempt that fails or is destroyed first.
   */
  opened(): void;
  /**
   * Received bytes, in order, in chunks of any size up to 128 KiB, so that {@link ByteSocket.pause} limits the input.
   * The chunk can be reused after the call.
   */
  data(chunk: Uint8Array): void;
  /**
   * The peer will send nothing more (half-close). Called at most once, after all its data. Writes still reach it: the
   * owner must call `end` or `destroy`, now or later.
   */
  ended(): void;
  /**
   * The connection is closed and its resources are released. Called exactly once and last, whichever side closed it,
   * also after {@link ByteSocket.destroy}. `reason` is empty if there was no error: both sides called `end`, or this
   * side destroyed it. After a failed attempt or a broken connection it is not empty. `code` identifies the TLS
   * failure, if that is the reason.
   */
  closed(reason: string, code?: TlsFault): void;
}

/** An ordered byte stream. No method throws; after the connection has closed, none has any effect. */
export interface ByteSocket {
  /** The peer's address and port, for logs. Never empty. */
  readonly remote: string;
  /** The IP address of this end, while the connection is open. An implementation can omit it. */
  readonly localAddress?: string;
  /** Whether it is encrypted with TLS. */
  readonly isSecure?: boolean;
  /** The peer's verified certificate, in DER. */
  readonly peerCertificate?: Uint8Array;
  /** Bytes written but not yet accepted by the network. Before `opened`, that is every byte written. */
  readonly pending: number;
  /**
   * Queues bytes, even before `opened`; they must not change until `taken` is called. `taken` means that the network
   * has accepted them. It is called once, in write order, never synchronously, and not after `destroy` or `closed`. It
   * is also called for an empty write, but not for one after `end`.
   */
  write(bytes: Uint8Array, taken?: () => void): void;
  /**
   * Half-closes the connection after the queued bytes; a later write or `end` does nothing. Can be called before
   * `opened`. Incoming data is still delivered, and `closed` follows `ended` once both sides have called `end`.
   */
  end(): void;
  /**
   * Suspends `data` and `ended`, and any close that follows them, until `resume`. Incoming data is buffered: a little
   * here (about 100 KiB at most) and the rest in the network, whose window fills up until the peer cannot send
   * (backpressure). A connection that breaks in the meantime is `closed`, but that might be detected only by writing.
   * Can be called before `opened`, inside `accept`, and repeatedly: one `resume` undoes all calls. It takes effect
   * immediately, also inside `data` or right after `resume`. Writing is not affected.
   */
  pause(): void;
  /** Resumes delivery after {@link pause}, asynchronously. Does nothing if the connection is not paused. */
  resume(): void;
  /**
   * Closes immediately, or abandons the connection attempt; queued bytes can be lost. Only `closed` is delivered
   * afterwards, even while the socket is paused. The peer gets `ended` or `closed`. Idempotent.
   */
  destroy(): void;
}

/** A listening port. */
export interface Listener {
  /** The port that is open. Required if `listen` was called with port 0, which asks for a free port. */
  readonly port?: number;
  /**
   * Stops accepting connections; existing ones are unaffected. Call it once. `done` is called once, never
   * synchronously, when the port is free.
   */
  close(done: () => void): void;
}

/**
 * The byte-level interface below the TCP transport. It lets a simulator split frames, delay bytes and break connections
 * underneath the real codecs. No method throws. An empty host is invalid: it means neither the local host nor every
 * interface. So is a port that is negative, fractional or above 65535. Test an implementation with `socketsConformance`
 * from `zab-ensemble/testing`.
 */
export interface Sockets {
  /** With TLS, how many handshakes of accepted connections are in progress, and how many were refused. */
  readonly handshakes?: { readonly underWay: number; readonly refused: number };
  /**
   * Connects to an address or a host name. An unknown name or an invalid address or port is reported through `closed`,
   * like any other failure. With TLS, the server's certificate must be valid for `name`.
   *
   * @param name the name that was resolved, if `host` is its address
   * @param source the local address to connect from. An implementation can ignore it.
   */
  connect(host: string, port: number, handler: SocketHandler, name?: string, source?: string): ByteSocket;
  /**
   * Listens on an address. `accept` returns the handler of each new connection. `done` is called once, never
   * synchronously, with the listener or an error (port in use, no such address, invalid port). An error with the `code`
   * EADDRINUSE or EADDRNOTAVAIL might be transient, and a server can retry. After EADDRNOTAVAIL or EAFNOSUPPORT, a
   * server whose name has an address of the other family listens only there. `onError` reports that a connection could
   * not be accepted, for example for lack of file descriptors or because of its certificate; listening continues.
   */
  listen(
    host: string,
    port: number,
    accept: (socket: ByteSocket) => SocketHandler,
    done: (error: Error | null, listener?: Listener) => void,
    onError: (reason: string) => void,
  ): void;
  /**
   * Resolves a host name; an address resolves to itself. `done` is called once, never synchronously. `all` lists all
   * addresses of the name, `address` first; if it is omitted, there is only one. An unknown or empty name is an error.
   */
  lookup(host: string, done: (error: Error | null, address?: string, all?: readonly string[]) => void): void;
}
