import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { sizeBound } from '../../client/session/operations.ts';
import { isCallPath } from '../../tree/procedure-call.ts';
import { Packet, type RequestMessage, type RevalidateMessage } from '../../zab/messages.ts';

/** A session's message to the leader. Both kinds must stay in order. */
export type SessionMessage = RequestMessage | RevalidateMessage;

/** What a request or a transaction costs in memory and work besides its own bytes. */
export const REQUEST_OVERHEAD = 512;

export const sessionOf = (message: SessionMessage): Long =>
  message.type === Packet.REQUEST ? message.request.sessionId : message.sessionId;

export function sizeOfMessage(message: SessionMessage): number {
  if (message.type !== Packet.REQUEST) return REQUEST_OVERHEAD;
  const { body, record } = message.request;
  return REQUEST_OVERHEAD + (body?.length ?? (record === null || record.op === Op.sync ? 0 : sizeBound(record)));
}

export const isSync = (message: SessionMessage): boolean =>
  message.type === Packet.REQUEST && message.request.op === Op.sync;

/** A procedure can take 200 ms, and closing a session can delete any number of znodes. */
function mayBeSlow(message: SessionMessage): boolean {
  if (message.type !== Packet.REQUEST) return false;
  const { op, record, body } = message.request;
  if (op !== Op.multi) return op === Op.closeSession;
  return isCallPath(record?.op === Op.multi ? (record.ops[0]?.path ?? '') : firstPathOf(body));
}

/** The start of the first path in an encoded multi, which follows a 9-byte header and the path length. */
const firstPathOf = (body: Uint8Array | null): string => String.fromCharCode(...(body?.subarray(13, 29) ?? []));

interface Flow {
  readonly key: Long;
  /** The round that takes its next item, and the bytes that it already has in that round. */
  round: number;
  used: number;
  length: number;
}

interface QueuedItem<T> {
  readonly item: T;
  readonly flow: Flow;
  readonly size: number;
  /** How many quick items had entered its round before it. */
  readonly quickBefore: number;
}

/** A slow item uses up its flow's share, so it is the last item of that flow in its round. */
class QueueRound<T> {
  readonly quick = new Fifo<QueuedItem<T>>();
  readonly slow = new Fifo<QueuedItem<T>>();
  /** How many quick items have entered it. */
  entered = 0;
  /** Bytes of quick items dequeued since the last slow one. */
  #run = 0;

  get length(): number {
    return this.quick.length + this.slow.length;
  }

  /** Later quick items overtake a slow one, but only for one share, so that they cannot starve it. */
  shift(): QueuedItem<T> | undefined {
    const [quick, slow] = [this.quick.peek(), this.slow.peek()];
    if (
      quick !== undefined &&
      (slow === undefined || quick.quickBefore < slow.quickBefore || this.#run < THRESHOLDS.fairShareBytes)
    ) {
      this.#run += quick.size;
      return this.quick.shift();
    }
    this.#run = 0;
    return this.slow.shift();
  }
}

/**
 * A fair queue of requests, grouped into flows such as one per session. Requests are dequeued in rounds. Each flow has
 * the same share of a round, so a flood delays another flow by only one round. A flow stays in order. Within a round
 * quick items overtake slow ones; otherwise the order of arrival is kept.
 */
export class FairQueue<T extends { readonly message: SessionMessage }> {
  length = 0;
  bytes = 0;
  readonly #flows = new LongMap<Flow>();
  readonly #rounds = new Fifo<QueueRound<T>>();
  /** The number of the first of `#rounds`. */
  #round = 0;

  /** Whether this flow has queued items. */
  has(key: Long): boolean {
    return this.#flows.has(key);
  }

  push(key: Long, item: T): void {
    const flow = this.#flowOf(key);
    if (flow.round < this.#round) Object.assign(flow, { round: this.#round, used: 0 });
    while (this.#rounds.length <= flow.round - this.#round) this.#rounds.push(new QueueRound());
    const size = sizeOfMessage(item.message);
    const isSlow = mayBeSlow(item.message);
    const round = this.#rounds.at(flow.round - this.#round);
    (isSlow ? round.slow : round.quick).push({
      item,
      flow,
      size,
      quickBefore: isSlow ? round.entered : round.entered++,
    });
    this.length++;
    this.bytes += size;
    flow.length++;
    flow.used += isSlow ? Math.max(size, THRESHOLDS.fairShareBytes) : size;
    flow.round += Math.floor(flow.used / THRESHOLDS.fairShareBytes);
    flow.used %= THRESHOLDS.fairShareBytes;
  }

  shift(): T | undefined {
    for (let round = this.#rounds.peek(); round !== undefined; round = this.#rounds.peek()) {
      const queued = round.shift();
      if (round.length === 0) {
        this.#rounds.shift();
        this.#round++;
      }
      if (queued === undefined) continue;
      this.#left(queued);
      return queued.item;
    }
    return undefined;
  }

  /** Takes time in proportion to the length of the whole queue. */
  remove(matches: (item: T) => boolean): void {
    for (const fifo of [...this.#rounds].flatMap(({ quick, slow }) => [quick, slow])) {
      for (let left = fifo.length; left > 0; left--) {
        const queued = fifo.shift() as QueuedItem<T>;
        if (matches(queued.item)) this.#left(queued);
        else fifo.push(queued);
      }
    }
  }

  clear(): void {
    this.#flows.clear();
    this.#rounds.clear();
    this.length = 0;
    this.bytes = 0;
  }

  #flowOf(key: Long): Flow {
    const known = this.#flows.get(key);
    if (known !== undefined) return known;
    const flow = { key, round: this.#round, used: 0, length: 0 };
    this.#flows.set(key, flow);
    return flow;
  }

  #left({ flow, size }: QueuedItem<T>): void {
    this.length--;
    this.bytes -= size;
    if (--flow.length === 0) this.#flows.delete(flow.key);
  }
}
