import type { Session } from '../../api/session.ts';
import { onAbort } from '../../io/async/abort.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { internalsOf } from '../session/internals.ts';
import { clockOf, onState } from './session-state.ts';

/*
 * Releasing something takes a write, which needs a quorum, but a shutdown must finish without one. So the caller waits
 * for a bounded time and the cleanup continues in the background, until the ensemble is back or the session ends.
 */

/** How long a caller whose signal is aborted still waits for its cleanup, ms. */
const AFTER_ABORT = 1000;

/**
 * Settles as `cleanup` does, or resolves once the session has been suspended for its whole timeout: a healthy ensemble
 * has expired it by then. After `stop` is aborted, and during a shutdown, one second of suspension is enough.
 */
export function awaitCleanup(session: Session, cleanup: Promise<unknown>, stop?: AbortSignal): Promise<void> {
  return awaitWrite(session, cleanup, stop, internalsOf(session).drain?.signal);
}

/** Like {@link awaitCleanup}, for what became of a job. A shutdown gives that as much time as it gives the job. */
export function awaitRecord(session: Session, write: Promise<unknown>, stop: AbortSignal | undefined): Promise<void> {
  return awaitWrite(session, write, stop, internalsOf(session).drain?.overdue);
}

/** During a shutdown, `hurry` takes the place of `stop`. */
function awaitWrite(session: Session, write: Promise<unknown>, stop?: AbortSignal, hurry?: AbortSignal): Promise<void> {
  return abortable<void>(undefined, (resolve, reject) => {
    const clock = clockOf(session);
    const shutdown = internalsOf(session).drain?.signal;
    let timer: TimerHandle | null = null;
    const clear = (): void => {
      if (timer !== null) clock.clearTimer(timer);
      timer = null;
    };
    const check = (): void => {
      clear();
      if (session.state !== 'suspended') return;
      // The signals matter only during a suspension, and most cleanups see none.
      for (const signal of unheard.splice(0)) if (!signal?.aborted) subscriptions.push(onAbort(signal, check));
      const since = internalsOf(session).suspendedAt?.() ?? clock.now();
      const limit = (shutdown?.aborted ? hurry : stop)?.aborted
        ? Math.min(AFTER_ABORT, session.timeout)
        : session.timeout;
      timer = clock.setTimer(since + limit - clock.now(), () => resolve());
    };
    const unheard = [stop, shutdown, hurry];
    const subscriptions = [onState(session, check)];
    check();
    write.then(() => resolve(), reject);
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe();
      clear();
    };
  });
}

/** Settles as `cleanup` does, or resolves one second after `signal` is aborted. */
export function awaitCleanupBriefly(
  clock: Clock,
  signal: AbortSignal | undefined,
  cleanup: Promise<unknown>,
): Promise<unknown> {
  if (signal === undefined) return cleanup;
  return abortable<void>(undefined, (resolve, reject) => {
    let timer: TimerHandle | null = null;
    const unsubscribe = onAbort(signal, () => {
      timer = clock.setTimer(AFTER_ABORT, () => resolve());
    });
    cleanup.then(() => resolve(), reject);
    return () => {
      unsubscribe();
      if (timer !== null) clock.clearTimer(timer);
    };
  });
}
