import type { Session } from '../api/session.ts';
import type { Watcher } from '../api/watches.ts';
import { abortable } from '../async/waits.ts';
import type { Stat } from '../model/records.ts';
import { getOrAdd } from '../util/get-or-add.ts';
import type { EventType } from './change-detector.ts';
import { onEnd, retryOnConnectionLoss, sessionEndedError } from './waits.ts';

/** The one-shot watch that all of a session's sentinels on one path share. */
class SharedWatch {
  readonly sentinels = new Set<Watcher>();
  readonly #paths: Map<string, SharedWatch>;
  readonly #path: string;

  private constructor(paths: Map<string, SharedWatch>, path: string) {
    this.#paths = paths;
    this.#path = path;
    paths.set(path, this);
  }

  static of(session: Session, path: string): SharedWatch {
    const paths = getOrAdd(watches, session, () => new Map<string, SharedWatch>());
    return paths.get(path) ?? new SharedWatch(paths, path);
  }

  readonly watcher: Watcher = (event) => {
    if (this.#paths.get(this.#path) === this) this.#paths.delete(this.#path);
    for (const onEvent of [...this.sentinels]) onEvent(event);
  };
}

const watches = new WeakMap<Session, Map<string, SharedWatch>>();

/** Watches one znode, which need not exist. Repeatedly cancelled waits leak at most one watch. */
export class Sentinel implements Disposable {
  readonly #session: Session;
  readonly #path: string;
  readonly #watch: SharedWatch;
  #event: EventType | undefined;
  #notify: ((type: EventType) => void) | undefined;

  constructor(session: Session, path: string) {
    this.#session = session;
    this.#path = path;
    this.#watch = SharedWatch.of(session, path);
    this.#watch.sentinels.add(this.#onEvent);
  }

  /** Reads the Stat, or null if the znode is missing. `next` reports the first event after this read. */
  stat(signal: AbortSignal): Promise<Stat | null> {
    this.#event = undefined;
    return retryOnConnectionLoss(this.#session, signal, () =>
      this.#session.exists(this.#path, { watch: this.#watch.watcher, signal }),
    );
  }

  /** Resolves to the first event since `stat`. Rejects with SESSION_EXPIRED when the session ends. */
  next(signal: AbortSignal): Promise<EventType> {
    return abortable<EventType>(signal, (resolve, reject) => {
      this.#notify = resolve;
      const unsubscribe = onEnd(this.#session, () => reject(sessionEndedError(this.#session)));
      if (this.#event !== undefined) resolve(this.#event);
      return unsubscribe;
    });
  }

  [Symbol.dispose](): void {
    this.#watch.sentinels.delete(this.#onEvent);
  }

  readonly #onEvent: Watcher = ({ type }) => {
    this.#event ??= type;
    this.#notify?.(type);
  };
}
