import { orElse, orUndefined } from '../../base/util/exceptions.ts';
import { checkFinite, WalkGuard } from '../../base/util/walk-guard.ts';

/**
 * A text for comparing decoded values, which can contain what JSON lacks. It distinguishes an object of a class from
 * its JSON, and ignores the order of fields. Undefined for a value that has none, such as one with a cycle.
 */
export const fingerprint = (value: unknown): string | undefined =>
  orUndefined(() => {
    // `tagged` replaces each object with a new one, which hides a cycle from `JSON.stringify`.
    checkFinite(value, partsOf);
    return JSON.stringify(value, tagged);
  });

function partsOf(value: object): readonly unknown[] {
  const { toJSON } = value as Fields;
  const form: unknown = typeof toJSON === 'function' ? toJSON.call(value) : value;
  if (form !== value) return [form];
  if (Array.isArray(value)) return value;
  return value instanceof Map || value instanceof Set ? [...value] : Object.values(value);
}

/** `part` is the result of `toJSON`, if the original has that method. */
function tagged(this: Record<string, unknown>, key: string, part: unknown): unknown {
  const original = this[key];
  if (typeof original === 'bigint') return ['\0bigint', String(original)];
  if (typeof original !== 'object' || original === null || Array.isArray(original)) return part;
  const type = `\0${Object.getPrototypeOf(original)?.constructor?.name}`;
  if (part !== original) return [type, part];
  if (original instanceof Map || original instanceof Set) return [type, ...original];
  const fields = Object.entries(original).filter(([, value]) => value !== undefined);
  return [type, ...fields.sort(([a], [b]) => (a < b ? -1 : 1))];
}

/** Compares decoded values as their fingerprints would, but builds those only for objects of a class. */
export const isSameValue = (a: unknown, b: unknown): boolean => orElse(() => isSame(a, b, new WalkGuard(), 0), false);

export type Fields = Record<string, unknown>;

export const isRecord = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

function isSame(a: unknown, b: unknown, walk: WalkGuard, depth: number): boolean {
  walk.visit(a, depth);
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object')
    return Object.is(a, b) || (typeof a === 'function' && typeof b === 'function');
  if (Array.isArray(a) && Array.isArray(b)) {
    for (let i = 0; i < a.length; i++) if (!isSame(a[i], b[i], walk, depth + 1)) return false;
    return a.length === b.length;
  }
  if (!isRecord(a) || !isRecord(b) || 'toJSON' in a || 'toJSON' in b) {
    const print = fingerprint(a);
    return print !== undefined && print === fingerprint(b);
  }
  for (const name in a)
    if (!isSame(a[name], Object.hasOwn(b, name) ? b[name] : undefined, walk, depth + 1)) return false;
  for (const name in b) if (!Object.hasOwn(a, name) && b[name] !== undefined) return false;
  return true;
}
