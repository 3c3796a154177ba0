import type { Session } from '../../api/session.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Batch } from '../queues/batches.ts';
import type { Delivery } from '../queues/delivery.ts';
import type { QueuePart } from '../queues/transacted.ts';
import { Draft, type Journal, type MapParts } from './draft.ts';

/** What a call has returned or thrown. */
export type Outcome = { readonly value: unknown } | { readonly error: unknown };

/** What the calls of one transaction have read and written, in all recipes. */
export class Attempt implements Journal {
  undo: (() => void)[] = [];
  bytes = 0;
  isPremature = false;
  readonly session: Session;
  readonly drafts = new Map<MapParts<unknown, never>, Draft<unknown, never>>();
  readonly puts = new Map<QueuePart, Batch[]>();
  /** The delivery that the transaction completes. Its call shares the transaction with no other. */
  delivery: Delivery<unknown> | undefined;
  #calls = 0;

  constructor(session: Session) {
    this.session = session;
  }

  /** Runs one call. If it throws, or must wait for the next transaction and so gets no outcome, it writes nothing. */
  run(body: (attempt: Attempt) => unknown): Outcome | undefined {
    this.undo = [];
    this.isPremature = false;
    let outcome: Outcome;
    try {
      outcome = { value: body(this) };
    } catch (error) {
      outcome = { error };
    }
    if (this.isPremature || 'error' in outcome) for (const step of this.undo.toReversed()) step();
    this.#calls++;
    return this.isPremature ? undefined : outcome;
  }

  draftOf<T, Input>(parts: MapParts<T, Input>): Draft<T, Input> {
    return getOrAdd(this.drafts, parts, () => new Draft<unknown, never>(parts, this)) as Draft<T, Input>;
  }

  put(given: QueuePart, batch: Batch): void {
    // The puts of two objects for one queue would conflict with each other.
    const queue = [...this.puts.keys()].find(({ path }) => path === given.path) ?? given;
    const batches = getOrAdd(this.puts, queue, () => []);
    batches.push(batch);
    this.bytes += batch.elements[0].length + 2 * queue.path.length;
    this.undo.push(() => batches.pop() && batches.length === 0 && this.puts.delete(queue));
  }

  complete(delivery: Delivery<unknown>): void {
    if (this.delivery !== undefined) throw badArgument('a transaction can complete only one delivery');
    this.isPremature ||= this.#calls > 0;
    this.delivery = delivery;
    this.undo.push(() => (this.delivery = undefined));
  }
}
