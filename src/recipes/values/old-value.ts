import { orUndefined } from '../../base/util/exceptions.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { losslessJson } from '../../base/util/lossless-json.ts';
import { show } from '../../base/validation/values.ts';
import { Comparison, type Copy, type Edit } from './comparison.ts';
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
  passing,
  REJECTED,
  type StoredJson,
  setField,
  shapeOf,
  valueAt,
} from './json-fields.ts';
import { formOf, hasFields, isAlike } from './likeness.ts';

/*
 * The function of an update gets a schema's output and returns its input, but mostly copies the one into the other. A
 * copy must not be converted a second time, and the fields that a newer program has stored must not be lost. So the
 * result first becomes an input with the intended meaning. Then it regains every part of the old JSON that makes no
 * difference to that meaning.
 */

/** How often a rejected or altered output is repaired before the stored JSON takes its place. */
const REPAIRS = 2;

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

  /** The input that means what the function's result does. Throws a TypeError if there is none. */
  inputFor(result: unknown): unknown {
    const base = this.#base();
    if (base === undefined) return result;
    const comparison = new Comparison(base, this.#seen, result);
    const elements = comparison.copies.filter(({ path }) => path.some((step) => typeof step === 'number'));
    const matched = this.#withSources(comparison);
    const output = elements.length === 0 ? REJECTED : outputWith(this.#check, matched);
    const lost = output === REJECTED ? [] : lostIn(output, elements);
    if (lost.length === 0) return JSON.parse(matched);
    // A schema that reorders a list has stored other elements than those that were seen in their places.
    const unmatched = orUndefined(() => this.#withSources(new Comparison(base, this.#seen, result, false)));
    if (unmatched !== undefined && lostIn(outputWith(this.#check, unmatched), elements).length === 0)
      return JSON.parse(unmatched);
    const converted = lost.find(({ isConverted }) => isConverted);
    if (converted === undefined) return JSON.parse(matched);
    throw new TypeError(
      `its schema both converts and rearranges a list, so the copy of ${nameOf(converted)} would change: return the elements as the schema's input`,
    );
  }

  /** Gives the copies in `result` their stored form in what was `written` for it, and can add the unseen fields. */
  restore(result: unknown, written: StoredJson, keepsUnseen: boolean): string {
    const { copies, unseen } = new Comparison(this.#stored, this.#seen, result);
    const root: unknown = JSON.parse(written.data);
    const current = ({ path }: Field): unknown => path.reduce(ownField, root);
    const fields = [
      ...copies.filter((copy) => copy.isConverted && !isSameValue(current(copy), copy.value)),
      ...unseen.filter((field) => keepsUnseen && !field.isGuessed && current(field) === undefined),
    ];
    const restored = passing(fields, (some) => makeNoDifference(this.#check, written, some));
    const data = dataWith(written.data, restored);
    // A stored form can lack defaults.
    return restored.some((field) => 'seen' in field) ? withDefaults(this.#check, data, written.value).data : data;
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
    if (edits.length > 0 && !copies.some(({ isConverted }) => isConverted)) return data;
    if (edits.length > 0) this.#checkEdits(data, sources, edits);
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
function lostIn(output: unknown, copies: readonly Copy[]): Copy[] {
  const found = new Map<string, Set<unknown>>();
  const printsAt = (path: Path): Set<unknown> =>
    getOrAdd(found, shapeOf(path), () => new Set(valuesAt(output, path).map(fingerprint)));
  return copies.filter(
    ({ path, seen }) => !isAlike(valueAt(output, path), seen) && !printsAt(path).has(fingerprint(seen)),
  );
}

/** The values at a path, in all elements of the lists on the way. */
const valuesAt = (root: unknown, path: Path): unknown[] =>
  path.reduce<unknown[]>(
    (parts, step) =>
      parts.filter(isObject).flatMap((part) => (typeof step === 'number' ? Object.values(part) : [part[step]])),
    [root],
  );
