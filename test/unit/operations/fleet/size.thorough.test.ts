import { expect, test } from 'vitest';
import { runSeed } from '../../../../src/testing/explore/run.ts';
import { largeFleet } from '../../../simulation/sim/fleet/large.ts';

test('the connections and bytes of a fleet grow linearly with its size', async () => {
  const [small, large] = [await runSeed(1, largeFleet(10)()), await runSeed(1, largeFleet(30)())];
  expect([small.failure, large.failure]).toEqual([null, null]);
  const growth = (name: string): number => large.counts.get(name)! / small.counts.get(name)!;
  // Quadratic growth would be 9.
  expect(growth('founding, connections')).toBeLessThan(4.5);
  expect(growth('idle, connections')).toBeLessThan(4);
  // A status lists every instance, so its size grows too.
  expect(growth('idle, kB')).toBeLessThan(5.5);
});
