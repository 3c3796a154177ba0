import type { Server } from 'node:http';
import { type AddressInfo, isIP } from 'node:net';
import { clearTimeout, setTimeout } from '../../base/util/host-timers.ts';
import {
  firstOfEachFamily,
  type ListenDone,
  listenOnEach,
  type MultiListener,
} from '../../io/transport/listen-addresses.ts';
import type { Listener } from '../../seams/sockets.ts';
import { listenOptions } from '../net/listen-options.ts';
import { nodeSockets } from '../net/sockets.ts';

/** The delay before another attempt on a port that is in use, in ms. */
const RETRY_DELAY = 250;
/** Further connections are closed immediately, so that this port cannot exhaust the replica's file descriptors. */
const MAX_CONNECTIONS = 1000;

/** The event of a server whose port closes. Its own `close` event waits for the connections to end. */
export const CLOSING = 'closing';

export interface HttpPortOptions {
  readonly host: string;
  readonly port: number;
  /** Called for each address of `host`. */
  createServer(): Server;
  listening(result: MultiListener): void;
  /** Not repeated while the port stays in use. */
  failed(error: Error, isRetried: boolean): void;
}

/** Listens for HTTP connections. A port in use is retried, because the process that this one replaces may have it. */
export class HttpPort {
  readonly #options: HttpPortOptions;
  #listener: Listener | null = null;
  /** Resolves when the latest attempt to bind has ended. */
  #bound = Promise.resolve();
  #retry: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(options: HttpPortOptions) {
    this.#options = options;
    const { host } = options;
    if (isIP(host) !== 0) this.#bind([host]);
    else
      nodeSockets().lookup(host, (error, _first, all = []) => {
        if (this.#isClosed) return;
        if (error === null) this.#bind(firstOfEachFamily(all));
        else options.failed(error, false);
      });
  }

  #bind(addresses: readonly string[]): void {
    const listen = (address: string, port: number, done: ListenDone): void =>
      this.#listen(address, port, MAX_CONNECTIONS / addresses.length, done);
    this.#bound = new Promise<MultiListener | Error>((resolve) =>
      listenOnEach(addresses, this.#options.port, listen, resolve),
    ).then((result) => {
      if ('listener' in result) this.#listener = result.listener;
      if (this.#isClosed) return;
      if ('listener' in result) return this.#options.listening(result);
      const isInUse = (result as NodeJS.ErrnoException).code === 'EADDRINUSE';
      if (!isInUse || this.#retry === undefined) this.#options.failed(result, isInUse);
      if (isInUse) this.#retry = setTimeout(() => this.#isClosed || this.#bind(addresses), RETRY_DELAY);
    });
  }

  #listen(address: string, port: number, maxConnections: number, done: ListenDone): void {
    const server = this.#options.createServer();
    server.maxConnections = maxConnections;
    server.once('error', done);
    server.listen(listenOptions(address, port), () => {
      server.off('error', done);
      server.on('error', (error) => this.#options.failed(error, false));
      done(null, {
        port: (server.address() as AddressInfo).port,
        close(closed) {
          server.close(() => closed());
          server.closeAllConnections();
          server.emit(CLOSING);
        },
      });
    });
  }

  /** Closes the port and its connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#retry);
    await this.#bound;
    const listener = this.#listener;
    if (listener !== null) await new Promise<void>((resolve) => listener.close(resolve));
  }
}
