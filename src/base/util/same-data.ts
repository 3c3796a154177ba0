type Fields = Readonly<Record<string, unknown>>;

/** Deeper parts count as different, because an unknown field from a peer could be deep enough to overflow the stack. */
const MAX_DEPTH = 32;

/**
 * Whether two trees of plain objects, arrays and primitives have equal content. As in JSON, a field that is undefined
 * equals a missing one. Parts that both trees share are not visited.
 */
export function isSameData(a: unknown, b: unknown, depth = 0): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null || depth > MAX_DEPTH) return false;
  if (Array.isArray(a))
    return Array.isArray(b) && a.length === b.length && a.every((one, i) => isSameData(one, b[i], depth + 1));
  return !Array.isArray(b) && hasSameFields(a as Fields, b as Fields, depth + 1);
}

function hasSameFields(a: Fields, b: Fields, depth: number): boolean {
  for (const name in a) if (!isSameData(a[name], b[name], depth)) return false;
  for (const name in b) if (b[name] !== undefined && !(name in a)) return false;
  return true;
}
