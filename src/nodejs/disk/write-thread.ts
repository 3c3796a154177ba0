import { Worker } from 'node:worker_threads';
import { clearTimeout, monotonicNow, setTimeout } from '../../base/util/host-timers.ts';
import type { FileWrite } from '../../seams/chained-writes.ts';
import type { Logger } from '../../seams/logger.ts';
import { IS_NODE_JS } from '../runtime.ts';

/** The thread costs about 8 MiB, so it starts only after this many writes in a second. */
const BUSY_WRITES = 100;
/** The longest first write. Longer ones are rare enough to take a trip of their own. */
const MAX_FIRST_BYTES = 256 * 1024;
const CAPACITY = MAX_FIRST_BYTES + 4096;
const KEEP_ALIVE_MS = 200;

/**
 * Waits until `control[0]` is positive, makes that many writes, and notifies `control[1]`. `writes` has the descriptor,
 * length and position of each. A message costs more than the writes, so only the start and a failure are posted.
 */
const PROGRAM = `
const { writeSync } = require('node:fs');
const { parentPort, workerData: { control, writes, bytes } } = require('node:worker_threads');
function run(count) {
  for (let index = 0, at = 0; index < count; index++) {
    const fd = writes[3 * index], length = writes[3 * index + 1], position = writes[3 * index + 2];
    try {
      for (let done = 0; done < length; ) done += writeSync(fd, bytes, at + done, length - done, position + done);
    } catch ({ message, code }) {
      return parentPort.postMessage({ index, message, code });
    }
    at += length;
  }
  Atomics.notify(control, 1);
}
for (parentPort.postMessage('ready'); ; run(Atomics.exchange(control, 0, 0)))
  while (Atomics.load(control, 0) === 0) Atomics.wait(control, 0, 0);`;

interface WriteFailure {
  readonly index: number;
  readonly message: string;
  readonly code?: string;
}

/** `index` is that of the write that has failed. */
type ChainDone = (error: Error | null, index: number) => void;

interface SharedMemory {
  readonly control: Int32Array;
  readonly writes: Float64Array;
  readonly bytes: Uint8Array;
}

/**
 * A thread that makes a write to the log and then one to the watermark. It replaces a busy replica's two trips to
 * other threads for each batch. Without it everything works, only more slowly.
 */
export class WriteThread {
  readonly #logger: Logger | undefined;
  #thread: { readonly worker: Worker; readonly memory: SharedMemory } | null = null;
  /** Only in Node.js are file descriptors known to be valid in every thread. */
  #state: 'unused' | 'starting' | 'ready' | 'ended' = IS_NODE_JS ? 'unused' : 'ended';
  #done: ChainDone | null = null;
  #failure: WriteFailure | null = null;
  #keepAlive: ReturnType<typeof setTimeout> | null = null;
  #countedSince = 0;
  #counted = 0;

  /** `logger` gets a warning if the thread cannot start. */
  constructor(logger?: Logger) {
    this.#logger = logger;
  }

  /** Whether the thread can take a chain that begins with `length` bytes, once the chain in flight has completed. */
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
  write(chain: readonly { readonly fd: number; readonly write: FileWrite }[], done: ChainDone): void {
    const { control, writes, bytes } = this.#thread!.memory;
    for (let index = 0, at = 0; index < chain.length; index++) {
      const { fd, write } = chain[index];
      writes[3 * index] = fd;
      writes[3 * index + 1] = write.length;
      writes[3 * index + 2] = write.position;
      bytes.set(write.bytes.subarray(0, write.length), at);
      at += write.length;
    }
    this.#done = done;
    // The value never changes, so this always waits.
    (Atomics.waitAsync(control, 1, 0).value as Promise<unknown>).then(this.#completed);
    if (this.#keepAlive === null) this.#renewKeepAlive();
    Atomics.store(control, 0, chain.length);
    Atomics.notify(control, 0);
  }

  /** Call only while no write is in flight. */
  end(done: () => void): void {
    this.#state = 'ended';
    if (this.#keepAlive !== null) clearTimeout(this.#keepAlive);
    if (this.#thread === null) done();
    else this.#thread.worker.terminate().then(done, done);
  }

  #start(): void {
    this.#state = 'starting';
    try {
      const memory = {
        control: new Int32Array(new SharedArrayBuffer(8)),
        writes: new Float64Array(new SharedArrayBuffer(48)),
        bytes: new Uint8Array(new SharedArrayBuffer(CAPACITY)),
      };
      // Empty `execArgv` and `env` keep the application's loaders and preloads out of the thread.
      const worker = new Worker(PROGRAM, { eval: true, name: 'log writes', workerData: memory, execArgv: [], env: {} });
      worker.on('message', (message: 'ready' | WriteFailure) => {
        if (message !== 'ready') this.#failed(message);
        else if (this.#state === 'starting') this.#state = 'ready';
      });
      worker.on('error', (error: Error) => this.#exited(error.message));
      worker.on('exit', (code) => this.#exited(`exit code ${code}`));
      worker.unref();
      this.#thread = { worker, memory };
    } catch (error) {
      // The permission model can forbid threads.
      this.#exited((error as Error).message);
    }
  }

  /** `waitAsync` does not keep the process alive, and a `ref` of the thread for each write costs more than a timer. */
  readonly #renewKeepAlive = (): void => {
    this.#keepAlive = this.#done === null ? null : setTimeout(this.#renewKeepAlive, KEEP_ALIVE_MS);
  };

  readonly #completed = (): void => {
    const done = this.#done!;
    const failure = this.#failure;
    this.#done = this.#failure = null;
    done(failure && Object.assign(new Error(failure.message), { code: failure.code }), failure?.index ?? 0);
  };

  #failed(failure: WriteFailure): void {
    this.#failure ??= failure;
    Atomics.notify(this.#thread!.memory.control, 1);
  }

  #exited(why: string): void {
    if (this.#state === 'starting')
      this.#logger?.('warn', `cannot start the thread for log writes, so they are slower: ${why}`);
    this.#state = 'ended';
    if (this.#done !== null) this.#failed({ index: 0, message: `the thread for log writes has exited: ${why}` });
  }
}
