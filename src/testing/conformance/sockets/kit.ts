import type { ByteSocket, Listener, SocketHandler, Sockets } from '../../../seams/sockets.ts';
import { check } from '../conformance.ts';

/*
 * Tools for tests of sockets: both ends of a connection record their calls and compare them with
 * the contract.
 */

const MAX_CHUNK = 128 * 1024;

/** Monitors one test: whether a call is running, and which calls broke the contract. */
export class Watch {
  /** Whether a call of the owner is on the stack. */
  inside = false;
  readonly #breaches: string[] = [];

  breach(what: string): void {
    this.#breaches.push(what);
  }

  /** Throws if a call broke the contract. */
  look(): void {
    check(this.#breaches.length === 0, this.#breaches.join('; '));
  }

  /** Makes a call of the owner. No event may come before it returns, and it must not throw. */
  call<T>(what: string, call: () => T): T {
    const outer = this.inside;
    this.inside = true;
    try {
      return call();
    } catch (error) {
      this.breach(`${what} threw ${error}`);
      throw error;
    } finally {
      this.inside = outer;
    }
  }

  /** An event was reported. */
  reported(what: string): void {
    if (this.inside) this.breach(`${what} was reported synchronously from a call`);
  }
}

/** One side of a connection. */
export class End implements SocketHandler {
  socket!: ByteSocket;
  /** Calls so far of `opened`, `ended` and `closed`, in order. */
  readonly events: string[] = [];
  readonly #chunks: Uint8Array[] = [];
  readonly #watch: Watch;
  readonly #name: string;
  #destroyed = false;
  #isPaused = false;
  /** Bytes received. */
  count = 0;
  /** Why the connection ended. */
  reason = '';
  /** Called for each piece of bytes. */
  receiving: () => void = () => {};
  /** Called inside `opened`, `ended` and `closed`. */
  reacting: (event: string) => void = () => {};

  constructor(watch: Watch, name: string) {
    this.#watch = watch;
    this.#name = name;
  }

  get isOpen(): boolean {
    return this.events.includes('opened');
  }

  get hasEnded(): boolean {
    return this.events.includes('ended');
  }

  get isClosed(): boolean {
    return this.events.includes('closed');
  }

  /** All that was received. */
  get bytes(): Uint8Array {
    const all = new Uint8Array(this.count);
    let at = 0;
    for (const chunk of this.#chunks) {
      all.set(chunk, at);
      at += chunk.length;
    }
    return all;
  }

  write(bytes: Uint8Array, taken?: () => void): void {
    this.#watch.call('write', () => {
      if (taken === undefined) return this.socket.write(bytes);
      let times = 0;
      this.socket.write(bytes, () => {
        this.#watch.reported('taken');
        if (++times > 1) this.#watch.breach('taken was called twice');
        if (this.#destroyed || this.isClosed) this.#watch.breach('taken came after the end');
        taken();
      });
    });
  }

  end(): void {
    this.#watch.call('end', () => this.socket.end());
  }

  pause(): void {
    this.#isPaused = true;
    this.#watch.call('pause', () => this.socket.pause());
  }

  resume(): void {
    this.#isPaused = false;
    this.#watch.call('resume', () => this.socket.resume());
  }

  destroy(): void {
    this.#destroyed = true;
    this.#watch.call('destroy', () => this.socket.destroy());
  }

  // ---- events ----

  opened(): void {
    this.#event('opened');
    if (this.#name === 'accepted') this.#watch.breach('opened was reported for an accepted connection');
  }

  data(chunk: Uint8Array): void {
    this.#report('data');
    if (this.#name === 'dialled' && !this.isOpen) this.#watch.breach('data came before opened');
    if (this.hasEnded) this.#watch.breach('data came after ended');
    if (chunk.length > MAX_CHUNK) this.#watch.breach(`a chunk of ${chunk.length} bytes exceeds 128 KiB`);
    this.#chunks.push(new Uint8Array(chunk));
    this.count += chunk.length;
    this.receiving();
  }

  ended(): void {
    this.#event('ended');
  }

  closed(reason: string, code?: string): void {
    if (reason === '' && code !== undefined) this.#watch.breach(`a close without an error had the code ${code}`);
    this.#destroyed = false;
    this.#event('closed');
    this.reason = reason;
  }

  #event(what: string): void {
    this.#report(what);
    if (this.events.includes(what)) this.#watch.breach(`${what} was called twice`);
    this.events.push(what);
    if (this.socket?.remote === '') this.#watch.breach(`remote was empty in ${what}`);
    this.reacting(what);
  }

  #report(what: string): void {
    this.#watch.reported(what);
    if (this.#isPaused && (what === 'data' || what === 'ended')) this.#watch.breach(`${what} came while paused`);
    if (this.isClosed) this.#watch.breach(`${what} came after closed`);
    if (this.#destroyed) this.#watch.breach(`${what} came after destroy`);
  }
}

/** A port that is listened on, and what was accepted there. */
export class Port {
  readonly accepted: End[] = [];
  #listener: Listener | null;

  constructor(
    readonly watch: Watch,
    readonly port: number,
  ) {
    this.#listener = null;
  }

  /** The port that the listener reports. */
  get reported(): number | undefined {
    return this.#listener?.port;
  }

  /** Rejects with the error of `listen`. `accepting` is called inside each `accept`. */
  open(sockets: Sockets, host: string, accepting: (end: End) => void): Promise<void> {
    const { watch } = this;
    return new Promise((resolve, reject) => {
      const accept = (socket: ByteSocket): SocketHandler => {
        watch.reported('accept');
        if (this.#listener === null) watch.breach('accept was called while not listening');
        const end = new End(watch, 'accepted');
        end.socket = socket;
        this.accepted.push(end);
        accepting(end);
        return end;
      };
      let done = 0;
      const listening = (error: Error | null, listener?: Listener): void => {
        watch.reported('the callback of listen');
        if (++done > 1) watch.breach('the callback of listen was called twice');
        if ((error === null) === (listener === undefined))
          watch.breach('the callback of listen must give an error or a listener');
        this.#listener = listener ?? null;
        if (error === null) resolve();
        else reject(error);
      };
      const onError = (reason: string): void => watch.breach(`listener error: ${reason}`);
      watch.call('listen', () => sockets.listen(host, this.port, accept, listening, onError));
    });
  }

  /** Resolves when the port is free. */
  close(): Promise<void> {
    const listener = this.#listener;
    this.#listener = null;
    if (listener === null) return Promise.resolve();
    return new Promise((resolve) => {
      let done = 0;
      this.watch.call('close', () =>
        listener.close(() => {
          this.watch.reported('the callback of close');
          if (++done > 1) this.watch.breach('the callback of close was called twice');
          resolve();
        }),
      );
    });
  }
}
