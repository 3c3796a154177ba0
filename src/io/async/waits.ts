import { ZabError } from '../../base/model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { type Abortable, LightSignal, listenToAbort, unlistenToAbort } from './abort.ts';

/**
 * Rejects with ABORTED as soon as `signal` aborts. `begin` receives the functions that settle the promise, and returns
 * a cleanup function.
 */
export function abortable<T>(
  signal: AbortSignal | undefined,
  begin: (resolve: (value: T) => void, reject: (error: unknown) => void) => () => void,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    if (signal?.aborted) return reject(abortError(signal));
    let undo = (): void => {};
    let isOver = false;
    const settle =
      <A>(notify: (value: A) => void) =>
      (value: A): void => {
        if (isOver) return;
        isOver = true;
        unlistenToAbort(signal, onAbort);
        undo();
        notify(value);
      };
    const onAbort: Abortable = { aborted: () => settle(reject)(abortError(signal)) };
    listenToAbort(signal, onAbort);
    const undoing = begin(settle(resolve), settle(reject));
    if (isOver) undoing();
    else undo = undoing;
  });
}

const abortError = (signal: AbortSignal | undefined): ZabError =>
  new ZabError('ABORTED', 'ABORTED: the wait was aborted', 'not-done', undefined, { cause: signal?.reason });

/** Waits for a promise until `signal` aborts. A later result is ignored. */
export function until<T>(signal: AbortSignal | undefined, promise: Promise<T>): Promise<T> {
  promise.catch(() => {});
  return abortable<T>(signal, (resolve, reject) => {
    promise.then(resolve, reject);
    return () => {};
  });
}

/**
 * A signal that aborts when any of these does. `unsubscribe` detaches it from them. `first` can be a `LightSignal`, if
 * the application never sees the result.
 */
export function anySignal(
  signals: readonly (AbortSignal | undefined)[],
  first: Pick<AbortController, 'abort' | 'signal'> = new AbortController(),
): { readonly signal: AbortSignal; readonly unsubscribe: () => void } {
  const listeners = signals.map((signal) => ({ signal, aborted: () => first.abort(signal?.reason) }));
  for (const one of listeners) {
    if (one.signal?.aborted) one.aborted();
    else listenToAbort(one.signal, one);
  }
  const unsubscribe = (): void => {
    for (const one of listeners) unlistenToAbort(one.signal, one);
  };
  return { signal: first.signal, unsubscribe };
}

/** Settles like the first of some waits, and aborts the others. */
export function firstOf(
  signal: AbortSignal,
  ...waits: readonly ((signal: AbortSignal) => Promise<void>)[]
): Promise<void> {
  return abortable<void>(signal, (resolve, reject) => {
    const over = new LightSignal();
    for (const wait of waits) wait(over.signal).then(resolve, reject);
    return () => over.abort('another wait has ended');
  });
}

export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const timer = clock.setTimer(ms, () => resolve());
    return () => clock.clearTimer(timer);
  });
}
