import { LogThrottle } from './log-throttle.ts';

/* Turns whatever the application throws into text, without throwing in turn. */

const MAX_CAUSES = 3;
/** How much of a message heads its frames, in characters. */
const MAX_HEADING = 100;
/** How many frames tell one exception from another. Without any, its type does: messages often have a caller's data. */
const KIND_FRAMES = 3;

/** The result of `compute`, or `fallback` if it throws. */
export function orElse<T, Fallback>(compute: () => T, fallback: Fallback): T | Fallback {
  try {
    return compute();
  } catch {
    return fallback;
  }
}

export const orUndefined = <T>(compute: () => T): T | undefined => orElse(compute, undefined);

/**
 * Under Jest, the errors of Node.js are of another realm, which `instanceof` misses. `Error.isError` misses the errors
 * of libraries that only inherit the prototype.
 */
export const isError = (value: unknown): value is Error => value instanceof Error || Error.isError(value);

/** Converts a thrown or rejected value to an Error. */
export const asError = (thrown: unknown): Error => (isError(thrown) ? thrown : new Error(String(thrown)));

/** The message of a thrown value, without its causes. */
export const ownMessageOf = (thrown: unknown): string => String(isError(thrown) ? thrown.message : thrown);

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

/**
 * Adds to {@link messageOf} what the client of a service keeps outside the message: a code, an HTTP status, and a name
 * such as `AccessDenied`. The message of the AWS SDK can be just `UnknownError`.
 */
export function serviceFailureOf(error: unknown): string {
  const message = messageOf(error);
  const details = new Set(withCauses(error).flatMap((one) => orElse(() => detailsOf(one), [])));
  return details.size === 0 ? message : `${message} (${[...details].join(', ')})`;
}

function detailsOf(error: unknown): string[] {
  const { name, code, statusCode, $metadata } = Object(error);
  const status: unknown = $metadata?.httpStatusCode ?? statusCode;
  return [/Error$/.test(name) ? '' : name, code, status && `HTTP ${status}`].filter(Boolean).map(String);
}

/** An error, followed by the chain of its causes. */
export function withCauses(error: unknown): unknown[] {
  const chain: unknown[] = [];
  for (let next = error; next !== undefined && chain.length <= MAX_CAUSES;) {
    chain.push(next);
    next = orUndefined(() => Object(next).cause ?? Object(next).errors?.[0]);
  }
  return chain;
}

/** The stacks of an error and its causes; undefined if they have none. */
export function stacksOf(error: unknown): string | undefined {
  const stacks = withCauses(error).flatMap((one) => orUndefined(() => ownStack(one)) ?? []);
  return stacks.join('\nCaused by: ') || undefined;
}

/**
 * A stack begins with the message, which is shortened so that it cannot displace the frames. Its lines can look like
 * frames too, and would make each message count as another place.
 */
function ownStack(error: unknown): string | undefined {
  const { stack, message } = Object(error);
  if (typeof stack !== 'string') return undefined;
  const start = typeof message === 'string' ? stack.indexOf(message) : -1;
  const frames = framesIn(start < 0 ? stack : stack.slice(start + message.length));
  return [stack.slice(0, MAX_HEADING).split('\n')[0], ...frames].join('\n');
}

export const framesIn = (stack: string): readonly string[] => stack.match(/^ +at .*/gm) ?? [];

/** Exceptions have a limit of their own, so that many of them do not suppress other warnings. */
export class ExceptionThrottle extends LogThrottle {
  protected override readonly maxKinds = 100;

  /** Admits each place that throws once a minute for each `thrower`. */
  admitsException(thrower: string, error: unknown, stack: string | undefined, now: number): boolean {
    const frames = framesIn(stack ?? '');
    const place =
      frames.length > 0 ? frames.slice(0, KIND_FRAMES) : orElse(() => Object.prototype.toString.call(error), '');
    return this.admits(`${thrower} ${place}`, now);
  }
}
