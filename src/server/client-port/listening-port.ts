import { openPort } from '../../io/transport/open-port.ts';
import type { ByteSocket, Listener, SocketHandler } from '../../seams/sockets.ts';
import type { PortAddress, ResolvedOptions } from '../options/resolve.ts';

/** A listening port whose address can change at runtime. */
export class ListeningPort {
  readonly #options: ResolvedOptions;
  /** The option that makes the server listen on all addresses. */
  readonly #setting: string;
  readonly #accept: (socket: ByteSocket) => SocketHandler;
  #address: PortAddress;
  /** Null before {@link open}. */
  #failed: ((error: Error) => void) | null = null;
  #opened: () => void = () => {};
  #listener: Listener | null = null;
  /** The port of the last listener, or 0 before the first. */
  #boundPort = 0;
  /** Cancels opening the port. Null if no attempt is in progress. */
  #cancelOpen: (() => void) | null = null;
  #closed: (() => void) | null = null;

  constructor(
    options: ResolvedOptions,
    address: PortAddress,
    setting: string,
    accept: (socket: ByteSocket) => SocketHandler,
  ) {
    this.#options = options;
    this.#address = address;
    this.#setting = setting;
    this.#accept = accept;
  }

  /** The configured port, or the one that the operating system chose for port 0. */
  get port(): number {
    return this.#address.port || this.#boundPort;
  }

  /** Opens the port. `opened` is called again after each move, and `failed` if the port cannot be opened. */
  open(opened: () => void, failed: (error: Error) => void): void {
    this.#opened = opened;
    this.#failed = failed;
    this.#listen();
  }

  /** Opens the new port and then closes the old one. Existing connections are unaffected. */
  move(host: string, port: number): void {
    if (host === this.#address.host && port === this.#address.port) return;
    this.#address = { ...this.#address, host, port };
    if (this.#failed === null || this.#closed !== null) return;
    this.#cancelOpen?.();
    // With the same port number, the old listener can occupy the new address, so it closes first.
    if (port === this.#boundPort) this.#closeListener(() => {});
    this.#listen();
  }

  /** Opens the port at the current address, in place of the one that is open. */
  #listen(): void {
    const { clock, logger, initTime, electionPortBindRetry } = this.#options;
    const address = this.#address;
    const isFirst = this.#boundPort === 0;
    const opened = (error: Error | null, listener?: Listener, _addresses?: readonly string[], port = 0) => {
      // The address has changed again.
      if (address !== this.#address) return listener?.close(() => {});
      this.#cancelOpen = null;
      if (listener !== undefined) {
        this.#listener?.close(() => {});
        this.#listener = listener;
        this.#boundPort = port;
      }
      if (this.#closed !== null) this.#closeListener(this.#closed);
      else if (error !== null) this.#failed?.(error);
      else this.#opened();
    };
    const settings = {
      ...address,
      setting: this.#setting,
      clock,
      logger,
      // Clients use only the new address, so it is retried indefinitely.
      bindRetry: isFirst ? electionPortBindRetry : 0,
      lookupTime: Math.min(initTime, 5000),
      // If another process has the port, the start fails, as in ZooKeeper.
      waitsForPort: !isFirst,
      settingForAll: `a server without ${this.#setting}`,
      accept: this.#accept,
    };
    this.#cancelOpen = openPort(settings, opened);
  }

  /** Stops accepting connections. `done` is called when the port is released. */
  close(done: () => void): void {
    this.#closed = done;
    if (this.#cancelOpen === null) this.#closeListener(done);
    else this.#cancelOpen();
  }

  #closeListener(done: () => void): void {
    const listener = this.#listener;
    this.#listener = null;
    if (listener === null) done();
    else listener.close(done);
  }
}
