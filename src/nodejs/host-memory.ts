import type { HostMemory, MemoryReading, MemoryUser } from '../base/util/memory-account.ts';
import { LEVELS } from '../base/util/memory-levels.ts';
import { traffic } from '../base/util/traffic.ts';
import { memoryLimit } from './memory-limit.ts';
import { MEMORY_RUNTIME } from './memory-runtime.ts';

/** A reading holds for this many ms. */
const READING_TIME = 10;
/** The library is busy while its traffic causes a reading within this many ms. */
const BUSY_TIME = 1000;
/** The bytes of garbage that a byte of traffic can leave: one in a buffer, and one in a string. */
const GARBAGE_PER_BYTE = 2;
/** The pause of a full collection for each byte of small live objects on a slow core, in ms. */
const PAUSE_PER_BYTE = 3 / (1 << 20);

/**
 * Measures the memory of a thread, and keeps the library's garbage from exhausting it. V8 does not do that: it lets each
 * thread's buffers grow by 64 MB between two collections, and knows neither the other threads nor a parent cgroup.
 */
export class ProcessMemory implements HostMemory {
  readonly heapLimit: number;
  /** The size beyond which a young generation must not grow, or Infinity if V8 has chosen one that fits. */
  readonly youngLimit: number;
  readonly #runtime: typeof MEMORY_RUNTIME;
  readonly #users = new Set<MemoryUser>();
  readonly #margin: number;
  /** With fewer free bytes, V8 cannot be expected to collect before the process is killed. */
  readonly #lastRoom: number;
  readonly #leastGarbage: number;
  #reading: MemoryReading = { resident: 0, process: 0, heap: 0, buffers: 0 };
  #readAt = Number.NEGATIVE_INFINITY;
  /** The reading that has last shown the memory to be exhausted. */
  #whenFull = this.#reading;
  /** The traffic at the last full collection, and the least use since. Only what exceeds that can be new garbage. */
  #base = { traffic: traffic.bytes, heap: Infinity, buffers: Infinity, isForced: false };
  #trafficAt = Number.NEGATIVE_INFINITY;
  #unobserve = (): void => {};

  constructor(
    readonly limit: number,
    runtime = MEMORY_RUNTIME,
  ) {
    this.#runtime = runtime;
    this.heapLimit = runtime.heapLimit();
    const isUnseen = limit <= LEVELS.young.limit && this.heapLimit > 1.5 * limit;
    this.youngLimit = isUnseen ? LEVELS.young.part * limit : Number.POSITIVE_INFINITY;
    this.#margin = Math.min(LEVELS.margin.part * limit, LEVELS.margin.bytes);
    this.#lastRoom = this.#margin / (this.heapLimit > limit ? 2 : 4);
    this.#leastGarbage = LEVELS.garbage * Math.min(limit, this.heapLimit);
    this.read();
  }

  read(maxAge = 0): MemoryReading {
    if (this.#runtime.now() - this.#readAt < maxAge) return this.#reading;
    this.#readAt = this.#runtime.now();
    try {
      this.#reading = this.#runtime.read();
    } catch {
      // The last reading stands in while the process has no file descriptor left.
    }
    this.#base.heap = Math.min(this.#base.heap, this.#reading.heap);
    this.#base.buffers = Math.min(this.#base.buffers, this.#reading.buffers);
    return this.#reading;
  }

  spare(): number {
    const { process, heap } = this.read(READING_TIME);
    return Math.min(this.limit - this.#margin / 2 - process, this.heapLimit - heap);
  }

  isExhausted(): boolean {
    const { live, withGarbage } = LEVELS.exhaustedHeap;
    if (!this.#isFull(this.read(READING_TIME), live)) return false;
    if (this.#growth >= this.#leastGarbage) this.collect();
    if (!this.#isFull(this.#reading, this.#growth < this.#leastGarbage ? live : withGarbage)) return false;
    this.#whenFull = this.#reading;
    return true;
  }

  #isFull({ process, heap }: MemoryReading, heapLevel: number): boolean {
    if (heap > heapLevel * this.heapLimit) return true;
    // V8 keeps the pages that it has freed for a while, so the heap can grow into them without taking more.
    const [before, step] = [this.#whenFull, LEVELS.garbage * this.limit];
    const hasIdlePages = process <= before.process + step && heap < before.heap - this.#margin / 2;
    return this.limit - process < this.#margin / 2 && !hasIdlePages;
  }

  /** Every forced collection must pass this rule. */
  collect(bytes = 0): void {
    const garbage = GARBAGE_PER_BYTE * (traffic.bytes - this.#base.traffic);
    if (garbage < Math.max(bytes, this.#leastGarbage) || this.#maxPause === 0) return;
    // A kill would cost an election too, and more than any pause.
    const isDoomed = this.limit - this.#reading.process < Math.min(garbage, this.#lastRoom);
    if (!isDoomed && this.#pause(garbage) >= this.#maxPause) return;
    this.#runtime.collect();
    this.#rebase(true);
  }

  /** Estimates how long a full collection takes, in ms. */
  #pause(garbage: number): number {
    const own = { data: 0, objects: 0 };
    for (const { account } of this.#users) {
      own.data += account.treeBytes() + account.maps.data;
      own.objects += account.maps.objects;
    }
    const live = Math.max(this.#base.heap, this.#reading.heap - garbage);
    // A collection spends its time on live objects, and hardly any on garbage or on the characters of strings.
    return PAUSE_PER_BYTE * Math.max(own.objects, live - Math.max(0, own.data - this.#base.buffers));
  }

  get #maxPause(): number {
    return Math.min(...[...this.#users].map(({ maxPause }) => maxPause));
  }

  get #growth(): number {
    return this.#reading.heap + this.#reading.buffers - this.#base.heap - this.#base.buffers;
  }

  #rebase(isForced: boolean): void {
    this.#base = { traffic: traffic.bytes, heap: Infinity, buffers: Infinity, isForced };
    this.read();
  }

  watch(user: MemoryUser): () => void {
    if (this.#users.size === 0) {
      this.#rebase(false);
      this.#unobserve = this.#runtime.observeCollections(this.#collected);
    }
    this.#users.add(user);
    traffic.listeners.add(this.#relieve);
    traffic.due = 0;
    return () => {
      if (!this.#users.delete(user) || this.#users.size > 0) return;
      this.#unobserve();
      traffic.listeners.delete(this.#relieve);
    };
  }

  /** The report of a forced collection comes late, and must not hide the garbage that has been made since. */
  readonly #collected = (): void => {
    if (this.#base.isForced) this.#base.isForced = false;
    else this.#rebase(false);
    for (const user of this.#users) user.collected();
  };

  /** Traffic drives this check. A timer would wake an idle process, and miss a flood within one turn of the event loop. */
  readonly #relieve = (): void => {
    traffic.due = traffic.bytes + LEVELS.traffic * this.limit;
    const free = this.limit - this.read(READING_TIME).process;
    const isBusy = this.#readAt - this.#trafficAt < BUSY_TIME;
    this.#trafficAt = this.#readAt;
    if (isBusy && this.#maxPause > 0) this.#runtime.capYoungGeneration(this.youngLimit, BUSY_TIME);
    // The other thread needs room for its garbage too.
    const bearable = Math.max(free / 4, this.#leastGarbage);
    if (free < this.#margin && this.#growth >= bearable) this.collect(bearable);
  };
}

const samplers = new Map<number, ProcessMemory>();

/** The sampler that all nodes and clients of this thread share. It is replaced only if the container has been resized. */
export function hostMemory(): ProcessMemory {
  const limit = memoryLimit();
  return samplers.getOrInsertComputed(limit, () => new ProcessMemory(limit));
}
