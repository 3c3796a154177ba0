import { orElse, orUndefined } from '../../base/util/exceptions.ts';
import { gottenFrom, hasPrivateFields } from '../../base/util/instances.ts';
import { type Fields, isRecord, isSameValue } from './fingerprint.ts';
import {
  type Check,
  dataWith,
  type Field,
  isObject,
  makeNoDifference,
  outputWith,
  ownField,
  type Path,
  PROBE,
  passing,
  type StoredJson,
  setField,
} from './json-fields.ts';
import { formOf } from './likeness.ts';

/*
 * A field that the output lacks can have been stripped, but also renamed or converted. It counts as ignored if the output
 * is the same without it, and if either the schema does not read it, or another value makes no difference either. The
 * second test needs an output that shows all of its content.
 */

/** A part of the input that the output does not have in the same place. */
export interface Suspect {
  readonly path: Path;
  /** Whether the output has other fields of the same object. */
  readonly hasKnownSibling: boolean;
  /** Whether the output has it neither under its own name nor under another. */
  readonly isAbsent: boolean;
}

/** What one run of the schema has done with a field. */
interface Use extends Field {
  isRead: boolean;
  readonly siblings: { isRead: boolean };
}

/** What a comparison of outputs can miss. */
interface Opacity {
  /** An instance has content that its JSON might lack. */
  isPartial: boolean;
  /** Private fields or functions might hold on to the input. */
  isSealed: boolean;
}

/** Limits the work for a deeply nested value. */
const MAX_DEPTH = 32;

/** Appends the suspects at and below `path` to `found`. */
export function suspectsIn(input: unknown, output: unknown, path: (string | number)[], found: Suspect[]): Suspect[] {
  if (!isObject(input)) return found;
  if (!corresponds(input, output)) found.push({ path: [...path], hasKnownSibling: false, isAbsent: false });
  else if (Array.isArray(input))
    for (let i = 0; i < input.length; i++) {
      path.push(i);
      suspectsIn(input[i], output[i], path, found);
      path.pop();
    }
  else addSuspectFields(input, output, path, found);
  return found;
}

function addSuspectFields(input: Fields, output: Fields, path: (string | number)[], found: Suspect[]): void {
  let [hasKnownSibling, added]: [boolean?, Set<unknown>?] = [];
  for (const name of Object.keys(input)) {
    const [value, result] = [input[name], ownField(output, name)];
    if (value === result) continue;
    path.push(name);
    if (isObject(value) && corresponds(value, result)) suspectsIn(value, result, path, found);
    else if (value !== orUndefined(() => formOf(result))) {
      hasKnownSibling ??= sharesField(input, output);
      added ??= new Set(Object.keys(output).map((other) => !Object.hasOwn(input, other) && output[other]));
      const isRenamed = (typeof value === 'string' || typeof value === 'number') && added.has(value);
      found.push({ path: [...path], hasKnownSibling, isAbsent: result === undefined && !isRenamed });
    }
    path.pop();
  }
}

const sharesField = (input: Fields, output: Fields): boolean =>
  Object.keys(input).some((name) => Object.hasOwn(output, name));

function corresponds(input: Fields, output: unknown): output is Fields {
  if (Array.isArray(input)) return Array.isArray(output) && output.length === input.length;
  return isRecord(output) || (isObject(output) && !Array.isArray(output) && sharesField(input, output));
}

/** The data without those suspects, and fields inside them, that `check` ignores. */
export function withoutIgnored(check: Check, { data, value }: StoredJson, suspects: readonly Suspect[]): string {
  if (suspects.length === 0) return data;
  const root: unknown = JSON.parse(data);
  const uses = new Uses(root, suspects);
  const opacity: Opacity = { isPartial: false, isSealed: false };
  // The survey also reads the fields that the output has taken over unread.
  if (orElse(() => void survey(check(root), opacity, new Set()), true)) return data;
  if (opacity.isSealed && !check.isSchema) return data;
  const isSame = (fields: readonly Field[]): boolean => isSameValue(outputWith(check, data, fields), value);
  const unread = passing(
    uses.all.filter(({ isRead, siblings }) => !isRead && (siblings.isRead || !opacity.isPartial)),
    (some) => makeNoDifference(check, { data, value }, some),
  );
  const discarded = passing(
    opacity.isPartial ? [] : uses.absent.filter(({ isRead }) => isRead),
    (some) => isSame([...unread, ...some]) && isSame(some.map(({ path }) => ({ path, value: PROBE }))),
  );
  return dataWith(data, [...unread, ...discarded]);
}

/** Replaces the suspect fields of a parsed value with getters, which record their use. */
class Uses {
  readonly all: Use[] = [];
  readonly absent: Use[] = [];

  constructor(root: unknown, suspects: readonly Suspect[]) {
    const groups = new Map<unknown, Use['siblings']>();
    for (const { path, hasKnownSibling, isAbsent } of suspects) {
      if (typeof path.at(-1) !== 'string') {
        this.#watchInside(path.reduce(ownField, root), path);
        continue;
      }
      const parent = path.slice(0, -1).reduce(ownField, root) as Fields;
      if (!groups.has(parent)) groups.set(parent, { isRead: hasKnownSibling });
      const use = this.#watch(parent, path, groups.get(parent)!);
      if (isAbsent) this.absent.push(use);
    }
  }

  #watch(parent: Fields, path: Path, siblings: Use['siblings']): Use {
    const name = path.at(-1)!;
    const value = parent[name];
    const use: Use = { path, value: undefined, isRead: false, siblings };
    const get = (): unknown => {
      if (!use.isRead) this.#watchInside(value, path);
      use.isRead = siblings.isRead = true;
      return value;
    };
    Object.defineProperty(parent, name, {
      get,
      set(this: object, other: unknown) {
        setField(this, name, other);
      },
    });
    this.all.push(use);
    return use;
  }

  #watchInside(value: unknown, path: Path): void {
    if (!isObject(value) || path.length > MAX_DEPTH) return;
    const siblings = { isRead: false };
    if (!Array.isArray(value)) for (const name of Object.keys(value)) this.#watch(value, [...path, name], siblings);
    else for (const [i, element] of value.entries()) if (isObject(element)) this.#watchInside(element, [...path, i]);
  }
}

function survey(value: unknown, opacity: Opacity, visited: Set<object>): void {
  if (typeof value === 'function') opacity.isPartial = opacity.isSealed = true;
  if (!isObject(value) || visited.has(value) || ArrayBuffer.isView(value)) return;
  visited.add(value);
  const form = formOf(value);
  if (!isObject(form)) return;
  const isCollection = Array.isArray(value) || value instanceof Map || value instanceof Set;
  if (!isCollection && !isRecord(value)) {
    const hasHiddenKeys = Reflect.ownKeys(value).length > Object.keys(value).length;
    opacity.isSealed ||= hasPrivateFields(value) || hasHiddenKeys;
    opacity.isPartial ||= opacity.isSealed || form !== value || gottenFrom(value).length > 0;
  }
  for (const part of isCollection ? (value as Iterable<unknown>) : Object.values(value)) survey(part, opacity, visited);
}
