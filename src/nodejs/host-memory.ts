import { clearTimeout, monotonicNow, setTimeout } from '../base/util/host-timers.ts';
import type { HostMemory } from '../base/util/memory-account.ts';
import { freezeYoungGeneration, garbageCollector } from './garbage.ts';
import { memoryLimit } from './memory-limit.ts';
import { type MemoryReading, oldSpaceLimit, readMemory } from './memory-readings.ts';

const MIB = 1 << 20;
/** Memory is lent while the process and the heap use less than this part of their limits. */
const LENDING = 1 / 2;
/** Garbage is collected when less than this part of the limit is free, and less than this many bytes. */
const TIGHT = { part: 1 / 4, bytes: 256 * MIB };
/** V8 ends a process whose heap is still this full after several collections in quick succession. */
const FULL_HEAP = 0.8;
/** A collection is worth its pause only when this part of the memory has been allocated since the last one. */
const LEAST_GARBAGE = 1 / 64;
/**
 * Buffers are collected when they have grown by this part of the limit. The C library seldom returns their memory, so
 * the most that they have ever taken is lost to the heap.
 */
const BUFFER_GARBAGE = 1 / 16;
/** Up to this limit a process cannot afford the young generation of a large machine, which takes up to 192 MiB. */
const SMALL = 1024 * MIB;
/** No process is assumed to grow by more bytes per ms, so a reading holds longer when more is free. */
const FASTEST_GROWTH = MIB;
/** The bounds of the time between two readings, in ms. */
const PERIOD = { min: 10, max: 1000 };

/** What {@link ProcessMemory} needs from the runtime. */
export interface MemoryRuntime {
  readonly limit: number;
  readonly heapLimit: number;
  read(): MemoryReading;
  collect(): void;
  freezeYoungGeneration(): void;
  now(): number;
}

/**
 * Measures the memory, and collects garbage when it is about to run out. V8 does not do that: it lets each thread's
 * buffers grow by 64 MB between two collections, and knows neither the other threads nor the limit of a parent cgroup.
 */
export class ProcessMemory implements HostMemory {
  readonly limit: number;
  readonly heapLimit: number;
  readonly #runtime: MemoryRuntime;
  /** Memory is tight when fewer bytes than this are free. */
  readonly #margin: number;
  #reading: MemoryReading = { process: 0, heap: 0, external: 0 };
  /** The reading that has last shown the memory to be exhausted. */
  #whenFull = this.#reading;
  #readAt = Number.NEGATIVE_INFINITY;
  /** The least that this thread has used since the last collection. Only what exceeds it can be new garbage. */
  #least = { total: 0, external: 0 };

  constructor(runtime: MemoryRuntime) {
    this.#runtime = runtime;
    this.limit = runtime.limit;
    this.heapLimit = runtime.heapLimit;
    this.#margin = Math.min(TIGHT.part * this.limit, TIGHT.bytes);
  }

  spare(): number {
    const { process, heap } = this.#recent();
    return Math.max(0, Math.min(LENDING * this.limit - process, LENDING * this.heapLimit - heap));
  }

  used(): number {
    const { heap, external } = this.#read();
    return heap + external;
  }

  isExhausted(): boolean {
    if (!this.#isFull(this.#recent())) return false;
    this.#collectAfter(0);
    if (!this.#isFull(this.#reading)) return false;
    this.#whenFull = this.#reading;
    return true;
  }

  #isFull({ process, heap }: MemoryReading): boolean {
    if (heap > FULL_HEAP * this.heapLimit) return true;
    // V8 keeps the pages that it has freed for a while, so the heap can grow into them without taking more.
    const [before, step] = [this.#whenFull, LEAST_GARBAGE * this.limit];
    const hasIdlePages = process <= before.process + step && heap < before.heap - this.#margin / 2;
    return this.limit - process < this.#margin / 2 && !hasIdlePages;
  }

  watch(): () => void {
    let timer: ReturnType<typeof setTimeout>;
    // A heap of that size shows that V8 has not seen the limit, as on a parent cgroup.
    const isOversized = this.limit <= SMALL && this.heapLimit > 1.5 * this.limit;
    const tick = (): void => {
      if (isOversized) this.#runtime.freezeYoungGeneration();
      timer = setTimeout(tick, this.relieve());
      timer.unref?.();
    };
    tick();
    return () => clearTimeout(timer);
  }

  /** Collects garbage if memory is tight. Returns after how many ms it must be called again. */
  relieve(): number {
    const { process, external } = this.#read();
    const free = this.limit - process;
    // The other thread needs room for its garbage too.
    if (free < this.#margin) this.#collectAfter(free / 4);
    else if (free < 3 * this.#margin && external - this.#least.external > BUFFER_GARBAGE * this.limit)
      this.#collectAfter(0);
    return Math.min(PERIOD.max, Math.max(PERIOD.min, (free - this.#margin / 2) / FASTEST_GROWTH));
  }

  /** Collects garbage if this thread has grown by `bytes`. */
  #collectAfter(bytes: number): void {
    const growth = this.#reading.heap + this.#reading.external - this.#least.total;
    if (growth < Math.max(bytes, LEAST_GARBAGE * Math.min(this.limit, this.heapLimit))) return;
    this.#runtime.collect();
    this.#least = { total: Number.POSITIVE_INFINITY, external: Number.POSITIVE_INFINITY };
    this.#read();
  }

  /** A flood of calls can produce its garbage within one turn of the event loop, where no timer fires. */
  #recent(): MemoryReading {
    if (this.#runtime.now() - this.#readAt >= PERIOD.min) this.relieve();
    return this.#reading;
  }

  #read(): MemoryReading {
    this.#readAt = this.#runtime.now();
    try {
      this.#reading = this.#runtime.read();
    } catch {
      // The last reading stands in while the process has no file descriptor left.
    }
    const [{ heap, external }, least] = [this.#reading, this.#least];
    this.#least = { total: Math.min(least.total, heap + external), external: Math.min(least.external, external) };
    return this.#reading;
  }
}

/** The memory of this process, for the calling thread. */
export const hostMemory = (): HostMemory =>
  new ProcessMemory({
    limit: memoryLimit(),
    heapLimit: oldSpaceLimit(),
    read: readMemory,
    collect: garbageCollector(),
    freezeYoungGeneration,
    now: monotonicNow,
  });
