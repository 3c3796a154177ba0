import type { MemoryUse } from './capacity.ts';

/** Memory has stayed in use after this many ms. */
const WINDOW = 60_000;

interface Sample {
  readonly at: number;
  readonly use: MemoryUse;
  /** The least `explained` since then. What has replaced deleted data might cost more than that did. */
  explained: number;
}

/**
 * Separates the memory that stays in use from what an application needs for a moment. An increase counts at once as far
 * as the growth of the tree and its maps could explain it, and otherwise only when it has lasted.
 */
export class LastingUse {
  #samples: Sample[] = [];

  /** Returns the part of a measurement that counts. `explained` is the most that the tree and its maps could take. */
  add(at: number, explained: number, use: MemoryUse): MemoryUse {
    this.#samples = this.#samples.filter((sample) => at - sample.at < WINDOW);
    let { heap, buffers } = use;
    for (const sample of this.#samples) {
      sample.explained = Math.min(sample.explained, explained);
      heap = Math.min(heap, sample.use.heap + explained - sample.explained);
      buffers = Math.min(buffers, sample.use.buffers + explained - sample.explained);
    }
    this.#samples.push({ at, use, explained });
    return { heap, buffers };
  }
}
