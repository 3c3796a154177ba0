import type { KeptSession, NodeSession } from '../api/kept-session.ts';
import type { CallOptions } from '../api/operations.ts';
import type { Session } from '../api/session.ts';
import { ZabError } from '../model/errors.ts';
import { SessionLoop } from '../recipes/kept-session.ts';
import { isUnusable } from '../recipes/waits.ts';
import { overloaded } from '../session/calls.ts';
import { detached } from '../util/detached.ts';
import type { Sessions } from './sessions.ts';

type CallName = Exclude<keyof NodeSession, keyof KeptSession>;

/** See {@link NodeSession}. */
export class KeptNodeSession extends SessionLoop implements NodeSession {
  readonly create = this.#forward('create', 2);
  readonly createPath = this.#forward('createPath', 2);
  readonly delete = this.#forward('delete', 1);
  readonly deleteTree = this.#forward('deleteTree', 1);
  readonly setData = this.#forward('setData', 2);
  readonly multi = this.#forward('multi', 1);
  readonly call = this.#forward('call', 2);
  readonly exists = this.#forward('exists', 1);
  readonly getData = this.#forward('getData', 1);
  readonly getChildren = this.#forward('getChildren', 1);
  readonly sync = this.#forward('sync', 1);
  readonly #sessions: Sessions;
  /** The calls that wait for a session, in order. Each function sends one. */
  readonly #waiting = new Set<(session: Session) => void>();

  constructor(sessions: Sessions) {
    super((signal) => sessions.open({ transparentFailover: true, signal }), { clock: sessions.clock }, sessions);
    this.#sessions = sessions;
  }

  /** `optionsAt` is the position of the call's options among its arguments. */
  #forward<N extends CallName>(name: N, optionsAt: number): Session[N] {
    const forwarded = async (...args: unknown[]): Promise<unknown> => {
      const { current } = this;
      if (current !== undefined && !isUnusable(current)) {
        this.#sendWaiting(current);
        return Reflect.apply(current[name], current, args);
      }
      const copies = args.map((arg, i) => (name === 'call' && i === 1 ? copyOfJson(arg) : copyOfArgument(arg)));
      const { signal } = (args[optionsAt] ?? {}) as CallOptions;
      return this.#whenOpen((session) => Reflect.apply(session[name], session, copies), signal);
    };
    return ((...args: unknown[]) => forwarded(...args).catch(this.#rethrow)) as Session[N];
  }

  /** A call of several steps finds its session closed if a shutdown comes between them. */
  readonly #rethrow = (error: unknown): never => {
    const isExpiry = error instanceof ZabError && error.code === 'SESSION_EXPIRED';
    if (!isExpiry || !this.#sessions.drain.signal.aborted) throw error;
    throw new ZabError('NODE_STOPPED', 'NODE_STOPPED: the node is shutting down', error.outcome, error.path, {
      cause: error,
    });
  };

  #whenOpen(call: (session: Session) => Promise<unknown>, signal: AbortSignal | undefined): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.size >= this.#sessions.maxOutstanding) return reject(overloaded());
      const send = (session: Session): void => resolve(call(session));
      this.#waiting.add(send);
      this.ready({ signal }).then(
        (session) => this.#sendWaiting(session),
        (error: unknown) => this.#waiting.delete(send) && reject(error),
      );
    });
  }

  #sendWaiting(session: Session): void {
    for (const send of this.#waiting) {
      this.#waiting.delete(send);
      // The call belongs to another caller than the current one.
      detached(() => send(session));
    }
  }
}

/** The caller can reuse its buffers, arrays and plain objects as soon as a call returns, as with a session. */
function copyOfArgument(value: unknown): unknown {
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  if (Array.isArray(value)) return value.map(copyOfArgument);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, copyOfArgument(field)]));
}

/** A value that is not JSON stays as it is, for the session to reject. */
function copyOfJson(value: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(value));
  } catch {
    return value;
  }
}
