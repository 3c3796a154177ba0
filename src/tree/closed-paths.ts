import { THRESHOLDS } from '../base/util/thresholds.ts';

/*
 * The list of ephemeral znodes in a closeSession. It is truncated at the size of a request, because a transaction too
 * large for a frame could not reach any server (ZOOKEEPER-3496, ZOOKEEPER-4306). Every server deletes the unlisted
 * znodes as well, but a reader of the log cannot know them.
 */

/** Ends a truncated list. Its parent is not a valid path, so deleting it has no effect, also in ZooKeeper. */
export const UNLISTED = '/./unlisted';

/** The log of an earlier release does not mark a truncated list. One that has less room left than this is taken for one. */
const UNMARKED_SHARE = 0.01;

const costOf = (path: string): number => 3 * path.length + 4;

/** The list for a session's ephemeral znodes. */
export function listOf(paths: readonly string[], maxRequestBytes: number): string[] {
  let budget = Math.min(maxRequestBytes, THRESHOLDS.closeSessionBytes);
  const listed = paths.filter((path) => (budget -= costOf(path)) >= 0);
  return listed.length === paths.length ? listed : [...listed, UNLISTED];
}

/** Whether a list is known to have all znodes that were deleted. */
export function isComplete(list: readonly string[] | null, maxRequestBytes: number): list is readonly string[] {
  if (list === null || list.at(-1) === UNLISTED) return false;
  const left = list.reduce((budget, path) => budget - costOf(path), maxRequestBytes);
  return left < 0 || left >= UNMARKED_SHARE * maxRequestBytes;
}

/** The znodes that a list names. */
export const listedIn = (list: readonly string[] | null): string[] => list?.filter((path) => path !== UNLISTED) ?? [];
