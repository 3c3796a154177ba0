import { type SessionData, Store } from 'express-session';
import type { EnsembleNode } from 'zab-ensemble';
import { json, SharedMap } from 'zab-ensemble/recipes';

const timeout = 5000;
const DAY = 86_400_000;

type Done<T = void> = (error?: unknown, result?: T) => void;

/** express-session changes the objects that it passes and gets, and the map's values are frozen. */
const copy = <T>(value: T): T => value && JSON.parse(JSON.stringify(value));

/** A session that came from `get` is plain JSON: its `expires` is a string, and it has no `maxAge`. */
const ttlOf = ({ cookie }: SessionData): number =>
  cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : DAY;

/**
 * A store for express-session that all instances share: `session({ store: await MapStore.open(node), … })`.
 *
 * It differs from the package's MemoryStore in these ways:
 * - A session whose cookie has no expiry ends after a day without a request, so that abandoned ones do not pile up.
 * - A write fails if the id has more than 1024 characters, or if the session exceeds `maxRequestBytes`.
 * - A call fails after 5 s without a quorum.
 * - A read can miss a write that has not called back yet. A browser follows a redirect at once, so after a login
 *   redirect in the callback of `req.session.save`.
 */
export class MapStore extends Store {
  readonly sessions: SharedMap<SessionData>;

  private constructor(sessions: SharedMap<SessionData>) {
    super();
    this.sessions = sessions;
  }

  static async open(node: EnsembleNode, path = '/sessions'): Promise<MapStore> {
    return new MapStore(await SharedMap.open(node, path, { codec: json((stored) => stored as SessionData) }));
  }

  get(id: string, done: Done<SessionData>): void {
    this.#read(() => copy(this.sessions.get(id)), done);
  }

  set(id: string, session: SessionData, done: Done = () => {}): void {
    const ttl = ttlOf(session);
    if (ttl <= 0) this.destroy(id, done);
    else this.sessions.set(id, copy(session), { ttl, timeout }).then(() => done(), done);
  }

  /**
   * Stores the cookie too, because the next `set` takes its deadline from there. It neither overwrites a concurrent
   * change of the data nor brings back a session that has ended.
   */
  override touch(id: string, session: SessionData, done: Done = () => {}): void {
    const [ttl, cookie] = [ttlOf(session), copy(session.cookie)];
    if (ttl <= 0) this.destroy(id, done);
    else this.sessions.update(id, (old) => old && { ...old, cookie }, { ttl, timeout }).then(() => done(), done);
  }

  destroy(id: string, done: Done = () => {}): void {
    this.sessions.delete(id, { timeout }).then(() => done(), done);
  }

  override all(done: Done<Record<string, SessionData>>): void {
    this.#read(() => copy(Object.fromEntries(this.sessions)), done);
  }

  override length(done: Done<number>): void {
    this.#read(() => this.sessions.size, done);
  }

  override clear(done: Done = () => {}): void {
    this.#clear().then(() => done(), done);
  }

  async #clear(): Promise<void> {
    await this.sessions.sync({ timeout });
    const ids = [...this.sessions.keys()];
    while (ids.length > 0) await Promise.all(ids.splice(-1000).map((id) => this.sessions.delete(id, { timeout })));
  }

  /** Without `sync`, a login or a logout at another instance could still be on its way. */
  #read<T>(read: () => T | undefined, done: Done<T>): void {
    this.sessions
      .sync({ timeout })
      .then(read)
      .then((result) => done(null, result), done);
  }
}
