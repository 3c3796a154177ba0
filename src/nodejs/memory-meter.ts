import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';
import type { MemoryMeter } from '../seams/memory-meter.ts';

const MIB = 1 << 20;
/** What a replica thread with an empty tree adds to the process (docs/reference/benchmarks.md). */
const THREAD_BYTES = 56 * MIB;

/** Measures the calling thread. With `startsThread`, a replica thread and its tree will be added to the process. */
export function hostMemoryMeter(startsThread: boolean): MemoryMeter {
  let collections: FinalizationRegistry<null> | undefined;
  return {
    start(collected) {
      // Only a full collection finalises an object, and unlike an observer of `gc` this costs the others nothing.
      const registry = new FinalizationRegistry<null>(() => {
        if (collections !== registry) return;
        registry.register({}, null);
        collected();
      });
      collections = registry;
      registry.register({}, null);
      const { rss, heapUsed, arrayBuffers } = process.memoryUsage();
      return {
        heap: oldSpaceLimit(),
        // Without a container this is 0, undefined or 2^64, depending on the version.
        process: Math.min(totalmem(), process.constrainedMemory?.() || Number.POSITIVE_INFINITY),
        overhead: Math.max(0, rss - heapUsed - arrayBuffers) + (startsThread ? THREAD_BYTES : 0),
        trees: startsThread ? 2 : 1,
      };
    },
    stop() {
      collections = undefined;
    },
    use() {
      const { heapUsed, arrayBuffers } = process.memoryUsage();
      return { heap: heapUsed, buffers: arrayBuffers };
    },
  };
}

/** V8 reports only the sum with the young generation, which can be most of a small heap and holds nothing for long. */
function oldSpaceLimit(): number {
  if (process.versions.bun !== undefined) return Number.POSITIVE_INFINITY;
  const total = getHeapStatistics().heap_size_limit;
  const flags = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  const stated = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB;
  if (stated > 0) return Math.min(stated, total);
  const young = (resourceLimits?.maxYoungGenerationSizeMb ?? 0) * MIB;
  return young > 0 && young < total ? total - young : 0.95 * total;
}
