import { ZabError } from '../model/errors.ts';
import { InvariantError } from '../util/assert.ts';
import { Cancelled } from './steps.ts';

/**
 * The error that callers of a storage receive: STORAGE_FAILED, with `error` as its cause. An error that already has a
 * code (a ZabError, or a system error such as ENOSPC), a cancellation and a programming error are returned unchanged.
 */
export function storageError(error: Error): Error {
  const { code } = error as { readonly code?: unknown };
  if (typeof code === 'string' && code !== '') return error;
  if (error instanceof Cancelled || error instanceof InvariantError || error instanceof TypeError) return error;
  return new ZabError('STORAGE_FAILED', error.message, 'unknown', undefined, { cause: error });
}
