import { createHook } from 'node:async_hooks';
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { StallMeter } from '../../../src/nodejs/stall-meter.ts';
import { sample } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';

function started() {
  const state = { stalls: [] as number[], callbacks: 0, timers: 0 };
  const init = (_id: number, type: string) => {
    if (!new Error().stack?.includes('stall-meter.ts')) return;
    state.callbacks++;
    if (type === 'Timeout') state.timers++;
  };
  const hook = createHook({ init }).enable();
  const meter = new StallMeter((ms) => state.stalls.push(ms));
  onTestFinished(() => {
    hook.disable();
    meter.stop();
  });
  return state;
}

test('an idle event loop is left asleep, and its sleep is no stall', async () => {
  const state = started();
  await sleep(2100);
  // The meter has a callback in every turn, also in those of the test runner, so only its timers show what it causes.
  // Immediates that kept the loop awake would make it busy, and the meter would then set a timer every 20 ms.
  expect(state.timers).toBeGreaterThan(0);
  expect(state.timers).toBeLessThan(20);
  expect(state.stalls.filter((ms) => ms > 800)).toEqual([]);
});

test('a busy event loop is not sampled in every turn', async () => {
  const state = started();
  for (let i = 0; i < 5000; i++) await turn();
  expect(state.callbacks).toBeLessThan(2500);
});

test.each(sample([0, 100], 2))('a stall after %d turns is reported once, with its whole length', async (turns) => {
  const { stalls } = started();
  for (let i = 0; i < turns; i++) await turn();
  // The short stall causes a further report, which would repeat the long one if that counted twice.
  for (const ms of [2000, 100]) {
    const reports = stalls.length;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    await eventually('the report', () => stalls.length > reports);
  }
  expect(stalls.filter((ms) => ms > 800)).toEqual([expect.toSatisfy((ms) => ms > 1900)]);
});
