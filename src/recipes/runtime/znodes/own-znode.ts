import type Long from 'long';
import type { CreateMode, CreateOptions, DataInput, MultiOperation } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { idPrefixOf } from '../../../base/model/recipe-names.ts';
import { internalsOf } from '../../../client/session/internals.ts';
import { until } from '../../../io/async/waits.ts';
import { cleanUpInBackground } from '../background-cleanup.ts';
import { hasCode, isGoneAnyway, isTransient, isUnknown, readNow, retried, synced } from '../retry.ts';
import { atMostOnce } from '../writer/at-most-once.ts';
import { statAt } from './reads.ts';
import { syncedChildren } from './synced-children.ts';

/** A znode that a recipe has created. */
export interface OwnZnode {
  readonly path: string;
  /** The zxid of the transaction that created it. */
  readonly czxid: Long;
}

/** The number of names that this process has generated for each session. */
const names = new WeakMap<Session, number>();

/** A unique name, built from the session id, the time and a counter. */
export function uniqueId(session: Session, wallTime: number): string {
  const count = (names.get(session) ?? 0) + 1;
  names.set(session, count);
  return `${idPrefixOf(session.id)}${wallTime.toString(36)}-${count}`;
}

/** Splits a path into its parent and its name. */
export function split(path: string): readonly [parent: string, name: string] {
  const at = path.lastIndexOf('/');
  return [path.slice(0, at) || '/', path.slice(at + 1)];
}

/** The path of a child znode. */
export const childPath = (parent: string, name: string): string => (parent === '/' ? `/${name}` : `${parent}/${name}`);

/** Operations that create and delete a znode. They fail if it exists, and no read ever finds it. */
export const createAndDelete = (path: string): MultiOperation[] => [
  { type: 'create', path },
  { type: 'delete', path },
];

export interface CreateOnceOptions extends CreateOptions {
  /** Operations that create its parents in the same transaction. */
  readonly parents?: readonly MultiOperation[];
  /** @default a transaction of its own */
  readonly send?: typeof atMostOnce;
}

/**
 * Creates a znode exactly once. `path` must end in a name unique to this call. If the reply is lost, the znode is
 * looked up by that name instead of being created twice. An orphan would block the whole queue until the session ends.
 * `sending` is called with each request, so that a read in a microtask can be pipelined after it.
 */
export async function createOnce(
  session: Session,
  path: string,
  data: DataInput,
  options: CreateOnceOptions,
  signal?: AbortSignal,
  sending?: () => void,
): Promise<OwnZnode> {
  const { parents = [], send = atMostOnce, mode, acl, ttl } = options;
  const operations: MultiOperation[] = [...parents, { type: 'create', path, data, mode, acl, ttl }];
  for (;;) {
    try {
      const created = (await send(session, operations, { signal, sending })).filter((one) => one.type === 'create');
      const createdPath = created[parents.length].path;
      // In a multi only the creation of a container returns a Stat.
      const stat =
        created[0].stat ??
        internalsOf(session).peek?.(createdPath)?.stat ??
        (await readNow(session, signal, () => session.exists(createdPath, { signal })).catch(() => null));
      if (stat !== null) return { path: createdPath, czxid: stat.czxid };
    } catch (error) {
      if (!isTransient(error) && signal?.aborted && isUnknown(error)) removeLater(session, path, options);
      if (!isTransient(error)) throw error;
    }
    const found = await find(session, path, options, signal).catch((reason: unknown) => {
      removeLater(session, path, options);
      throw reason;
    });
    if (found !== undefined) return found;
  }
}

/** Finds the znode of a create whose reply was lost. After the sync that create can no longer take effect. */
async function find(
  session: Session,
  path: string,
  { mode }: CreateOptions,
  signal?: AbortSignal,
): Promise<OwnZnode | undefined> {
  const isSequential = mode?.includes('Sequential');
  if (!isSequential) await synced(session, split(path)[0], signal);
  const createdPath = isSequential ? await numbered(session, path, mode!, signal) : path;
  if (createdPath === undefined) return undefined;
  const stat = await statAt(session, createdPath, signal);
  return stat === null ? undefined : { path: createdPath, czxid: stat.czxid };
}

/** The path of the sequential znode that was created as `path`, if there is one. */
async function numbered(
  session: Session,
  path: string,
  mode: CreateMode,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  const [parent, prefix] = split(path);
  try {
    const children = await until(signal, syncedChildren(session, parent));
    const name = children.find((child) => child.startsWith(prefix));
    return name && childPath(parent, name);
  } catch (error) {
    if (hasCode(error, 'NO_NODE')) return undefined;
    if (!hasCode(error, 'MARSHALLING_ERROR') || mode !== 'ephemeralSequential') throw error;
    // The list exceeds the reply limit. getEphemerals is only the fallback, because ZooKeeper 3.5 lacks it.
    return (await retried(session, signal, () => session.getEphemerals(path, { signal })))[0];
  }
}

/** Deletes the znode that an abandoned create might have left. */
function removeLater(session: Session, path: string, options: CreateOptions): void {
  const removal = find(session, path, options).then((found) => found && remove(session, found.path));
  cleanUpInBackground(session, removal);
}

/** Deletes a znode. Resolves when it is gone, even if it was deleted with its session. `send` makes the first try. */
export async function remove(session: Session, path: string, send?: typeof atMostOnce): Promise<void> {
  try {
    if (send === undefined) await retried(session, undefined, () => session.delete(path));
    else await send(session, [{ type: 'delete', path }], {});
  } catch (error) {
    if (await isGoneAnyway(session, error)) return;
    if (!isTransient(error)) throw error;
    await remove(session, path);
  }
}
