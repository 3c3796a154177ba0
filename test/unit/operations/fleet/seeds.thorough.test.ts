import { expect, test } from 'vitest';
import { report } from '../../../../src/testing/explore/explore.ts';
import { runSeed } from '../../../../src/testing/explore/run.ts';
import { runOf } from '../../../simulation/sim/plans.ts';

test.each(['fleet', 'fleet-liveness'] as const)('a seed of the plan %s replays with the same digest', async (plan) => {
  const options = runOf(7, plan);
  const [first, second] = [await runSeed(7, options), await runSeed(7, options)];
  expect(first.failure, report(first).join('\n')).toBeNull();
  expect(first.transitions.get('applied create2')).toBeGreaterThan(0);
  expect(second.digest).toBe(first.digest);
});
