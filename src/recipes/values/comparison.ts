import { getOrAdd } from '../../base/util/get-or-add.ts';
import { hasPrivateFields } from '../../base/util/instances.ts';
import { type Fields, fingerprint } from './fingerprint.ts';
import { type Field, isObject, ownField, type Path, setField } from './json-fields.ts';
import { formOf, hasFields, isAlike } from './likeness.ts';

/** A part that the function has returned as it got it. `value` is its stored form. */
export interface Copy extends Field {
  readonly seen: unknown;
  /** Whether its stored form differs from what the function got. */
  readonly isConverted: boolean;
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
  readonly #matchesElements: boolean;

  constructor(stored: unknown, seen: unknown, result: unknown, matchesElements = true) {
    this.#matchesElements = matchesElements;
    this.input = this.#merge(stored, seen, result, [], false);
  }

  #merge(stored: unknown, seen: unknown, result: unknown, path: Path, isGuessed: boolean): unknown {
    if (seen === undefined) return result;
    const isConverted = !isAlike(stored, seen);
    if (isAlike(seen, result)) {
      this.copies.push({ path, value: stored, seen, isConverted });
      return stored;
    }
    if (stored === undefined) this.edits.push({ path, value: result, seen });
    if (!isConverted) return result;
    const [before, after] = [formOf(seen), formOf(result)];
    if (hasFields(stored) && hasFields(before) && hasFields(after)) {
      // An instance might have a field that its JSON lacks.
      if (before === seen && !hasPrivateFields(before)) this.#addUnseen(stored, before, after, path, isGuessed);
      return this.#mergeFields(stored, before, after, path, isGuessed);
    }
    if (!this.#matchesElements || !Array.isArray(stored) || !Array.isArray(before) || !Array.isArray(after))
      return result;
    return this.#mergeElements(stored, before, after, path);
  }

  #mergeElements(stored: unknown[], before: unknown[], after: unknown[], path: Path): unknown[] {
    const origins = originsOf(before, after);
    return Array.from(after, (element, i) => {
      const seen = before[origins[i]];
      if (stored.length === before.length) return this.#merge(stored[origins[i]], seen, element, [...path, i], true);
      // The schema has added or removed elements, so the stored form of a copy is unknown.
      if (isAlike(seen, element)) this.copies.push({ path: [...path, i], value: element, seen, isConverted: true });
      return element;
    });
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

const keyOf = (element: unknown): unknown => (isObject(element) ? fingerprint(element) : element);

/** For each element of `after`, the index of the one in `before` that it equals or most resembles, or -1. */
function originsOf(before: readonly unknown[], after: readonly unknown[]): number[] {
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
  const owners = new Map<string, number[]>();
  for (const i of free) for (const mark of marksOf(before[i])) getOrAdd(owners, mark, () => []).push(i);
  match((element) => {
    const votes = marksOf(element).flatMap((mark) => (owners.get(mark)?.length === 1 ? owners.get(mark)! : []));
    const ranking = [...Map.groupBy(votes, (i) => i).values()].sort((a, b) => b.length - a.length);
    return ranking[0]?.[0];
  });
  const rest = [...free].reverse();
  match(() => rest.pop());
  return origins;
}

/** The simple fields of an element, such as its id. */
function marksOf(element: unknown): string[] {
  if (!hasFields(element)) return [];
  return Object.entries(element).flatMap(([name, value]) => (isObject(value) ? [] : `${name}=${String(value)}`));
}
