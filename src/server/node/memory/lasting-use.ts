import type { MemoryUse } from '../../../seams/memory-meter.ts';
import { COST } from './capacity.ts';

/** Memory has stayed in use after this many ms. */
const WINDOW = 60_000;

interface Sample {
  readonly at: number;
  readonly use: MemoryUse;
  /** The smallest size of the tree since then. What has replaced deleted data might cost more than that did. */
  size: number;
}

/**
 * Separates the memory that stays in use from what an application needs for a moment. An increase counts at once as far
 * as the growth of the tree could explain it, and otherwise only when it has lasted.
 */
export class LastingUse {
  #samples: Sample[] = [];

  /** All that is in use now counts. */
  reset(): void {
    this.#samples = [];
  }

  /** Takes a measurement with a tree of `size` bytes, and returns the part of it that counts. */
  add(at: number, size: number, use: MemoryUse): MemoryUse {
    this.#samples = this.#samples.filter((sample) => at - sample.at < WINDOW);
    let { heap, buffers } = use;
    for (const sample of this.#samples) {
      sample.size = Math.min(sample.size, size);
      const explained = COST.max * (size - sample.size);
      heap = Math.min(heap, sample.use.heap + explained);
      buffers = Math.min(buffers, sample.use.buffers + explained);
    }
    this.#samples.push({ at, use, size });
    return { heap, buffers };
  }
}
