import { ZabError } from '../../model/errors.ts';

/** Takes the error of a write whose outcome is unknown, for a caller that reads again. Throws any other. */
export function unlessUnknown(error: unknown): false {
  if (error instanceof ZabError && error.outcome === 'unknown') return false;
  throw error;
}
