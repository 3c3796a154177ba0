import { Worker } from 'node:worker_threads';
import { allocBytes } from '../../base/util/bytes.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { setImmediate } from '../../base/util/host-timers.ts';
import type { FileCalls } from './file-calls.ts';

/**
 * Runs each call synchronously and replies in order. A cloned error would lose its code. The program is a string, so
 * that it needs no file next to the library and no loader. It returns every buffer, because it allocates too little
 * to collect its garbage before that has reached 64 MB.
 */
const PROGRAM = `
Promise.all([import('node:fs'), import('node:worker_threads')]).then(([fs, { parentPort }]) => {
  parentPort.on('message', ([name, ...args]) => {
    try {
      const value = fs[name + 'Sync'](...args);
      if (name === 'read' || name === 'write') parentPort.postMessage([null, value, args[1]], [args[1].buffer]);
      else parentPort.postMessage([null, value]);
    } catch ({ message, code }) {
      parentPort.postMessage([{ message, code }]);
    }
  });
});`;

/** A returned buffer of up to this size is used for the next call. */
const KEPT_BYTES = 1 << 20;

type Reply = readonly [
  failure: { readonly message: string; readonly code?: string } | null,
  value?: unknown,
  bytes?: Uint8Array,
];
type Callback = (error: Error | null, value?: unknown, bytes?: Uint8Array) => void;

/**
 * Starts a thread that runs file calls sequentially, outside libuv's thread pool. It exits with its parent thread,
 * which closes its files, and keeps the parent alive only during a call.
 */
export function startIoThread(name: string): FileCalls {
  const thread = new IoThread(name);
  let spare: Uint8Array | undefined;
  const take = (length: number): Uint8Array => {
    const bytes = spare !== undefined && spare.length >= length ? spare : allocBytes(length);
    spare = undefined;
    return bytes;
  };
  const keep = (bytes: Uint8Array | undefined): void => {
    if (bytes !== undefined && bytes.length <= KEPT_BYTES) spare = bytes;
  };
  const plain =
    (call: keyof FileCalls) =>
    (...args: unknown[]): void =>
      thread.call([call, ...args.slice(0, -1)], args.at(-1) as Callback);
  return {
    read(fd, into, at, length, position, done) {
      const target = take(length);
      const copy: Callback = (error, count, bytes) => {
        if (bytes !== undefined) into.set(bytes.subarray(0, count as number), at);
        keep(bytes);
        done(error, count as number);
      };
      thread.call(['read', fd, target, 0, length, position], copy, target);
    },
    write(fd, bytes, at, length, position, done) {
      const copy = take(length);
      const written: Callback = (error, count, returned) => {
        keep(returned);
        done(error, count as number);
      };
      copy.set(bytes.subarray(at, at + length));
      thread.call(['write', fd, copy, 0, length, position], written, copy);
    },
    open: plain('open'),
    ftruncate: plain('ftruncate'),
    fdatasync: plain('fdatasync'),
    fsync: plain('fsync'),
    close: plain('close'),
    readdir: plain('readdir'),
    stat: plain('stat'),
    statfs: plain('statfs'),
    chmod: plain('chmod'),
    chown: plain('chown'),
    rename: plain('rename'),
    unlink: plain('unlink'),
    mkdir: plain('mkdir'),
    rmdir: plain('rmdir'),
    writeFile: plain('writeFile'),
    utimes: plain('utimes'),
  };
}

class IoThread {
  readonly #worker: Worker;
  readonly #inFlight = new Fifo<Callback>();
  #failure: Error | null = null;

  constructor(name: string) {
    // Preloaded modules, and the variable of `node --watch`, would make the thread post messages that are no replies.
    this.#worker = new Worker(PROGRAM, { eval: true, name, execArgv: [], env: {} });
    // Node.js delivers messages for as long as new ones arrive, so a chain of calls would starve timers and sockets.
    this.#worker.on('message', (reply: Reply) => setImmediate(() => this.#replied(reply)));
    this.#worker.on('error', (error: Error) => this.#ended(error.message));
    this.#worker.on('exit', (code) => this.#ended(`exit code ${code}`));
    this.#worker.unref();
  }

  /** The memory of `moved` is transferred to the thread. */
  call(message: readonly unknown[], done: Callback, moved?: Uint8Array): void {
    if (this.#failure !== null) return void setImmediate(done, this.#failure);
    if (this.#inFlight.length === 0) this.#worker.ref();
    this.#inFlight.push(done);
    this.#worker.postMessage(message, moved === undefined ? undefined : [moved.buffer as ArrayBuffer]);
  }

  #replied([failure, value, bytes]: Reply): void {
    const done = this.#inFlight.shift();
    if (this.#inFlight.length === 0) this.#worker.unref();
    done?.(failure && Object.assign(new Error(failure.message), { code: failure.code }), value, bytes);
  }

  #ended(why: string): void {
    this.#failure ??= new Error(`the I/O thread has exited: ${why}`);
    while (this.#inFlight.length > 0) this.#inFlight.shift()?.(this.#failure);
  }
}
