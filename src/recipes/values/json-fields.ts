import { orElse } from '../../base/util/exceptions.ts';
import { type Fields, isSameValue } from './fingerprint.ts';

/* A schema or a check is a black box. What it makes of a field shows only if it runs with and without that field. */

export interface Check {
  (parsed: unknown): unknown;
  /** Whether it is a schema, which reads every field that it declares. */
  readonly isSchema?: boolean;
}

/** The names of fields, and the indexes of elements. */
export type Path = readonly (string | number)[];

/** A part of a JSON value. The value `undefined` stands for its absence. */
export interface Field {
  readonly path: Path;
  readonly value: unknown;
}

/** The JSON to store, and what readers make of it. */
export interface StoredJson {
  readonly data: string;
  readonly value: unknown;
}

/** A value that no field has. */
export const PROBE = { '': [''] };

export const REJECTED = Symbol('rejected');

/** Limits how often one search runs the schema. */
const MAX_TRIALS = 64;

export const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

export const ownField = (value: unknown, name: string | number): unknown =>
  isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;

export const valueAt = (root: unknown, path: Path): unknown =>
  path.reduce((part, name) => (isObject(part) ? part[name] : undefined), root);

/** An assignment to `__proto__` would not create a field. */
export function setField(object: object, name: string | number, value: unknown): void {
  Object.defineProperty(object, name, { value, enumerable: true, writable: true, configurable: true });
}

/** Parses `data`, and sets or deletes these fields if their parents exist. */
function parsedWith(data: string, fields: readonly Field[]): unknown {
  let root: unknown = JSON.parse(data);
  for (const { path, value } of fields) {
    // A schema can modify its input.
    const copy: unknown = isObject(value) ? JSON.parse(JSON.stringify(value)) : value;
    const parent = path.slice(0, -1).reduce(ownField, root);
    if (path.length === 0) root = copy;
    else if (!isObject(parent)) continue;
    else if (value === undefined) delete parent[path.at(-1)!];
    else setField(parent, path.at(-1)!, copy);
  }
  return root;
}

export const dataWith = (data: string, fields: readonly Field[]): string =>
  fields.length === 0 ? data : JSON.stringify(parsedWith(data, fields));

/** The output for `data` with these fields, or {@link REJECTED}. */
export const outputWith = (check: Check, data: string, fields: readonly Field[] = []): unknown =>
  orElse(() => check(parsedWith(data, fields)), REJECTED);

/** Whether the output stays the same with these fields. The second try serves a schema that reads the clock. */
export const makeNoDifference = (check: Check, { data, value }: StoredJson, fields: readonly Field[]): boolean =>
  isSameValue(outputWith(check, data, fields), value) ||
  isSameValue(outputWith(check, data, fields), outputWith(check, data));

/** Equal for the same field of all elements of a list. */
export const shapeOf = (path: Path): string =>
  JSON.stringify(path.map((step) => (typeof step === 'number' ? 0 : step)));

/** The fields that pass a test together. It tries all of them, and then halves, but never divides those of one shape. */
export function passing<Part extends Field>(fields: readonly Part[], passes: (some: Part[]) => boolean): Part[] {
  if (fields.length === 0 || passes([...fields])) return [...fields];
  const failed = [[...Map.groupBy(fields, ({ path }) => shapeOf(path)).values()]];
  let passed: Part[] = [];
  for (let trials = 0; failed.length > 0 && trials < MAX_TRIALS;) {
    const groups = failed.shift()!;
    if (groups.length === 1) continue;
    for (const half of [groups.slice(0, groups.length >> 1), groups.slice(groups.length >> 1)]) {
      const some = [...passed, ...half.flat()];
      trials++;
      if (passes(some)) passed = some;
      else failed.push(half);
    }
  }
  return passed;
}
