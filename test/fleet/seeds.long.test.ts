import { expect, test } from 'vitest';
import { runFleet } from '../sim/fleet/run.ts';

test('a seed of a fleet replays with the same digest', async () => {
  const [first, second] = [await runFleet(7), await runFleet(7)];
  expect(first.failure, first.story).toBeNull();
  expect(first.counts['acknowledged writes']).toBeGreaterThan(0);
  expect(second.digest).toBe(first.digest);
});
