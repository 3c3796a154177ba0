import type { CallOptions, CreateOptions, DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { parentsOf } from '../../tree/paths.ts';
import { badArgument, checkedTarget } from './arguments.ts';
import { checkOptions } from './call-options.ts';
import { copyOfOperation } from './copies.ts';
import { USAGES } from './usages.ts';

/*
 * Session calls that need several requests. They are built on the session's other calls, so they work with every
 * server, and they retry if other clients change the same znodes concurrently.
 */

/**
 * The maximum number of znodes that {@link deleteTree} deletes in one transaction. A larger one would stall the
 * servers.
 */
const MAX_BATCH_SIZE = 1000;

/** The maximum number of `getChildren` requests in flight. */
const MAX_CONCURRENT_LISTINGS = 100;

const codeOf = (error: unknown): string => (error instanceof ZabError ? error.code : '');

/** See {@link Session.createPath}. */
export async function createPath(
  session: Pick<Session, 'create' | 'multi' | 'exists' | 'getChildren'>,
  path: string,
  data: DataInput | undefined,
  options: (CreateOptions & CallOptions) | undefined,
): Promise<{ path: string }> {
  const { mode, ttl, acl, signal } = options ?? {};
  const create = copyOfOperation({ type: 'create', path, data, mode, ttl, acl });
  try {
    return { path: (await session.create(path, data, options)).path };
  } catch (error) {
    if (codeOf(error) !== 'NO_NODE') throw error;
  }
  for (;;) {
    const missing = await missingParents(session, path, signal);
    const parts = missing.map((parent): MultiOperation => ({ type: 'create', path: parent }));
    try {
      const results = await session.multi([...parts, create], { signal });
      return { path: (results.at(-1) as { path: string }).path };
    } catch (error) {
      const isAboutParent = error instanceof ZabError && error.path !== path;
      // Another client has created one of the parents, or deleted one.
      if (!(codeOf(error) === 'NO_NODE' || (codeOf(error) === 'NODE_EXISTS' && isAboutParent))) throw error;
    }
  }
}

/**
 * The parents of `path` that do not exist, from the top. Rejects with NO_NODE if the session's root
 * does not exist.
 */
async function missingParents(
  session: Pick<Session, 'exists' | 'getChildren'>,
  path: string,
  signal: AbortSignal | undefined,
): Promise<string[]> {
  const parents = parentsOf(path);
  const found = await Promise.all(['/', ...parents].map((parent) => exists(session, parent, signal)));
  // Only a session whose chroot does not exist has no root. This read rejects with the right error.
  if (!found[0]) await session.getChildren('/', { signal });
  return parents.filter((_, index) => !found[index + 1]);
}

/** Whether a znode exists. NO_AUTH implies that it does. */
export async function exists(
  session: Pick<Session, 'exists'>,
  path: string,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  try {
    return (await session.exists(path, { signal })) !== null;
  } catch (error) {
    if (codeOf(error) === 'NO_AUTH') return true;
    throw error;
  }
}

/** See {@link Session.deleteTree}. `maxBytes` is the size of the largest request. */
export async function deleteTree(
  session: Session,
  path: string,
  options: CallOptions | undefined,
  maxBytes: number,
): Promise<void> {
  if (checkedTarget(path) === '/') throw badArgument('the root cannot be deleted', path);
  checkOptions(USAGES.deleteTree, options, path);
  const signal = options?.signal;
  let deleted = 0;
  try {
    for (;;) {
      const paths = await subtree(session, path, signal);
      if (paths.length === 0) return;
      try {
        while (paths.length > 0) {
          const batch = takeBatch(paths, maxBytes);
          await session.multi(batch, { signal });
          deleted += batch.length;
        }
        return;
      } catch (error) {
        // Another client has created a znode below, or deleted one.
        if (codeOf(error) !== 'NOT_EMPTY' && codeOf(error) !== 'NO_NODE') throw error;
      }
    }
  } catch (error) {
    if (deleted === 0 || !(error instanceof ZabError)) throw error;
    const message = `${error.message}; ${deleted} znodes below ${path} were already deleted`;
    throw new ZabError(error.code, message, 'unknown', error.path, { cause: error });
  }
}

/** `top` and all paths below it, parents before children. */
async function subtree(session: Session, top: string, signal: AbortSignal | undefined): Promise<string[]> {
  if (!(await exists(session, top, signal))) return [];
  const paths = [top];
  for (let next = 0; next < paths.length;) {
    const parents = paths.slice(next, next + MAX_CONCURRENT_LISTINGS);
    next += parents.length;
    const lists = await Promise.all(parents.map((parent) => childrenOf(session, parent, signal)));
    lists.forEach((names, index) => {
      for (const name of names) paths.push(`${parents[index]}/${name}`);
    });
  }
  return paths;
}

/** The names of a znode's children; none if it was deleted meanwhile. */
async function childrenOf(session: Session, path: string, signal: AbortSignal | undefined): Promise<string[]> {
  try {
    return (await session.getChildren(path, { signal })).children;
  } catch (error) {
    if (codeOf(error) === 'NO_NODE') return [];
    throw error;
  }
}

/**
 * Removes the last paths from the list, and returns their deletions for one request, children
 * before their parents.
 */
function takeBatch(paths: string[], maxBytes: number): MultiOperation[] {
  const batch: MultiOperation[] = [];
  // Reserves half of the size for a chroot prefix on each path.
  for (let remainingBytes = maxBytes / 2; paths.length > 0 && batch.length < MAX_BATCH_SIZE;) {
    const path = paths[paths.length - 1];
    remainingBytes -= 3 * path.length + 32;
    if (remainingBytes < 0 && batch.length > 0) break;
    batch.push({ type: 'delete', path });
    paths.pop();
  }
  return batch;
}
