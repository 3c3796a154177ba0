import { isUnusable } from '../../client/kept/session-state.ts';
import { synced } from '../runtime/retry.ts';
import type { Round } from '../runtime/writer/round.ts';
import { inspectId } from './ids.ts';
import { capacityOf, MAX_LOOKUPS, type Put, type PutResult, type QueuePart } from './puts.ts';

/** The round that waits for capacity, and how much it needs. */
export interface Blocked {
  readonly round: Round<Put>;
  readonly count: number;
}

/**
 * Answers the puts that must not wait for capacity, although the first of their lane does: those whose id is in use, and
 * those of `tryPut`. These answers store nothing, so they keep the order.
 */
export class EarlyAnswers {
  readonly #queue: QueuePart;
  readonly #blocked: () => Blocked | undefined;
  /** A put that waits is looked up once. Any other stays here until it has its answer. */
  readonly #calls = new Set<Put>();
  #isLooking = false;
  #isDue = false;

  constructor(queue: QueuePart, blocked: () => Blocked | undefined) {
    this.#queue = queue;
    this.#blocked = blocked;
  }

  add(call: Put): void {
    const { waits, batch } = call.write;
    if (call.isOver || this.#queue.limit === Number.POSITIVE_INFINITY || (waits && batch.id === undefined)) return;
    this.#calls.add(call);
    this.look();
  }

  delete(call: Put): void {
    this.#calls.delete(call);
  }

  /** Must be called whenever the lane is blocked. */
  look(): void {
    this.#isDue = true;
    if (!this.#isLooking) void this.#run();
  }

  async #run(): Promise<void> {
    this.#isLooking = true;
    for (let blocked = this.#blocked(); blocked && this.#isDue && this.#calls.size > 0; blocked = this.#blocked()) {
      this.#isDue = false;
      const calls = [...this.#calls];
      for (let from = 0; from < calls.length; from += MAX_LOOKUPS)
        await this.#answer(calls.slice(from, from + MAX_LOOKUPS), blocked);
    }
    this.#isLooking = false;
  }

  /** Never rejects. */
  async #answer(calls: readonly Put[], blocked: Blocked): Promise<void> {
    const { session, signal } = blocked.round;
    const { path, parents, clock, limit } = this.#queue;
    const context = { session, parents, clock };
    const tries = calls.filter(({ write }) => !write.waits);
    const isUsed = async (call: Put): Promise<boolean> => {
      const { id } = call.write.batch;
      return id !== undefined && !(await inspectId(context, id.id, signal)).isFree;
    };
    try {
      await synced(session, path, signal);
      const before = tries.length === 0 ? undefined : await capacityOf(context, limit, signal);
      const used = await Promise.all(calls.map(isUsed));
      for (const [i, call] of calls.entries()) {
        if (used[i]) settle(call, 'ignored');
        if (call.write.waits) this.#calls.delete(call);
      }
      if (before === undefined) return;
      // The element that filled the queue can be one with the same id, which was completed before its lookup.
      const hasIds = tries.some(({ write, isOver }) => !isOver && write.batch.id !== undefined);
      const { free, version } = hasIds ? await capacityOf(context, limit, signal) : before;
      const isStillBlocked = this.#blocked() === blocked;
      if (version !== before.version) this.#isDue = true;
      else if (free < (isStillBlocked ? blocked.count : 1)) for (const call of tries) settle(call, 'full');
      // There is room, so a new round tries at once instead of waiting for the turn of this producer.
      else if (isStillBlocked) blocked.round.abort();
    } catch (error) {
      // The next round looks again. A put that waits gets the error from its own round.
      if (signal.aborted || isUnusable(session)) return;
      for (const call of calls) {
        if (call.write.waits) this.#calls.delete(call);
        else if (isUnsent(call)) call.fail(error);
      }
    }
  }
}

const isUnsent = ({ transaction }: Put): boolean => transaction === undefined || transaction.state === 'refused';

function settle(call: Put, value: PutResult): void {
  if (isUnsent(call)) call.settle({ value });
}
