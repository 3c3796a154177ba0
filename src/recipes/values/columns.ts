import { fingerprint } from './fingerprint.ts';
import { type Field, isObject, ownField, type Path, shapeOf, valueAt } from './json-fields.ts';
import { formOf, hasFields, isAlike } from './likeness.ts';

/*
 * An element of a list can move, so its place does not show whether it is a copy. A value that equals an old output can
 * also be an input: if a schema multiplies by 100, the inputs 1 and 100 have the outputs 100 and 10,000. So the same field
 * of all elements, a column, is judged together: does it have more of the old outputs, or more of the old inputs?
 */

/** A simple value in a list of the result that equals a converted output. `stored` is the input of that output. */
export interface Lookalike extends Field {
  readonly stored: unknown;
  readonly verdict: Verdict;
}

/** What a lookalike is. It is `open` if the evidence is missing or conflicts. */
type Verdict = 'copy' | 'input' | 'open';

/** A simple value in a list, with the array or object that holds it. */
interface Cell extends Field {
  readonly holder: unknown;
}

/** The cells that a value has inside lists, by shape. */
function columnsOf(value: unknown, path: Path = [], holder?: unknown, found = new Map<string, Cell[]>()): typeof found {
  const form = formOf(value);
  if (Array.isArray(form)) for (const [i, element] of form.entries()) columnsOf(element, [...path, i], form, found);
  else if (hasFields(form)) for (const name of Object.keys(form)) columnsOf(form[name], [...path, name], form, found);
  else if (!isObject(form) && form !== undefined && path.some((step) => typeof step === 'number'))
    found.getOrInsertComputed(shapeOf(path), () => []).push({ path, value: form, holder });
  return found;
}

/** How many of the `cells` have a partner of their own among the `others`. */
function common(cells: readonly Cell[], others: readonly Cell[]): number {
  const partners = Map.groupBy(others, ({ value }) => value);
  return cells.filter(({ value }) => partners.get(value)?.pop()).length;
}

const printsOf = (cells: readonly Cell[]): Set<unknown> =>
  new Set(cells.map(({ holder }) => (Array.isArray(holder) ? undefined : fingerprint(holder))));

/** The name of a column, without its list. */
const nameOf = (cells: readonly Cell[]): unknown =>
  typeof cells[0].path.at(-1) === 'number' ? 0 : cells[0].path.at(-1);

/** A column of the result, with the same column of the stored JSON and of its output. */
class Column {
  /** Positive if it has more of the old outputs, and negative if it has more of the old inputs. */
  readonly lead: number;
  readonly #inputs: Set<unknown>;
  readonly #outputs: Set<unknown>;
  readonly #isUnchanged: boolean;
  #wholeCopies: Set<unknown> | undefined;

  constructor(
    readonly cells: readonly Cell[],
    readonly inputs: readonly Cell[],
    readonly outputs: readonly Cell[],
  ) {
    const equals = (old: readonly Cell[]): boolean =>
      old.length === cells.length && old.every(({ value }, i) => cells[i].value === value);
    this.lead = common(cells, outputs) - common(cells, inputs);
    this.#isUnchanged = equals(outputs) && !equals(inputs);
    [this.#inputs, this.#outputs] = [inputs, outputs].map((old) => new Set(old.map(({ value }) => value)));
  }

  /** Undefined if only another list had this output. */
  verdictOn(cell: Cell, isInPlace: boolean): Verdict | undefined {
    if (!this.#outputs.has(cell.value)) return undefined;
    if (this.lead > 0 || (this.lead === 0 && (this.#isUnchanged || this.#isInWholeCopy(cell)))) return 'copy';
    return this.lead < 0 && this.#inputs.has(cell.value) && !isInPlace ? 'input' : 'open';
  }

  /** The other fields of an element, such as an id, break a tie unless they show an old input too. */
  #isInWholeCopy({ holder }: Cell): boolean {
    if (this.#wholeCopies === undefined) {
      const [inputs, outputs, returned] = [this.inputs, this.outputs, this.cells].map(printsOf);
      this.#wholeCopies = inputs.difference(outputs).isDisjointFrom(returned) ? outputs.difference(inputs) : new Set();
    }
    return !Array.isArray(holder) && this.#wholeCopies.has(fingerprint(holder));
  }
}

/** For each name of a converted column, the input of each output. An element can move to another list. */
function sourcesOf(stored: unknown, outputs: Iterable<Cell[]>): Map<unknown, Map<unknown, unknown>> {
  const sources = new Map<unknown, Map<unknown, unknown>>();
  for (const cells of outputs) {
    const pairs = cells.map(({ path, value }) => [value, path.reduce(ownField, stored) ?? value]);
    if (pairs.every(([output, input]) => output === input)) continue;
    const known = sources.getOrInsertComputed(nameOf(cells), () => new Map());
    for (const [output, input] of pairs) known.set(output, input);
  }
  return sources;
}

/** The lookalikes in the `result` of a function that has `seen` what a schema has made of the `stored` JSON. */
export function lookalikesIn(stored: unknown, seen: unknown, result: unknown): Lookalike[] {
  const outputs = columnsOf(seen);
  const sources = sourcesOf(stored, outputs.values());
  if (sources.size === 0) return [];
  const inputs = columnsOf(stored);
  const columns = [...columnsOf(result)]
    .filter(([, cells]) => sources.has(nameOf(cells)))
    .map(([shape, cells]) => new Column(cells, inputs.get(shape) ?? [], outputs.get(shape) ?? []));
  const oldInputs = new Set([...sources.values()].flatMap((known) => [...known.values()]));
  const [hasCopies, hasInputs] = [1, -1].map((sign) => columns.some(({ lead }) => Math.sign(lead) === sign));
  const onMoved = ({ value }: Cell): Verdict => {
    if (!oldInputs.has(value)) return hasInputs ? 'open' : 'copy';
    return hasInputs && !hasCopies ? 'input' : 'open';
  };
  return columns.flatMap((column) => {
    const known = sources.get(nameOf(column.cells))!;
    return column.cells
      .filter(({ value }) => known.has(value))
      .map((cell) => {
        const { path, value } = cell;
        const verdict = column.verdictOn(cell, isAlike(valueAt(seen, path), value)) ?? onMoved(cell);
        return { path, value, stored: known.get(value), verdict };
      });
  });
}
