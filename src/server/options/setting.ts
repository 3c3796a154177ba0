import { MAX_INT } from '../../base/util/integer.ts';
import { badOption, flag, integerOption } from '../../base/validation/values.ts';

/** An option whose value is a number, a flag or one of a few words. */
export interface Setting<Value> {
  /** Undefined if it depends on other options. */
  readonly default: Value | undefined;
  /** The bounds of an integer. */
  readonly range?: { readonly min: number; readonly max: number };
  /** The setting's key in `zoo.cfg`. */
  readonly key?: string;
  /** Returns a valid value. Throws BAD_OPTIONS for any other. */
  check(name: string, value: unknown): Value;
}

export type Settings = Readonly<Record<string, Setting<unknown>>>;

export type ValuesOf<Table extends Settings> = { readonly [Name in keyof Table]: ReturnType<Table[Name]['check']> };

interface Basics<Value> {
  readonly default?: Value;
  readonly key?: string;
}

interface IntegerSpec extends Basics<number> {
  readonly min: number;
  readonly max?: number;
  readonly allowsInfinity?: boolean;
}

export const integer = ({ min, max = MAX_INT, allowsInfinity, ...basics }: IntegerSpec): Setting<number> => ({
  default: undefined,
  ...basics,
  range: { min, max },
  check: (name, value) => (allowsInfinity && value === Infinity ? value : integerOption(name, value, min, max)),
});

export const toggle = (basics: Basics<boolean>): Setting<boolean> => ({ default: undefined, ...basics, check: flag });

/** The first word is the default. */
export const oneOf = <const Word extends string | boolean>(words: readonly Word[], key?: string): Setting<Word> => ({
  default: words[0],
  key,
  check(name, value) {
    if (words.includes(value as Word)) return value as Word;
    const shown = words.map((word) => (typeof word === 'string' ? `'${word}'` : word));
    throw badOption(name, `must be ${shown.join(' or ')}`, value);
  },
});

/** Computes defaults from the values of the settings that come earlier in the table. */
export type Derived<Values> = { readonly [Name in keyof Values]?: (earlier: Values) => Values[Name] };

/** The validated value or the default of every setting of a table. Null counts as absent. */
export function valuesOf<Table extends Settings>(
  table: Table,
  options: Partial<Record<keyof Table, unknown>>,
  derived: Derived<ValuesOf<Table>> = {},
): ValuesOf<Table> {
  const values: Record<string, unknown> = {};
  for (const [name, setting] of Object.entries(table))
    values[name] = setting.check(name, options[name] ?? setting.default ?? derived[name]?.(values as ValuesOf<Table>));
  return values as ValuesOf<Table>;
}
