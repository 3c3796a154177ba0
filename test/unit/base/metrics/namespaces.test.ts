import { expect, test } from 'vitest';
import { ServerMetrics } from '../../../../src/base/metrics/server-metrics.ts';

test.each([
  ['/app', 'app'],
  ['/app/z', 'app'],
  ['/app/\uffee', 'app'],
  ['/app.', 'app.'],
  ['/app0', 'app0'],
  ['/app0/a', 'app0'],
  ['/ap/p', 'ap'],
])('a write to %s that follows one to /app/a counts for %s', (path, namespace) => {
  const metrics = new ServerMetrics();
  metrics.written('/app/a', 0);
  metrics.written(path, 7);
  const { values } = [...metrics.families(0)].find(({ name }) => name === 'write_per_namespace');
  expect(values.filter(([, { sum }]) => sum === 7).map(([{ key }]) => key)).toEqual([namespace]);
});
