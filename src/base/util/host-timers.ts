import { type Scheduler, schedulerTimers } from './scheduler-timers.ts';

type Timers = Pick<typeof globalThis, 'setTimeout' | 'clearTimeout' | 'setImmediate'>;

const host = globalThis as unknown as {
  /** Only Node.js has it. */
  readonly process?: { getBuiltinModule?(name: string): unknown };
  /** The fallback for a host without `setImmediate`, such as a browser. */
  readonly MessageChannel: new () => {
    port1: { onmessage: (() => void) | null };
    port2: { postMessage(message: null): void };
  };
};

/**
 * The host's module of that name, else the globals. Jest can put fake timers into the globals
 * before any module is loaded.
 */
const moduleOf = <T>(name: string): T => (host.process?.getBuiltinModule?.(name) ?? globalThis) as T;

const { performance } = moduleOf<Pick<typeof globalThis, 'performance'>>('node:perf_hooks');

/** Monotonic milliseconds. */
export const monotonicNow: () => number = performance.now.bind(performance);

/** The fakes of `node:test` have other names. Those of Sinon, which Vitest and Jest use, have a `clock`. */
const isFake = (timers: Timers, name: keyof Timers): boolean => timers[name].name !== name || 'clock' in timers[name];

function realTimers(): Timers {
  const timers = moduleOf<Timers>('node:timers');
  const { scheduler } = moduleOf<{ scheduler?: Scheduler }>('node:timers/promises');
  // A browser has a global `scheduler` of another kind.
  if (timers === globalThis || scheduler === undefined) return timers;
  const areFaked = isFake(timers, 'setTimeout') || isFake(timers, 'setImmediate');
  return areFaked ? (schedulerTimers(scheduler, monotonicNow) as unknown as Timers) : timers;
}

/*
 * The host's real timers, captured when this module is loaded. Connections and replicas use them to wait for real
 * events, so a test's fake timers must not stop them, whether it installs them before or after that.
 */
export const { setTimeout, clearTimeout, setImmediate } = realTimers();

/**
 * A function that runs `fn` after this turn of the event loop and its microtasks, once per call.
 */
export function afterTurn(fn: () => void): () => void {
  if (typeof setImmediate === 'function') return () => void setImmediate(fn);
  // A browser delays nested zero timers by 4 ms. A message to the same thread arrives immediately.
  const { port1, port2 } = new host.MessageChannel();
  port1.onmessage = fn;
  return () => port2.postMessage(null);
}
