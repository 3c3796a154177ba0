import { readFileSync } from 'node:fs';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';
import { IS_NODE_JS } from './runtime.ts';

const MIB = 1 << 20;

/** The use of memory at one moment, with garbage, in bytes. */
export interface MemoryReading {
  /** What the kernel cannot take back from the whole process. */
  readonly process: number;
  /** This thread's heap without the young generation, which V8 collects often. */
  readonly heap: number;
  /** This thread's buffers outside the heap. */
  readonly external: number;
}

/** Throws if the process has no file descriptor left. */
export function readMemory(): MemoryReading {
  if (!IS_NODE_JS) {
    const { heapUsed, external } = process.memoryUsage();
    return { process: residentBytes(), heap: heapUsed, external };
  }
  const spaces = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith('new_'));
  const heap = spaces.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  return { process: residentBytes(), heap, external: getHeapStatistics().external_memory };
}

/** The resident set includes about 40 MiB of the runtime's own file, which Linux drops before it kills a process. */
function residentBytes(): number {
  try {
    const status = IS_NODE_JS && process.platform === 'linux' ? readFileSync('/proc/self/status', 'latin1') : '';
    const kibibytes = /^RssAnon:\s*(\d+)/m.exec(status)?.[1];
    if (kibibytes !== undefined) return 1024 * Number(kibibytes);
  } catch {
    // The permission model of Node.js can forbid that file.
  }
  return process.memoryUsage().rss;
}

/** V8 reports only the sum with the young generation, which can be most of a small heap and holds nothing for long. */
export function oldSpaceLimit(): number {
  if (process.versions.bun !== undefined) return Number.POSITIVE_INFINITY;
  const total = getHeapStatistics().heap_size_limit;
  const flags = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  const stated = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB;
  if (stated > 0) return Math.min(stated, total);
  const young = (resourceLimits?.maxYoungGenerationSizeMb ?? 0) * MIB;
  return young > 0 && young < total ? total - young : 0.95 * total;
}
