import { ZabError } from '../model/errors.ts';
import { suggestion } from '../util/closest.ts';
import { optionError } from './values.ts';

/*
 * Validates an options object against a table of rules. An error names the type of an invalid value but never the
 * value, which might be a misplaced secret. Negative, fractional and non-finite numbers are the exception.
 */

/** Checks the value of the option `name`, and returns the value to use. Throws BAD_OPTIONS. */
export type OptionRule = (value: unknown, name: string) => unknown;

/** A rule for every option of `Options`: the compiler rejects a table that lacks one. */
export type OptionRules<Options> = Readonly<Record<keyof Options, OptionRule>>;

/** A checked copy of `options`, without those that are undefined. Throws BAD_OPTIONS. */
export function checkedCopy<Options extends object>(
  options: Options,
  rules: OptionRules<Options>,
  required: readonly (keyof Options)[] = [],
): Options {
  return fields(rules, required)(options, '') as Options;
}

/** Throws BAD_OPTIONS unless `options` is an object whose defined fields are all `known`. `name` is its own name. */
export function checkNames(options: unknown, known: readonly string[], name = ''): void {
  const given = record(options, name || '(all)') as Readonly<Record<string, unknown>>;
  const key = Object.keys(given).find((key) => !known.includes(key) && given[key] !== undefined);
  if (key === undefined) return;
  const shown = /^[\w$.-]+$/.test(key) ? key : JSON.stringify(key);
  const meant = suggestion(key, known);
  const match = meant === undefined ? '' : `; the closest match is ${pathOf(name, meant)}`;
  throw new ZabError('BAD_OPTIONS', `option ${pathOf(name, shown)} is unknown${match}`);
}

const pathOf = (name: string, key: string): string => (name === '' ? key : `${name}.${key}`);

/** An object of options. */
export function fields<Options>(rules: OptionRules<Options>, required: readonly (keyof Options)[] = []): OptionRule {
  const known = Object.keys(rules) as (keyof Options & string)[];
  return (value, name) => {
    checkNames(value, known, name);
    const copy: [string, unknown][] = [];
    for (const key of known) {
      const field = (value as Options)[key];
      if (field !== undefined || required.includes(key)) copy.push([key, rules[key](field, pathOf(name, key))]);
    }
    return Object.fromEntries(copy);
  };
}

/** A value for which `accepts` returns true. `expected` completes the phrase "must be". */
export function typed(expected: string, accepts: (value: unknown) => boolean): OptionRule {
  return (value, name) => {
    if (accepts(value)) return value;
    throw optionError(name, `must be ${expected}, not ${typeName(value)}`);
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
    throw optionError(name, problem);
  };
}

const hasMethod = (value: unknown, method: string): boolean =>
  typeof (value as Record<string, unknown> | null | undefined)?.[method] === 'function';

export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function';

/** Says why `value` is not an object with these methods. Undefined if it is one. */
export function methodsProblem(value: unknown, methods: readonly string[]): string | undefined {
  const missing = methods.filter((method) => !hasMethod(value, method));
  if (missing.length === 0) return undefined;
  const rule = `must be an object with ${methods.join(', ')}`;
  if (typeof value === 'function') return `${rule}, not a function: if it creates one, pass its result`;
  if (isThenable(value)) return `${rule}, not a promise: await it first`;
  if (hasMethod(value, 'transport')) return `${rule}, not a network: pass network.transport() as the option transport`;
  return isRecord(value) ? `${rule}, but it lacks ${missing.join(', ')}` : `${rule}, not ${typeName(value)}`;
}

const list: OptionRule = typed('a list', Array.isArray);

export function listOf(rule: OptionRule): OptionRule {
  return (value, name) => Array.from(list(value, name) as unknown[], (item, i) => rule(item, `${name}[${i}]`));
}

/** Null counts as absent. */
export function orNull(rule: OptionRule): OptionRule {
  return (value, name) => (value === null ? undefined : rule(value, name));
}

/** A value, or a function whose results are validated. As long as it returns the same object, so does the wrapper. */
export function renewable(rule: OptionRule): OptionRule {
  return (source, name) => {
    if (typeof source !== 'function') return rule(source, name);
    let last: { readonly given: unknown; readonly checked: unknown } | null = null;
    return (): unknown => {
      const given: unknown = source();
      if (last === null || last.given !== given) last = { given, checked: rule(given, name) };
      return last.checked;
    };
  };
}

/** Throws BAD_OPTIONS if one of the named options is set. `reason` completes the phrase "has no effect". */
export function refuseIneffective<Options>(
  options: Options,
  names: readonly (keyof Options & string)[],
  reason: string,
): void {
  const name = names.find((name) => options[name] !== undefined && options[name] !== false);
  if (name !== undefined) throw new ZabError('BAD_OPTIONS', `option ${name} has no effect ${reason}`);
}
