import type Long from 'long';
import { ZabError } from '../model/errors.ts';
import type { CreateOptions, DataInput, Session } from '../session/api.ts';
import { confirming } from './lease.ts';
import { connected, isOver, steadily } from './waits.ts';

/** A znode that a recipe has created. */
export interface OwnZnode {
  readonly path: string;
  /** The zxid of the transaction that created it. */
  readonly czxid: Long;
}

/** How many names this process has made for each session. */
const names = new WeakMap<Session, number>();

/** A unique name, made of the session, the time and a count. */
export function uniqueId(session: Session, wallTime: number): string {
  const count = (names.get(session) ?? 0) + 1;
  names.set(session, count);
  return `${session.id.toString(16)}-${wallTime.toString(36)}-${count}`;
}

/** The folder and the name of a path. */
export function split(path: string): readonly [folder: string, name: string] {
  const at = path.lastIndexOf('/');
  return [path.slice(0, at) || '/', path.slice(at + 1)];
}

/** The path of a znode in a folder. */
export const inFolder = (folder: string, name: string): string => (folder === '/' ? `/${name}` : `${folder}/${name}`);

/**
 * Creates a sequential znode exactly once. `path` must end in a name that only this call uses. If
 * the answer is lost, the znode is looked up by that name, so no second one is created. Otherwise a
 * lost answer could leave a znode for which the whole queue waits until the session ends. `sent`
 * is called right after each request, so that reads of the session can follow it at once.
 */
export async function createOnce(
  session: Session,
  path: string,
  data: DataInput,
  options: CreateOptions,
  signal?: AbortSignal,
  sent?: () => void,
): Promise<OwnZnode> {
  for (;;) {
    try {
      await connected(session, signal);
      const creating = confirming(session, session.create(path, data, { ...options, signal }));
      sent?.();
      const { path: made, stat } = await creating;
      return { path: made, czxid: stat.czxid };
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      const isLost = error.outcome === 'unknown';
      if (error.code === 'ABORTED') {
        if (isLost) removeLater(session, path);
        throw error;
      }
      if (error.code !== 'CONNECTION_LOSS') throw error;
      if (!isLost) continue;
      const found = await find(session, path, signal).catch((reason: unknown) => {
        removeLater(session, path);
        throw reason;
      });
      if (found !== undefined) return found;
    }
  }
}

/**
 * Finds the znode that a create without an answer has made. After the sync the create can have no
 * further effect.
 */
async function find(session: Session, path: string, signal?: AbortSignal): Promise<OwnZnode | undefined> {
  const [folder, prefix] = split(path);
  return steadily(session, signal, async () => {
    await session.sync(folder, { signal });
    const { children } = await session.getChildren(folder, { signal });
    const name = children.find((child) => child.startsWith(prefix));
    if (name === undefined) return undefined;
    const stat = await session.exists(inFolder(folder, name), { signal });
    return stat === null ? undefined : { path: inFolder(folder, name), czxid: stat.czxid };
  });
}

/** Deletes the znode that an abandoned create may have made. */
function removeLater(session: Session, path: string): void {
  find(session, path)
    .then((found) => (found === undefined ? undefined : remove(session, found.path)))
    .catch(() => {});
}

/**
 * Deletes a znode, however often the connection is lost. Resolves when the znode is gone, also if
 * it went with its session.
 */
export async function remove(session: Session, path: string): Promise<void> {
  try {
    await steadily(session, undefined, () => session.delete(path));
  } catch (error) {
    if (error instanceof ZabError && (error.code === 'NO_NODE' || isOver(session))) return;
    throw error;
  }
}
