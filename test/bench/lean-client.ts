import { connect, type Socket } from 'node:net';
import Long from 'long';
import { type Credentials, hello, XID } from './frames.ts';

/** The length of a frame and the header of a reply, bytes. */
const HEADER = 20;
const EVENT_XID = -1;

/**
 * One session at any server of ZooKeeper's client protocol. Requests have the numbers 1, 2, ..., and the replies come
 * in that order. Only their headers are read.
 */
export class LeanClient {
  readonly #socket: Socket;
  #left: Buffer = Buffer.alloc(0);
  /** What has not arrived yet of the current reply, in bytes, and its error. */
  #missing = 0;
  #err = 0;
  #greeted: ((session: Credentials) => void) | null = null;
  #xid = 0;
  /** When each request in flight was sent. */
  readonly #sent: number[] = [];
  #head = 0;
  session!: Credentials;
  onAnswer: (err: number, sentAt: number) => void = () => {};
  onEvent: () => void = () => {};
  /** After all answers of a chunk. */
  onChunk: () => void = () => {};

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk) => this.#data(chunk));
    socket.on('error', (error) => {
      throw error;
    });
  }

  /** Opens a session, or resumes the given one. */
  static async open(port: number, session?: Credentials): Promise<LeanClient> {
    const socket = connect(port, '127.0.0.1');
    const client = new LeanClient(socket);
    socket.write(hello(session));
    client.session = await new Promise((resolve) => {
      client.#greeted = resolve;
    });
    return client;
  }

  get underWay(): number {
    return this.#sent.length - this.#head;
  }

  /** Sends frames as one write; each has its number put in. */
  send(frames: readonly Buffer[], now: number): void {
    const all = Buffer.concat(frames);
    let at = 0;
    for (const { length } of frames) {
      all.writeInt32BE(++this.#xid, at + XID);
      at += length;
      this.#sent.push(now);
    }
    this.#socket.write(all);
  }

  /** Sends frames, and resolves when all have succeeded. */
  call(frames: readonly Buffer[]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.onAnswer = (err) => {
        if (err !== 0) reject(new Error(`a request has failed with ${err}`));
        else if (this.underWay === 0) resolve();
      };
      this.send(frames, 0);
    });
  }

  #data(chunk: Buffer): void {
    const bytes = this.#left.length === 0 ? chunk : Buffer.concat([this.#left, chunk]);
    let at = this.#missing;
    if (at > 0 && at <= bytes.length) this.onAnswer(this.#err, this.#sent[this.#head++]);
    while (bytes.length - at >= HEADER) {
      const end = at + 4 + bytes.readInt32BE(at);
      if (this.#greeted !== null || bytes.readInt32BE(at + XID) === EVENT_XID) {
        if (end > bytes.length) break;
        this.#notified(bytes.subarray(at, end));
      } else {
        this.#err = bytes.readInt32BE(at + 16);
        if (end <= bytes.length) this.onAnswer(this.#err, this.#sent[this.#head++]);
      }
      at = end;
    }
    this.#missing = Math.max(0, at - bytes.length);
    this.#left = bytes.subarray(at);
    if (this.#head > 4096) {
      this.#sent.splice(0, this.#head);
      this.#head = 0;
    }
    this.onChunk();
  }

  #notified(frame: Buffer): void {
    if (this.#greeted === null) return this.onEvent();
    const sessionId = new Long(frame.readInt32BE(16), frame.readInt32BE(12), true);
    this.#greeted({ sessionId, password: frame.subarray(24, 40) });
    this.#greeted = null;
  }

  close(): void {
    this.#socket.destroy();
  }
}
