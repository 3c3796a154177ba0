import { ZabError } from '../model/errors.ts';
import type { CreateMode, MultiOperation } from '../session/api.ts';
import { split } from './own-znode.ts';

/**
 * Calls `write`, which creates a child of `folder`, until the directories exist. `write` must put the
 * operations that it gets at the start of its transaction. They create the missing directories as
 * containers, which the leader removes when they are empty.
 *
 * One transaction matters twice: the leader cannot remove a container before the child is there, and
 * a client that dies leaves no container that never had a child, which would stay for ever.
 */
export async function inContainers<T>(folder: string, write: (parents: readonly MultiOperation[]) => Promise<T>): Promise<T> {
  let mode: CreateMode = 'container';
  /** The outermost comes first. */
  const missing: string[] = [];
  for (;;) {
    try {
      // Not null, because kazoo's semaphore fails at a directory whose data is null.
      return await write(missing.map((path): MultiOperation => ({ type: 'create', path, data: path === folder ? '' : null, mode })));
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
