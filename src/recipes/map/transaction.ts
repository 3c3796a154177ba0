import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { currentPayer } from '../../client/session/announcements.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import type { Claim } from '../queues/claim.ts';
import type { Completion, Delivery } from '../queues/delivery.ts';
import { type Batch, leastBytesOfPut, type QueuePart } from '../queues/puts.ts';
import type { PutWithIdOptions, Queue } from '../queues/queue.ts';
import { QUEUE_PARTS } from '../queues/transacted.ts';
import { QUEUE_USAGES } from '../queues/usages.ts';
import { checkFence, fenceOf, OF_TRANSACTION, type WriteOptions } from '../runtime/fence.ts';
import { checkRequestSize, LEAST_OPERATION } from '../runtime/request-size.ts';
import { TOPIC_PARTS } from '../topics/messages.ts';
import type { Topic } from '../topics/topic.ts';
import type { Attempt } from './attempt.ts';
import { Copies } from './copies.ts';
import { DirectReads } from './direct-reads.ts';
import { type Draft, expiryOf, type MapParts, putOf } from './draft.ts';
import { checkKey } from './layout.ts';
import { checkRoomForResult } from './memory-guards.ts';
import type { PutAnswers } from './put-answers.ts';
import { MAP_USAGES } from './usages.ts';

/** Options of a write to a {@link SharedMap}. */
export interface MapWriteOptions extends WriteOptions {
  /**
   * Deletes the key this many ms after the write, unless it is written again. `Infinity` means never.
   *
   * @default Infinity; `update` and `increment` keep the key's expiry
   */
  readonly ttl?: number | undefined;
  /** Keeps the deadline of a key that has one, so that `ttl` applies only to a key without a deadline. @default false */
  readonly keepTtl?: boolean | undefined;
}

/**
 * The argument of {@link SharedMap.transaction}. Reads see the transaction's own writes. The other recipes that it
 * involves must use the same node or session.
 */
export interface MapTransaction<T, Input = T> {
  /**
   * Returns the transaction's own copy of the value. If the function changes it and does not `set` or `delete` its key,
   * the transaction rejects with BAD_ARGUMENTS. Throws MARSHALLING_ERROR if the entry cannot be decoded.
   */
  get(key: string): T | undefined;
  /** Whether the entry exists, even if it cannot be decoded. */
  has(key: string): boolean;
  /** As {@link SharedMap.versionOf}, before the transaction's own writes. */
  versionOf(key: string): string | undefined;
  /** As {@link SharedMap.ttlOf}. */
  ttlOf(key: string): number | undefined;
  /** Creates or replaces an entry. */
  set(key: string, value: Input, options?: Pick<MapWriteOptions, 'ttl' | 'keepTtl'>): void;
  /** As {@link SharedMap.expire}. */
  expire(key: string, ttl: number): boolean;
  /** Deletes an entry, and returns whether it existed. */
  delete(key: string): boolean;
  /** The same transaction, for the entries of another map. */
  in<Other, OtherInput>(map: {
    transaction(body: (tx: MapTransaction<Other, OtherInput>) => void): unknown;
  }): MapTransaction<Other, OtherInput>;
  /** Appends an element to a queue unless its id is in use, and returns true if it does and false otherwise. That counts as a read. */
  put<Element, ElementInput>(
    queue: Queue<Element, ElementInput>,
    element: [ElementInput][ElementInput extends unknown ? 0 : never],
    options: PutWithIdOptions,
  ): boolean;
  /** Appends an element to a queue. If the queue is full, the transaction rejects with QUOTA_EXCEEDED. */
  put<Element, ElementInput>(
    queue: Queue<Element, ElementInput>,
    element: [ElementInput][ElementInput extends unknown ? 0 : never],
    options?: Omit<PutWithIdOptions, 'id'> & { readonly id?: string | undefined },
  ): void;
  /** Sends a message to a topic if the transaction commits. Transactions that use the same keys keep their order there. */
  publish<Value, ValueInput>(
    topic: Topic<Value, ValueInput>,
    value: [ValueInput][ValueInput extends unknown ? 0 : never],
  ): void;
  /** Completes a delivery, as its `done` does. */
  done(delivery: Delivery<unknown>): void;
}

const TX_PUBLISH: Usage = { call: 'tx.publish', takes: [], advice: OF_TRANSACTION };

/** By SharedMap. Its `closing` precedes that of the parts if another map shares them. */
export const MAP_PARTS = new WeakMap<
  object,
  { readonly parts: MapParts<unknown, never>; readonly closing: AbortSignal }
>();

/** One run of a transaction's function. */
interface Life {
  /** The path of a map that gets a new key. */
  grown?: string;
  readonly answers: PutAnswers;
  readonly copies: Copies;
  readonly reads: DirectReads;
  /** The least that its puts and messages take in a request. */
  putBytes: number;
  isOver: boolean;
  completed?: Claim;
}

/** A {@link MapTransaction}, which is valid until its function returns. */
export class DraftTransaction<T, Input> implements MapTransaction<T, Input> {
  readonly #attempt: Attempt;
  readonly #parts: MapParts<T, Input>;
  readonly #life: Life;

  constructor(attempt: Attempt, parts: MapParts<T, Input>, life: Life) {
    this.#attempt = attempt;
    this.#parts = parts;
    this.#life = life;
  }

  static run<T, Input, Result>(
    attempt: Attempt,
    parts: MapParts<T, Input>,
    answers: PutAnswers,
    body: (tx: MapTransaction<T, Input>) => Result,
  ): Result {
    const copies = new Copies();
    const reads = new DirectReads(attempt, parts, copies);
    const tx = new DraftTransaction(attempt, parts, { answers, copies, reads, putBytes: 0, isOver: false });
    answers.startRun();
    try {
      const result = reads.during(body, tx);
      copies.checkStored();
      const { completed, grown } = tx.#life;
      if (completed !== undefined && grown !== undefined) checkRoomForResult(parts.source(), grown);
      return result;
    } finally {
      tx.#life.isOver = true;
    }
  }

  get(key: string): T | undefined {
    return this.#life.copies.get(this.#draftFor(key), key) as T | undefined;
  }

  has(key: string): boolean {
    return this.#draftFor(key).has(key);
  }

  versionOf(key: string): string | undefined {
    return this.#draftFor(key).versionOf(key);
  }

  ttlOf(key: string): number | undefined {
    return this.#draftFor(key).ttlOf(key);
  }

  set(key: string, value: Input, options?: MapWriteOptions): void {
    checkOptions(MAP_USAGES.txSet, options);
    const draft = this.#draftFor(key);
    this.#checkSize();
    const { copies } = this.#life;
    const path = this.#parts.layout.entryOf(key);
    draft.set(key, putOf(this.#parts, key, value, options, copies.sourceOf(path, value)), options?.keepTtl);
    copies.replaced(path, value);
    if (this.#parts.contents.has(key)) return;
    this.#life.grown = this.#parts.layout.path;
    if (currentPayer() !== undefined) checkRoomForResult(this.#parts.source(), this.#life.grown);
  }

  expire(key: string, ttl: number): boolean {
    return this.#draftFor(key).expire(key, requiredExpiry(ttl, this.#parts.layout.path));
  }

  delete(key: string, options?: object): boolean {
    checkOptions(MAP_USAGES.txDelete, options);
    const existed = this.#draftFor(key).delete(key);
    this.#life.copies.replaced(this.#parts.layout.entryOf(key));
    return existed;
  }

  in<Other, OtherInput>(map: object): MapTransaction<Other, OtherInput> {
    const { parts: given, closing } = this.#partOf(MAP_PARTS.get(map), 'a SharedMap', map);
    this.#checkSource(given.source(), given.layout.path);
    closing.throwIfAborted();
    // Two drafts of one map would not see each other's writes.
    const twin = [this.#parts, ...this.#attempt.drafts.keys()].find(({ layout }) => layout.path === given.layout.path);
    if ((twin ?? given) !== given)
      throw badArgument('a transaction can use only one SharedMap for each path', given.layout.path);
    this.#life.reads.join(given);
    return new DraftTransaction(this.#attempt, given as MapParts<Other, OtherInput>, this.#life);
  }

  put(queue: object, element: unknown, options: PutWithIdOptions): boolean;
  put(queue: object, element: unknown, options?: Partial<PutWithIdOptions>): void;
  put(queue: object, element: unknown, options?: Partial<PutWithIdOptions>): boolean | undefined {
    const part = this.#partOf(QUEUE_PARTS.get(queue), 'a Queue', queue);
    this.#checkSource(part.source, part.path);
    checkOptions(QUEUE_USAGES.txPut, options);
    this.#checkSize();
    const batch = part.batchOf(element, options);
    this.#life.copies.stored(element);
    if (batch.id === undefined) return this.#put(part, batch);
    const answer = this.#life.answers.ask(part, batch.id.id);
    if (answer !== undefined) this.#put(part, { confirm: answer.confirm, ...batch });
    return answer?.isFree ?? false;
  }

  publish(topic: object, value: unknown, options?: object): void {
    const part = this.#partOf(TOPIC_PARTS.get(topic), 'a Topic', topic);
    this.#checkSource(part.source, part.path);
    checkOptions(TX_PUBLISH, options);
    this.#checkSize();
    const message = part.messageOf(value);
    this.#life.copies.stored(value);
    this.#attempt.publish(message);
    this.#life.putBytes += LEAST_OPERATION + message.data.length;
  }

  done(delivery: Delivery<unknown>): void {
    const fence = typeof delivery?.done === 'function' ? fenceOf(delivery) : undefined;
    const completion = this.#partOf(
      fence && 'claim' in fence ? (fence as Completion) : undefined,
      'a delivery',
      delivery,
    );
    checkFence(completion, this.#attempt.session);
    this.#life.answers.checkCompletion(completion.claim);
    this.#attempt.complete(completion);
    this.#life.completed = completion.claim;
  }

  #put(queue: QueuePart, batch: Batch): undefined {
    this.#attempt.put(queue, batch);
    this.#life.putBytes += leastBytesOfPut(queue.parents, batch);
  }

  /** In a transaction that writes, every key that it has used needs an operation. */
  #checkSize(): void {
    const { session, touched } = this.#attempt;
    checkRequestSize(session, touched.length * LEAST_OPERATION + this.#life.putBytes, this.#parts.layout.path);
  }

  #draftFor(key: string): Draft<T, Input> {
    this.#checkAlive();
    checkKey(key, this.#parts.layout.path);
    return this.#attempt.draftOf(this.#parts);
  }

  #partOf<Part>(part: Part | undefined, expected: string, given: unknown): Part {
    this.#checkAlive();
    if (part === undefined) throw badArgument(`expected ${expected}, not ${show(given)}`, this.#parts.layout.path);
    return part;
  }

  #checkAlive(): void {
    if (this.#life.isOver)
      throw badArgument('the transaction has ended: use it only until its function returns', this.#parts.layout.path);
  }

  /** Another session could have other rights, another chroot or another ensemble. */
  #checkSource(source: Session | KeptSession, path: string): void {
    if (!this.#life.reads.usesSession(source))
      throw badArgument('all recipes in a transaction must use the same node or session', path);
  }
}

/** Like {@link expiryOf}, for an argument. */
export const requiredExpiry = (ttl: number, path: string): string | undefined =>
  expiryOf({ ttl: ttl ?? Number.NaN }, path);
