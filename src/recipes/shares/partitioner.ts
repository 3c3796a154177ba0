import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, checkedPath, show } from '../../session/arguments.ts';
import { type KeptSession, sessionOf } from '../kept-session.ts';
import type { Term } from '../locks/election.ts';
import { checkedOptions } from '../options.ts';
import { uniqueId } from '../own-znode.ts';
import { checkedWait, firstOf } from '../waits.ts';
import { Division, lockBytes } from './division.ts';
import { shareSlots, slotsPath } from './slot-gate.ts';
import { SLOTS, slotWork } from './slots.ts';

export interface PartitionerOptions {
  /** The name of this process, which no other one may use. @default a new one for each `run` */
  readonly id?: string;
  /** @default the clock of the host */
  readonly clock?: Clock;
}

/**
 * Bytes for the locks of one process. The transaction that closes a session lists its ephemeral znodes,
 * and Apache's servers fail at one over 1 MiB (ZOOKEEPER-4306).
 */
const LOCK_BUDGET = 768 * 1024;

/**
 * Divides items, such as the shards of a database, among the processes that work on them. One process
 * at a time works on an item, and no process has two items more than another. When a process comes or
 * goes, as few items as possible change hands.
 *
 * A list that is too long for a lock per item, about 9,000 short names, is hashed into 1024 slots. The
 * slots are locked and divided in the same way.
 */
export class Partitioner {
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #items: readonly string[];
  readonly #id: string | undefined;
  readonly #clock: Clock;
  readonly #hasSlots: boolean;

  /** All processes should give the same `items`. If they differ, those of the oldest process count. */
  constructor(source: Session | KeptSession, path: string, items: readonly string[], options: PartitionerOptions = {}) {
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    const { id, clock = systemClock() } = checkedOptions(options, path);
    this.#source = source;
    this.#path = checkedPath(path);
    this.#items = checkedItems(items);
    this.#id = id;
    this.#clock = clock;
    this.#hasSlots = lockBytes(path, items) > LOCK_BUDGET;
    if (this.#hasSlots && lockBytes(slotsPath(path), SLOTS) > LOCK_BUDGET) {
      throw badArgument(
        `the path is too long for ${items.length} items: their locks would take more than ${LOCK_BUDGET} bytes`,
        path,
      );
    }
  }

  /**
   * Takes part until `signal` is aborted, and resolves when all work has ended. `work` is called for
   * each item that this process gets. It should end soon after the signal of its term is aborted: only
   * then another process gets the item. An error of the work ends the run, and `run` rejects with it.
   */
  async run(
    work: (item: string, term: Term) => unknown,
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    if (typeof work !== 'function') throw badArgument('the work must be a function');
    const { signal } = checkedWait(options, this.#path);
    const failure = new AbortController();
    const end = firstOf([signal, failure.signal]);
    const fail = (error: unknown): void => failure.abort(error);
    try {
      const id = this.#id ?? uniqueId(await sessionOf(this.#source, end.signal), this.#clock.wall());
      const [source, path, clock] = [this.#source, this.#path, this.#clock];
      if (this.#hasSlots)
        await shareSlots(source, path, SLOTS, clock, { id, work: slotWork(this.#items, work, fail), fail }, end.signal);
      else await new Division(source, path, this.#items, clock).takePart({ id, work, fail }, end.signal);
    } catch (error) {
      if (failure.signal.aborted) throw failure.signal.reason;
      if (!signal?.aborted) throw error;
    } finally {
      end.forget();
    }
  }
}

function checkedItems(items: readonly string[]): readonly string[] {
  if (!Array.isArray(items) || items.length === 0) throw badArgument('there must be a list of items');
  const seen = new Set<string>();
  for (const item of items) {
    if (typeof item !== 'string' || item === '' || /\p{Surrogate}/u.test(item))
      throw badArgument(`an item must be a text, not ${show(item)}`);
    if (seen.has(item)) throw badArgument(`the item ${show(item)} is there twice`);
    seen.add(item);
  }
  return [...seen];
}
