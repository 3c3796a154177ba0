import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { sessionOf } from '../../client/kept/kept-session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Term } from '../locks/election.ts';
import { shutdownNotice } from '../runtime/job.ts';
import { checkedLength, checkSession, recipePath } from '../runtime/options.ts';
import { delayShutdown } from '../runtime/shutdown.ts';
import { uniqueId } from '../runtime/znodes/own-znode.ts';
import { ItemDivision, lockBytes } from './division.ts';
import { restarting } from './restarts.ts';
import { shareSlots, slotsPath } from './slot-gate.ts';
import { SLOTS, slotWork } from './slots.ts';

const USAGE: Usage = { call: 'Partitioner', takes: ['id', 'clock'] };
const RUN: Usage = { call: 'Partitioner.run', takes: ['signal'] };

/** Options of {@link Partitioner}. */
export interface PartitionerOptions {
  /** A unique name for this process. @default a new name for each `run` */
  readonly id?: string | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/**
 * Bytes for the locks of one process. The transaction that closes a session lists its ephemeral znodes, and Apache
 * ZooKeeper fails on one over 1 MiB (ZOOKEEPER-4306).
 */
const LOCK_BUDGET = 768 * 1024;

/**
 * Partitions items, such as database shards, among worker processes. Each item has one owner at a time, and the
 * processes' item counts differ by at most one. When a process joins or leaves, rebalancing moves as few items as
 * possible.
 *
 * A list that is too long for one lock per item (about 9,000 short names) is hashed into 1024 slots, which are locked
 * and partitioned in the same way.
 */
export class Partitioner {
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #items: readonly string[];
  readonly #id: string | undefined;
  readonly #clock: Clock;
  readonly #hasSlots: boolean;

  /** All processes should pass the same `items`. If they differ, the oldest process's list applies. */
  constructor(source: Session | KeptSession, path: string, items: readonly string[], options: PartitionerOptions = {}) {
    checkSession(source);
    const { id, clock = clockOf(source) } = checkOptions(USAGE, options, path);
    this.#source = source;
    this.#path = recipePath(path);
    this.#items = checkedItems(items);
    this.#id = checkedLength('an id', id);
    this.#clock = clock;
    this.#hasSlots = lockBytes(path, items) > LOCK_BUDGET;
    if (this.#hasSlots && lockBytes(slotsPath(path), SLOTS) > LOCK_BUDGET) {
      throw badArgument(
        `the path is too long for ${items.length} items: their locks would take ${lockBytes(slotsPath(path), SLOTS)} bytes, which exceeds the limit of ${LOCK_BUDGET}`,
        path,
      );
    }
  }

  /**
   * Participates until `signal` is aborted or the node shuts down, and resolves when all work has finished. `work` is
   * called for each item assigned to this process. It should return soon after the signal of its term is aborted,
   * because only then does the item move to another process. If `work` throws, that is logged, its signal is aborted,
   * and it is called again after 1 s, which doubles with each further failure up to 5 minutes.
   */
  async run(
    work: (item: string, term: Term) => unknown,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    if (typeof work !== 'function') throw badArgument('the work must be a function');
    const { signal } = checkOptions(RUN, options, this.#path);
    const failure = new AbortController();
    using shutdown = shutdownNotice(this.#source);
    const end = anySignal([signal, failure.signal, shutdown.signal]);
    const fail = (error: unknown): void => {
      if (!shutdown.signal.aborted) failure.abort(error);
    };
    const finished = delayShutdown(this.#source);
    try {
      const id = this.#id ?? uniqueId(await sessionOf(this.#source, end.signal), this.#clock.wall());
      const [source, path, clock] = [this.#source, this.#path, this.#clock];
      const ofItem = restarting(work, source, path, clock);
      if (this.#hasSlots)
        await shareSlots(source, path, SLOTS, clock, { id, work: slotWork(this.#items, ofItem), fail }, end.signal);
      else await new ItemDivision(source, path, this.#items, clock).participate({ id, work: ofItem, fail }, end.signal);
    } catch (error) {
      if (failure.signal.aborted) throw failure.signal.reason;
      if (!signal?.aborted && !shutdown.signal.aborted) throw error;
    } finally {
      end.unsubscribe();
      finished();
    }
  }
}

function checkedItems(items: readonly string[]): readonly string[] {
  if (!Array.isArray(items) || items.length === 0) throw badArgument('the items must be a non-empty array');
  const seen = new Set<string>();
  for (const item of items) {
    if (typeof item !== 'string' || item === '' || !item.isWellFormed())
      throw badArgument(`an item must be a non-empty, well-formed string, not ${show(item)}`);
    if (seen.has(item)) throw badArgument(`the item ${show(item)} is listed twice`);
    seen.add(item);
  }
  return [...seen];
}
