import { warn } from './warnings.ts';

/* The function of an update or a transaction runs again after a conflict, and so would any write that it starts. */

let repeating: string | undefined;

/** Calls such a function of the recipe at `path`. */
export function repeatably<T>(path: string, call: () => T): T {
  const outer = repeating;
  repeating = path;
  try {
    return call();
  } finally {
    repeating = outer;
  }
}

/** Called at the start of each write. */
export function warnIfRepeated(source: object): void {
  if (repeating === undefined) return;
  const problem = `${repeating}: a write was started inside a function that can be repeated, so it can happen several times`;
  warn(
    source,
    `repeated ${repeating}`,
    `${problem}. Use the methods of a transaction, such as tx.put, or write afterwards`,
  );
}
