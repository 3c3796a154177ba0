import { secretIndexOf } from '../../seams/secret-sockets.ts';
import type { ByteSocket } from '../../seams/sockets.ts';

/** A connection that does not exist yet. It replays the owner's calls on the real socket. */
export class DeferredSocket implements ByteSocket {
  readonly remote: string;
  readonly #abandoned: () => void;
  #socket: ByteSocket | null = null;
  /** Null once it is attached or destroyed. */
  #calls: ((socket: ByteSocket) => void)[] | null = [];
  #queuedBytes = 0;

  /** `abandoned` is called if it is destroyed before there is a real socket. */
  constructor(remote: string, abandoned: () => void) {
    this.remote = remote;
    this.#abandoned = abandoned;
  }

  get isWaiting(): boolean {
    return this.#calls !== null;
  }

  get localAddress(): string | undefined {
    return this.#socket?.localAddress;
  }

  get isSecure(): boolean | undefined {
    return this.#socket?.isSecure;
  }

  get secretIndex(): number | undefined {
    return this.#socket === null ? undefined : secretIndexOf(this.#socket);
  }

  get peerCertificate(): Uint8Array | undefined {
    return this.#socket?.peerCertificate;
  }

  get pending(): number {
    return this.#socket?.pending ?? this.#queuedBytes;
  }

  attach(socket: ByteSocket): void {
    const calls = this.#calls ?? [];
    this.#calls = null;
    this.#socket = socket;
    for (const call of calls) call(socket);
  }

  write(bytes: Uint8Array, taken?: () => void): void {
    if (this.#socket !== null) return this.#socket.write(bytes, taken);
    this.#queuedBytes += bytes.length;
    this.#call((socket) => socket.write(bytes, taken));
  }

  end(): void {
    this.#call((socket) => socket.end());
  }

  pause(): void {
    this.#call((socket) => socket.pause());
  }

  resume(): void {
    this.#call((socket) => socket.resume());
  }

  destroy(): void {
    if (!this.isWaiting) return this.#socket?.destroy();
    this.#calls = null;
    this.#abandoned();
  }

  #call(call: (socket: ByteSocket) => void): void {
    if (this.#socket === null) this.#calls?.push(call);
    else call(this.#socket);
  }
}
