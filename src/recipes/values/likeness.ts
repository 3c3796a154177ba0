import { gottenFrom, hasPrivateFields } from '../../base/util/instances.ts';
import { lossOfInstance } from '../../base/util/lossless-json.ts';
import { WalkGuard } from '../../base/util/walk-guard.ts';
import { type Fields, isRecord, isSameValue } from './fingerprint.ts';
import { isObject, ownField } from './json-fields.ts';

/* Compares what a function has returned with what it got, and both with the stored JSON. */

/** What stands for a value in JSON. */
export const formOf = (value: unknown): unknown =>
  isObject(value) && typeof value.toJSON === 'function' && !ArrayBuffer.isView(value) ? value.toJSON() : value;

/** Whether JSON stores a value as an object with the same fields. */
export const hasFields = (value: unknown): value is Fields =>
  isRecord(value) || (isObject(value) && !Array.isArray(value) && lossOfInstance(value) === undefined);

/** The elements or the fields that JSON stores for an object. */
export function partsOf(value: object): readonly unknown[] {
  const form = formOf(value);
  return Array.isArray(form) ? form : hasFields(form) ? Object.values(form) : [];
}

const isInstance = (value: unknown): value is Fields => isObject(value) && !Array.isArray(value) && !isRecord(value);

/**
 * Unlike in `isSameValue`, a value is like its JSON, and an instance that shows nothing is like no other. Throws a
 * RangeError for a cycle that it has to follow.
 */
export const isAlike = (one: unknown, other: unknown): boolean =>
  one === other || areAlike(one, other, new WalkGuard(), 0);

function areAlike(one: unknown, other: unknown, walk: WalkGuard, depth: number): boolean {
  walk.visit(one, depth);
  if (one === other) return true;
  if (!isObject(one) && !isObject(other)) return isSameValue(one, other);
  if (isInstance(one) && isInstance(other) && Object.getPrototypeOf(one) === Object.getPrototypeOf(other))
    return isSameValue(stateOf(one), stateOf(other));
  const [a, b] = [formOf(one), formOf(other)];
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((part, i) => areAlike(part, b[i], walk, depth + 1));
  if (!hasFields(a) || !hasFields(b)) return a === b;
  for (const name of Object.keys(a)) if (!areAlike(a[name], ownField(b, name), walk, depth + 1)) return false;
  for (const name of Object.keys(b)) if (!Object.hasOwn(a, name) && b[name] !== undefined) return false;
  return true;
}

function stateOf(instance: Fields): unknown {
  const form = formOf(instance);
  if (!isObject(form) || instance instanceof Map || instance instanceof Set || ArrayBuffer.isView(instance))
    return form;
  const isEmpty = Object.keys(instance).length === 0;
  const gotten = isEmpty || hasPrivateFields(instance) ? gottenFrom(instance) : [];
  if (form !== instance) return [{ ...instance }, form, gotten];
  return isEmpty && gotten.length === 0 && !hasFields(instance) ? Symbol('unknown') : [{ ...instance }, gotten];
}
