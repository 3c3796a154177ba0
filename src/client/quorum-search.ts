import type { ByteSocket, SocketHandler } from '../seams/sockets.ts';
import { asBytes, readUtf8 } from '../util/bytes.ts';
import type { ResolvedConnectOptions } from './options.ts';
import type { Server, ServerList } from './server-list.ts';
import { Timer } from './timer.ts';

/** The four-letter word `isro`. A server responds with `rw` if it has a quorum, otherwise with `ro`. */
const QUESTION = new Uint8Array([0x69, 0x73, 0x72, 0x6f]);
/** The timeout for one server's response, in ms. */
const PATIENCE = 2000;
/** The maximum delay between two probes, in ms. */
const MAX_PAUSE = 10_000;

/** Checks whether one server has a quorum. */
class Question implements SocketHandler {
  readonly #socket: ByteSocket;
  readonly #answered: (answer: string) => void;
  #over = false;
  #text = '';

  constructor(options: ResolvedConnectOptions, { address, port }: Server, answered: (answer: string) => void) {
    this.#answered = answered;
    this.#socket = options.sockets.connect(address, port, this);
  }

  end(): void {
    if (this.#over) return;
    this.#over = true;
    this.#socket.destroy();
  }

  opened(): void {
    if (!this.#over) this.#socket.write(QUESTION);
  }

  data(chunk: Uint8Array): void {
    if (this.#over) return;
    this.#text += readUtf8(asBytes(chunk), 0, Math.min(chunk.length, 2));
    if (this.#text.length >= 2) this.#answer();
  }

  ended(): void {
    this.#answer();
  }

  closed(): void {
    this.#answer();
  }

  #answer(): void {
    if (this.#over) return;
    this.end();
    this.#answered(this.#text.slice(0, 2));
  }
}

/**
 * Probes the servers in turn, with exponential backoff, until one has a quorum. It runs while the session is connected
 * to a read-only server.
 */
export class QuorumSearch {
  readonly #options: ResolvedConnectOptions;
  readonly #servers: ServerList;
  readonly #found: (server: Server) => void;
  readonly #timer: Timer;
  #question: Question | null = null;
  #pause = 0;

  /** `found` is called with a server that has a quorum. */
  constructor(options: ResolvedConnectOptions, servers: ServerList, found: (server: Server) => void) {
    this.#options = options;
    this.#servers = servers;
    this.#found = found;
    this.#timer = new Timer(options.clock);
  }

  start(): void {
    this.#pause = this.#options.minBackoff;
    this.#wait();
  }

  stop(): void {
    this.#timer.clear();
    this.#servers.stop();
    this.#question?.end();
    this.#question = null;
  }

  #wait(): void {
    this.#timer.set(this.#pause, () => this.#ask());
    this.#pause = Math.min(2 * this.#pause, MAX_PAUSE);
  }

  #ask(): void {
    this.#servers.next(PATIENCE, (server) => {
      if (server === null) return this.#wait();
      const answered = (answer: string) => {
        this.stop();
        if (answer === 'rw') this.#found(server);
        else this.#wait();
      };
      this.#question = new Question(this.#options, server, answered);
      this.#timer.set(PATIENCE, () => {
        this.stop();
        this.#wait();
      });
    });
  }
}
