import { EventEmitter } from 'eventemitter3';
import { detached } from '../../base/util/detached.ts';
import type { Logger } from '../../seams/logger.ts';
import { defaultLogger } from './logging.ts';

/**
 * Receives the errors of application listeners. `listener` identifies the listener, for example `event state` or `watch
 * /config`.
 *
 * @internal
 */
export type ListenerErrors = (error: unknown, listener: string) => void;

/** A logger that discards everything. */
export const silent: Logger = () => {};

/** The log line for a listener's error that the application does not handle. */
export const LISTENER_FAILED = 'a listener of the application failed';

/** Writes the errors of listeners to the log. */
export function logListenerErrors(logger: Logger): ListenerErrors {
  return (error, listener) => logger('error', LISTENER_FAILED, { listener, error });
}

/** Takes the errors of a recipe's listeners that have no handler of their own: the session or node does. */
export const listenerErrorsOf = (source: object | undefined): ListenerErrors =>
  (source as { readonly listenerFailed?: ListenerErrors } | undefined)?.listenerFailed ??
  logListenerErrors(defaultLogger);

/**
 * Calls an application listener, outside the async context of whoever caused the event. If it throws or its promise
 * rejects, the error goes only to `failed`.
 */
export function callListener(call: () => unknown, failed: (error: unknown) => void): void {
  try {
    const result = detached(call);
    if (typeof result !== 'object' || result === null) return;
    const { then } = result as { then?: unknown };
    if (typeof then === 'function') then.call(result, undefined, failed);
  } catch (error) {
    failed(error);
  }
}

/**
 * The event with which a {@link GuardedEmitter} reports listener errors.
 *
 * @internal
 */
interface GuardedEvents {
  listenerError: [error: unknown, listener: string];
}

/** @internal */
type Name<Events extends object> = EventEmitter.EventNames<Events>;
/** @internal */
type Listener<Events extends object, Event extends Name<Events>> = EventEmitter.EventListener<Events, Event>;

/**
 * An emitter that isolates listener errors. If a listener throws or its promise rejects, the error goes to the
 * `listenerError` listeners, or to the fallback handler if there are none. The other listeners are still called.
 *
 * @internal
 */
export class GuardedEmitter<Events extends GuardedEvents> extends EventEmitter<Events> {
  readonly #unhandled: ListenerErrors;
  /** The wrapper that is registered in place of each listener, by event and listener. */
  readonly #guards = new Map<unknown, WeakMap<object, unknown>>();
  /** The listener of each guard. */
  readonly #guarded = new WeakMap<object, unknown>();

  constructor(unhandled: ListenerErrors) {
    super();
    this.#unhandled = unhandled;
  }

  /**
   * Reports a listener error to the application.
   *
   * @internal
   */
  readonly listenerFailed: ListenerErrors = (error, listener) => {
    const isHandled = (this as unknown as EventEmitter<GuardedEvents>).emit('listenerError', error, listener);
    if (!isHandled) this.#unhandled(error, listener);
  };

  /**
   * Called before a listener is added, for an emitter that does work only for listeners.
   *
   * @internal
   */
  protected listening?(): void;

  override on<Event extends Name<Events>>(event: Event, fn: Listener<Events, Event>, context?: unknown): this {
    return super.on(event, this.#guard(event, fn), context);
  }

  /** Adds a listener, like `on`. */
  override addListener<Event extends Name<Events>>(event: Event, fn: Listener<Events, Event>, context?: unknown): this {
    return this.on(event, fn, context);
  }

  override once<Event extends Name<Events>>(event: Event, fn: Listener<Events, Event>, context?: unknown): this {
    return super.once(event, this.#guard(event, fn), context);
  }

  /** Removes a listener. */
  override off<Event extends Name<Events>>(
    event: Event,
    fn?: Listener<Events, Event>,
    context?: unknown,
    once?: boolean,
  ): this {
    return this.removeListener(event, fn, context, once);
  }

  /** The emitter itself also calls this, with the guard of a listener that was added by `once`. */
  override removeListener<Event extends Name<Events>>(
    event: Event,
    fn?: Listener<Events, Event>,
    context?: unknown,
    once?: boolean,
  ): this {
    const guard = fn === undefined ? undefined : this.#guards.get(event)?.get(fn);
    return super.removeListener(event, (guard as typeof fn) ?? fn, context, once);
  }

  override listeners<Event extends Name<Events>>(event: Event): Listener<Events, Event>[] {
    return super.listeners(event).map((guard) => (this.#guarded.get(guard) as typeof guard | undefined) ?? guard);
  }

  #guard<Event extends Name<Events>>(event: Event, fn: Listener<Events, Event>): Listener<Events, Event> {
    // The emitter throws its own error for this.
    if (typeof fn !== 'function') return fn;
    this.listening?.();
    const listener = fn as (...args: unknown[]) => unknown;
    const guards = this.#guards.getOrInsertComputed(event, () => new WeakMap());
    const known = guards.get(listener);
    if (known !== undefined) return known as Listener<Events, Event>;
    // An error in a listener of `listenerError` must not call these listeners again.
    const failed = event === 'listenerError' ? this.#unhandled : this.listenerFailed;
    const guard = function (this: unknown, ...args: unknown[]): void {
      callListener(
        () => listener.apply(this, args),
        (error) => failed(error, `event ${String(event)}`),
      );
    };
    guards.set(listener, guard);
    this.#guarded.set(guard, listener);
    return guard as Listener<Events, Event>;
  }
}
