import { performance } from 'node:perf_hooks';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import { schedulerTimers } from './scheduler-timers.ts';

/* This file uses the modules and not the globals, into which Jest can put fake timers before any module is loaded. */

type Timers = Pick<typeof timers, 'setTimeout' | 'clearTimeout' | 'setImmediate'>;

/** Monotonic milliseconds. */
export const monotonicNow: () => number = performance.now.bind(performance);

/** The fakes of `node:test` have other names. Those of Sinon, which Vitest and Jest use, have a `clock`. */
const isFake = (name: keyof Timers): boolean => timers[name].name !== name || 'clock' in timers[name];

/*
 * The host's real timers, captured when this module is loaded. Connections and replicas use them to wait for real
 * events, so a test's fake timers must not stop them, whether it installs them before or after that.
 */
export const { setTimeout, clearTimeout, setImmediate }: Timers =
  isFake('setTimeout') || isFake('setImmediate')
    ? (schedulerTimers(timerPromises.scheduler, monotonicNow) as unknown as Timers)
    : timers;
