import type { Session, Watcher, WatchOptions } from 'zab-ensemble';
import type { KeptSession } from 'zab-ensemble/recipes';
import { ZabError } from '../../../../src/base/model/errors.ts';
import { INTERNALS, internalsOf } from '../../../../src/client/session/internals.ts';

/** The same object with some methods replaced. */
export function replaced<T extends object>(target: T, methods: Readonly<Record<string | symbol, unknown>>): T {
  const get = (_: T, key: string | symbol): unknown => {
    if (Object.hasOwn(methods, key)) return methods[key];
    const value: unknown = Reflect.get(target, key);
    return typeof value === 'function' ? value.bind(target) : value;
  };
  return new Proxy(target, { get });
}

/** A session as at a server without feeds. */
export const withoutFeeds = (session: Session): Session =>
  replaced(session, { [INTERNALS]: replaced(internalsOf(session), { openFeed: () => undefined }) });

/** A session as at a server of ZooKeeper 3.10, which refuses a `multiRead` of more than `limit` operations. */
export function withReadLimit(session: Session, limit: number, pause?: () => Promise<unknown>): Session {
  let last: Promise<unknown> = Promise.resolve();
  const multiRead: Session['multiRead'] = async (operations) => {
    if (operations.length > limit) throw new ZabError('BAD_ARGUMENTS', 'BAD_ARGUMENTS: too many', 'not-done');
    // Writes can come between two requests that were sent together.
    await (last = last.then(pause));
    return session.multiRead(operations);
  };
  return replaced(withoutFeeds(session), { multiRead });
}

/** A session as at a server of ZooKeeper 3.5: persistent watches end as soon as they are asked for. */
export function atOldServer(session: Session): Session {
  const signal = AbortSignal.abort();
  const watch = (path: string, listener: unknown) =>
    typeof listener === 'function' ? () => {} : session.watch(path, { signal });
  return replaced(withoutFeeds(session), { watch });
}

/** A kept session whose sessions are all at such servers. */
export function atOldServers(kept: KeptSession, wrap = atOldServer): KeptSession {
  return replaced(kept, {
    ready: async (...options: Parameters<KeptSession['ready']>) => wrap(await kept.ready(...options)),
  });
}

/**
 * A network session as at a server of ZooKeeper 3.8, whose events have no zxid. An in-process session cannot stand for
 * one, because its `lastZxid` also advances with its events.
 */
export function withoutEventZxids(session: Session): Session {
  const watch = (path: string, listener: Watcher | WatchOptions, options?: WatchOptions) =>
    typeof listener === 'function'
      ? session.watch(path, (event) => listener({ ...event, zxid: event.zxid.and(0) }), options)
      : session.watch(path, listener);
  return replaced(withoutFeeds(session), { watch });
}
