import { ZabError } from '../../base/model/errors.ts';
import { NamedHeap } from '../../io/async/named-heap.ts';
import { hasCode } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { warn } from '../runtime/warnings.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { ChildCache } from './child-cache.ts';
import type { QueueContext } from './context.ts';
import { createQueueParent, notDone } from './generation.ts';
import { byTurn, type ElementName, entryOf } from './layout.ts';
import { enqueue } from './moves.ts';

/** The maximum number of elements that one call moves. */
const MAX_BATCH = 100;

/** The polling interval while there are delayed elements, and the smallest wall-clock jump that is detected, in ms. */
const TICK = 1000;

/** Times are on the monotonic clock. */
interface Delayed extends ElementName {
  readonly seenAt: number;
  readonly readyAt: number;
}

/** Makes the bounds of the session's time accurate. That costs a write once a minute, and when the wall clock is set. */
export async function learnTime(context: QueueContext, signal?: AbortSignal): Promise<void> {
  if (timeOf(context).isStale) await readTime(context, signal);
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
  readonly #waiting = new NamedHeap<Delayed>((a, b) => a.readyAt - b.readyAt || byTurn(a, b));
  /** The monotonic clock minus the ensemble's time. */
  #offset: number;
  /** The time has been read after the elements that were seen up to this moment. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  /** Whether `entries` rejected an element because its sequence counter is exhausted. */
  #isBlocked = false;

  constructor(context: QueueContext) {
    const { clock, parents } = context;
    this.#context = context;
    this.#offset = clock.now() - timeOf(context).bound('least');
    this.listing = new ChildCache(context, parents.delayed, {
      added: (name) => {
        const entry = entryOf(name);
        if (entry !== undefined) this.#schedule(entry, clock.now());
      },
      removed: (name) => this.#waiting.remove(name),
    });
  }

  /** How long a consumer can wait before it calls `release` again, in ms. */
  get pause(): number {
    const next = this.#waiting.top;
    if (next === undefined) return Number.POSITIVE_INFINITY;
    return this.#isBlocked ? TICK : Math.min(Math.max(0, next.readyAt - this.#context.clock.now()), TICK);
  }

  /** Moves listed elements that are due to `entries`. Resolves to whether there were any. */
  async release(signal: AbortSignal): Promise<boolean> {
    const { clock, parents } = this.#context;
    if (this.#waiting.top !== undefined) await learnTime(this.#context, signal);
    const now = clock.now();
    const offset = now - timeOf(this.#context).bound('least');
    if (Math.abs(offset - this.#offset) > TICK) {
      this.#offset = offset;
      for (const entry of this.#waiting.all()) this.#schedule(entry, entry.seenAt);
    }
    const due = this.#waiting.first(MAX_BATCH, ({ readyAt }) => readyAt <= now);
    // An element that is due well before it has been seen for its delay might have been put after a set-back.
    if (due.some(({ seenAt, delay }) => seenAt > this.#confirmedAt && seenAt + delay > now + TICK)) {
      await readTime(this.#context, signal);
      this.#confirmedAt = now;
      return this.release(signal);
    }
    this.#isBlocked = false;
    const move = (entry: ElementName): Promise<unknown> =>
      enqueue(this.#context, childPath(parents.delayed, entry.name), entry, signal).catch((error: unknown) => {
        if (!(error instanceof ZabError)) throw error;
        // Consumers must continue, because consuming frees the name.
        if (error.code === 'NODE_EXISTS') this.#isBlocked = true;
        // If the marker was deleted, the outcome is unknown. The next listing reveals it.
        else if (error.code !== 'NO_NODE') throw error;
      });
    await Promise.all(due.map(move));
    return due.length > 0;
  }

  #schedule(entry: ElementName, seenAt: number): void {
    this.#waiting.add({ ...entry, seenAt, readyAt: Math.min(entry.due + this.#offset, seenAt + entry.delay) });
  }
}
