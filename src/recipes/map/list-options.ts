import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { MAP_USAGES } from './usages.ts';

/** Options of {@link SharedMap.list}. */
export interface MapListOptions {
  /** Lists only the keys that start with this. */
  readonly prefix?: string | undefined;
  /** Lists only greater keys. Pass the last key of the previous page, which need not exist any more. */
  readonly after?: string | undefined;
  /**
   * The most entries to return.
   * @default Infinity
   */
  readonly limit?: number | undefined;
}

/** The first `limit` keys from `first` on, as long as they start with `prefix`. */
export interface KeyRange {
  readonly first: string;
  readonly prefix: string;
  readonly limit: number;
}

/** Throws BAD_ARGUMENTS for invalid options. */
export function rangeOf(options: MapListOptions | undefined, path: string): KeyRange {
  const { prefix = '', after, limit = Number.POSITIVE_INFINITY } = checkOptions(MAP_USAGES.list, options, path);
  if (typeof prefix !== 'string') throw badArgument(`the prefix must be a string, not ${show(prefix)}`, path);
  if (after !== undefined && typeof after !== 'string')
    throw badArgument(`the option after must be a key or undefined, not ${show(after)}`, path);
  if (limit !== Number.POSITIVE_INFINITY && !(Number.isInteger(limit) && limit >= 0))
    throw badArgument(`the limit must be a non-negative integer, not ${show(limit)}`, path);
  // No string lies between `after` and that string with a NUL appended.
  return { first: after === undefined || after < prefix ? prefix : `${after}\0`, prefix, limit };
}
