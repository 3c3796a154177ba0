import { readdirSync, readFileSync } from 'node:fs';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { counter, type Family, gauge, type Labels } from '../base/metrics/families.ts';
import { orUndefined } from '../base/util/exceptions.ts';
import type { ProcessMeter } from '../seams/process-meter.ts';
import { StallMeter } from './stall-meter.ts';

/** Measures the Node.js process. On systems without `/proc`, some gauges are missing. */
export function hostProcessMeter(): ProcessMeter {
  let stalls: StallMeter | undefined;
  return {
    start(blocked) {
      stalls = new StallMeter(blocked);
    },
    stop: () => stalls?.stop(),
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
  return orUndefined(() => readdirSync('/proc/self/fd').length);
}

function maxOpenFiles(): number | undefined {
  const [, limit] = orUndefined(() => /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))) ?? [];
  return limit === undefined ? undefined : Number(limit);
}
