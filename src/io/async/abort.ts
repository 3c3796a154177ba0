import { SteadyMap } from '../../base/util/steady-map.ts';

/** A pending call or wait that is cancelled when its caller's signal aborts. */
export interface Abortable {
  /** Called when the signal aborts. */
  aborted(): void;
}

export type Listener = (() => void) | { handleEvent(): void };

/**
 * An AbortController and its signal in one object, for code that needs one per call. The runtime's own, with the error
 * that ends it, costs as much as a replicated write. The application only ever gets {@link LightSignal.native}.
 */
export class LightSignal {
  #isAborted = false;
  #reason: unknown;
  #reasonOf: (() => unknown) | undefined;
  #listeners: Set<Abortable | Listener> | undefined;
  #controller: AbortController | undefined;

  get aborted(): boolean {
    return this.#isAborted;
  }

  protected get hasListeners(): boolean {
    return this.#listeners !== undefined && this.#listeners.size > 0;
  }

  /** For this library's own waits and requests. */
  get signal(): AbortSignal {
    return this as unknown as AbortSignal;
  }

  /** The runtime's signal, created on first use. The library's listeners run before those of the application. */
  get native(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.aborted) this.#controller.abort(this.reason);
      else this.#controller.signal.addEventListener('abort', () => this.#notify());
    }
    return this.#controller.signal;
  }

  get reason(): unknown {
    if (this.#reasonOf !== undefined) this.#reason = this.#reasonOf();
    this.#reasonOf = undefined;
    return this.#reason;
  }

  abort(reason: unknown): void {
    this.abortWith(() => reason);
  }

  /** Calls `reasonOf` only if the reason is read. */
  abortWith(reasonOf: () => unknown): void {
    if (this.#isAborted) return;
    this.#isAborted = true;
    this.#reasonOf = reasonOf;
    if (this.#controller === undefined) this.#notify();
    else this.#controller.abort(this.reason);
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }

  listen(listener: Abortable | Listener): void {
    if (!this.aborted) (this.#listeners ??= new Set()).add(listener);
  }

  unlisten(listener: Abortable | Listener): void {
    this.#listeners?.delete(listener);
  }

  addEventListener(_type: 'abort', listener: Listener): void {
    this.listen(listener);
  }

  removeEventListener(_type: 'abort', listener: Listener): void {
    this.unlisten(listener);
  }

  #notify(): void {
    for (const listener of this.#listeners ?? []) {
      if (typeof listener === 'function') listener();
      else if ('handleEvent' in listener) listener.handleEvent();
      else listener.aborted();
    }
    this.#listeners = undefined;
  }
}

/** The only listener of a signal, shared by all calls in this process that wait with it. */
class SignalListener {
  readonly waiting = new SteadyMap<Abortable, Abortable>();

  handleEvent(): void {
    for (const abortable of [...this.waiting.values()]) abortable.aborted();
  }
}

const watches = new WeakMap<AbortSignal, SignalListener>();

/**
 * Calls `one.aborted()` when `signal` aborts. Does nothing without a signal. All calls with the same signal share one
 * listener, because Node.js warns about a leak above ten.
 */
export function listenToAbort(signal: AbortSignal | null | undefined, abortable: Abortable): void {
  if (!signal) return;
  if (signal instanceof LightSignal) return signal.listen(abortable);
  let watch = watches.get(signal);
  if (watch === undefined) {
    watch = new SignalListener();
    watches.set(signal, watch);
  }
  if (watch.waiting.size === 0) signal.addEventListener('abort', watch);
  watch.waiting.set(abortable, abortable);
}

/** Undoes {@link listenToAbort}. */
export function unlistenToAbort(signal: AbortSignal | null | undefined, abortable: Abortable): void {
  if (!signal) return;
  if (signal instanceof LightSignal) return signal.unlisten(abortable);
  const watch = watches.get(signal);
  if (watch?.waiting.delete(abortable) && watch.waiting.size === 0) signal.removeEventListener('abort', watch);
}

/** Calls `aborted` when `signal` is aborted, or at once if it already is. Returns a function that stops listening. */
export function onAbort(signal: AbortSignal | undefined, aborted: () => void): () => void {
  const listener = { aborted };
  if (signal?.aborted) aborted();
  else listenToAbort(signal, listener);
  return () => unlistenToAbort(signal, listener);
}
