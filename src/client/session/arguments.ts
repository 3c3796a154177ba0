import type Long from 'long';
import type { WatchKind } from '../../api/watches.ts';
import { Err } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import { type LongInput, longOf } from '../../base/model/zxid.ts';
import { unsliced } from '../../base/util/bytes.ts';
import { show } from '../../base/validation/values.ts';
import { depthProblem, pathProblem } from '../../tree/paths.ts';

/*
 * Argument validation for the public calls. It throws BAD_ARGUMENTS, before anything is sent, for values that cannot be
 * encoded and for invalid paths. The options of a call are checked in call-options.ts.
 */

export function badArgument(what: string, path?: string): ZabError {
  const about = path === undefined ? '' : ` ${path}`;
  return new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS (${Err.badArguments})${about}: ${what}`, 'not-done', path);
}

/** The error for a request above the size limit, which is its field `maxRequestBytes`. */
export function tooLarge(bytes: number | string, maxRequestBytes: number, path?: string): ZabError {
  const what = `a request of ${bytes} bytes exceeds the limit of ${maxRequestBytes} (maxRequestBytes)`;
  return Object.assign(badArgument(what, path), { maxRequestBytes });
}

export const isTooLarge = (error: unknown): boolean => error instanceof ZabError && 'maxRequestBytes' in error;

/** The error for an invalid path, or null for a valid one. In reads and watches, the empty path means the root. */
export function pathError(path: string): ZabError | null {
  const problem = checkedString(path) === '' ? null : pathProblem(path);
  return problem === null ? null : badArgument(`invalid path: ${problem}`, path);
}

/** Validates the path of a read or a watch, and returns a copy that is safe to retain. */
export function checkedPath(path: string): string {
  const error = pathError(path);
  if (error !== null) throw error;
  return unsliced(path);
}

/** Checks the path of a znode to write, and returns it. Only a new znode has a `suffix`, which the server appends. */
export function checkedTarget(path: string, suffix?: '' | '0'): string {
  const whole = checkedString(path) + (suffix ?? '');
  const problem = pathProblem(whole) ?? (suffix === undefined ? null : depthProblem(whole));
  if (problem !== null) throw badArgument(`invalid path: ${problem}`, path);
  return path;
}

/** Checks a prefix of paths, and returns it; blank or "/" means all paths. */
export function checkedPrefix(prefix: string): string {
  const problem = checkedString(prefix).trim() === '' ? null : pathProblem(`${prefix}x`);
  if (problem !== null) throw badArgument(`invalid path prefix: ${problem}`, prefix);
  return prefix;
}

/** Checks only that a path is a string, and returns it. */
export function checkedString(path: string): string {
  if (typeof path !== 'string') throw badArgument(`the path must be a string, not ${show(path)}`);
  return path;
}

/** The Long for a zxid or an id. */
export function checkedLong(what: string, value: LongInput): Long {
  const long = longOf(value);
  if (long === undefined)
    throw badArgument(`${what} must be a Long, a bigint, a decimal or 0x-prefixed string, or the JSON form of a Long`);
  return long;
}

/** Validates a requested session timeout in ms, and returns it. */
export function checkedTimeout(timeout: number, max = Number.POSITIVE_INFINITY): number {
  if (Number.isInteger(timeout) && timeout >= 0 && timeout <= max) return timeout;
  throw badArgument(`the session timeout must be an integer number of ms, not ${show(timeout)}`);
}

/** Checks a list of operations, and returns it. */
export function checkedList<T extends object>(call: 'multi' | 'multiRead', operations: readonly T[]): readonly T[] {
  if (!Array.isArray(operations))
    throw badArgument(`${call}(operations, { signal }) takes a list of operations, not ${show(operations)}`);
  for (const operation of operations) {
    if (typeof operation !== 'object' || operation === null)
      throw badArgument(`an operation must be an object, not ${show(operation)}`);
  }
  return operations;
}

const WATCH_KINDS: readonly WatchKind[] = ['children', 'data', 'any'];

export function checkedKind(kind: WatchKind, path: string): WatchKind {
  if (!WATCH_KINDS.includes(kind))
    throw badArgument(`the watch kind must be one of ${WATCH_KINDS.join(', ')}, not ${show(kind)}`, path);
  return kind;
}
