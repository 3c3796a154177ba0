type Fields = Readonly<Record<string, unknown>>;

/**
 * Whether two trees of plain objects, arrays and primitives have equal content. As in JSON, a field that is undefined
 * equals a missing one. Parts that both trees share are not visited.
 */
export function isSameData(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length && a.every((one, i) => isSameData(one, b[i]));
  return !Array.isArray(b) && hasSameFields(a as Fields, b as Fields);
}

function hasSameFields(a: Fields, b: Fields): boolean {
  for (const name in a) if (!isSameData(a[name], b[name])) return false;
  for (const name in b) if (b[name] !== undefined && !(name in a)) return false;
  return true;
}
