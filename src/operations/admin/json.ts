import Long from 'long';

/** JSON with 64-bit integers. */
export type Json = string | number | boolean | null | Long | readonly Json[] | { readonly [name: string]: Json };

/**
 * Formats JSON as ZooKeeper's admin server does, because health checks search the text: one entry per line, ` : ` after
 * a name, and arrays on one line.
 */
export function jsonText(value: Json, margin = ''): string {
  if (Long.isLong(value)) return value.toSigned().toString();
  if (Array.isArray(value))
    return value.length === 0 ? '[ ]' : `[ ${value.map((item) => jsonText(item, margin)).join(', ')} ]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const inner = `${margin}  `;
  const entries = Object.entries(value).map(([name, of]) => `${inner}${JSON.stringify(name)} : ${jsonText(of, inner)}`);
  return entries.length === 0 ? '{ }' : `{\n${entries.join(',\n')}\n${margin}}`;
}
