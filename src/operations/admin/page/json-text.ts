import { type JsonLimits, parseLimitedJson } from '../../../base/util/json.ts';

/* Changes only the whitespace of JSON. Parsing it would round 64-bit numbers, and reorder or drop keys. */

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
/** Deeper levels are not indented further, so that the output stays proportional to the input. */
const MAX_INDENT = 40;
/** Data beyond these is shown as text, because its indented form would freeze the page. */
const LIMITS: JsonLimits = { depth: 100, values: 100_000 };

/** Whether the text is JSON that the page can indent. */
export function isJson(text: string): boolean {
  try {
    parseLimitedJson(text, LIMITS);
    return true;
  } catch {
    return false;
  }
}

export const compactJson = (json: string): string => (json.match(TOKEN) ?? []).join('');

export function indentedJson(json: string): string {
  const tokens = json.match(TOKEN) ?? [];
  const opens = (token: string | undefined): boolean => token === '{' || token === '[';
  const closes = (token: string | undefined): boolean => token === '}' || token === ']';
  let depth = 0;
  const newLine = (): string => `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`;
  const pieces = tokens.map((token, i) => {
    if (opens(token)) depth++;
    if (closes(token)) depth--;
    if (closes(token) && !opens(tokens[i - 1])) return newLine() + token;
    if (token === ',' || (opens(token) && !closes(tokens[i + 1]))) return token + newLine();
    return token === ':' ? ': ' : token;
  });
  return pieces.join('');
}
