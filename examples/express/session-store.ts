import { type SessionData, Store } from 'express-session';
import type { EnsembleNode } from 'zab-ensemble';
import { json, SharedMap } from 'zab-ensemble/recipes';

const timeout = 5000;
/** For a cookie without `maxAge`. */
const DAY = 86_400_000;

const ttlOf = ({ cookie }: SessionData): number => Math.max(1, cookie.maxAge ?? DAY);

/** A store for express-session that all instances share: `session({ store: await MapStore.open(node), … })`. */
export class MapStore extends Store {
  private constructor(readonly sessions: SharedMap<SessionData>) {
    super();
  }

  static async open(node: EnsembleNode, path = '/sessions'): Promise<MapStore> {
    return new MapStore(await SharedMap.open(node, path, { codec: json<SessionData>() }));
  }

  /** Without `sync`, a login or a logout at another instance could still be on its way. */
  get(id: string, done: (error: unknown, session?: SessionData) => void): void {
    // The map's values are frozen, and express-session changes what it gets.
    this.sessions.sync({ timeout }).then(() => done(null, structuredClone(this.sessions.get(id))), done);
  }

  set(id: string, session: SessionData, done: (error?: unknown) => void = () => {}): void {
    this.sessions.set(id, session, { ttl: ttlOf(session), timeout }).then(() => done(), done);
  }

  /** It neither overwrites a concurrent change nor brings back a session that has ended. */
  override touch(id: string, session: SessionData, done: (error?: unknown) => void = () => {}): void {
    this.sessions.expire(id, ttlOf(session), { timeout }).then(() => done(), done);
  }

  destroy(id: string, done: (error?: unknown) => void = () => {}): void {
    this.sessions.delete(id, { timeout }).then(() => done(), done);
  }
}
