import { badArgument, checkedPath } from '../../client/session/arguments.ts';

/** The longest path of a recipe, and the longest id or name that becomes part of a path, in UTF-16 code units. */
export const MAX_NAME_LENGTH = 65_536;

/** Throws BAD_ARGUMENTS for a string that is too long to be part of a path. Other values are left to the caller. */
export function checkedLength<T>(what: string, text: T): T {
  if (typeof text !== 'string' || text.length <= MAX_NAME_LENGTH) return text;
  throw badArgument(`${what} of ${text.length} characters exceeds the limit of ${MAX_NAME_LENGTH}`);
}

/** Validates the path of a recipe, and returns a copy that is safe to retain. */
export const recipePath = (path: string): string => checkedPath(checkedLength('a path', path));

/** Throws BAD_ARGUMENTS unless a recipe's first argument is a session or a kept session. */
export function checkSession(source: { readonly on: unknown }): void {
  if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
  if ('tree' in source && 'openSession' in source)
    throw badArgument('the first argument must be a session, not a node: pass node.session');
}
