import { hashOf } from '../util/fnv-hash.ts';

/* The names that a map derives from a key (docs/internals/recipes.md#the-znodes-of-a-map). All clients agree on them. */

/** In UTF-16 code units. */
export const MAX_KEY_LENGTH = 1024;
const EMPTY_KEY = '%';

/** A leading dot, and all that ZooKeeper forbids in a path. The escape character and the separator are escaped too. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are forbidden in paths
const ESCAPED = /^\.|[\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\u{10ffff}]/gu;

/** Keys that are their own name. Most are, and this is the quickest way to tell. */
const PLAIN = /^[\w:@-][\w.:@-]*$/;

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0)!;
  if (code >= 0xd800 && code <= 0xdfff) return `%u${code.toString(16).toUpperCase()}`;
  return character === '.' ? '%2E' : encodeURIComponent(character);
}

/** The name of a key's znode. */
export function nameOf(key: string): string {
  if (PLAIN.test(key)) return key;
  // URLs have many of these two, and a replacement without a function is several times as fast.
  return key.replaceAll('%', '%25').replaceAll('/', '%2F').replace(ESCAPED, escapeCharacter) || EMPTY_KEY;
}

/** The key whose znode has this name. Undefined unless the name is the canonical one, so no two names share a key. */
export function keyOf(name: string): string | undefined {
  if (name.length <= MAX_KEY_LENGTH && PLAIN.test(name)) return name;
  if (name === EMPTY_KEY) return '';
  try {
    const key = decodeURIComponent(
      name.replace(/%u(D[89A-F][\dA-F]{2})/g, (_, unit: string) => String.fromCharCode(Number.parseInt(unit, 16))),
    );
    return key.length <= MAX_KEY_LENGTH && nameOf(key) === name ? key : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Like {@link keyOf}, for the rest of a znode's path from `at`. A path has no forbidden character, so a name without an
 * escape is its own key, and every instance saves a regular expression for each write.
 */
export function keyAt(path: string, at: number): string | undefined {
  const length = path.length - at;
  if (length <= 0 || path[at] === '.' || path.includes('/', at)) return undefined;
  if (path.includes('%', at)) return keyOf(path.slice(at));
  return length <= MAX_KEY_LENGTH ? path.slice(at) : undefined;
}

/** What the name of a key's wait queue adds to that of the whole map's. */
export const turnOf = (key: string): string => `-${hashOf(key).toString(16)}`;
