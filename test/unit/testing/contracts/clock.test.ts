import { it } from 'vitest';
import type { Clock } from '../../../../src/seams/clock.ts';
import { clockConformance } from '../../../../src/testing/conformance/clock-conformance.ts';
import type { ConformanceCase } from '../../../../src/testing/conformance/conformance.ts';
import { Kernel } from '../../../../src/testing/time/kernel.ts';
import { Machine } from '../../../../src/testing/time/machine.ts';
import { Trace } from '../../../../src/testing/time/trace.ts';
import { type Breaches, itEnforces } from './contract.ts';

/* Clocks with one small fault each: the suite must find every one, or it checks nothing. */

/** A correct clock into which a fault is injected. */
const machineClock = (kernel: Kernel): Clock => {
  const machine = new Machine(kernel, 1, 1000.25);
  machine.boot();
  return machine.clock;
};

type Fault = (clock: Clock) => Partial<Clock>;

const breaches: Breaches<Fault> = {
  'blocks or throws': [
    [
      'clearing twice throws',
      'clearing a cleared',
      (clock) => {
        const cleared = new Set<unknown>();
        return {
          clearTimer: (handle) => {
            if (cleared.has(handle)) throw new Error('no such timer');
            cleared.add(handle);
            clock.clearTimer(handle);
          },
        };
      },
    ],
  ],
  'Each callback is called once': [
    [
      'a timer of 0 that runs synchronously',
      'a timer runs once',
      (clock) => ({
        setTimer: (ms, fn) => (ms <= 0 ? fn() : clock.setTimer(ms, fn)),
      }),
    ],
    [
      'a timer that runs twice',
      'a timer runs once',
      (clock) => ({
        setTimer: (ms, fn) => {
          clock.setTimer(ms + 1, fn);
          return clock.setTimer(ms, fn);
        },
      }),
    ],
    ['defer that calls synchronously', 'deferred functions run once', () => ({ defer: (fn) => fn() })],
    [
      'defer that calls twice',
      'deferred functions run once',
      (clock) => ({
        defer: (fn) => {
          clock.defer(fn);
          clock.defer(fn);
        },
      }),
    ],
    [
      'defer that merges equal functions',
      'passed several times',
      (clock) => {
        const queued = new Set<() => void>();
        return {
          defer: (fn) => {
            queued.add(fn);
            clock.defer(() => queued.delete(fn) && fn());
          },
        };
      },
    ],
  ],
  'Monotonic time in milliseconds': [
    ['time that does not advance', 'time is monotonic', () => ({ now: () => 5 })],
    ['time in seconds', 'time is monotonic', (clock) => ({ now: () => clock.now() / 1000 })],
  ],
  'It never decreases': [
    [
      'time that goes back',
      'time is monotonic',
      (clock) => {
        let calls = 0;
        return { now: () => clock.now() - (++calls % 50 === 0 ? 2 : 0) };
      },
    ],
  ],
  'integer milliseconds': [
    ['wall time with a fraction', 'the wall clock', (clock) => ({ wall: () => clock.now() })],
    ['a negative wall time', 'the wall clock', () => ({ wall: () => -1 })],
  ],
  'after at least `ms` + A host timer that fires early': [
    [
      'a timer one millisecond early',
      'a timer runs once',
      (clock) => ({ setTimer: (ms, fn) => clock.setTimer(ms - 1, fn) }),
    ],
  ],
  '`ms` can be fractional': [
    [
      'a timer that truncates fractions',
      'a fractional, zero',
      (clock) => ({ setTimer: (ms, fn) => clock.setTimer(Math.floor(ms), fn) }),
    ],
    [
      'a negative timer that never runs',
      'a fractional, zero',
      (clock) => ({ setTimer: (ms, fn) => clock.setTimer(ms, ms < 0 ? () => {} : fn) }),
    ],
    [
      'a long timer that overflows',
      'the longest timer',
      (clock) => ({ setTimer: (ms, fn) => clock.setTimer(ms > 0x7ffffffe ? 1 : ms, fn) }),
    ],
  ],
  'with the same `ms` run in order': [
    [
      'timers of one length in the wrong order',
      'the same delay',
      (clock) => {
        const groups = new Map<number, (() => void)[]>();
        return {
          setTimer: (ms, fn) => {
            const due = clock.now() + ms;
            const group = groups.get(due) ?? [];
            groups.set(due, group);
            group.push(fn);
            return clock.setTimer(ms, () => group.pop()?.());
          },
        };
      },
    ],
  ],
  'Cancels a timer': [
    ['a timer that cannot be cleared', 'a cleared timer does not run', () => ({ clearTimer: () => {} })],
    [
      'a timer that cannot be cleared once it is due',
      'cleared by another',
      (clock) => {
        const dues = new Map<unknown, number>();
        return {
          setTimer: (ms, fn) => {
            const handle = clock.setTimer(ms, fn);
            dues.set(handle, clock.now() + ms);
            return handle;
          },
          clearTimer: (handle) => {
            if ((dues.get(handle) ?? 0) > clock.now()) clock.clearTimer(handle);
          },
        };
      },
    ],
  ],
  'must never be reused': [
    [
      'handles that are reused',
      'clearing a cleared',
      (clock) => {
        const timers: unknown[] = [];
        const free: number[] = [];
        return {
          setTimer: (ms, fn) => {
            const slot = free.pop() ?? timers.length;
            timers[slot] = clock.setTimer(ms, () => {
              free.push(slot);
              fn();
            });
            return slot;
          },
          clearTimer: (handle) => clock.clearTimer(timers[handle as number]),
        };
      },
    ],
  ],
  'after its microtasks, in call order': [
    [
      'defer in the wrong order',
      'deferred functions run once',
      (clock) => {
        let stack: (() => void)[] = [];
        return {
          defer: (fn) => {
            stack.push(fn);
            if (stack.length > 1) return;
            clock.defer(() => {
              const batch = stack.reverse();
              stack = [];
              for (const one of batch) one();
            });
          },
        };
      },
    ],
    ['defer before the microtasks', 'deferred functions run once', () => ({ defer: (fn) => queueMicrotask(fn) })],
    [
      'defer that loses the last of many',
      'many timers',
      (clock) => {
        let n = 0;
        return { defer: (fn) => (++n % 256 === 0 ? undefined : clock.defer(fn)) };
      },
    ],
  ],
  'deferred by a deferred function': [
    [
      'defer that runs what is deferred meanwhile in the same turn',
      'in the next turn',
      (clock) => {
        const queue: (() => void)[] = [];
        return {
          defer: (fn) => {
            if (queue.push(fn) > 1) return;
            clock.defer(() => {
              for (let i = 0; i < queue.length; i++) queue[i]();
              queue.length = 0;
            });
          },
        };
      },
    ],
  ],
  'never waits for a timer': [
    ['defer by a slow timer', 'runs soon', (clock) => ({ defer: (fn) => void clock.setTimer(200, fn) })],
  ],
};

const suite = (fault: Fault): readonly ConformanceCase[] =>
  clockConformance(() => {
    const kernel = new Kernel(new Trace(0), 50_000);
    const clock = machineClock(kernel);
    return { clock: { ...clock, ...fault(clock) }, drive: (work) => kernel.keepRunning(work) };
  });

itEnforces<Fault>({
  file: 'clock.ts',
  suite,
  harmless: () => ({}),
  breaches,
  noDuty: [
    'An opaque timer handle',
    'A source of time',
    'The system clock uses',
    'A callback should not throw',
    'Test an implementation',
    'need not advance',
    'It can jump',
    'No other order is guaranteed',
  ],
  unseen: ['No method blocks', 'milliseconds since 1970'],
});

it('accepts a clock whose short timers are overtaken by longer ones', async () => {
  const late: Fault = (clock) => ({ setTimer: (ms, fn) => clock.setTimer(ms < 4 ? ms + 70 : ms, fn) });
  for (const { run } of suite(late)) await run();
});
