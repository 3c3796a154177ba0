import { expect, test } from 'vitest';
import { runLiveness } from '../sim/fleet/liveness.ts';
import { runFleet } from '../sim/fleet/run.ts';

test('a seed of a fleet replays with the same digest', async () => {
  const [first, second] = [await runFleet(7), await runFleet(7)];
  expect(first.failure, first.story).toBeNull();
  expect(first.counts['acknowledged writes']).toBeGreaterThan(0);
  expect(second.digest).toBe(first.digest);
});

test('a seed of the liveness mode replays with the same digest', async () => {
  const [first, second] = [await runLiveness(4), await runLiveness(4)];
  expect(first.failure, first.story).toBeNull();
  expect(second.digest).toBe(first.digest);
});
