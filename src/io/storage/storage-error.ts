import { ZabError } from '../../base/model/errors.ts';
import { isSystemCode } from '../../base/model/system-codes.ts';
import { InvariantError } from '../../base/util/assert.ts';
import { Cancelled } from './steps.ts';

/**
 * The error that callers of a storage receive: a ZabError with the system's code, such as ENOSPC, or else with
 * STORAGE_FAILED. An error with any other code, a cancellation and a programming error are returned unchanged.
 */
export function storageError(error: Error): Error {
  if (error instanceof ZabError || error instanceof Cancelled) return error;
  if (error instanceof InvariantError || error instanceof TypeError) return error;
  const { code } = error as { readonly code?: unknown };
  if (code && !isSystemCode(code)) return error;
  return new ZabError(isSystemCode(code) ? code : 'STORAGE_FAILED', error.message, 'unknown', undefined, {
    cause: error,
  });
}

export const lacksSpace = (error: unknown): boolean => (error as { readonly code?: unknown } | null)?.code === 'ENOSPC';
