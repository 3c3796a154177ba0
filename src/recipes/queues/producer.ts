import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { checkRequestSize } from '../runtime/request-size.ts';
import { CONFLICT, queueUnder } from '../runtime/writer/compare-and-set.ts';
import type { MarkerLocation } from '../runtime/writer/markers.ts';
import { type Next, operationsOf, type Plan, SHARED_BYTES } from '../runtime/writer/plan.ts';
import type { Planner, Round } from '../runtime/writer/round.ts';
import { WriteCall } from '../runtime/writer/write-call.ts';
import { Writer } from '../runtime/writer/writer.ts';
import { markersOf } from './context.ts';
import { type Blocked, EarlyAnswers } from './early-answers.ts';
import { inCallOrder } from './id-order.ts';
import { indexPath, statOf } from './ids.ts';
import {
  type Batch,
  bytesOf,
  type Capacity,
  capacityOf,
  leastBytesOf,
  type Put,
  type PutResult,
  planPuts,
  type QueuePart,
  UNBOUNDED,
} from './puts.ts';
import { repairQueue } from './repair.ts';
import { retryInQueue } from './retry-in-queue.ts';

/** Stores a batch after the session's earlier ones. */
export function submitPut(queue: QueuePart, batch: Batch, waits: boolean, options?: WriteOptions): Promise<PutResult> {
  const { source, path, parents, clock, limit } = queue;
  const cause = (): unknown => (writer.planner.isFull ? `the queue is full at its limit of ${limit}` : undefined);
  const isBlind = limit === Number.POSITIVE_INFINITY;
  const write = { batch, bytes: bytesOf(parents, batch), isBlind, waits, refusals: 0 };
  const call: Put = new WriteCall(write, { clock, source, path, cause }, options);
  const writer = Writer.of<Put, Producer>(source, `puts ${limit} ${path}`, () => new Producer(queue));
  const result = writer.submit<PutResult>(call);
  if (waits && !isBlind) call.watchFence();
  const admit = (removal?: Promise<unknown>): Promise<PutResult> => {
    const until = writer.planner.admit(call, removal);
    if (until !== undefined) writer.postpone(call, until);
    return result;
  };
  return batch.id === undefined ? admit() : inCallOrder(queue, { id: batch.id.id, isRemoval: false }, admit);
}

/** Plans the puts of a session. They have one lane, so they keep their order and never compete for capacity. */
class Producer implements Planner<Put, Capacity> {
  readonly path: string;
  readonly clock: Clock;
  readonly markers: MarkerLocation;
  /** Whether the last plan found no room, for the error of a timeout. */
  isFull = false;
  readonly #queue: QueuePart;
  readonly #early: EarlyAnswers;
  #blocked: Blocked | undefined;
  /** Resolves when the postponed puts that no later one may pass are back in the lane. */
  #gate: Promise<unknown> | undefined;

  constructor(queue: QueuePart) {
    this.path = queue.path;
    this.clock = queue.clock;
    this.markers = markersOf(queue);
    this.#queue = queue;
    this.#early = new EarlyAnswers(queue, () => this.#blocked);
  }

  source(): Session | KeptSession {
    return this.#queue.source;
  }

  pathsOf({ write: { batch }, answer }: Put): string[] {
    const isStored = 'value' in answer && answer.value === 'stored';
    return isStored && batch.id !== undefined ? [indexPath(this.#queue.parents, batch.id.id)] : [];
  }

  turnsOf(): string[] {
    return [queueUnder(this.#queue.parents.marks)];
  }

  async read({ session, signal }: Round<Put>): Promise<Capacity> {
    return capacityOf(await this.#queue.contextIn(session, signal), this.#queue.limit, signal);
  }

  async commit(round: Round<Put>): Promise<void> {
    const { parents, clock } = this.#queue;
    // The producer keeps its place in the wait queue until it has stored, or the next one would race it for the room.
    const attempt = async (): Promise<true | undefined> => {
      this.#blocked = undefined;
      await round.commit();
      this.#early.look();
      return this.#mustWait ? undefined : true;
    };
    if (await attempt()) return;
    const queued = { waitQueue: parents.producers, watched: [parents.entries, parents.delayed], attempt };
    await retryInQueue({ session: round.session, parents, clock }, queued, round.signal);
  }

  async plan(round: Round<Put>, capacity: Capacity = UNBOUNDED, beforeSync?: Plan<Put>): Promise<Next<Put>> {
    const { session, signal } = round;
    const calls = (round.calls = this.#firstOf(round.calls, capacity));
    const batches = calls.map(({ write }) => write.batch);
    const context = await this.#queue.contextIn(session, signal);
    // The limit of a kept session can have been unknown at the call. A large batch is alone in its plan.
    checkRequestSize(session, (batches[0].elements.length - 1) * leastBytesOf(context.parents, ''), this.path);
    const indexes = batches.flatMap(({ id }) => (id === undefined ? [] : indexPath(context.parents, id.id)));
    // A sync validates the ignored puts. With checks, each completion of such an element would fail the whole batch.
    if (
      beforeSync === undefined &&
      (await Promise.all(indexes.map((path) => statOf(context, path, signal)))).some(Boolean)
    )
      return { calls, operations: [] };
    // A retry stores none of the calls that have arrived since. With ever new ids in it, a batch could lose for ever.
    const storable = calls.findLastIndex(({ write }) => write.refusals >= calls[0].write.refusals) + 1;
    const planned = await planPuts(context, batches, capacity, signal, storable);
    if (planned === CONFLICT) return CONFLICT;
    const puts = planned.puts
      .map(({ result, operations }, i) => ({ result, operations, call: calls[i] }))
      .filter(({ call }) => !call.isOver);
    const stored = puts.filter(({ result }) => result === 'stored');
    const isFull = planned.puts[0].result === 'full';
    const { waits } = calls[0].write;
    this.isFull = isFull && waits;
    this.#blocked = this.isFull ? { round, count: batches[0].elements.length } : undefined;
    if (isFull && indexes.length > 0 && !waits) {
      // The element that filled the queue can be one with the same id, which was completed before its lookup.
      const { free, version } = await this.read(round);
      if (free > 0 || version !== capacity.version) return undefined;
    }
    const isFinal = {
      stored: true,
      ignored: beforeSync !== undefined && stored.length === 0,
      repeated: puts.length === calls.length,
      full: isFull && !waits,
      deferred: false,
    };
    for (const { call, result } of puts) call.answer = { value: result };
    return {
      calls: puts.filter(({ result }) => isFinal[result]).map(({ call }) => call),
      // In a batch that loses, the ignored puts would be looked up again, and by then their ids can be free.
      answered: stored.length === 0 ? [] : puts.filter(({ result }) => result === 'ignored').map(({ call }) => call),
      operations: stored.length === 0 ? [] : [...planned.guard, ...operationsOf(stored)],
      refused: (error, failed) => {
        for (const { call } of stored) call.write.refusals++;
        return repairQueue(context, error, failed, signal);
      },
    };
  }

  ended(call: Put): void {
    this.#early.delete(call);
    if (!this.#mustWait) this.#blocked?.round.abort();
  }

  /**
   * Takes a new put, and returns what it must wait for outside the lane. That is the `removal` of its id, and any earlier
   * put with an ordering key that waits for one.
   */
  admit(call: Put, removal: Promise<unknown> | undefined): Promise<unknown> | undefined {
    if (removal === undefined) this.#early.add(call);
    else void removal.then(() => this.#early.add(call));
    if (this.#gate === undefined && (removal === undefined || call.write.batch.keyPrefix === '')) return removal;
    const gate = (this.#gate = Promise.all([this.#gate, removal]).then(() => {}));
    void gate.then(() => this.#gate === gate && (this.#gate = undefined));
    return gate;
  }

  /** If the blocked call ends, the next one inherits its place in the wait queue, unless it needs less capacity. */
  get #mustWait(): boolean {
    if (this.#blocked === undefined) return false;
    const [{ first }] = this.#blocked.round.lanes;
    return (first?.write.batch.elements.length ?? 0) >= this.#blocked.count;
  }

  /** The calls that fit into one transaction and, if they would wait, into the free capacity. At least one. */
  #firstOf(calls: readonly Put[], { free }: Capacity): readonly Put[] {
    let [count, bytes] = [0, 0];
    const end = calls.findIndex((call) => {
      count += call.write.batch.elements.length;
      bytes += call.bytes;
      return bytes > SHARED_BYTES || (call.write.waits && count > free);
    });
    return end < 0 ? calls : calls.slice(0, Math.max(1, end));
  }
}
