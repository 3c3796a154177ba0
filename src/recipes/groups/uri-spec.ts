import { badArgument } from '../../session/arguments.ts';

/** A URI with fields, as Curator's `UriSpec` stores it: a text, or the name of a field. */
export interface UriPart {
  readonly value: string;
  readonly variable: boolean;
}

/** Fields that stand for braces. */
const BRACES: Readonly<Record<string, string>> = { '[': '{', ']': '}' };

/** The parts of a text such as `{scheme}://{address}:{port}/api`. Throws BAD_ARGUMENTS for braces that do not match. */
export function uriParts(spec: string): UriPart[] {
  const parts: UriPart[] = [];
  for (const piece of spec.match(/\{[^{}]*\}|[^{}]+|[{}]/g) ?? []) {
    if (piece === '{' || piece === '}') throw badArgument(`the braces of the uriSpec ${spec} do not match`);
    const variable = piece.startsWith('{');
    parts.push({ value: variable ? piece.slice(1, -1).trim() : piece, variable });
  }
  return parts;
}

/** The text that {@link uriParts} makes these of. */
export const uriSpecOf = (parts: readonly UriPart[]): string =>
  parts
    .map(({ value, variable }) =>
      variable ? `{${value}}` : value.replaceAll(/[{}]/g, (brace) => (brace === '{' ? '{[}' : '{]}')),
    )
    .join('');

/** The URI with the fields filled in. Unknown ones are left out, as Curator does. */
export const buildUri = (spec: string, fields: Readonly<Record<string, unknown>>): string =>
  uriParts(spec)
    .map(({ value, variable }) =>
      variable ? String(BRACES[value] ?? (Object.hasOwn(fields, value) ? (fields[value] ?? '') : '')) : value,
    )
    .join('');
