import { isSameData } from './same-data.ts';

/** Calls a pure function only if its argument differs from the previous one. Nobody may mutate an argument or a result. */
export function memoizeLast<A, R>(compute: (argument: A) => R): (argument: A) => R {
  let last: { readonly argument: A; readonly result: R } | undefined;
  return (argument) => {
    if (last === undefined || !isSameData(last.argument, argument)) last = { argument, result: compute(argument) };
    return last.result;
  };
}
