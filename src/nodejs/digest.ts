import { hash } from 'node:crypto';
import { badOption } from '../base/validation/values.ts';
import { ALGORITHM_RULE, algorithmOf, digestIdBy, type Hash } from '../tree/digest-id.ts';

/** The hash function that the option `digestAlg` names. Throws BAD_OPTIONS. */
export function hashOf(digestAlg: string | Hash | undefined): Hash | undefined {
  if (typeof digestAlg !== 'string') return digestAlg;
  const algorithm = algorithmOf(digestAlg);
  if (algorithm === undefined) throw badOption('digestAlg', ALGORITHM_RULE, digestAlg);
  return (bytes) => hash(algorithm.name, bytes, 'buffer');
}

/** Returns the id of `user:password` for a `digest` ACL entry, for servers with the given `digestAlg`. */
export function digestId(userPassword: string, digestAlg: string): string;
/**
 * Returns the id of `user:password` for a `digest` ACL entry: `user:` and the base64 SHA-1 hash of the whole string.
 */
export function digestId(userPassword: string): string;
export function digestId(userPassword: string, digestAlg?: unknown): string {
  // `list.map(digestId)` passes an index.
  return digestIdBy(typeof digestAlg === 'string' ? hashOf(digestAlg) : undefined, userPassword);
}
