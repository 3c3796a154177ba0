import { createHash } from 'node:crypto';
import { badOption } from '../session/options.ts';
import { ALGORITHM_RULE, algorithmOf, digestIdBy, type Hash } from '../tree/digest-id.ts';

/** The hash function that the option `digestAlg` names. Throws BAD_OPTIONS. */
export function hashOf(digestAlg: string | Hash | undefined): Hash | undefined {
  if (typeof digestAlg !== 'string') return digestAlg;
  const algorithm = algorithmOf(digestAlg);
  if (algorithm === undefined) throw badOption('digestAlg', ALGORITHM_RULE, digestAlg);
  return (bytes) => createHash(algorithm.name).update(bytes).digest();
}

/** The id of `user:password` in an ACL of scheme `digest`, for servers with this `digestAlg`. */
export function digestId(userPassword: string, digestAlg: string): string;
/** The id of `user:password` in an ACL of scheme `digest`: `user:` and the base64 of the SHA-1 of the whole text. */
export function digestId(userPassword: string): string;
export function digestId(userPassword: string, digestAlg?: unknown): string {
  // `list.map(digestId)` passes an index.
  return digestIdBy(typeof digestAlg === 'string' ? hashOf(digestAlg) : undefined, userPassword);
}
