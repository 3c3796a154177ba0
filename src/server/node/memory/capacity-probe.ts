import { Timer } from '../../../io/async/timer.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { MemoryLimits, MemoryMeter, MemoryUse } from '../../../seams/memory-meter.ts';
import { capacityOf, isOverfull } from './capacity.ts';
import { LastingUse } from './lasting-use.ts';

/** The memory is measured this often, in ms, and whenever the tree has grown by this part of the capacity. */
const PERIOD = 1000;
const STEP = 1 / 128;
/**
 * The probe collects garbage when the capacity has `fallen` to this part and the tree `fills` this part of it. That takes
 * at most this part of the `time`. With a larger `heap`, in bytes, the pause could depose a leader.
 */
const COLLECTION = { fallen: 0.9, fills: 0.95, time: 1 / 100, heap: 256 << 20 };
/**
 * The heap that a consumer needs for each element of its queue, in bytes. A backlog grows while no consumer runs, so that
 * cannot be measured in time.
 */
const ELEMENT_BYTES = 300;

export interface ProbeHost {
  /** The tree's footprint. Undefined while a hidden tree might be taking memory too. */
  size(): number | undefined;
  /** How many elements wait in queues. */
  elements(): number;
  /** Called after each measurement. */
  measured(capacity: number, isOverfull: boolean): void;
}

/** Keeps measuring how large a tree this thread can hold. */
export class CapacityProbe {
  readonly #meter: MemoryMeter;
  readonly #host: ProbeHost;
  readonly #clock: Clock;
  readonly #timer: Timer;
  readonly #lasting = new LastingUse();
  readonly #limits: MemoryLimits;
  #empty: MemoryUse;
  #capacity: number;
  #isOverfull = false;
  #nextSize = 0;
  #nextCollection = 0;
  /** The highest capacity since the tree last grew by a step, and its least size since then. */
  #best = { size: 0, capacity: 0 };

  /** Starts measuring. No tree must have been loaded yet. */
  constructor(meter: MemoryMeter, clock: Clock, host: ProbeHost) {
    this.#meter = meter;
    this.#host = host;
    this.#clock = clock;
    this.#timer = new Timer(clock);
    this.#limits = meter.start(() => this.#measure(true));
    this.#empty = meter.use();
    this.#capacity = capacityOf(0, this.#empty, this.#empty, this.#limits);
    host.measured(this.#capacity, this.#isOverfull);
    this.#timer.set(PERIOD, this.#tick);
  }

  readonly #tick = (): void => {
    this.#timer.set(PERIOD, this.#tick);
    this.#collectIfFull();
    this.#measure(false);
  };

  /** A process whose writes are refused allocates little, so V8 would not soon notice that memory has been released. */
  #collectIfFull(): void {
    const hasFallen = this.#capacity <= COLLECTION.fallen * this.#best.capacity;
    const isFull = this.#isOverfull || (hasFallen && (this.#host.size() ?? 0) >= COLLECTION.fills * this.#capacity);
    if (isFull && this.#clock.now() >= this.#nextCollection) this.#collect();
  }

  /** Counts the memory that is in use now, without waiting for it to last. */
  retained(): void {
    this.#lasting.reset();
    // A budget that is far from used up can wait for V8.
    if ((this.#host.size() ?? 0) >= this.#capacity / 8) this.#collect();
  }

  #collect(): void {
    if (this.#meter.use().heap > COLLECTION.heap) return;
    const began = this.#clock.now();
    this.#meter.collect();
    this.#nextCollection = began + (this.#clock.now() - began) / COLLECTION.time;
  }

  resized(size: number): void {
    if (size >= this.#nextSize) this.#measure(false);
  }

  /** Between collections the use includes garbage, so a measurement can prove only that there is more room. */
  #measure(isCollected: boolean): void {
    const size = this.#host.size();
    if (size === undefined) return;
    const use = this.#meter.use();
    const { heap, buffers } = this.#empty;
    this.#empty = { heap: Math.min(heap, use.heap), buffers: Math.min(buffers, use.buffers) };
    const lasting = this.#lasting.add(this.#clock.now(), size, use);
    const planned = Math.max(lasting.heap, this.#empty.heap + ELEMENT_BYTES * this.#host.elements());
    const capacity = capacityOf(size, { ...lasting, heap: planned }, this.#empty, this.#limits);
    const isCertain = isCollected || planned > lasting.heap;
    this.#capacity = isCertain ? capacity : Math.max(capacity, this.#capacity);
    if (isCollected || this.#isOverfull) this.#isOverfull = isOverfull(size, use, this.#limits);
    const best = this.#best;
    best.size = Math.min(best.size, size);
    if (this.#capacity > best.capacity || size > best.size + STEP * best.capacity)
      this.#best = { size, capacity: this.#capacity };
    this.#nextSize = size + STEP * this.#capacity;
    this.#host.measured(this.#capacity, this.#isOverfull);
  }

  stop(): void {
    this.#timer.clear();
    this.#meter.stop();
  }
}
