import { ZabError } from '../../base/model/errors.ts';
import type { MapLayout } from './layout.ts';

/** For the entry at `path`, which is to be deleted. */
export function hasChildrenError(path: string, cause?: ZabError): ZabError {
  const why = 'the entry cannot be deleted or expire while its znode has children';
  const message = `NOT_EMPTY ${path}: ${why}. Delete them, and keep locks and other znodes outside the map`;
  return new ZabError('NOT_EMPTY', message, 'not-done', path, cause && { cause });
}

/** The error of a write in the caller's terms: it names the entry, or the map for a transaction, and not a marker. */
export function explained(error: unknown, layout: MapLayout, key: string | undefined): unknown {
  if (!(error instanceof ZabError)) return error;
  const path = key === undefined ? layout.path : layout.entryOf(key);
  // A network session refuses an oversized request without a path.
  if (error.path === undefined)
    return error.code === 'BAD_ARGUMENTS'
      ? new ZabError(error.code, `${error.message} at ${path}`, error.outcome, path, { cause: error })
      : error;
  if (error.code === 'NOT_EMPTY') return hasChildrenError(error.path, error);
  if (!layout.isTransient(error.path) && error.path !== layout.internal) return error;
  const message =
    error.code === 'NO_AUTH'
      ? `NO_AUTH ${path}: the session may not write to this map, which requires permission to create ${layout.internal} and its children`
      : error.message.split(error.path).join(path);
  return new ZabError(error.code, message, error.outcome, path, { cause: error });
}

export const closedError = (path: string): ZabError =>
  new ZabError('ABORTED', `ABORTED: the map at ${path} was closed`, 'not-done', path);
