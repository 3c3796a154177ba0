import { readFileSync } from 'node:fs';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { isMainThread, resourceLimits } from 'node:worker_threads';
import { detached } from '../base/util/detached.ts';
import { clearTimeout, monotonicNow, setTimeout } from '../base/util/host-timers.ts';
import type { MemoryReading } from '../base/util/memory-account.ts';
import { oldGenerationLimit } from './heap-limit.ts';
import { runtimeMemory } from './memory-limit.ts';
import { IS_NODE_JS } from './runtime.ts';

const MIB = 1 << 20;
const VERSION = Number.parseInt(process.versions.node, 10);

const host = globalThis as { gc?: () => void; Bun?: { gc(isSynchronous: boolean): void } };
const state: { collector?: () => void; thaw?: ReturnType<typeof setTimeout> } = {};
const flags = (): string => [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');

/** All that the library asks of the runtime's memory management, and all that it changes there. */
export const MEMORY_RUNTIME = { read, heapLimit, collect, observeCollections, capYoungGeneration, now: monotonicNow };

/** Throws if the process has no file descriptor left. */
function read(): MemoryReading {
  const { rss, heapUsed, external } = process.memoryUsage();
  const spaces = IS_NODE_JS ? getHeapSpaceStatistics().filter(({ space_name }) => space_name.startsWith('new_')) : [];
  const young = spaces.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  return { resident: rss, process: unreclaimableBytes() || rss, heap: heapUsed - young, buffers: external };
}

/** The resident set without the pages of files on a disk, which Linux drops before it kills a process. */
function unreclaimableBytes(): number {
  try {
    const status = IS_NODE_JS && process.platform === 'linux' ? readFileSync('/proc/self/status', 'latin1') : '';
    return status.matchAll(/^Rss(?:Anon|Shmem):\s*(\d+)/gm).reduce((sum, [, kib]) => sum + 1024 * Number(kib), 0);
  } catch {
    // The permission model of Node.js can forbid that file.
    return 0;
  }
}

/** The limit of this thread's old generation. */
function heapLimit(): number {
  if (process.versions.bun !== undefined) return Number.POSITIVE_INFINITY;
  const [total, memory] = [getHeapStatistics().heap_size_limit / MIB, runtimeMemory() / MIB];
  return MIB * oldGenerationLimit({ total, memory, flags: flags(), worker: resourceLimits });
}

/** Runs a full garbage collection in this thread, if the runtime allows that. */
function collect(): void {
  if (host.Bun !== undefined) return host.Bun.gc(true);
  state.collector ??= host.gc ?? exposedCollector();
  state.collector?.();
}

/** V8 gives its collector only to contexts that are created under a flag. The application's own do not get it. */
function exposedCollector(): (() => void) | undefined {
  try {
    setFlagsFromString('--expose-gc');
    // This is undefined if another thread has just reset the flag. The next collection then tries again.
    const exposed: (() => void) | undefined = runInNewContext('globalThis.gc');
    setFlagsFromString('--no-expose-gc');
    return exposed;
  } catch {
    return undefined;
  }
}

/** Only a full collection finalises an object, and unlike an observer of `gc` that costs the other kinds nothing. */
function observeCollections(collected: () => void): () => void {
  const registry = new FinalizationRegistry<null>(() => {
    registry.register({}, null, registry);
    collected();
  });
  registry.register({}, null, registry);
  return () => void registry.unregister(registry);
}

/**
 * Keeps the young generation from doubling beyond `bytes` for the next `ms`, unless the application has chosen its size.
 * The flag applies to all threads, and a worker could be terminated before it has restored it. The start of a thread can
 * reset it too. V8 prints an error for a flag that it has dropped, so only the tested versions get it.
 */
function capYoungGeneration(bytes: number, ms: number): void {
  if (!Number.isFinite(bytes) || !IS_NODE_JS || !isMainThread || VERSION > 26) return;
  const size = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0;
  if (2 * size <= bytes || /semi[-_]space/.test(flags())) return;
  setFlagsFromString('--semi-space-growth-factor=1');
  clearTimeout(state.thaw);
  state.thaw = detached(() => setTimeout(setFlagsFromString, ms, '--semi-space-growth-factor=2').unref());
}
