import { Worker } from 'node:worker_threads';
import type { FileWrite } from '../../seams/chained-writes.ts';
import { monotonicNow } from '../../util/host-timers.ts';

/** The thread costs about 8 MiB, so it starts only after this many writes in a second. */
const BUSY_WRITES = 100;
/** The longest first write. Longer ones are rare enough to take a trip of their own. */
const MAX_FIRST_BYTES = 256 * 1024;
const CAPACITY = MAX_FIRST_BYTES + 4096;

/** Only in Node.js are file descriptors known to be valid in every thread. */
const IS_SUPPORTED = process.versions.bun === undefined && process.versions.deno === undefined;

/**
 * Waits until `count` is positive, makes that many writes, and replies with null or the first failure. `writes` has the
 * descriptor, length and position of each. Shared memory costs less than a message in each direction would.
 */
const PROGRAM = `
const { writeSync } = require('node:fs');
const { parentPort, workerData: { count, writes, bytes } } = require('node:worker_threads');
function run(n) {
  for (let index = 0, at = 0; index < n; index++) {
    const [fd, length, position] = writes.subarray(3 * index);
    try {
      for (let done = 0; done < length; ) done += writeSync(fd, bytes, at + done, length - done, position + done);
    } catch ({ message, code }) {
      return { index, message, code };
    }
    at += length;
  }
  return null;
}
for (let reply = null; ; reply = run(Atomics.exchange(count, 0, 0))) {
  parentPort.postMessage(reply);
  while (Atomics.load(count, 0) === 0) Atomics.wait(count, 0, 0);
}`;

type Reply = { readonly index: number; readonly message: string; readonly code?: string } | null;
/** `index` is that of the write that has failed. */
type ChainDone = (error: Error | null, index: number) => void;

interface SharedMemory {
  readonly count: Int32Array;
  readonly writes: Float64Array;
  readonly bytes: Uint8Array;
}

/**
 * A thread that makes a write to the log and then one to the watermark. It saves a busy replica thread two round trips
 * of messages to its I/O threads for each batch. Without it everything works, only more slowly.
 */
export class WriteThread {
  #thread: { readonly worker: Worker; readonly memory: SharedMemory } | null = null;
  #state: 'unused' | 'starting' | 'ready' | 'ended' = IS_SUPPORTED ? 'unused' : 'ended';
  #done: ChainDone | null = null;
  #countedSince = 0;
  #counted = 0;

  /** Whether it can take a chain that begins with `length` bytes, once that in flight has completed. */
  takes(length: number): boolean {
    return this.#state === 'ready' && length <= MAX_FIRST_BYTES;
  }

  /** Counts a write that it could make. */
  count(): void {
    if (this.#state !== 'unused' || ++this.#counted < BUSY_WRITES) return;
    const now = monotonicNow();
    if (now - this.#countedSince < 1000) return this.#start();
    this.#countedSince = now;
    this.#counted = 0;
  }

  /** Makes the writes in order, until one fails. One call runs at a time. */
  write(chain: readonly (readonly [fd: number, write: FileWrite])[], done: ChainDone): void {
    const { worker, memory } = this.#thread!;
    let at = 0;
    for (let index = 0; index < chain.length; index++) {
      const [fd, { bytes, length, position }] = chain[index];
      memory.writes.set([fd, length, position], 3 * index);
      memory.bytes.set(bytes.subarray(0, length), at);
      at += length;
    }
    this.#done = done;
    Atomics.store(memory.count, 0, chain.length);
    Atomics.notify(memory.count, 0);
    worker.ref();
  }

  /** Call only while no write is in flight. */
  end(done: () => void): void {
    this.#state = 'ended';
    if (this.#thread === null) done();
    else this.#thread.worker.terminate().then(done, done);
  }

  #start(): void {
    this.#state = 'starting';
    try {
      const memory = {
        count: new Int32Array(new SharedArrayBuffer(4)),
        writes: new Float64Array(new SharedArrayBuffer(48)),
        bytes: new Uint8Array(new SharedArrayBuffer(CAPACITY)),
      };
      // It needs none of the application's loaders and preloads.
      const worker = new Worker(PROGRAM, { eval: true, name: 'log writes', workerData: memory, execArgv: [], env: {} });
      worker.on('message', (reply: Reply) => this.#replied(reply));
      worker.on('error', (error) => this.#exited(error.message));
      worker.on('exit', (code) => this.#exited(`exit code ${code}`));
      worker.unref();
      this.#thread = { worker, memory };
    } catch {
      // The permission model can forbid threads.
      this.#state = 'ended';
    }
  }

  #replied(reply: Reply): void {
    if (this.#state === 'starting') this.#state = 'ready';
    const done = this.#done;
    if (done === null) return;
    this.#done = null;
    this.#thread?.worker.unref();
    done(reply && Object.assign(new Error(reply.message), { code: reply.code }), reply?.index ?? 0);
  }

  #exited(why: string): void {
    this.#state = 'ended';
    this.#replied({ index: 0, message: `the thread for log writes has exited: ${why}` });
  }
}
