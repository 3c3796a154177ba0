import { expect, test } from 'vitest';
import { runLarge } from '../sim/fleet/large.ts';

test('the connections and bytes of a fleet grow linearly with its size', async () => {
  const [small, large] = [await runLarge(1, 10), await runLarge(1, 30)];
  expect(small.failure, small.story).toBeNull();
  expect(large.failure, large.story).toBeNull();
  const growth = (name: string): number => large.counts[name] / small.counts[name];
  // Quadratic growth would be 9.
  expect(growth('founding, connections')).toBeLessThan(4.5);
  expect(growth('idle, connections')).toBeLessThan(4);
  // A status lists every instance, so its size grows too.
  expect(growth('idle, kB')).toBeLessThan(5.5);
});
