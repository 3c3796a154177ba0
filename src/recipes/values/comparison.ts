import { hasPrivateFields } from '../../base/util/instances.ts';
import { type Fields, fingerprint, isRecord } from './fingerprint.ts';
import { type Field, isObject, ownField, type Path, setField } from './json-fields.ts';
import { formOf, hasFields, isAlike } from './likeness.ts';

/** A part that the function has returned as it got it. `value` is its stored form. */
export interface Copy extends Field {
  readonly seen: unknown;
  /** Whether its stored form differs from what the function got. */
  readonly isConverted: boolean;
  /** Whether it is inside an element of a list that was matched only by its resemblance. */
  readonly isGuessed: boolean;
}

/** A stored field that the function did not get. The schema has ignored it, or has made other fields of it. */
export interface Unseen extends Field {
  /** Whether the function has returned a field of that name. */
  readonly isReplaced: boolean;
  /** Whether it is inside an element of a list that was matched only by its resemblance. */
  readonly isGuessed: boolean;
}

/** A field without a stored form that the function has changed or omitted. */
export interface Edit extends Field {
  readonly seen: unknown;
}

/** A part of the old value. */
interface Origin {
  readonly stored: unknown;
  readonly seen: unknown;
}

/** Whether the part of the result at a path can be a copy. Its fields can be copies even if it cannot. */
export type CanCopy = (path: Path) => boolean;

/**
 * Compares the result of an update's function with what it has `seen`, which a schema has made of the `stored` JSON. All
 * paths are those of the result.
 */
export class Comparison {
  readonly copies: Copy[] = [];
  readonly unseen: Unseen[] = [];
  readonly edits: Edit[] = [];
  /** The result, in which each copy has its stored form. */
  readonly input: unknown;
  readonly #canCopy: CanCopy;
  readonly #old: Origin;
  #elements: Map<unknown, Origin> | undefined;

  constructor(stored: unknown, seen: unknown, result: unknown, canCopy: CanCopy = () => true) {
    this.#canCopy = canCopy;
    this.#old = { stored, seen };
    this.input = this.#merge(stored, seen, result, [], false);
  }

  #merge(stored: unknown, seen: unknown, result: unknown, path: Path, isGuessed: boolean): unknown {
    if (seen === undefined) return this.#withMoved(result, path);
    const isConverted = !isAlike(stored, seen);
    if (isAlike(seen, result) && this.#canCopy(path)) {
      this.copies.push({ path, value: stored, seen, isConverted, isGuessed: isGuessed && !isElement(path) });
      return stored;
    }
    if (stored === undefined) this.edits.push({ path, value: result, seen });
    if (!isConverted) return this.#withMoved(result, path);
    const [before, after] = [formOf(seen), formOf(result)];
    if (hasFields(stored) && hasFields(before) && hasFields(after)) {
      // An instance might have a field that its JSON lacks.
      if (before === seen && !hasPrivateFields(before)) this.#addUnseen(stored, before, after, path, isGuessed);
      return this.#mergeFields(stored, before, after, path, isGuessed);
    }
    if (!Array.isArray(stored) || !Array.isArray(before) || !Array.isArray(after)) return result;
    return this.#mergeElements(stored, before, after, path);
  }

  #mergeElements(stored: unknown[], before: unknown[], after: unknown[], list: Path): unknown[] {
    const origins = originsOf(stored, before, after);
    return Array.from(after, (element, i) => {
      const [seen, path] = [before[origins[i]], [...list, i]];
      if (!this.#canCopy(path)) return element;
      if (stored.length === before.length) {
        const origin = (isAlike(seen, element) ? undefined : this.#originOf(element)) ?? {
          stored: stored[origins[i]],
          seen,
        };
        return this.#merge(origin.stored, origin.seen, element, path, true);
      }
      // The schema has added or removed elements, so the stored form of a copy is unknown.
      if (isAlike(seen, element)) this.copies.push({ path, value: element, seen, isConverted: true, isGuessed: false });
      return element;
    });
  }

  #originOf(element: unknown): Origin | undefined {
    if (!hasFields(element)) return undefined;
    const origin = (this.#elements ??= convertedElements(this.#old, new Map())).get(fingerprint(element));
    return origin !== undefined && isAlike(origin.seen, element) ? origin : undefined;
  }

  /** A new part of the result, in which the elements from other lists have their stored form. */
  #withMoved(part: unknown, path: Path): unknown {
    if (!isObject(part) || (isElement(path) && !this.#canCopy(path))) return part;
    const origin = isElement(path) ? this.#originOf(part) : undefined;
    if (origin !== undefined) return this.#merge(origin.stored, origin.seen, part, path, true);
    if (Array.isArray(part)) return Array.from(part, (element, i) => this.#withMoved(element, [...path, i]));
    if (!isRecord(part) || 'toJSON' in part) return part;
    return Object.fromEntries(Object.keys(part).map((name) => [name, this.#withMoved(part[name], [...path, name])]));
  }

  #addUnseen(stored: Fields, before: Fields, after: Fields, path: Path, isGuessed: boolean): void {
    for (const [name, value] of Object.entries(stored))
      if (!Object.hasOwn(before, name))
        this.unseen.push({ path: [...path, name], value, isReplaced: Object.hasOwn(after, name), isGuessed });
  }

  #mergeFields(stored: Fields, before: Fields, after: Fields, path: Path, isGuessed: boolean): Fields {
    const merged: Fields = {};
    for (const name of new Set([...Object.keys(after), ...Object.keys(before)])) {
      const [old, seen, result] = [stored, before, after].map((fields) => ownField(fields, name));
      setField(merged, name, this.#merge(old, seen, result, [...path, name], isGuessed));
    }
    return merged;
  }
}

/** Adds the converted objects in all lists to `found`, by fingerprint. */
function convertedElements({ stored, seen }: Origin, found: Map<unknown, Origin>): Map<unknown, Origin> {
  if (!isObject(stored) || !isObject(seen) || (Array.isArray(stored) && stored.length !== seen.length)) return found;
  for (const name of Object.keys(stored)) {
    const part = { stored: stored[name], seen: seen[name] };
    if (!isObject(part.stored) || isAlike(part.stored, part.seen)) continue;
    if (Array.isArray(stored) && hasFields(part.seen)) found.set(fingerprint(part.seen), part);
    convertedElements(part, found);
  }
  return found;
}

const isElement = (path: Path): boolean => typeof path.at(-1) === 'number';

const keyOf = (element: unknown): unknown => (isObject(element) ? fingerprint(element) : element);

/** For each element of `after`, the index of the one in `before` that it equals or most resembles, or -1. */
function originsOf(stored: readonly unknown[], before: readonly unknown[], after: readonly unknown[]): number[] {
  const origins = Array.from(after, (element, i) => (i < before.length && isAlike(before[i], element) ? i : -1));
  const free = new Set([...before.keys()].filter((i) => origins[i] !== i));
  const match = (find: (element: unknown) => number | undefined): void => {
    for (let i = 0; i < after.length && free.size > 0; i++) {
      const origin = origins[i] === -1 ? find(after[i]) : undefined;
      if (origin !== undefined && free.delete(origin)) origins[i] = origin;
    }
  };
  const equals = Map.groupBy([...free].reverse(), (i) => keyOf(before[i]));
  match((element) => equals.get(keyOf(element))?.pop());
  const matchBy = (traitsAt: (i: number) => string[]): void => {
    const owners = new Map<string, number[]>();
    for (const i of free) for (const trait of traitsAt(i)) owners.getOrInsertComputed(trait, () => []).push(i);
    match((element) => {
      const votes = traitsOf(element).flatMap((trait) => (owners.get(trait)?.length === 1 ? owners.get(trait)! : []));
      const ranking = [...Map.groupBy(votes, (i) => i).values()].sort((a, b) => b.length - a.length);
      return ranking[0]?.[0];
    });
  };
  // A new element often shares a flag with an old one, but rarely a converted field.
  matchBy((i) => [...new Set(traitsOf(before[i])).difference(new Set(traitsOf(stored[i])))]);
  matchBy((i) => traitsOf(before[i]));
  const rest = [...free].reverse();
  match(() => rest.pop());
  return origins;
}

/** The simple fields of an element, such as its id. */
function traitsOf(element: unknown): string[] {
  if (!hasFields(element)) return [];
  return Object.entries(element).flatMap(([name, value]) => (isObject(value) ? [] : `${name}=${String(value)}`));
}
