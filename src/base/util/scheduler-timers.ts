/** The `scheduler` of `node:timers/promises`. */
export interface Scheduler {
  wait(ms: number, options: { readonly signal: AbortSignal; readonly ref: boolean }): Promise<void>;
  yield(): Promise<void>;
}

/** The part of a Node.js `Timeout` that this library uses. */
interface SchedulerTimer {
  unref(): SchedulerTimer;
  close(): void;
}

type Callback = (...args: unknown[]) => void;

interface SchedulerTimers {
  setTimeout(fn: Callback, ms?: number, ...args: unknown[]): SchedulerTimer;
  clearTimeout(timer: SchedulerTimer | null | undefined): void;
  setImmediate(fn: Callback, ...args: unknown[]): void;
}

/**
 * Real timers for a process in which a test has replaced the functions of `node:timers`. Mocks shadow the methods of
 * the scheduler at most, so those of its prototype still reach the event loop.
 */
export function schedulerTimers(scheduler: Scheduler, now: () => number): SchedulerTimers {
  const prototype = Object.getPrototypeOf(scheduler) as Scheduler;
  const wait = prototype.wait.bind(scheduler);
  const nextTurn = prototype.yield.bind(scheduler);
  return {
    setTimeout(fn, ms = 0, ...args) {
      const due = now() + ms;
      let pending: AbortController | null = null;
      const close = (): void => {
        pending?.abort();
        pending = null;
      };
      const start = (delay: number, ref: boolean): void => {
        close();
        pending = new AbortController();
        const { signal } = pending;
        const fire = (): void => {
          if (signal.aborted) return;
          pending = null;
          fn(...args);
        };
        wait(delay, { signal, ref }).then(fire, () => {});
      };
      start(ms, true);
      const timer: SchedulerTimer = {
        close,
        unref() {
          if (pending !== null) start(Math.max(0, due - now()), false);
          return timer;
        },
      };
      return timer;
    },
    clearTimeout: (timer) => timer?.close(),
    setImmediate: (fn, ...args) => void nextTurn().then(() => fn(...args)),
  };
}
