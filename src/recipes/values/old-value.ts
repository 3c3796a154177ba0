import { orUndefined } from '../../base/util/exceptions.ts';
import { losslessJson } from '../../base/util/lossless-json.ts';
import { checkFinite } from '../../base/util/walk-guard.ts';
import { show } from '../../base/validation/values.ts';
import { type Lookalike, lookalikesIn } from './columns.ts';
import { type CanCopy, Comparison, type Copy, type Edit } from './comparison.ts';
import { withDefaults } from './defaults.ts';
import { type Fields, fingerprint, isSameValue } from './fingerprint.ts';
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
  REJECTED,
  type StoredJson,
  setField,
  shapeOf,
  valueAt,
} from './json-fields.ts';
import { formOf, hasFields, isAlike, partsOf } from './likeness.ts';

/*
 * The function of an update gets a schema's output and returns its input, but mostly copies the one into the other. A
 * copy must not be converted a second time, and the fields that a newer program has stored must not be lost. So the
 * result first becomes an input with the intended meaning. Then it regains every part of the old JSON that makes no
 * difference to that meaning.
 */

/** How often a rejected or altered output is repaired before the stored JSON takes its place. */
const REPAIRS = 2;

const AS_INPUT = "write the whole value as the schema's input with trySet, which copies nothing";

/** The value that an update replaces. */
export class OldValue {
  readonly #check: Check;
  readonly #stored: unknown;
  /** Decoded anew, because the function can have changed its own copy. */
  readonly #seen: unknown;

  private constructor(check: Check, stored: unknown, seen: unknown) {
    this.#check = check;
    this.#stored = stored;
    this.#seen = seen;
  }

  /** Undefined if the function has seen the JSON as it is stored. Throws if `check` rejects it. */
  static of(check: Check, data: string): OldValue | undefined {
    const seen = check(JSON.parse(data));
    if (orUndefined(() => losslessJson(seen)) === data) return undefined;
    const stored: unknown = JSON.parse(data);
    return isAlike(stored, seen) ? undefined : new OldValue(check, stored, seen);
  }

  /** The input that means what the function's result does. Throws a TypeError if there is none, and a RangeError for a cycle. */
  inputFor(result: unknown): unknown {
    const base = this.#base();
    if (base === undefined) return result;
    for (const value of [result, this.#seen]) checkFinite(value, partsOf);
    const lookalikes = lookalikesIn(base, this.#seen, result);
    const inputs = new Set(
      lookalikes.flatMap(({ path, verdict }) => (verdict === 'input' ? elementOf(path).join('\0') : [])),
    );
    const data = this.#withCopies(base, result, (path) => !inputs.has(path.join('\0')));
    this.#checkLookalikes(data, lookalikes);
    return JSON.parse(data);
  }

  /**
   * Gives the copies in `result` their stored form in what was `written` for it, removes computed fields, and can add the
   * unseen fields.
   */
  restore(result: unknown, written: StoredJson, keepsUnseen: boolean, canCopy: boolean): string {
    const { copies, unseen, edits } = new Comparison(this.#stored, this.#seen, result, () => canCopy);
    const root: unknown = JSON.parse(written.data);
    const current = ({ path }: Field): unknown => path.reduce(ownField, root);
    const isSameWith = (some: readonly Field[]): boolean => makeNoDifference(this.#check, written, some);
    const probes = edits.filter((edit) => current(edit) !== undefined).map(({ path }) => ({ path, value: PROBE }));
    const fields = [
      ...copies
        .filter(({ isConverted }) => isConverted)
        // An element that resembles an old one might be new, so it gets only the stored forms that it needs.
        .flatMap((copy) => (copy.isGuessed && copy.value !== undefined ? asReturned(copy) : copy))
        .filter((field) => !isSameValue(current(field), field.value)),
      ...passing(probes, isSameWith).map(({ path }) => ({ path, value: undefined })),
      ...unseen.filter((field) => keepsUnseen && !field.isGuessed && current(field) === undefined),
    ];
    const restored = passing(fields, isSameWith);
    const data = dataWith(written.data, restored);
    // A stored form can lack defaults.
    return restored.some((field) => 'seen' in field) ? withDefaults(this.#check, data, written.value).data : data;
  }

  /** The result as JSON, in which each copy has a form that reads as what the function has returned. */
  #withCopies(base: unknown, result: unknown, canCopy: CanCopy): string {
    const comparison = new Comparison(base, this.#seen, result, canCopy);
    const [matched, output] = this.#readingBack(comparison);
    const elements = comparison.copies.filter(({ path }) => isInList(path));
    const lost = output === REJECTED ? [] : lostIn(output, elements);
    if (lost.length === 0) return matched;
    // A schema that reorders a list has stored other elements than those that were seen in their places.
    const unmatched = orUndefined(() =>
      this.#readingBack(new Comparison(base, this.#seen, result, (path) => !isInList(path))),
    );
    if (unmatched !== undefined && lostIn(unmatched[1], elements).length === 0) return unmatched[0];
    const converted = lost.find(({ isConverted }) => isConverted);
    if (converted === undefined) return matched;
    throw new TypeError(
      `its schema both converts and rearranges a list, so the copy of ${nameOf(converted)} would change: return the elements as the schema's input`,
    );
  }

  /** The input of a comparison, and its output. A stored form can mean something else in another variant of a union. */
  #readingBack(comparison: Comparison): [data: string, output: unknown] {
    const data = this.#withSources(comparison);
    const copies = comparison.copies.filter(({ isConverted, value }) => isConverted && value !== undefined);
    if (comparison.copies.length === 0) return [data, REJECTED];
    const output = outputWith(this.#check, data);
    const lost = lostIn(output, copies);
    if (lost.length === 0) return [data, output];
    const stillLost = new Set(lostIn(outputWith(this.#check, data, lost.flatMap(asReturned)), lost));
    const changed = lost.find((copy) => stillLost.has(copy) && !isObject(copy.seen) && !isInList(copy.path));
    if (changed !== undefined && output !== REJECTED)
      throw new TypeError(
        `its schema now converts ${nameOf(changed)} in another way, so its copy would change: ${AS_INPUT}`,
      );
    const revised = dataWith(data, lost.filter((copy) => !stillLost.has(copy)).flatMap(asReturned));
    return [revised, outputWith(this.#check, revised)];
  }

  /** Refuses a value that can be a copy or an input, or is a copy of no particular element, if that matters. */
  #checkLookalikes(data: string, lookalikes: readonly Lookalike[]): void {
    if (lookalikes.length === 0) return;
    const root: unknown = JSON.parse(data);
    const doubts = lookalikes.filter(
      ({ path, value, verdict }) => verdict === 'open' || (verdict === 'copy' && valueAt(root, path) === value),
    );
    // Another list can have another schema, which need not accept the stored form.
    for (const column of Map.groupBy(doubts, ({ path }) => shapeOf(path)).values()) {
      const asInput = outputWith(this.#check, data, column);
      if (asInput === REJECTED) continue;
      const asCopy = outputWith(
        this.#check,
        data,
        column.map(({ path, stored }) => ({ path, value: stored })),
      );
      const copies = column.map(({ path, value }) => ({ path, seen: value }));
      const readsBack = (output: unknown): boolean => lostIn(output, copies).length === 0;
      const isHarmless = readsBack(asInput) && isAlike(asInput, outputWith(this.#check, data));
      if (!isHarmless || (readsBack(asCopy) && !isAlike(asInput, asCopy)))
        throw new TypeError(
          `${nameOf(column[0])} equals an old output of its schema, so it can be a copy or a new input: ${AS_INPUT}`,
        );
    }
  }

  /**
   * An input that reads as the old value, and is as close to that as possible. Undefined if that value itself is one. The
   * stored JSON would be wrong for a schema that migrates it: a changed field would meet an old version or unit.
   */
  #base(): unknown {
    const outputs: unknown[] = [];
    let base = this.#seen;
    for (let repairs = 0; ; repairs++) {
      const data = orUndefined(() => losslessJson(base));
      const output = data === undefined ? REJECTED : outputWith(this.#check, data);
      if (isAlike(output, this.#seen)) return repairs === 0 ? undefined : JSON.parse(data!);
      if (output !== REJECTED) outputs.push(output);
      base = repaired(this.#stored, this.#seen, outputs);
      if (repairs === REPAIRS || isAlike(base, this.#stored)) return this.#stored;
    }
  }

  /** The input of a comparison as JSON, with the unseen fields from which the schema makes its copies. */
  #withSources({ input, copies, unseen, edits }: Comparison): string {
    const data = losslessJson(input);
    const sources = unseen.filter(({ isReplaced }) => !isReplaced);
    if (sources.length === 0) return data;
    if (edits.length === 0 && copies.some(({ value }) => value === undefined)) return dataWith(data, sources);
    this.#checkEdits(data, sources, edits);
    if (edits.length > 0 && !copies.some(({ isConverted }) => isConverted)) return data;
    const without = (some: readonly Field[]): Field[] => [...new Set<Field>(sources).difference(new Set(some))];
    const lostWithout = (some: Field[]): number => {
      const output = outputWith(this.#check, data, without(some));
      return output === REJECTED ? Number.POSITIVE_INFINITY : lostIn(output, copies).length;
    };
    const lost = lostWithout([]);
    return dataWith(data, without(passing(sources, (some) => lostWithout(some) <= lost)));
  }

  /** Refuses the change of a field that the schema makes from one of the sources, which would override it. */
  #checkEdits(data: string, sources: readonly Field[], edits: readonly Edit[]): void {
    const changes = edits.filter(({ value }) => value !== undefined);
    if (changes.length === 0) return;
    const [withSources, without] = [sources, []].map((fields) => outputWith(this.#check, data, fields));
    const isOldIn = (output: unknown, { path, seen }: Edit): boolean => isAlike(valueAt(output, path), seen);
    const overridden = changes.find((edit) => isOldIn(withSources, edit) && !isOldIn(without, edit));
    if (overridden !== undefined)
      throw new TypeError(`its schema computes ${nameOf(overridden)}: change the field of the schema's input instead`);
  }
}

const nameOf = ({ path }: Field): string => show(path.join('.'));

const isInList = (path: Path): boolean => path.some((step) => typeof step === 'number');

/** The path of the innermost element on a path. */
const elementOf = (path: Path): Path => path.slice(0, path.findLastIndex((step) => typeof step === 'number') + 1);

/** A copy as the function has returned it, if JSON can store that. */
const asReturned = ({ path, seen }: Copy): Field[] =>
  orUndefined(() => losslessJson(seen)) === undefined ? [] : [{ path, value: formOf(seen) }];

/** The `stored` JSON with those parts of `seen` that have the same type, and that no output has altered. */
function repaired(stored: unknown, seen: unknown, outputs: readonly unknown[]): unknown {
  const form = formOf(seen);
  if (hasFields(stored) && hasFields(form)) {
    const fields: Fields = {};
    for (const [name, value] of Object.entries(stored)) {
      const parts = outputs.map((output) => ownField(formOf(output), name));
      setField(fields, name, Object.hasOwn(form, name) ? repaired(value, form[name], parts) : value);
    }
    return fields;
  }
  const isSameType = typeof stored === typeof form && Array.isArray(stored) === Array.isArray(form);
  const isValid = isSameType && orUndefined(() => losslessJson(seen)) !== undefined;
  return isValid && outputs.every((output) => isAlike(output, seen)) ? seen : stored;
}

/** The copies that an output lacks. A schema can move the elements of a list. */
function lostIn<Part extends Pick<Copy, 'path' | 'seen'>>(output: unknown, copies: readonly Part[]): Part[] {
  const { moved = [], kept = [] } = Object.groupBy(copies, ({ path, seen }) =>
    isAlike(valueAt(output, path), seen) ? 'kept' : 'moved',
  );
  if (moved.length === 0) return [];
  const found = new Map<string, Map<unknown, unknown[]>>();
  const take = ({ path, seen }: Part): boolean => {
    const values = found.getOrInsertComputed(shapeOf(path), () =>
      Map.groupBy(valuesAt(output, path), (part) => fingerprint(part)),
    );
    return (values.get(fingerprint(seen))?.splice(-1).length ?? 0) > 0;
  };
  for (const copy of kept) take(copy);
  return moved.filter((copy) => !take(copy));
}

/** The values at a path, in all elements of the lists on the way. */
const valuesAt = (root: unknown, path: Path): unknown[] =>
  path.reduce<unknown[]>(
    (parts, step) =>
      parts.filter(isObject).flatMap((part) => (typeof step === 'number' ? Object.values(part) : [part[step]])),
    [root],
  );
