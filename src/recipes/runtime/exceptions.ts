import { observerOf } from '../../client/session/activity.ts';
import type { Clock } from '../../seams/clock.ts';
import { orElse } from './errors.ts';

/* Turns whatever the application throws into text, without throwing in turn. */

const MAX_CAUSES = 3;
/** How much of a stack is stored in the ensemble, in characters. */
const MAX_STORED = 1000;
/** How much of a message heads its frames, in characters. */
const MAX_HEADING = 100;

/** Includes the causes, because the message of a failed `fetch` alone says nothing. */
export function messageOf(error: unknown, depth = 0): string {
  try {
    if (typeof error !== 'object' || error === null) return String(error);
    const { name, message, cause, errors } = error as Partial<AggregateError>;
    if (typeof message !== 'string') return JSON.stringify(error)?.replace(/^{}$/, '') || String(error);
    const inner: unknown = cause ?? errors?.[0];
    const own = message || String(name);
    const more = inner === undefined || depth === MAX_CAUSES ? '' : messageOf(inner, depth + 1);
    return own.includes(more) ? own : `${own}: ${more}`;
  } catch {
    return 'an error that cannot be converted to text';
  }
}

/** An error, followed by the chain of its causes. */
export function withCauses(error: unknown): unknown[] {
  const chain: unknown[] = [];
  for (let next = error; next !== undefined && chain.length <= MAX_CAUSES; ) {
    chain.push(next);
    next = orElse(() => Object(next).cause ?? Object(next).errors?.[0], undefined);
  }
  return chain;
}

/**
 * The stacks of an error and its causes; undefined if they have none. A simulation has none either, because frames
 * depend on where the program is installed, and a seed must give the same run everywhere.
 */
export function stackOf(error: unknown, clock: Clock): string | undefined {
  if (observerOf(clock) !== undefined) return undefined;
  const stacks = withCauses(error).flatMap((one) => orElse(() => ownStack(one), undefined) ?? []);
  return stacks.join('\nCaused by: ') || undefined;
}

export const storedStackOf = (error: unknown, clock: Clock): string | undefined =>
  stackOf(error, clock)?.slice(0, MAX_STORED);

/** A stack begins with the message, which is shortened so that it cannot displace the frames. */
function ownStack(error: unknown): string | undefined {
  const { stack } = Object(error);
  if (typeof stack !== 'string') return undefined;
  return [stack.slice(0, MAX_HEADING).split('\n')[0], ...framesIn(stack)].join('\n');
}

export const framesIn = (stack: string): readonly string[] => stack.match(/^ +at .*/gm) ?? [];
