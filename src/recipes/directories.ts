import type { CreateMode, DataInput, MultiOperation } from '../api/operations.ts';
import type { Session } from '../api/session.ts';
import type { WatchEvent } from '../api/watches.ts';
import { ZabError } from '../model/errors.ts';
import { inFolder, split } from './own-znode.ts';
import { steadily } from './waits.ts';

/** Calls `write`, which creates a child of `folder`, and again after making the folder if that is missing. */
export async function inMadeFolder<T>(
  session: Session,
  folder: string,
  write: () => Promise<T>,
  signal?: AbortSignal,
  data?: DataInput,
): Promise<T> {
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'NO_NODE' || split(error.path ?? '')[0] !== folder)
        throw error;
      await makeFolder(session, folder, signal, data);
    }
  }
}

/**
 * Makes a folder and those above it, unless it is there. `data` is for a new one. By default that is
 * empty and not null, because kazoo's semaphore fails at a folder whose data is null.
 */
export async function makeFolder(
  session: Session,
  folder: string,
  signal?: AbortSignal,
  data: DataInput = '',
): Promise<void> {
  try {
    await steadily(session, signal, () => session.createPath(folder, data, { signal }));
  } catch (error) {
    if (!(error instanceof ZabError) || error.code !== 'NODE_EXISTS') throw error;
  }
}

/** The child that keeps a container. Curator sorts it behind all entries of a lock, so it blocks nobody. */
const ANCHOR = 'persistent';

/** Keeps a container for good as soon as somebody stores data in it, which would otherwise go with it. */
function keepWhenWritten(session: Session, path: string): void {
  let isKept = false;
  // An event alone proves nothing: after a lost connection, a container that was created again counts as changed.
  const watch = ({ type }: WatchEvent): void => {
    if (type !== 'deleted' && !isKept) check().catch(() => {});
  };
  const check = (): Promise<void> =>
    steadily(session, undefined, async () => {
      const { stat } = await session.getData(path, { watch });
      if (stat.version === 0) return;
      await session.create(inFolder(path, ANCHOR), '');
      isKept = true;
    });
  check().catch(() => {});
}

/**
 * Calls `write`, which creates a child of `folder`, until the directories exist. `write` must put the
 * operations that it gets at the start of its transaction. They create the missing directories as
 * containers, which the leader removes when they are empty.
 *
 * One transaction matters twice: the leader cannot remove a container before the child is there, and
 * a client that dies leaves no container that never had a child, which would stay for ever.
 *
 * `mayHave` is `'data'` if `folder` can be kept for its data like its parents. That takes a child, so
 * it is not for a directory whose children are counted.
 */
export async function inContainers<T>(
  session: Session,
  folder: string,
  write: (parents: readonly MultiOperation[]) => Promise<T>,
  mayHave?: 'data',
): Promise<T> {
  let mode: CreateMode = 'container';
  /** The outermost comes first. */
  const missing: string[] = [];
  for (;;) {
    try {
      // Not null, because kazoo's semaphore fails at a directory whose data is null.
      const result = await write(
        missing.map((path): MultiOperation => ({ type: 'create', path, data: path === folder ? '' : null, mode })),
      );
      for (const path of missing)
        if (mode === 'container' && (path !== folder || mayHave === 'data')) keepWhenWritten(session, path);
      return result;
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      const { code, path = '' } = error;
      const next = missing.length === 0 ? folder : split(missing[0])[0];
      if (code === 'NO_NODE' && split(path)[0] === next && next !== '/') missing.unshift(next);
      else if (code === 'NODE_EXISTS' && missing.includes(path)) missing.splice(0, missing.indexOf(path) + 1);
      else if (code === 'UNIMPLEMENTED' && mode === 'container') mode = 'persistent';
      else throw error;
    }
  }
}
