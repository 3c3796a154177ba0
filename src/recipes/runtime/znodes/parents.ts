import type { CreateMode, DataInput, MultiOperation } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { internalsOf } from '../../../client/session/internals.ts';
import { depthProblem, parentsOf } from '../../../tree/paths.ts';
import { ignoring, retried } from '../retry.ts';
import { runtimeOf } from '../runtime.ts';
import { split } from './own-znode.ts';

/** Calls `write`, which creates a child of `parent`. If the parent is missing, creates it and retries. */
export async function withParent<T>(
  session: Session,
  parent: string,
  write: () => Promise<T>,
  signal?: AbortSignal,
  data?: DataInput,
): Promise<T> {
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'NO_NODE' || split(error.path ?? '')[0] !== parent)
        throw error;
      await createParent(session, parent, signal, data);
    }
  }
}

/**
 * Creates a parent znode and its ancestors unless it exists. `data` defaults to empty rather than null, because kazoo's
 * semaphore fails on a parent whose data is null.
 */
export async function createParent(
  session: Session,
  parent: string,
  signal?: AbortSignal,
  data: DataInput = '',
): Promise<void> {
  await retried(session, signal, () => session.createPath(parent, data, { signal })).catch(ignoring('NODE_EXISTS'));
}

/** How many parents a network session remembers having used. */
const REMEMBERED = 256;

/** The paths that a session has used most recently. */
export class RecentPaths {
  /** The most recent comes last. */
  readonly #paths = new Set<string>();

  has(path: string): boolean {
    return this.#paths.has(path);
  }

  use(paths: readonly string[]): void {
    const recent = this.#paths;
    for (const path of paths) {
      recent.delete(path);
      recent.add(path);
    }
    for (const path of recent) if (recent.size <= REMEMBERED || !recent.delete(path)) break;
  }
}

/**
 * A guess at which of `parent` and its ancestors are missing, the outermost first. It saves a transaction that would
 * fail. A network session has to read, so it assumes that the parents which it has used recently exist. Never rejects.
 */
export function missingParents(session: Session, parent: string): string[] | Promise<string[]> {
  const paths = parent === '/' || depthProblem(parent) !== null ? [] : [...parentsOf(parent), parent];
  const { hasZnode } = internalsOf(session);
  if (hasZnode !== undefined) return paths.slice(paths.findLastIndex(hasZnode) + 1);
  const recent = runtimeOf(session).one(RecentPaths);
  const unknown = paths.slice(paths.findLastIndex((path) => recent.has(path)) + 1);
  recent.use(paths);
  if (unknown.length === 0) return [];
  return Promise.all(unknown.map((path) => session.exists(path))).then(
    (stats) => unknown.slice(stats.findLastIndex((stat) => stat !== null) + 1),
    () => [],
  );
}

/**
 * Calls `write`, which creates a child of `parent`, until the parents exist. `write` must put the operations that it
 * receives at the start of its transaction. They create the missing parents as containers, which the leader removes
 * when they are empty, unless they were given data or an ACL.
 *
 * A single transaction is needed for two reasons: the leader cannot remove a container before the child exists, and a
 * crashed client cannot leave a container that never had a child, which would never be removed.
 *
 * `expected` is the result of {@link missingParents}.
 */
export async function inContainers<T>(
  parent: string,
  write: (parents: readonly MultiOperation[]) => Promise<T>,
  expected: readonly string[] = [],
): Promise<T> {
  let mode: CreateMode = 'container';
  /** The outermost comes first. */
  const missing = [...expected];
  for (let isGuess = missing.length > 0; ; isGuess = false) {
    try {
      return await write(createsOf(missing, parent, mode));
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      const { code, outcome, path = '' } = error;
      const next = missing.length === 0 ? parent : split(missing[0])[0];
      if (code === 'NO_NODE' && split(path)[0] === next && next !== '/') missing.unshift(next);
      else if (code === 'NODE_EXISTS' && missing.includes(path)) missing.splice(0, missing.indexOf(path) + 1);
      else if (code === 'UNIMPLEMENTED' && mode === 'container') mode = 'persistent';
      // The parent might exist after all, where the session may not create it.
      else if (isGuess && outcome === 'not-done') missing.length = 0;
      else throw error;
    }
  }
}

/** Applies operations below `parent`, with the containers that they need. It sends them again after a lost reply. */
export async function multiInContainers(
  session: Session,
  parent: string,
  operations: readonly MultiOperation[],
  signal?: AbortSignal,
): Promise<void> {
  const write = (parents: readonly MultiOperation[]): Promise<unknown> =>
    retried(session, signal, () => session.multi([...parents, ...operations], { signal }));
  await inContainers(parent, write, await missingParents(session, parent));
}

/** The data of `parent` is not null, because kazoo's semaphore would fail on that. */
export const createsOf = (missing: readonly string[], parent: string, mode: CreateMode): MultiOperation[] =>
  missing.map((path) => ({ type: 'create', path, data: path === parent ? '' : null, mode }));
