import type { MemoryMeter, MemoryUse } from '../seams/memory-meter.ts';
import { garbageCollector } from './garbage.ts';
import { memoryLimit } from './memory-limit.ts';
import { oldSpaceLimit } from './memory-readings.ts';

const MIB = 1 << 20;
/** What a replica thread with an empty tree adds to the process (docs/reference/benchmarks.md). */
const THREAD_BYTES = 56 * MIB;

/** Measures the calling thread. With `startsThread`, a replica thread and its tree will be added to the process. */
export function hostMemoryMeter(startsThread: boolean): MemoryMeter {
  let collections: FinalizationRegistry<null> | undefined;
  let last: MemoryUse = { heap: 0, buffers: 0 };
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
        process: memoryLimit(),
        overhead: Math.max(0, rss - heapUsed - arrayBuffers) + (startsThread ? THREAD_BYTES : 0),
        trees: startsThread ? 2 : 1,
      };
    },
    stop() {
      collections = undefined;
    },
    collect: garbageCollector(),
    use() {
      try {
        const { heapUsed, arrayBuffers } = process.memoryUsage();
        last = { heap: heapUsed, buffers: arrayBuffers };
      } catch {
        // The last measurement stands in while the process has no file descriptor left.
      }
      return last;
    },
  };
}
