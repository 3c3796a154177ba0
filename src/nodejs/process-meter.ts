import { readdirSync, readFileSync } from 'node:fs';
import { type IntervalHistogram, monitorEventLoopDelay } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { counter, type Family, gauge, type Labels } from '../base/metrics/families.ts';
import { clearTimeout, setTimeout } from '../base/util/host-timers.ts';
import type { ProcessMeter } from '../seams/process-meter.ts';

/** How often Node.js samples the event loop delay, and how often the samples are read, in ms. */
const RESOLUTION = 20;
const PERIOD = 1000;

/** Measures the Node.js process. On systems without `/proc`, some gauges are missing. */
export function hostProcessMeter(): ProcessMeter {
  let histogram: IntervalHistogram | null = null;
  let timer: ReturnType<typeof setTimeout> | undefined;
  return {
    start(blocked) {
      const delays = monitorEventLoopDelay({ resolution: RESOLUTION });
      histogram = delays;
      delays.enable();
      const sample = (): void => {
        const longest = delays.max / 1e6 - RESOLUTION;
        delays.reset();
        if (longest > RESOLUTION) blocked(longest);
        scheduleSample();
      };
      const scheduleSample = (): void => {
        timer = setTimeout(sample, PERIOD);
        timer.unref();
      };
      scheduleSample();
    },
    stop() {
      histogram?.disable();
      clearTimeout(timer);
    },
    *gauges() {
      const open = openFiles();
      const limit = maxOpenFiles();
      if (open !== undefined) yield gauge('open_file_descriptor_count', open);
      if (limit !== undefined) yield gauge('max_file_descriptor_count', limit);
    },
    families: processFamilies,
  };
}

function* processFamilies(): Generator<Family> {
  const { rss } = process.memoryUsage();
  const { user, system } = process.cpuUsage();
  const heap = getHeapStatistics();
  const area = { area: 'heap' };
  const pools = getHeapSpaceStatistics();
  const open = openFiles();
  const limit = maxOpenFiles();
  yield counter('process_cpu_seconds_total', (user + system) / 1e6);
  yield gauge('process_start_time_seconds', Math.round(Date.now() / 1000 - process.uptime()));
  yield gauge('process_resident_memory_bytes', rss);
  if (open !== undefined) yield gauge('process_open_fds', open);
  if (limit !== undefined) yield gauge('process_max_fds', limit);
  yield labelled('jvm_memory_bytes_used', [[area, heap.used_heap_size]]);
  yield labelled('jvm_memory_bytes_committed', [[area, heap.total_heap_size]]);
  yield labelled('jvm_memory_bytes_max', [[area, heap.heap_size_limit]]);
  yield labelled(
    'jvm_memory_pool_bytes_used',
    pools.map((pool) => [{ pool: pool.space_name }, pool.space_used_size]),
  );
}

const labelled = (name: string, values: readonly (readonly [Labels, number])[]): Family => ({
  name,
  kind: 'gauge',
  values,
});

function openFiles(): number | undefined {
  return tryRead(() => readdirSync('/proc/self/fd').length);
}

function maxOpenFiles(): number | undefined {
  const [, limit] = tryRead(() => /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))) ?? [];
  return limit === undefined ? undefined : Number(limit);
}

function tryRead<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
