import type { Session } from '../../api/session.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Completion } from '../queues/delivery.ts';
import { indexPath } from '../queues/ids.ts';
import { type Batch, bytesOf, type QueuePart } from '../queues/puts.ts';
import { lookupsIn, type QueueStep, withHeld } from '../queues/transacted.ts';
import { queueUnder } from '../runtime/writer/compare-and-set.ts';
import { OPERATION_BYTES } from '../runtime/writer/plan.ts';
import type { Answer } from '../runtime/writer/write-call.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { bytesOfMessage, type Message } from '../topics/messages.ts';
import { CallDivision, type CallGroup, type KeyedCall } from './division.ts';
import { Draft, type Journal, type KeyUse, type MapParts } from './draft.ts';
import type { Footprint } from './footprint.ts';

/** What the calls of one transaction have read and written, in all recipes. */
export class Attempt implements Journal {
  readonly touched: KeyUse[] = [];
  bytes = 0;
  isPremature = false;
  footprint: Footprint | undefined;
  readonly session: Session;
  readonly drafts = new Map<MapParts<unknown, never>, Draft<unknown, never>>();
  /** The puts and completions in call order. A call's completion precedes its puts. */
  readonly steps: QueueStep[] = [];
  /** The call of each step. */
  readonly #stepCallers: KeyedCall[] = [];
  /** The messages for topics in call order, and the call of each. */
  readonly #messages: Message[] = [];
  readonly #messageCallers: KeyedCall[] = [];
  /** The size of the attempt before the call that ran last. */
  #stepsBefore = 0;
  #bytesBefore = 0;

  constructor(session: Session) {
    this.session = session;
  }

  /** Runs one call, which must then be kept or discarded. If it throws, only its reads remain. */
  run(body: (attempt: Attempt) => unknown, footprint: Footprint | undefined): Answer {
    this.isPremature = false;
    this.footprint = footprint;
    this.#stepsBefore = this.steps.length;
    this.#bytesBefore = this.bytes;
    try {
      const value = body(this);
      if (this.hasCompleted) for (const step of withHeld(this.steps.splice(this.#stepsBefore))) this.steps.push(step);
      return { value };
    } catch (error) {
      const lookups = lookupsIn(this.steps.slice(this.#stepsBefore));
      this.#undoWrites();
      for (const { queue, batch } of lookups) this.put(queue, batch);
      return { error };
    }
  }

  /** Removes all traces of the call that ran last. */
  discardCall(): void {
    this.#undoWrites();
    for (let use = this.touched.pop(); use !== undefined; use = this.touched.pop()) {
      use.isTouched = false;
      use.isRead = use.wasRead;
    }
  }

  keepCall(call: KeyedCall): void {
    for (let use = this.touched.pop(); use !== undefined; use = this.touched.pop()) {
      use.isTouched = false;
      if (use.callers.at(-1)?.key !== call.key) use.callers.push(call);
    }
    while (this.#stepCallers.length < this.steps.length) this.#stepCallers.push(call);
    while (this.#messageCallers.length < this.#messages.length) this.#messageCallers.push(call);
  }

  /** Divides the calls that were kept. There is no group if none of them changes anything. */
  finish<Call extends KeyedCall>(calls: readonly Call[], sparesExpired?: boolean): CallGroup<Call>[] {
    const division = new CallDivision(calls);
    for (const draft of this.drafts.values()) draft.finish(division, sparesExpired);
    for (const [i, message] of this.#messages.entries()) division.publish(this.#messageCallers[i], message);
    return division.hasChanges || this.steps.length > 0 ? division.finish(this.steps, this.#stepCallers) : [];
  }

  draftOf<T, Input>(parts: MapParts<T, Input>): Draft<T, Input> {
    return this.drafts.getOrInsertComputed(parts, () => new Draft<unknown, never>(parts, this)) as Draft<T, Input>;
  }

  put(queue: QueuePart, batch: Batch): void {
    const { parents, limit } = queue;
    this.steps.push({ queue, batch });
    this.bytes += bytesOf(parents, batch);
    if (batch.id !== undefined) this.footprint?.write(indexPath(parents, batch.id.id));
    // The transactions that put with one ordering key share a lane, and so keep their order.
    if (batch.keyPrefix !== '') this.footprint?.write(childPath(parents.entries, batch.keyPrefix));
    if (limit === Number.POSITIVE_INFINITY) return;
    this.footprint?.read(parents.entries, queueUnder(parents.marks));
    this.footprint?.write(parents.entries);
  }

  publish(message: Message): void {
    this.#messages.push(message);
    this.bytes += bytesOfMessage(message);
  }

  /** Whether the call that ran last has completed a delivery. */
  get hasCompleted(): boolean {
    return this.steps.length > this.#stepsBefore && 'claim' in this.steps[this.#stepsBefore];
  }

  complete(completion: Completion): void {
    if (this.hasCompleted) throw badArgument('a transaction can complete only one delivery');
    this.isPremature ||= this.steps.includes(completion);
    this.steps.splice(this.#stepsBefore, 0, completion);
    this.bytes += 3 * (OPERATION_BYTES + completion.claim.path.length);
    this.footprint?.write(completion.claim.path);
  }

  #undoWrites(): void {
    for (const use of this.touched) use.put = use.earlierPut;
    this.steps.length = this.#stepsBefore;
    this.#messages.length = this.#messageCallers.length;
    this.bytes = this.#bytesBefore;
  }
}
