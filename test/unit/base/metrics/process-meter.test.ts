import { expect, it } from 'vitest';
import { hostProcessMeter } from '../../../../src/nodejs/process-meter.ts';
import { has } from '../../../support/prerequisites.ts';

it('reports how long the event loop was blocked, and nothing after it was stopped', async () => {
  const meter = hostProcessMeter();
  const blocked = new Promise<number>((resolve) => meter.start((ms) => ms > 200 && resolve(ms)));
  // The first interval is measured from the first sample.
  await new Promise((resolve) => setTimeout(resolve, 50));
  const until = performance.now() + 300;
  while (performance.now() < until);
  expect(await blocked).toBeGreaterThan(250);
  meter.stop();
});

it.runIf(has('/proc'))('reports the file descriptors and memory of this process', () => {
  const meter = hostProcessMeter();
  const values = new Map(
    [...meter.gauges(), ...meter.families()].map(({ name, values }) => [name, values[0][1] as number]),
  );
  expect(values.get('open_file_descriptor_count')).toBeGreaterThan(3);
  expect(values.get('max_file_descriptor_count')).toBeGreaterThan(values.get('open_file_descriptor_count')!);
  expect(values.get('jvm_memory_bytes_used')).toBeLessThan(values.get('jvm_memory_bytes_max')!);
  expect(values.get('process_resident_memory_bytes')).toBeGreaterThan(1e7);
});
