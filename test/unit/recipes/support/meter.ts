import type { Clock, Session } from 'zab-ensemble';

const REQUESTS = ['exists', 'getData', 'getChildren', 'multiRead', 'create', 'setData', 'multi', 'sync'] as const;

/** Counts what the recipes of a session do. They must use its `clock`. */
export class Meter {
  /** The timers that have fired. */
  timers = 0;
  requests = 0;
  /** The timers that are set. */
  readonly pending = new Set<unknown>();
  readonly clock: Clock;

  constructor(
    readonly session: Session,
    clock: Clock,
  ) {
    this.clock = {
      ...clock,
      setTimer: (ms, fn) => {
        const handle = clock.setTimer(ms, () => {
          this.pending.delete(handle);
          this.timers++;
          fn();
        });
        this.pending.add(handle);
        return handle;
      },
      clearTimer: (handle) => {
        this.pending.delete(handle);
        clock.clearTimer(handle);
      },
    };
    for (const method of REQUESTS) {
      const original = session[method] as (...args: unknown[]) => never;
      session[method] = (...args: unknown[]) => {
        this.requests++;
        return original.apply(session, args);
      };
    }
  }
}
