import { orElse } from '../../base/util/exceptions.ts';
import { type Fields, fingerprint, isSameValue } from './fingerprint.ts';
import { type Check, isObject, PROBE, REJECTED, type StoredJson, valueAt } from './json-fields.ts';

/*
 * A schema can generate a default, such as an id or a time, each time it runs. So the writer stores the defaults with
 * the input. It cannot store the output instead, which need not be a valid input.
 */

/** A field that the output has and the input lacks. */
interface Added {
  readonly path: readonly string[];
  readonly value: unknown;
}

/** The output for the input with these fields, or {@link REJECTED}. */
type Read = (fields: readonly Added[]) => unknown;

/** Limits how often the schema runs for one write. */
const MAX_GROUPS = 100;

/**
 * The JSON to store for the `input` that `check` has turned into `output`, and what readers make of it. Throws if each
 * reader would get another value. `root` is the parsed input, which it can modify.
 */
export function withDefaults(
  check: Check,
  input: string,
  output: unknown,
  root: unknown = JSON.parse(input),
): StoredJson {
  const unchanged = { data: input, value: output };
  const read: Read = (fields) => orElse(() => check(withFields(JSON.parse(input), fields)), REJECTED);
  const added = orElse(() => addedTo(root, output, [], []), []);
  const withAll = read(added);
  const isComplete = isSameValue(withAll, output);
  const defaults = groupsOf(added).flatMap((group) => defaultsIn(group, isComplete ? added : undefined, read));
  const value = defaults.length === added.length ? withAll : read(defaults);
  const filled = { data: defaults.length === 0 ? input : JSON.stringify(withFields(root, defaults)), value };
  const stored = new Set(defaults);
  const time = added.find((field) => !stored.has(field) && isDefaultOfNow(check, input, field));
  if (time === undefined && (value === withAll ? isComplete : isSameValue(value, output))) return filled;
  if (fingerprint(output) === undefined) return unchanged;
  if (time !== undefined)
    throw new TypeError(
      `the default of ${time.path.join('.')} is the current time as a Date, which JSON cannot store: coerce it from a string`,
    );
  // Two of three suffice, so that a schema that reads the clock is not refused at random.
  const isStable = (fields: readonly Added[]): boolean =>
    new Set([1, 2, 3].map(() => fingerprint(read(fields)))).size < 3;
  if (isStable([])) return unchanged;
  if (value !== REJECTED && isStable(defaults)) return filled;
  throw new TypeError(
    'its schema or check returns another result each time, which cannot be stored as a default: put the generated part into the value',
  );
}

/** Repeated reads cannot reveal it, because the clock has not advanced. */
function isDefaultOfNow(check: Check, input: string, { path, value }: Added): boolean {
  if (!(value instanceof Date) || Math.abs(Date.now() - value.getTime()) > 1000) return false;
  const root: unknown = JSON.parse(input);
  setAt(root, path, new Date(0));
  return orElse(() => Number(valueAt(check(root), path)) === 0, false);
}

/** Appends the added fields below `path` to `found`. */
function addedTo(input: unknown, output: unknown, path: string[], found: Added[]): Added[] {
  if (!isObject(input) || !isObject(output) || Array.isArray(input) !== Array.isArray(output)) return found;
  for (const name of Object.keys(output)) {
    const value = output[name];
    path.push(name);
    if (Object.hasOwn(input, name)) addedTo(input[name], value, path, found);
    else if (value !== undefined && name !== '__proto__') found.push({ path: [...path], value });
    path.pop();
  }
  return found;
}

/** Groups fields by depth and name, so that the same field of all elements of a list is tried at once. */
function groupsOf(fields: Iterable<Added>): Added[][] {
  const groups = new Map<string, Added[]>();
  for (const field of fields) {
    const key = `${field.path.length} ${field.path.at(-1)}`;
    groups.getOrInsertComputed(groups.has(key) || groups.size < MAX_GROUPS ? key : '', () => []).push(field);
  }
  return [...groups.values()];
}

/**
 * A default is returned as it was given. A field that a transformation computes is returned whatever was given. `known`
 * are fields, including the group, that are known to be returned when they are given together.
 */
function defaultsIn(group: readonly Added[], known: readonly Added[] | undefined, read: Read): Added[] {
  const returnedFor = (given: readonly Added[]): Added[] => {
    const output = read(given);
    return group.filter(({ path, value }) => isSameValue(valueAt(output, path), value));
  };
  const kept = known === undefined ? returnedFor(group) : group;
  const computed = new Set(returnedFor([...(known ?? []), ...group.map(({ path }) => ({ path, value: PROBE }))]));
  return kept.filter((field) => !computed.has(field));
}

/** Sets fields of `root` to what JSON makes of their values. Sets none if it cannot represent them. */
function withFields(root: unknown, fields: readonly Added[]): unknown {
  const copies: Fields[] = orElse(() => JSON.parse(JSON.stringify(fields.map(({ value }) => ({ value })))), []);
  for (const [i, { value }] of copies.entries()) if (value !== undefined) setAt(root, fields[i].path, value);
  return root;
}

function setAt(root: unknown, path: readonly string[], value: unknown): void {
  (valueAt(root, path.slice(0, -1)) as Fields)[path.at(-1)!] = value;
}
