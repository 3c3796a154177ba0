import { expect, it } from 'vitest';
import type { Claim } from '../../../../src/recipes/queues/claim.ts';
import { Shortage } from '../../../../src/recipes/queues/shortage.ts';
import type { Clock } from '../../../../src/seams/clock.ts';

const HOUR = 3_600_000;
const job = (callerId: string): Claim => ({ callerId }) as Claim;

/** A worker that has refused the job `old` twice, and has not seen it since. */
function afterTwoRefusals() {
  const time = { now: 0 };
  const shortage = new Shortage({ now: () => time.now } as Clock);
  for (const _ of [1, 2]) time.now += shortage.refused(job('old'), 1000);
  return { time, shortage };
}

it.each([
  [HOUR - 1, 2250],
  [HOUR, 1000],
])('a job that is refused again %i ms after it was due is delayed by %i ms', (late, delay) => {
  const { time, shortage } = afterTwoRefusals();
  time.now += late;
  expect(shortage.refused(job('old'), 1000)).toBe(delay);
});

it('a worker stops looking at the data of its jobs an hour after the last refusal', () => {
  const { time, shortage } = afterTwoRefusals();
  let reads = 0;
  const healthy = Object.defineProperty({}, 'data', { get: () => new Uint8Array(++reads) }) as Claim;
  time.now += HOUR;
  for (let i = 0; i < 10; i++) shortage.passed(healthy);
  expect(reads).toBe(1);
});
