import { orElse } from '../../base/util/exceptions.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { fingerprint } from './fingerprint.ts';

/*
 * A schema can generate a default, such as an id or a time, each time it runs. So the writer stores the defaults with
 * the input. It cannot store the output instead, which need not be a valid input.
 */

type Check = (value: unknown) => unknown;
type Fields = Record<string, unknown>;

/** A field that the output has and the input lacks. */
interface Added {
  readonly path: readonly string[];
  readonly value: unknown;
}

/** Limits how often the schema runs for one write. */
const MAX_GROUPS = 100;

/** A value that no default has. */
const PROBE = { '': [''] };

const REJECTED = Symbol('rejected');

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;

const valueAt = (root: unknown, path: readonly string[]): unknown =>
  path.reduce((part, name) => (isObject(part) ? part[name] : undefined), root);

/**
 * The JSON to store for the `input` that `check` has turned into `output`, and what readers make of it. Throws if each
 * reader would get another value.
 */
export function withDefaults(check: Check, input: string, output: unknown): { data: string; value: unknown } {
  const unchanged = { data: input, value: output };
  const isEcho = orElse(() => JSON.stringify(output) === input, false);
  const expected = isEcho ? undefined : fingerprint(output);
  if (expected === undefined) return unchanged;
  const read = (data: string): unknown => orElse(() => check(JSON.parse(data)), REJECTED);
  const added = [...addedTo(JSON.parse(input), output, [])];
  const defaults = groupsOf(added).flatMap((group) => defaultsIn(group, input, read));
  const time = added.find((field) => !defaults.includes(field) && isDefaultOfNow(check, input, field));
  if (time !== undefined)
    throw new TypeError(
      `the default of ${time.path.join('.')} is the current time as a Date, which JSON cannot store: coerce it from a string`,
    );
  const filled = withFields(input, defaults);
  const value = read(filled);
  if (fingerprint(value) === expected) return { data: filled, value };
  // Two of three suffice, so that a schema that reads the clock is not refused at random.
  const isStable = (data: string): boolean => new Set([1, 2, 3].map(() => fingerprint(read(data)))).size < 3;
  if (isStable(input)) return unchanged;
  if (value !== REJECTED && isStable(filled)) return { data: filled, value };
  throw new TypeError(
    'its schema or check returns another result each time, which cannot be stored as a default: put the generated part into the value',
  );
}

/** Repeated reads cannot reveal it, because the clock has not advanced. */
function isDefaultOfNow(check: Check, input: string, { path, value }: Added): boolean {
  if (!(value instanceof Date) || Math.abs(Date.now() - value.getTime()) > 1000) return false;
  const root: unknown = JSON.parse(input);
  (valueAt(root, path.slice(0, -1)) as Fields)[path.at(-1)!] = new Date(0);
  return orElse(() => Number(valueAt(check(root), path)) === 0, false);
}

function* addedTo(input: unknown, output: unknown, parent: readonly string[]): Iterable<Added> {
  if (!isObject(input) || !isObject(output) || Array.isArray(input) !== Array.isArray(output)) return;
  for (const [name, value] of Object.entries(output)) {
    if (Object.hasOwn(input, name)) yield* addedTo(input[name], value, [...parent, name]);
    else if (value !== undefined && name !== '__proto__') yield { path: [...parent, name], value };
  }
}

/** Groups fields by depth and name, so that the same field of all elements of a list is tried at once. */
function groupsOf(fields: Iterable<Added>): Added[][] {
  const groups = new Map<string, Added[]>();
  for (const field of fields) {
    const key = `${field.path.length} ${field.path.at(-1)}`;
    getOrAdd(groups, groups.has(key) || groups.size < MAX_GROUPS ? key : '', () => []).push(field);
  }
  return [...groups.values()];
}

/** A default is returned as it was given. A field that a transformation computes is returned whatever was given. */
function defaultsIn(group: readonly Added[], input: string, read: (data: string) => unknown): Added[] {
  const returnedFor = (given: readonly Added[]): Set<Added> => {
    const output = read(withFields(input, given));
    return new Set(group.filter(({ path, value }) => fingerprint(valueAt(output, path)) === fingerprint(value)));
  };
  const kept = returnedFor(group);
  const computed = returnedFor(group.map(({ path }) => ({ path, value: PROBE })));
  return [...kept].filter((field) => !computed.has(field));
}

/** Returns `input` if JSON cannot represent the fields. */
function withFields(input: string, fields: readonly Added[]): string {
  if (fields.length === 0) return input;
  const root: unknown = JSON.parse(input);
  for (const { path, value } of fields) (valueAt(root, path.slice(0, -1)) as Fields)[path.at(-1)!] = value;
  return orElse(() => JSON.stringify(root), input);
}
