import { CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import { NamedHeap } from '../../io/async/named-heap.ts';
import { untilAlarm, WHEN_STALE } from '../runtime/alarms.ts';
import { hasCode, isRefusal } from '../runtime/retry.ts';
import { inSlices, type SlicedWork } from '../runtime/slices.ts';
import { timeOf } from '../runtime/time.ts';
import { warn } from '../runtime/warnings.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { ChildCache } from './child-cache.ts';
import type { QueueContext } from './context.ts';
import { createQueueParent, notDone } from './generation.ts';
import { byPosition, type ElementName, entryOf } from './layout.ts';
import { enqueueAll, inBatches, type Move } from './moves.ts';
import type { ViewMemory } from './view-memory.ts';

/** The maximum number of elements that one call moves. */
const MAX_BATCH = 100;

/** The pause before an element that `entries` has rejected is tried again, in ms. */
const BLOCKED_PAUSE = 1000;

/** Times are on the monotonic clock. The rest of its name is parsed again when it is due, which saves memory. */
interface Delayed extends Pick<ElementName, 'name' | 'priority' | 'sequence'> {
  readonly seenAt: number;
  readonly readyAt: number;
}

/** Makes the bounds of the session's time accurate. That costs a write once a minute, and when the wall clock is set. */
export async function learnTime(context: QueueContext, signal?: AbortSignal): Promise<void> {
  const time = timeOf(context);
  await time.share(
    () => time.isStale,
    () => readTime(context, signal),
    signal,
  );
}

async function readTime(context: QueueContext, signal: AbortSignal | undefined): Promise<void> {
  const path = context.parents.delayed;
  try {
    await timeOf(context).read(context.session, path, signal);
  } catch (error) {
    if (hasCode(error, 'NO_NODE'))
      return createQueueParent(context, path, signal).then(() => readTime(context, signal));
    if (!hasCode(error, 'NO_AUTH', 'QUOTA_EXCEEDED')) notDone(error);
    const text = `${path}: delays use the clock of this process, which cannot write there to read the ensemble's time`;
    warn(context.session, `time ${path}`, text);
    timeOf(context).rateWall(true);
  }
}

/**
 * Makes delayed elements available when they are due by the ensemble's time, or when this process has seen them for the length
 * of their delay. So a wrong clock cannot delay an element forever.
 */
export class Delays {
  readonly listing: ChildCache;
  readonly #context: QueueContext;
  readonly #resume: (entry: ElementName) => void;
  readonly #waiting = new NamedHeap<Delayed>((a, b) => a.readyAt - b.readyAt || byPosition(a, b));
  /** The monotonic clock minus the ensemble's time. */
  #offset: number;
  /** The time has been read after the elements that were seen up to this moment. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  /** Whether `entries` rejected an element because its sequence counter is exhausted. */
  #isBlocked = false;

  /** `resume` takes a due element with an ordering key, which is in `entries` already. */
  constructor(context: QueueContext, memory: ViewMemory, resume: (entry: ElementName) => void) {
    this.#context = context;
    this.#resume = resume;
    this.#offset = this.#currentOffset;
    this.listing = new ChildCache(
      context,
      context.parents.delayed,
      {
        added: (name) => {
          const entry = entryOf(name);
          if (entry?.keyPrefix === '') this.add(entry);
        },
        removed: (name) => this.remove(name),
      },
      memory,
    );
  }

  add(entry: ElementName): void {
    this.#schedule(entry, this.#context.clock.now());
  }

  remove(name: string): void {
    this.#waiting.remove(name);
  }

  get isEmpty(): boolean {
    return this.#waiting.top === undefined;
  }

  get hasDue(): boolean {
    return (this.#waiting.top?.readyAt ?? Number.POSITIVE_INFINITY) <= this.#context.clock.now();
  }

  /** Resolves when `release` must be called again, unless the list changes first. */
  async untilDue(signal: AbortSignal): Promise<void> {
    const context = this.#context;
    if (this.#isBlocked) return untilAlarm(context, { after: BLOCKED_PAUSE }, signal);
    const left = (): number => (this.#hasStepped ? 0 : (this.#waiting.top?.readyAt ?? 0) - context.clock.now());
    do {
      await untilAlarm(context, { after: left(), reads: WHEN_STALE }, signal);
      await learnTime(context, signal);
    } while (left() > 0);
  }

  get #currentOffset(): number {
    return this.#context.clock.now() - timeOf(this.#context).bound('least');
  }

  get #hasStepped(): boolean {
    return Math.abs(this.#currentOffset - this.#offset) > CLOCK_TOLERANCE;
  }

  /** Moves listed elements that are due to `entries`. Resolves to whether any had to move. */
  async release(signal: AbortSignal): Promise<boolean> {
    const context = this.#context;
    if (this.#waiting.top !== undefined) await learnTime(context, signal);
    if (this.#hasStepped) await inSlices(context, this.#reschedule());
    const now = context.clock.now();
    const due = this.#waiting
      .first(MAX_BATCH, ({ readyAt }) => readyAt <= now)
      .map(({ name, seenAt }) => ({ name, seenAt, entry: entryOf(name)! }));
    // An element that is due well before it has been seen for its delay might have been put after a set-back.
    if (due.some(({ seenAt, entry }) => seenAt > this.#confirmedAt && seenAt + entry.delay > now + CLOCK_TOLERANCE)) {
      const time = timeOf(context);
      await time.share(
        () => time.readAt < now,
        () => readTime(context, signal),
        signal,
      );
      this.#confirmedAt = now;
      return this.release(signal);
    }
    this.#isBlocked = false;
    const moves: Move[] = [];
    for (const { name, entry } of due) {
      if (entry.keyPrefix === '') moves.push({ from: childPath(context.parents.delayed, name), entry });
      else {
        this.remove(name);
        this.#resume(entry);
      }
    }
    if (moves.length === 0) return false;
    await Promise.all((await inBatches(context, moves, signal)).map((batch) => this.#move(batch, signal)));
    return true;
  }

  async #move(batch: readonly Move[], signal: AbortSignal): Promise<void> {
    try {
      await enqueueAll(this.#context, batch, signal);
    } catch (error) {
      // The transaction is too large, or one element cannot move. That must not keep the others.
      if (batch.length > 1 && isRefusal(error)) await Promise.all(batch.map((move) => this.#move([move], signal)));
      // Consumers must continue, because consuming frees the name.
      else if (hasCode(error, 'NODE_EXISTS')) this.#isBlocked = true;
      // If the marker was deleted, the outcome is unknown. The next listing reveals it.
      else if (!hasCode(error, 'NO_NODE')) throw error;
    }
  }

  *#reschedule(): SlicedWork {
    this.#offset = this.#currentOffset;
    for (const { name, seenAt } of this.#waiting.all()) {
      this.#schedule(entryOf(name)!, seenAt);
      yield;
    }
  }

  #schedule(entry: ElementName, seenAt: number): void {
    this.#waiting.add({
      name: entry.name,
      priority: entry.priority,
      sequence: entry.sequence,
      seenAt,
      readyAt: Math.min(entry.due + this.#offset, seenAt + entry.delay),
    });
  }
}
