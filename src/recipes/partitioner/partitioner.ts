import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { sessionOf } from '../../client/kept/kept-session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { internalsOf, nodeOf } from '../../client/session/internals.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Term } from '../locks/election.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import { shutdownNotice } from '../runtime/job.ts';
import { checkedLength, checkSession, recipePath } from '../runtime/options.ts';
import { delayShutdown } from '../runtime/shutdown.ts';
import { uniqueId } from '../runtime/znodes/own-znode.ts';
import { ItemDivision, itemsPath, lockBytes } from './division.ts';
import { Holders } from './holders.ts';
import { restarting } from './restarts.ts';
import { shareSlots, slotsPath } from './slot-gate.ts';
import { SLOTS, type Slots, slotOf, slotsOf, slotWork } from './slots.ts';

const USAGE: Usage = { call: 'Partitioner', takes: ['id', 'clock'] };
const RUN: Usage = { call: 'Partitioner.run', takes: ['signal'] };

/** Options of {@link Partitioner}. */
export interface PartitionerOptions {
  /**
   * A unique name for this process, such as its URL, which {@link Partitioner.ownerOf} returns in all processes.
   *
   * @default the instance's address as `host:port` on the `node.session` of a fleet, or else a new name for each `run`
   */
  readonly id?: string | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/** Events of a {@link Partitioner}. */
export interface PartitionerEvents extends RecipeEvents {
  /** The result of {@link Partitioner.ownerOf} changed for an item. */
  change: [item: string, owner: string | undefined];
}

/**
 * Bytes for the locks of one process. The transaction that closes a session lists its ephemeral znodes, and Apache
 * ZooKeeper fails on one over 1 MiB (ZOOKEEPER-4306).
 */
const LOCK_BUDGET = 768 * 1024;

/**
 * Partitions items, such as database shards, among worker processes. Each item has one owner at a time, and the
 * processes' item counts differ by at most one. When a process joins or leaves, rebalancing moves as few items as
 * possible. A process that joins within a minute after another has left waits up to 15 s for the items of the next one.
 *
 * A list that is too long for one lock per item (about 9,000 short names) is hashed into 1024 slots, which are locked
 * and partitioned in the same way.
 */
export class Partitioner extends GuardedEmitter<PartitionerEvents> {
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #items: readonly string[];
  readonly #givenId: string | undefined;
  readonly #clock: Clock;
  /** Undefined if each item has its own lock. */
  readonly #slots: Slots | undefined;
  /** One for each call of `run` in progress. */
  readonly #holders = new Set<Holders>();
  #id: string | undefined;
  /** The owners as the listeners know them. Undefined until there has been a listener. */
  #told: Map<string, string | undefined> | undefined;
  /** The items whose owners might differ from those. */
  readonly #outdated = new Set<string>();

  /** All processes should pass the same `items`. If they differ, the oldest process's list applies. */
  constructor(source: Session | KeptSession, path: string, items: readonly string[], options: PartitionerOptions = {}) {
    super(listenerErrorsOf(source));
    checkSession(source);
    const { id, clock = clockOf(source) } = checkOptions(USAGE, options, path);
    this.#source = source;
    this.#path = recipePath(path);
    this.#items = checkedItems(items);
    this.#id = this.#givenId = checkedLength('an id', id);
    this.#clock = clock;
    if (lockBytes(path, items) > LOCK_BUDGET) this.#slots = slotsOf(items);
    if (this.#slots && lockBytes(slotsPath(path), SLOTS) > LOCK_BUDGET) {
      throw badArgument(
        `the path is too long for ${items.length} items: their locks would take ${lockBytes(slotsPath(path), SLOTS)} bytes, which exceeds the limit of ${LOCK_BUDGET}`,
        path,
      );
    }
  }

  /** The id of this process. The default is known once `run` has a session, which is before it has an item. */
  get id(): string | undefined {
    return this.#id;
  }

  /**
   * The id of the process that holds an item, as far as this one has learnt. Undefined if none does, and unless
   * {@link run} is in progress here, has read the locks, and has a session whose holds are not in doubt.
   */
  ownerOf(item: string): string | undefined {
    const [holders] = this.#holders;
    if (typeof item !== 'string') throw badArgument(`the item must be a string, not ${show(item)}`, this.#path);
    if (this.#slots === undefined) return holders?.of(item);
    const slot = SLOTS[slotOf(item)];
    return this.#slots.get(slot)?.includes(item) ? holders?.of(slot) : undefined;
  }

  /** @internal */
  protected override listening(): void {
    this.#told ??= new Map(this.#items.map((item) => [item, this.ownerOf(item)]));
  }

  /** The holder of a lock, or of any, might have changed. A node reports that in the middle of a transaction. */
  #changed(lock?: string): void {
    const told = this.#told;
    if (told === undefined) return;
    if (this.#outdated.size === 0) void Promise.resolve().then(() => this.#tell(told));
    const items = lock === undefined ? told.keys() : this.#slots ? (this.#slots.get(lock) ?? []) : [lock];
    for (const item of items) this.#outdated.add(item);
  }

  #tell(told: Map<string, string | undefined>): void {
    for (const item of this.#outdated) {
      this.#outdated.delete(item);
      const owner = this.ownerOf(item);
      if (owner === told.get(item)) continue;
      told.set(item, owner);
      this.emit('change', item, owner);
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
    const [source, path, clock, slots] = [this.#source, this.#path, this.#clock, this.#slots];
    const holders = new Holders(source, itemsPath(slots ? slotsPath(path) : path), clock, (lock) =>
      this.#changed(lock),
    );
    this.#holders.add(holders);
    try {
      const name = this.#givenId?.replaceAll('/', '%2F') ?? uniqueId(await sessionOf(source, end.signal), clock.wall());
      const id = (this.#id = this.#givenId ?? internalsOf(nodeOf(source) ?? source).address?.() ?? name);
      const own = { id, name, work: restarting(work, source, path, clock), fail };
      if (slots) await shareSlots(source, path, SLOTS, clock, { ...own, work: slotWork(slots, own.work) }, end.signal);
      else await new ItemDivision(source, path, this.#items, clock).participate(own, end.signal);
    } catch (error) {
      if (failure.signal.aborted) throw failure.signal.reason;
      if (!signal?.aborted && !shutdown.signal.aborted) throw error;
    } finally {
      this.#holders.delete(holders);
      holders.close();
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
