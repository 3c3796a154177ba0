import { stacksOf } from '../../base/util/exceptions.ts';
import { observerOf } from '../../client/session/activity.ts';
import type { Clock } from '../../seams/clock.ts';

/** How much of a stack is stored in the ensemble, in characters. */
const MAX_STORED = 1000;

/**
 * The stacks of an error and its causes; undefined if they have none. A simulation has none either, because frames
 * depend on where the program is installed, and a seed must give the same run everywhere.
 */
export const stackOf = (error: unknown, clock: Clock): string | undefined =>
  observerOf(clock) === undefined ? stacksOf(error) : undefined;

export const storedStackOf = (error: unknown, clock: Clock): string | undefined =>
  stackOf(error, clock)?.slice(0, MAX_STORED);
