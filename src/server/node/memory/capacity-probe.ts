import { Timer } from '../../../io/async/timer.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { MemoryLimits, MemoryMeter, MemoryUse } from '../../../seams/memory-meter.ts';
import { capacityOf } from './capacity.ts';

/** The memory is measured this often, in ms, and whenever the tree has grown by this part of the capacity. */
const PERIOD = 1000;
const STEP = 1 / 32;

export interface ProbeHost {
  /** The tree's footprint. Undefined while a hidden tree might be taking memory too. */
  size(): number | undefined;
  /** Called after each measurement. */
  measured(capacity: number): void;
}

/** Keeps measuring how large a tree this thread can hold. */
export class CapacityProbe {
  readonly #meter: MemoryMeter;
  readonly #host: ProbeHost;
  readonly #timer: Timer;
  readonly #limits: MemoryLimits;
  #empty: MemoryUse;
  #capacity: number;
  #nextSize = 0;

  /** Starts measuring. No tree must have been loaded yet. */
  constructor(meter: MemoryMeter, clock: Clock, host: ProbeHost) {
    this.#meter = meter;
    this.#host = host;
    this.#timer = new Timer(clock);
    this.#limits = meter.start(() => this.#measure(true));
    this.#empty = meter.use();
    this.#capacity = capacityOf(0, this.#empty, this.#empty, this.#limits);
    host.measured(this.#capacity);
    this.#timer.set(PERIOD, this.#tick);
  }

  readonly #tick = (): void => {
    this.#timer.set(PERIOD, this.#tick);
    this.#measure(false);
  };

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
    const capacity = capacityOf(size, use, this.#empty, this.#limits);
    this.#capacity = isCollected ? capacity : Math.max(capacity, this.#capacity);
    this.#nextSize = size + STEP * this.#capacity;
    this.#host.measured(this.#capacity);
  }

  stop(): void {
    this.#timer.clear();
    this.#meter.stop();
  }
}
