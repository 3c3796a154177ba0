import { AsyncLocalStorage } from 'node:async_hooks';
import type { ZabError } from '../../base/model/errors.ts';
import { bound } from '../../base/util/detached.ts';
import { badArgument } from './arguments.ts';
import { inWorks } from './late-work.ts';

/*
 * The function of an update or a transaction runs again after a conflict, and so would any write that it starts. While
 * the function is on the stack, such a write is refused, and its error fails the function too, even if that does not
 * await the write. After its first `await`, a write in its async context can be another caller's, as in a shared limiter.
 * That write is applied, and the function is not called again.
 */

/** One call of such a function, for the recipe at `path`. */
interface Run {
  readonly path: string;
  refusal?: ZabError;
  /** The first write that has started in its async context. */
  write?: PropertyKey;
  isOver?: boolean;
}

/** Has the function that is on the stack. */
const runs: { current?: Run } = { current: undefined };
/** Follows the functions that can await. */
const storage = new AsyncLocalStorage<Run | undefined>();

function within<T>(run: Run | undefined, call: () => T): T {
  const outer = runs.current;
  runs.current = run;
  try {
    return call();
  } finally {
    runs.current = outer;
  }
}

/** Wraps the application's function. It runs in the current async context. */
export function repeatable<Value, T>(path: string, fn: (value: Value) => T, canAwait = false): (value: Value) => T {
  let last: Run | undefined;
  return bound((value) => {
    if (last?.write !== undefined) {
      const problem = `the update met a conflict and cannot be repeated, because its function has called ${String(last.write)}`;
      throw badArgument(`${problem}: call that before or after the update`, path);
    }
    const run: Run = (last = { path });
    const end = (): void => {
      run.isOver = true;
      if (run.refusal !== undefined) throw run.refusal;
    };
    let result: T | undefined;
    try {
      result = within(run, () => (canAwait ? storage.run(run, fn, value) : fn(value)));
      return result instanceof Promise ? (result.finally(end) as T) : result;
    } finally {
      if (!(result instanceof Promise)) end();
    }
  });
}

/** Whether the code on the stack belongs to such a function. */
export const isInRepeatable = (): boolean => runs.current !== undefined;

const currentRun = (): Run | undefined => runs.current ?? storage.getStore();

/**
 * Runs what belongs neither to such a function nor to the caller's work (late-work.ts) although they have caused it,
 * such as a listener or a request of a recipe.
 */
export const asLibrary = <T>(call: () => T): T =>
  inWorks(undefined, currentRun() === undefined ? call : () => within(undefined, () => storage.run(undefined, call)));

/**
 * The result of a write that starts now, if it is refused. A synchronous function cannot await its write, so the
 * rejection counts as handled: it would end the process, although the update reports the same error.
 */
export function refusedWrite(call: PropertyKey): Promise<never> | undefined {
  const run = currentRun();
  if (run === undefined || run.isOver) return undefined;
  if (run !== runs.current) return void (run.write ??= call);
  const problem = `${String(call)} was called inside the function of an update or a transaction, which can be repeated`;
  const advice = 'call it before or afterwards, or in a transaction use tx.put, tx.publish, tx.in(map) or tx.done';
  const refused = Promise.reject((run.refusal ??= badArgument(`${problem}: ${advice}`, run.path)));
  refused.catch(() => {});
  return refused;
}

/** Makes these methods of a class return {@link refusedWrite}, which an async method could not do itself. */
export function markWrites<T extends object>(prototype: T, ...names: readonly (keyof T)[]): void {
  for (const name of names) {
    const method = prototype[name] as (...args: unknown[]) => unknown;
    prototype[name] = function (this: T, ...args: unknown[]): unknown {
      return refusedWrite(name) ?? method.apply(this, args);
    } as T[keyof T];
  }
}
