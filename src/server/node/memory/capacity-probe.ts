import type { HostMemory, Size } from '../../../base/util/memory-account.ts';
import { LEVELS } from '../../../base/util/memory-levels.ts';
import { THRESHOLDS } from '../../../base/util/thresholds.ts';
import { Timer } from '../../../io/async/timer.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { Backlogs } from '../../../tree/budget/backlogs.ts';
import { COST, capacityOf, isOverfull, type MemoryLimits, type MemoryUse } from './capacity.ts';
import { LastingUse } from './lasting-use.ts';

/** The memory is measured this often, in ms, and whenever the tree has grown by this part of the capacity. */
const PERIOD = 1000;
const STEP = 1 / 128;
/** What a replica thread with an empty tree adds to the process (docs/reference/benchmarks.md). */
const THREAD_BYTES = 56 << 20;
/**
 * What a busy process needs of the runtime's file, which is about 50 MiB resident. The kernel drops those pages before
 * it kills a process, but with 24 MiB the process keeps reading them again.
 */
const CODE_BYTES = 32 << 20;
/** The most heap that an element takes in the tree. Beside a view, that uses the room for a second tree. */
const ELEMENT_ZNODE_BYTES = 300;

export interface ProbeHost {
  /** The tree's footprint. Undefined while a hidden tree might be taking memory too. */
  size(): number | undefined;
  backlogs(): Backlogs;
  /** What the views of this node's consumers take already, by the same estimate. */
  viewBytes(): number;
  readonly maps: Size;
  /** Called after each measurement. */
  measured(capacity: number, isOverfull: boolean): void;
}

/** Keeps measuring how large a tree this thread can hold. */
export class CapacityProbe {
  readonly #memory: HostMemory;
  readonly #host: ProbeHost;
  readonly #clock: Clock;
  readonly #timer: Timer;
  readonly #lasting = new LastingUse();
  readonly #limits: MemoryLimits;
  #empty: MemoryUse;
  /** The heap that is known to be no garbage, without the views of queues. */
  #live = 0;
  #sampled: { readonly size: number; readonly backlogs: Backlogs } | undefined;
  #capacity: number;
  #isOverfull = false;
  #nextSize = 0;
  #nextCollection = 0;
  /** The highest capacity since the tree last grew by a step, and its least size since then. */
  #best = { size: 0, capacity: 0 };

  /** Starts measuring. No tree must have been loaded yet, and a replica thread must not have started. */
  constructor(memory: HostMemory, clock: Clock, hasThread: boolean, host: ProbeHost) {
    this.#memory = memory;
    this.#host = host;
    this.#clock = clock;
    this.#timer = new Timer(clock);
    const { resident, process, heap, buffers } = memory.read();
    this.#empty = { heap, buffers };
    const rest = Math.max(0, Math.min(resident, process + CODE_BYTES) - heap - buffers);
    const [overhead, trees] = hasThread ? [rest + THREAD_BYTES, 2] : [rest, 1];
    this.#limits = { heap: memory.heapLimit, process: memory.limit, overhead, trees };
    this.#capacity = capacityOf(0, this.#empty, this.#empty, this.#limits);
    host.measured(this.#capacity, this.#isOverfull);
    this.#timer.set(PERIOD, this.#tick);
  }

  readonly #tick = (): void => {
    this.#timer.set(PERIOD, this.#tick);
    this.#collectIfFull();
    this.measure(false);
  };

  /** A process whose writes are refused allocates little, so V8 would not soon notice that memory has been released. */
  #collectIfFull(): void {
    const { fallen, fills, time } = LEVELS.recovery;
    const hasFallen = this.#capacity <= fallen * this.#best.capacity;
    const isFull = this.#isOverfull || (hasFallen && (this.#host.size() ?? 0) >= fills * this.#capacity);
    const began = this.#clock.now();
    if (!isFull || began < this.#nextCollection) return;
    this.#memory.collect();
    this.#nextCollection = began + (this.#clock.now() - began) / time;
  }

  resized(size: number): void {
    if (size >= this.#nextSize) this.measure(false);
  }

  /** Between collections the use includes garbage, so a measurement can prove only that there is more room. */
  measure(isCollected: boolean): void {
    const size = this.#host.size();
    if (size === undefined) return;
    const use = this.#memory.read();
    const { heap, buffers } = this.#empty;
    this.#empty = { heap: Math.min(heap, use.heap), buffers: Math.min(buffers, use.buffers) };
    const { data, objects } = this.#host.maps;
    const views = Math.min(this.#host.viewBytes(), use.heap - this.#empty.heap);
    // What maps take is an estimate, so it explains twice as much.
    const explained = COST.max * size + 2 * (data + objects);
    const lasting = this.#lasting.add(this.#clock.now(), explained, { ...use, heap: use.heap - views });
    this.#live = isCollected ? lasting.heap : Math.min(this.#live, lasting.heap);
    const [measured, planned] = [lasting.heap + views, this.#heapWithConsumers(size)];
    const capacity = capacityOf(size, { ...lasting, heap: Math.max(measured, planned) }, this.#empty, this.#limits);
    const isCertain = isCollected || planned > measured;
    this.#capacity = isCertain ? capacity : Math.max(capacity, this.#capacity);
    if (isCollected || this.#isOverfull) this.#isOverfull = isOverfull(size, use, this.#limits);
    const best = this.#best;
    best.size = Math.min(best.size, size);
    if (this.#capacity > best.capacity || size > best.size + STEP * best.capacity)
      this.#best = { size, capacity: this.#capacity };
    this.#nextSize = size + STEP * this.#capacity;
    this.#host.measured(this.#capacity, this.#isOverfull);
  }

  /** The heap that will be in use when every queue has a consumer. */
  #heapWithConsumers(size: number): number {
    if (size !== this.#sampled?.size) this.#sampled = { size, backlogs: this.#host.backlogs() };
    const { elements, bytes } = this.#sampled.backlogs;
    const ofZnodes = ELEMENT_ZNODE_BYTES * Math.min(elements, THRESHOLDS.largeTree);
    return Math.max(this.#empty.heap, this.#live - ofZnodes) + bytes;
  }

  stop(): void {
    this.#timer.clear();
  }
}
