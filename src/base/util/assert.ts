import { setErrorName } from './error-name.ts';

/** An internal invariant was violated, which indicates a bug. The node stops, because continuing could lose data. */
export class InvariantError extends Error {
  declare readonly name: 'InvariantError';
}
setErrorName(InvariantError, 'InvariantError');

/** Throws an {@link InvariantError} when `condition` is false. Stays enabled in release builds. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(message);
}
