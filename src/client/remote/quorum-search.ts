import { asBytes, readUtf8 } from '../../base/util/bytes.ts';
import { Timer } from '../../io/async/timer.ts';
import type { ByteSocket, SocketHandler } from '../../seams/sockets.ts';
import type { ResolvedConnectOptions } from './options.ts';
import type { ServerEndpoint, ServerList } from './server-list.ts';

/** The four-letter word `isro`. A server responds with `rw` if it has a quorum, otherwise with `ro`. */
const ISRO = new Uint8Array([0x69, 0x73, 0x72, 0x6f]);
/** The timeout for one server's response, in ms. */
const PROBE_TIMEOUT = 2000;
/** The maximum delay between two probes, in ms. */
const MAX_DELAY = 10_000;

/** Checks whether one server has a quorum. */
class QuorumProbe implements SocketHandler {
  readonly #socket: ByteSocket;
  readonly #onResponse: (answer: string) => void;
  #isFinished = false;
  #text = '';

  constructor(options: ResolvedConnectOptions, { address, port }: ServerEndpoint, answered: (answer: string) => void) {
    this.#onResponse = answered;
    this.#socket = options.sockets.connect(address, port, this);
  }

  end(): void {
    if (this.#isFinished) return;
    this.#isFinished = true;
    this.#socket.destroy();
  }

  opened(): void {
    if (!this.#isFinished) this.#socket.write(ISRO);
  }

  data(chunk: Uint8Array): void {
    if (this.#isFinished) return;
    this.#text += readUtf8(asBytes(chunk), 0, Math.min(chunk.length, 2));
    if (this.#text.length >= 2) this.#finish();
  }

  ended(): void {
    this.#finish();
  }

  closed(): void {
    this.#finish();
  }

  #finish(): void {
    if (this.#isFinished) return;
    this.end();
    this.#onResponse(this.#text.slice(0, 2));
  }
}

/**
 * Probes the servers in turn, with exponential backoff, until one has a quorum. It runs while the session is connected
 * to a read-only server.
 */
export class QuorumSearch {
  readonly #options: ResolvedConnectOptions;
  readonly #servers: ServerList;
  readonly #found: (server: ServerEndpoint) => void;
  readonly #timer: Timer;
  #probe: QuorumProbe | null = null;
  #delay = 0;

  /** `found` is called with a server that has a quorum. */
  constructor(options: ResolvedConnectOptions, servers: ServerList, found: (server: ServerEndpoint) => void) {
    this.#options = options;
    this.#servers = servers;
    this.#found = found;
    this.#timer = new Timer(options.clock);
  }

  start(): void {
    this.#delay = this.#options.minBackoff;
    this.#wait();
  }

  stop(): void {
    this.#timer.clear();
    this.#servers.stop();
    this.#probe?.end();
    this.#probe = null;
  }

  #wait(): void {
    this.#timer.set(this.#delay, () => this.#probeNext());
    this.#delay = Math.min(2 * this.#delay, MAX_DELAY);
  }

  #probeNext(): void {
    this.#servers.next(PROBE_TIMEOUT, (server) => {
      if (server === null) return this.#wait();
      const answered = (answer: string) => {
        this.stop();
        if (answer === 'rw') this.#found(server);
        else this.#wait();
      };
      this.#probe = new QuorumProbe(this.#options, server, answered);
      this.#timer.set(PROBE_TIMEOUT, () => {
        this.stop();
        this.#wait();
      });
    });
  }
}
