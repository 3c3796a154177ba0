/*
 * JSON from outside. `JSON.parse` cannot be interrupted, and its time and memory depend on the shape of a text far more
 * than on its length: a megabyte of brackets costs a hundred times as much as one long string.
 */

/** How deeply the values of recipes and procedures can nest. Recursive code, such as a schema, must still read them. */
export const MAX_JSON_DEPTH = 1000;

/** Limits on the shape of a JSON text. */
export interface JsonLimits {
  /** The levels of nested lists and objects. */
  readonly depth: number;
  /** All values, including lists and objects. */
  readonly values?: number;
  /** The lists and objects. */
  readonly containers?: number;
  /** The different keys. */
  readonly keys?: number;
}

const UNITS: Readonly<Record<keyof JsonLimits, string>> = {
  depth: 'levels of nesting',
  values: 'values',
  containers: 'lists and objects',
  keys: 'different keys',
};

/** A text that exceeds its {@link JsonLimits}. */
export class JsonLimitError extends SyntaxError {
  /** The limit, such as "more than 8 levels of nesting". */
  readonly excess: string;
  /** The index of the character that exceeds it. */
  readonly position: number;

  constructor(limits: JsonLimits, name: keyof JsonLimits, position: number) {
    const excess = `more than ${limits[name]} ${UNITS[name]}`;
    super(`the JSON has ${excess}`);
    this.excess = excess;
    this.position = position;
  }
}

/** Throws a {@link JsonLimitError} before it builds any value, or another SyntaxError if the text is not JSON. */
export function parseLimitedJson(text: string, limits: JsonLimits): unknown {
  checkShape(text, limits);
  return JSON.parse(text);
}

/** Exact for any text up to its first syntax error, which is where `JSON.parse` stops. */
function checkShape(text: string, limits: JsonLimits): void {
  const { depth: maxDepth, values: maxValues = Infinity, containers: maxContainers = Infinity, keys: maxKeys } = limits;
  const keys = new Set<string>();
  let [depth, values, containers, stringStart, stringEnd] = [0, 1, 0, 0, 0];
  let isOpened = false;
  for (let at = 0; at < text.length; at++) {
    if (text.charCodeAt(at) <= 0x20) continue;
    const letter = text[at];
    const isClosing = letter === ']' || letter === '}';
    if ((letter === ',' || (isOpened && !isClosing)) && ++values > maxValues)
      throw new JsonLimitError(limits, 'values', at);
    isOpened = letter === '[' || letter === '{';
    if (isOpened) {
      if (++depth > maxDepth) throw new JsonLimitError(limits, 'depth', at);
      if (++containers > maxContainers) throw new JsonLimitError(limits, 'containers', at);
    } else if (isClosing) depth--;
    else if (letter === '"') {
      stringStart = at;
      stringEnd = endOfString(text, at);
      at = stringEnd;
    } else if (letter === ':' && maxKeys !== undefined) {
      if (keys.add(text.slice(stringStart, stringEnd)).size > maxKeys) throw new JsonLimitError(limits, 'keys', at);
      // Forget the key, or a row of colons would look up one long string again and again.
      stringStart = stringEnd;
    }
  }
}

/** The index of the quote that ends the string at `start`, or the length of the text. */
function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}
