import { orUndefined } from '../../base/util/exceptions.ts';

/**
 * A text for comparing decoded values, which can contain what JSON lacks. It distinguishes an object of a class from
 * its JSON, and ignores the order of fields. Undefined for a value that has none, such as one with a cycle.
 */
export const fingerprint = (value: unknown): string | undefined => orUndefined(() => JSON.stringify(value, tagged));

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
