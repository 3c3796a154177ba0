import type { Session } from '../../../api/session.ts';
import type { WatchEvent, Watcher } from '../../../api/watches.ts';
import type { Stat } from '../../../base/model/records.ts';
import { SteadyMap } from '../../../base/util/steady-map.ts';
import { onEnd, sessionEndedError } from '../../../client/kept/session-state.ts';
import { abortable } from '../../../io/async/waits.ts';
import type { ZnodeData } from '../../../tree/znode-data.ts';
import { hasCode, readNow } from '../retry.ts';
import { runtimeOf } from '../runtime.ts';

interface Waiter<T> {
  readonly update: (value: T | null) => void;
  readonly fail: (error: unknown) => void;
}

/**
 * A session's cached state of one znode, kept current by a one-shot watch. All waits for that znode share the watch, so
 * repeatedly cancelled waits leak at most one.
 */
class WatchedState<T> {
  /** How many events it has received, and how many of them were creations. */
  events = 0;
  creations = 0;
  readonly #waiting = new Set<Waiter<T>>();
  readonly #session: Session;
  readonly #read: (watch: Watcher) => Promise<T>;
  readonly #evict: () => void;
  /** The state after the last read or event; undefined during a read. */
  #value: T | null | undefined;
  /** Counts updates, so that the reply to an outdated read is ignored. */
  #round = 0;

  constructor(session: Session, read: (watch: Watcher) => Promise<T>, evict: () => void) {
    this.#session = session;
    this.#read = read;
    this.#evict = evict;
    this.#refresh();
  }

  when(accept: (value: T | null) => boolean, signal: AbortSignal | undefined): Promise<T | null> {
    return abortable<T | null>(signal, (resolve, reject) => {
      const update = (value: T | null): void => {
        if (accept(value)) resolve(value);
      };
      const forget = this.observe({ update, fail: reject });
      const stop = onEnd(this.#session, () => reject(sessionEndedError(this.#session)));
      return () => {
        forget();
        stop();
      };
    });
  }

  /** Reports the current state and each later one, until the returned function is called. */
  observe(waiter: Waiter<T>): () => void {
    this.#waiting.add(waiter);
    if (this.#value !== undefined) waiter.update(this.#value);
    return () => this.#waiting.delete(waiter);
  }

  /** Undefined during a read. */
  get value(): T | null | undefined {
    return this.#value;
  }

  /** Records that the znode does not exist. It then has no watch. */
  noteDeletion(): void {
    this.#update(null);
  }

  #refresh(): void {
    const round = ++this.#round;
    this.#value = undefined;
    readNow(this.#session, undefined, () => this.#read(this.#changed)).then(
      (value) => {
        if (round === this.#round) this.#update(value);
      },
      (error: unknown) => {
        if (round !== this.#round) return;
        if (hasCode(error, 'NO_NODE')) return this.#update(null);
        this.#evict();
        for (const { fail } of [...this.#waiting]) fail(error);
      },
    );
  }

  readonly #changed = ({ type }: WatchEvent): void => {
    this.events++;
    if (type === 'created') this.creations++;
    if (type === 'deleted') this.noteDeletion();
    else if (this.#waiting.size > 0) this.#refresh();
    else this.#evict();
  };

  #update(value: T | null): void {
    this.#round++;
    this.#value = value;
    if (value === null) this.#evict();
    for (const { update } of [...this.#waiting]) update(value);
  }
}

class SessionCache {
  readonly data = new SteadyMap<string, WatchedState<ZnodeData>>();
  readonly stats = new SteadyMap<string, WatchedState<{ readonly stat: Stat | null }>>();
  readonly children = new SteadyMap<string, WatchedState<string[]>>();
}

const cacheOf = (session: Session): SessionCache => runtimeOf(session).one(SessionCache);

function shared<T>(
  all: SteadyMap<string, WatchedState<T>>,
  session: Session,
  path: string,
  read: (watch: Watcher) => Promise<T>,
): WatchedState<T> {
  const evict = (): void => {
    if (all.get(path) === state) all.delete(path);
  };
  const state: WatchedState<T> = all.getOrInsertComputed(path, () => new WatchedState(session, read, evict));
  return state;
}

const dataOf = (session: Session, path: string): WatchedState<ZnodeData> =>
  shared(cacheOf(session).data, session, path, (watch) => session.getData(path, { watch }));

/**
 * Resolves when the znode does not exist. The watch itself reports a deletion, without another
 * read. Rejects with SESSION_EXPIRED when the session ends.
 */
export async function whenDeleted(session: Session, path: string, signal?: AbortSignal): Promise<void> {
  await znodeWhen(session, path, (znode) => znode === null, signal);
}

/** The last read state of a znode that the session watches. Undefined if it is not known to exist. */
export function watchedZnode(session: Session, path: string): ZnodeData | undefined {
  return cacheOf(session).data.get(path)?.value ?? undefined;
}

/**
 * Resolves this session's {@link whenDeleted} waits early. For a recipe that is about to delete the znode and whose
 * other tasks can continue immediately.
 */
export function announceDeletion(session: Session, path: string): void {
  cacheOf(session).data.get(path)?.noteDeletion();
}

/**
 * Resolves to a znode as soon as `accept` returns true for it; null stands for a missing znode. Rejects with
 * SESSION_EXPIRED when the session ends.
 */
export function znodeWhen(
  session: Session,
  path: string,
  accept: (znode: ZnodeData | null) => boolean,
  signal?: AbortSignal,
): Promise<ZnodeData | null> {
  return dataOf(session, path).when(accept, signal);
}

/**
 * Calls `update` with each state of a znode until the returned function is called, possibly at once. Null stands for a
 * missing znode and is the last state. Unlike {@link znodeWhen}, it does not report the end of the session.
 */
export function onZnode(
  session: Session,
  path: string,
  update: (znode: ZnodeData | null) => void,
  fail: (error: unknown) => void,
): () => void {
  return dataOf(session, path).observe({ update, fail });
}

/**
 * Resolves to the names of a znode's children as soon as `accept` returns true for them; null
 * stands for a missing znode. Rejects with SESSION_EXPIRED when the session ends.
 */
export function childrenWhen(
  session: Session,
  path: string,
  accept: (children: readonly string[] | null) => boolean,
  signal?: AbortSignal,
): Promise<readonly string[] | null> {
  const read = async (watch: Watcher) => (await session.getChildren(path, { watch })).children;
  return shared(cacheOf(session).children, session, path, read).when(accept, signal);
}

/** A read of a znode that need not exist. */
export interface WatchedStat {
  readonly stat: Stat | null;
  /** Resolves at the first change after the read: to whether the znode was created, even if it is gone again. */
  changed(): Promise<boolean>;
}

/**
 * Watches the Stat of a znode. This call and `changed` end with `signal`, and reject with SESSION_EXPIRED when the
 * session ends.
 */
export async function watchStat(session: Session, path: string, signal: AbortSignal): Promise<WatchedStat> {
  const read = async (watch: Watcher) => ({ stat: await session.exists(path, { watch }) });
  const state = shared(cacheOf(session).stats, session, path, read);
  let [events, creations] = [0, 0];
  const remember = (): true => {
    ({ events, creations } = state);
    return true;
  };
  const found = await state.when(remember, signal);
  const changed = (): Promise<boolean> =>
    state.when(() => state.events > events, signal).then(() => state.creations > creations);
  return { stat: found?.stat ?? null, changed };
}

/** Resolves when the znode exists, or has existed since the call. */
export async function whenCreated(session: Session, path: string, signal: AbortSignal): Promise<void> {
  const { stat, changed } = await watchStat(session, path, signal);
  if (stat === null) await changed();
}
