/** A pending call or wait that is cancelled when its caller's signal aborts. */
export interface Abortable {
  /** Called when the signal aborts. */
  aborted(): void;
}

/** The only listener of a signal, shared by all calls in this process that wait with it. */
class SignalListener {
  readonly waiting = new Set<Abortable>();

  handleEvent(): void {
    for (const abortable of [...this.waiting]) abortable.aborted();
  }
}

const watches = new WeakMap<AbortSignal, SignalListener>();

/**
 * Calls `one.aborted()` when `signal` aborts. Does nothing without a signal. All calls with the same signal share one
 * listener, because Node.js warns about a leak above ten.
 */
export function listenToAbort(signal: AbortSignal | null | undefined, abortable: Abortable): void {
  if (!signal) return;
  let watch = watches.get(signal);
  if (watch === undefined) {
    watch = new SignalListener();
    watches.set(signal, watch);
  }
  if (watch.waiting.size === 0) signal.addEventListener('abort', watch);
  watch.waiting.add(abortable);
}

/** Undoes {@link listenToAbort}. */
export function unlistenToAbort(signal: AbortSignal | null | undefined, abortable: Abortable): void {
  if (!signal) return;
  const watch = watches.get(signal);
  if (watch?.waiting.delete(abortable) && watch.waiting.size === 0) signal.removeEventListener('abort', watch);
}
