import { badArgument } from '../../client/session/arguments.ts';
import type { Claim } from '../queues/claim.ts';
import { indexPath } from '../queues/ids.ts';
import type { QueuePart } from '../queues/puts.ts';

/*
 * `tx.put` says at once whether its id is free, but only the plan can look that up. So the first run of a function is
 * told that it is. If the plan finds otherwise, the function runs again with what was found.
 */

/** The lookup of a delivery's own id changes only with what the function does. */
const MAX_CHANGES = 4;

/** What the puts of one transaction are told about their ids. An id is known by the path of its index. */
export class PutAnswers {
  /** How often the lookup of each id has contradicted its answer. An odd number means that it is in use. */
  readonly #changes = new Map<string, number>();
  /** The ids that the current run has put. */
  readonly #asked = new Set<string>();

  startRun(): void {
    this.#asked.clear();
  }

  /** Undefined for an id that this run has already put. `confirm` takes the lookup, and returns whether it agrees. */
  ask({ parents }: QueuePart, id: string): { isFree: boolean; confirm(isFree: boolean): boolean } | undefined {
    const index = indexPath(parents, id);
    if (this.#asked.has(index)) return undefined;
    this.#asked.add(index);
    const changes = this.#changes.get(index) ?? 0;
    const isFree = changes % 2 === 0;
    const confirm = (found: boolean): boolean => {
      if (found !== isFree) this.#changes.set(index, changes + 1);
      return found === isFree;
    };
    return { isFree, confirm };
  }

  /** A function that completes a job only if its id is in use frees that id, and so contradicts every answer. */
  checkCompletion({ context, callerId, path }: Claim): void {
    const index = callerId === undefined ? '' : indexPath(context.parents, callerId);
    if (this.#asked.has(index) && (this.#changes.get(index) ?? 0) > MAX_CHANGES)
      throw badArgument('tx.done must not depend on a tx.put of the same id', path);
  }
}
