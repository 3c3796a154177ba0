import { AsyncLocalStorage } from 'node:async_hooks';
import type { ZabError } from '../../base/model/errors.ts';
import { acrossCopies } from '../../base/util/across-copies.ts';
import { bound } from '../../base/util/detached.ts';
import { badArgument } from './arguments.ts';

/*
 * The function of an update or a transaction runs again after a conflict, and so would any write that it starts. Such a
 * write is refused, and its error fails the function too, even if that does not await the write.
 */

/** One call of such a function, for the recipe at `path`. */
interface Run {
  readonly path: string;
  refusal?: ZabError;
  isOver?: boolean;
}

interface Runs {
  /** The function that is on the stack. */
  current: Run | undefined;
  /** Follows the functions that can await. It slows every promise, so it is disabled between them. */
  readonly storage: AsyncLocalStorage<Run | undefined>;
  pending: number;
}

const runs = acrossCopies(
  'repeatable-runs',
  (): Runs => ({ current: undefined, storage: new AsyncLocalStorage(), pending: 0 }),
);

function within<T>(run: Run | undefined, call: () => T): T {
  const outer = runs.current;
  runs.current = run;
  try {
    return runs.pending === 0 ? call() : runs.storage.run(run, call);
  } finally {
    runs.current = outer;
  }
}

/** Wraps the application's function. It runs in the current async context. */
export function repeatable<Value, T>(path: string, fn: (value: Value) => T, canAwait = false): (value: Value) => T {
  return bound((value) => {
    const run: Run = { path };
    const end = (): void => {
      run.isOver = true;
      if (canAwait && --runs.pending === 0) runs.storage.disable();
      if (run.refusal !== undefined) throw run.refusal;
    };
    if (canAwait) runs.pending++;
    let result: T | undefined;
    try {
      result = within(run, () => fn(value));
      return result instanceof Promise ? (result.finally(end) as T) : result;
    } finally {
      if (!(result instanceof Promise)) end();
    }
  });
}

/** Runs what does not belong to such a function although that has caused it, such as a listener. */
export const unrepeated = <T>(call: () => T): T =>
  runs.current === undefined && runs.pending === 0 ? call() : within(undefined, call);

/**
 * The result of a write that starts now, if it is refused. A synchronous function cannot await its write, so the
 * rejection counts as handled: it would end the process, although the update reports the same error.
 */
export function refusedWrite(call: PropertyKey): Promise<never> | undefined {
  const run = runs.current ?? (runs.pending === 0 ? undefined : runs.storage.getStore());
  if (run === undefined || run.isOver) return undefined;
  const problem = `${String(call)} was called inside the function of an update or a transaction, which can be repeated`;
  const advice = 'call it before or afterwards, or in a transaction use tx.put, tx.in(map) or tx.done';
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
