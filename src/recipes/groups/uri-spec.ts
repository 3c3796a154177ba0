import { badArgument } from '../../client/session/arguments.ts';

/** A part of a URI template as Curator's `UriSpec` stores it: literal text or a variable name. */
export interface UriPart {
  readonly value: string;
  readonly variable: boolean;
}

/** The variables that expand to literal braces. */
const BRACES: Readonly<Record<string, string>> = { '[': '{', ']': '}' };

/** Parses a template such as `{scheme}://{address}:{port}/api`. Throws BAD_ARGUMENTS for unbalanced braces. */
export function uriParts(spec: string): UriPart[] {
  const parts: UriPart[] = [];
  for (const piece of spec.match(/\{[^{}]*\}|[^{}]+|[{}]/g) ?? []) {
    if (piece === '{' || piece === '}') throw badArgument(`the uriSpec ${spec} has unbalanced braces`);
    const variable = piece.startsWith('{');
    parts.push({ value: variable ? piece.slice(1, -1).trim() : piece, variable });
  }
  return parts;
}

/** The inverse of {@link uriParts}. */
export const uriSpecOf = (parts: readonly UriPart[]): string =>
  parts
    .map(({ value, variable }) =>
      variable ? `{${value}}` : value.replaceAll(/[{}]/g, (brace) => (brace === '{' ? '{[}' : '{]}')),
    )
    .join('');

/** Expands a template. Unknown variables expand to nothing, as in Curator. */
export const buildUri = (spec: string, fields: Readonly<Record<string, unknown>>): string =>
  uriParts(spec)
    .map(({ value, variable }) =>
      variable ? String(BRACES[value] ?? (Object.hasOwn(fields, value) ? (fields[value] ?? '') : '')) : value,
    )
    .join('');
