import { scheduler } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type Scheduler, schedulerTimers } from '../../../../src/base/util/scheduler-timers.ts';

test('timers fire in order with their arguments, unless they are cleared', async () => {
  const timers = schedulerTimers(scheduler as Scheduler, () => performance.now());
  const fired: unknown[] = [];
  const record = (name: unknown): void => void fired.push(name);
  await new Promise((resolve) => timers.setImmediate((name) => resolve(record(name)), 'immediate'));
  timers.setTimeout(record, 1, 'kept');
  timers.clearTimeout(timers.setTimeout(record, 1, 'cleared'));
  timers.clearTimeout(undefined);
  await new Promise((resolve) => timers.setTimeout(resolve, 5));
  expect(fired).toEqual(['immediate', 'kept']);
});

test('unref replaces the wait by an unreferenced one for the remaining time', () => {
  const waits: { ms: number; ref: boolean; signal: AbortSignal }[] = [];
  const prototype: Scheduler = {
    wait: (ms, options) => new Promise(() => waits.push({ ms, ...options })),
    yield: async () => {},
  };
  let now = 0;
  const timers = schedulerTimers(Object.create(prototype), () => now);
  const timer = timers.setTimeout(() => {}, 100);
  now = 30;
  timer.unref();
  expect(waits.map(({ ms, ref, signal }) => [ms, ref, signal.aborted])).toEqual([
    [100, true, true],
    [70, false, false],
  ]);
  timers.clearTimeout(timer);
  timer.unref();
  expect(waits.map(({ signal }) => signal.aborted)).toEqual([true, true]);
});
