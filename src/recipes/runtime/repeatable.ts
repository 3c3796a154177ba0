import { acrossCopies } from '../../base/util/across-copies.ts';
import { warn } from './warnings.ts';

/* The function of an update or a transaction runs again after a conflict, and so would any write that it starts. */

/** The path of the recipe whose function is running. It is set only during a synchronous call. */
const running = acrossCopies('repeatable', (): { path?: string } => ({}));

/** Calls such a function of the recipe at `path`. */
export function repeatably<T>(path: string, call: () => T): T {
  const outer = running.path;
  running.path = path;
  try {
    return call();
  } finally {
    running.path = outer;
  }
}

/** Called at the start of each write. */
export function warnIfRepeated(source: object): void {
  const repeating = running.path;
  if (repeating === undefined) return;
  const problem = `${repeating}: a write was started inside a function that can be repeated, so it can happen several times`;
  warn(
    source,
    `repeated ${repeating}`,
    `${problem}. Use the methods of a transaction, such as tx.put, or write afterwards`,
  );
}
