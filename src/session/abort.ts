/** A pending call or wait that is cancelled when its caller's signal aborts. */
export interface Abortable {
  /** Called when the signal aborts. */
  aborted(): void;
}

/** The only listener of a signal, shared by all calls in this process that wait with it. */
class SignalWatch {
  readonly waiting = new Set<Abortable>();

  handleEvent(): void {
    for (const one of [...this.waiting]) one.aborted();
  }
}

const watches = new WeakMap<AbortSignal, SignalWatch>();

/**
 * Calls `one.aborted()` when `signal` aborts. Does nothing without a signal. All calls with the same signal share one
 * listener, because Node.js warns about a leak above ten.
 */
export function listenToAbort(signal: AbortSignal | null | undefined, one: Abortable): void {
  if (!signal) return;
  let watch = watches.get(signal);
  if (watch === undefined) {
    watch = new SignalWatch();
    watches.set(signal, watch);
  }
  if (watch.waiting.size === 0) signal.addEventListener('abort', watch);
  watch.waiting.add(one);
}

/** Undoes {@link listenToAbort}. */
export function forgetAbort(signal: AbortSignal | null | undefined, one: Abortable): void {
  if (!signal) return;
  const watch = watches.get(signal);
  if (watch?.waiting.delete(one) && watch.waiting.size === 0) signal.removeEventListener('abort', watch);
}
