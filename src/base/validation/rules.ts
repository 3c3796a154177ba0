import { ZabError } from '../model/errors.ts';
import { suggestion } from '../util/closest.ts';

/*
 * Validates an options object against a table of rules. An error names the type of an invalid value but never the
 * value, which might be a misplaced secret. Negative, fractional and non-finite numbers are the exception.
 */

/** Reports an option that is unknown or has no effect. */
export type Warn = (message: string) => void;

/** Checks the value of the option `name`, and returns the value to use. Throws BAD_OPTIONS. */
export type OptionRule = (value: unknown, name: string, warn: Warn) => unknown;

/** A rule for every option of `Options`: the compiler rejects a table that lacks one. */
export type OptionRules<Options> = Readonly<Record<keyof Options, OptionRule>>;

/** A checked copy of `options`, without those that are unknown or undefined. */
export function checkedCopy<Options extends object>(
  options: Options,
  rules: OptionRules<Options>,
  warn: Warn,
  required: readonly (keyof Options)[] = [],
): Options {
  return fields(rules, { required })(options, '', warn) as Options;
}

interface FieldsSettings<Options> {
  readonly required?: readonly (keyof Options)[];
  /** Keeps unknown fields in the copy, for another library that might support them. */
  readonly keepsUnknown?: boolean;
}

/** An object of options. */
export function fields<Options>(
  rules: OptionRules<Options>,
  { required = [], keepsUnknown = false }: FieldsSettings<Options> = {},
): OptionRule {
  const known = Object.keys(rules) as (keyof Options & string)[];
  return (value, name, warn) => {
    const given = record(value, name || '(all)', warn) as Readonly<Record<string, unknown>>;
    const prefix = name === '' ? '' : `${name}.`;
    const copy: [string, unknown][] = [];
    for (const key of Object.keys(given)) {
      if (Object.hasOwn(rules, key) || given[key] === undefined) continue;
      const shown = /^[\w$.-]+$/.test(key) ? key : JSON.stringify(key);
      const meant = suggestion(key, known);
      const match = meant === undefined ? '' : `; the closest match is ${prefix}${meant}`;
      warn(`option ${prefix}${shown} is unknown${match}`);
      if (keepsUnknown) copy.push([key, given[key]]);
    }
    for (const key of known) {
      const field = given[key];
      if (field !== undefined || required.includes(key)) copy.push([key, rules[key](field, prefix + key, warn)]);
    }
    return Object.fromEntries(copy);
  };
}

/** A value for which `accepts` returns true. `expected` completes the phrase "must be". */
export function typed(expected: string, accepts: (value: unknown) => boolean): OptionRule {
  return (value, name) => {
    if (accepts(value)) return value;
    throw new ZabError('BAD_OPTIONS', `option ${name}: must be ${expected}, not ${typeName(value)}`);
  };
}

export function typeName(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (typeof value === 'number' && (value < 0 || !Number.isInteger(value))) return String(value);
  if (value === '') return 'an empty string';
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (Array.isArray(value)) return 'a list';
  return isRecord(value) ? 'an object' : `an instance of ${value.constructor?.name}`;
}

/** A list, a Map, bytes or a promise in its place would be read as an object without options. */
const isRecord = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !(Symbol.iterator in value) && !(value instanceof Promise);

/** Accepts any value. The step that fills in the option's default checks its type together with its range. */
export const checkedWithRange: OptionRule = (value) => value;

export const boolean: OptionRule = typed('true or false', (value) => typeof value === 'boolean');
export const number: OptionRule = typed('a number', (value) => typeof value === 'number');
export const string: OptionRule = typed('a string', (value) => typeof value === 'string');
export const callback: OptionRule = typed('a function', (value) => typeof value === 'function');
/** An object whose keys the application chooses. */
export const record: OptionRule = typed('an object', isRecord);

/** An implementation of a seam. */
export function withMethods(...methods: readonly string[]): OptionRule {
  return (value, name) => {
    const problem = methodsProblem(value, methods);
    if (problem === undefined) return value;
    throw new ZabError('BAD_OPTIONS', `option ${name}: ${problem}`);
  };
}

const hasMethod = (value: unknown, method: string): boolean =>
  typeof (value as Record<string, unknown> | null | undefined)?.[method] === 'function';

export const isThenable = (value: unknown): value is PromiseLike<unknown> => hasMethod(value, 'then');

export const missingMethods = (value: unknown, methods: readonly string[]): string[] =>
  methods.filter((method) => !hasMethod(value, method));

/** Says why `value` is not an object with these methods. Undefined if it is one. */
export function methodsProblem(value: unknown, methods: readonly string[]): string | undefined {
  const missing = missingMethods(value, methods);
  if (missing.length === 0) return undefined;
  const rule = `must be an object with ${methods.join(', ')}`;
  if (typeof value === 'function') return `${rule}, not a function: if it creates one, pass its result`;
  if (isThenable(value)) return `${rule}, not a promise: await it first`;
  if (hasMethod(value, 'transport')) return `${rule}, not a network: pass network.transport() as the option transport`;
  return isRecord(value) ? `${rule}, but it lacks ${missing.join(', ')}` : `${rule}, not ${typeName(value)}`;
}

const list: OptionRule = typed('a list', Array.isArray);

export function listOf(rule: OptionRule): OptionRule {
  return (value, name, warn) =>
    Array.from(list(value, name, warn) as unknown[], (item, i) => rule(item, `${name}[${i}]`, warn));
}

/** Null counts as absent. */
export function orNull(rule: OptionRule): OptionRule {
  return (value, name, warn) => (value === null ? undefined : rule(value, name, warn));
}

/** A value, or a function whose results are validated. As long as it returns the same object, so does the wrapper. */
export function renewable(rule: OptionRule): OptionRule {
  return (source, name, warn) => {
    if (typeof source !== 'function') return rule(source, name, warn);
    let last: { readonly given: unknown; readonly checked: unknown } | null = null;
    return (): unknown => {
      const given: unknown = source();
      if (last === null || last.given !== given) last = { given, checked: rule(given, name, warn) };
      return last.checked;
    };
  };
}

/** Warns about each of the named options that is set although it has no effect because of `reason`. */
export function warnIneffective<Options>(
  options: Options,
  names: readonly (keyof Options & string)[],
  reason: string,
  warn: Warn,
): void {
  for (const name of names) if (options[name]) warn(`option ${name} has no effect ${reason}`);
}
