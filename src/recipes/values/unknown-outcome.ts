import { ZabError } from '../../model/errors.ts';

/** Swallows the error of a write whose outcome is unknown, for a caller that will read again. Rethrows any other. */
export function unlessUnknown(error: unknown): false {
  if (error instanceof ZabError && error.outcome === 'unknown') return false;
  throw error;
}
