import { isThenable } from '../../base/validation/rules.ts';

type Change = (value: never) => unknown;

/** What the function of an update has returned, if its argument was its only way to the old value. */
export class FunctionResult<Input> {
  constructor(
    readonly value: Input,
    readonly change: Change,
  ) {}

  /** If it cannot, all of the value is the schema's input. */
  get canCopy(): boolean {
    return !ignoresArgument(this.change);
  }
}

export const resultOf = (change: Change, result: unknown): unknown =>
  isThenable(result)
    ? Promise.resolve(result).then((value) => new FunctionResult(value, change))
    : new FunctionResult(result, change);

/** The head of an arrow function with no parameter, or with one that is a simple name. */
const HEAD = /^(?:async\b\s*)?(?:\(\s*(\w*)\s*\)|(\w+))\s*=>/;

const WORD = /\w/;

/**
 * Whether the source text proves that a function does not use its argument. Its `length` would not, because that omits
 * a parameter with a default, and is 0 for most wrappers.
 */
function ignoresArgument(change: Change): boolean {
  const source = Function.prototype.toString.call(change);
  const head = HEAD.exec(source);
  if (head === null) return false;
  const name = head[1] ?? head[2];
  if (name === '') return true;
  for (let at = source.indexOf(name, head[0].length); at !== -1; at = source.indexOf(name, at + 1))
    if (!WORD.test(source[at - 1]) && !WORD.test(source.charAt(at + name.length))) return false;
  return !source.includes('eval(');
}
