import type { Session } from '../api/session.ts';
import type { Watcher } from '../api/watches.ts';
import type { Stat } from '../model/records.ts';
import { getOrAdd } from '../util/get-or-add.ts';
import type { EventType } from './changed.ts';
import { abortable, endOf, onEnd, steadily } from './waits.ts';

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
    for (const hear of [...this.sentinels]) hear(event);
  };
}

const watches = new WeakMap<Session, Map<string, SharedWatch>>();

/** Watches one znode, which need not exist. Repeatedly cancelled waits leak at most one watch. */
export class Sentinel implements Disposable {
  readonly #session: Session;
  readonly #path: string;
  readonly #watch: SharedWatch;
  #event: EventType | undefined;
  #tell: ((type: EventType) => void) | undefined;

  constructor(session: Session, path: string) {
    this.#session = session;
    this.#path = path;
    this.#watch = SharedWatch.of(session, path);
    this.#watch.sentinels.add(this.#hear);
  }

  /** Reads the Stat, or null if the znode is missing. `next` reports the first event after this read. */
  look(signal: AbortSignal): Promise<Stat | null> {
    this.#event = undefined;
    return steadily(this.#session, signal, () =>
      this.#session.exists(this.#path, { watch: this.#watch.watcher, signal }),
    );
  }

  /** Resolves to the first event since `stat`. Rejects with SESSION_EXPIRED when the session ends. */
  next(signal: AbortSignal): Promise<EventType> {
    return abortable<EventType>(signal, (resolve, reject) => {
      this.#tell = resolve;
      const forget = onEnd(this.#session, () => reject(endOf(this.#session)));
      if (this.#event !== undefined) resolve(this.#event);
      return forget;
    });
  }

  [Symbol.dispose](): void {
    this.#watch.sentinels.delete(this.#hear);
  }

  readonly #hear: Watcher = ({ type }) => {
    this.#event ??= type;
    this.#tell?.(type);
  };
}
