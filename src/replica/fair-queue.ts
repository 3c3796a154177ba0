import type Long from 'long';
import { Op } from '../model/codes.ts';
import { sizeBound } from '../session/operations.ts';
import { Fifo } from '../util/fifo.ts';
import { LongMap } from '../util/long-map.ts';
import { THRESHOLDS } from '../util/thresholds.ts';
import { Packet, type RequestMessage, type RevalidateMessage } from '../zab/messages.ts';

/** What a session asks of the leader. Both kinds must keep their order. */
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

export const isSync = (message: SessionMessage): boolean => message.type === Packet.REQUEST && message.request.op === Op.sync;

/** A multi may call a procedure, and the end of a session may delete any number of znodes. */
const mayBeSlow = (message: SessionMessage): boolean =>
  message.type === Packet.REQUEST && (message.request.op === Op.multi || message.request.op === Op.closeSession);

interface Flow {
  readonly key: Long;
  /** The round that takes its next item, and the bytes that it has there. */
  round: number;
  used: number;
  length: number;
}

interface Queued<T> {
  readonly item: T;
  readonly flow: Flow;
  readonly size: number;
}

/**
 * Requests that wait, in flows such as one per session. They leave in rounds. Each flow has the same
 * share of a round, so a flood delays another flow by one round only. A flow keeps its order, and so
 * do all items of a round.
 */
export class FairQueue<T extends { readonly message: SessionMessage }> {
  length = 0;
  bytes = 0;
  readonly #flows = new LongMap<Flow>();
  readonly #rounds = new Fifo<Fifo<Queued<T>>>();
  /** The number of the first of `#rounds`. */
  #round = 0;

  /** Whether items of this flow wait. */
  has(key: Long): boolean {
    return this.#flows.has(key);
  }

  push(key: Long, item: T): void {
    const flow = this.#flowOf(key);
    if (flow.round < this.#round) Object.assign(flow, { round: this.#round, used: 0 });
    while (this.#rounds.length <= flow.round - this.#round) this.#rounds.push(new Fifo());
    const size = sizeOfMessage(item.message);
    this.#rounds.at(flow.round - this.#round).push({ item, flow, size });
    this.length++;
    this.bytes += size;
    flow.length++;
    flow.used += mayBeSlow(item.message) ? Math.max(size, THRESHOLDS.fairShareBytes) : size;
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
    for (const round of this.#rounds) {
      for (let left = round.length; left > 0; left--) {
        const queued = round.shift() as Queued<T>;
        if (matches(queued.item)) this.#left(queued);
        else round.push(queued);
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

  #left({ flow, size }: Queued<T>): void {
    this.length--;
    this.bytes -= size;
    if (--flow.length === 0) this.#flows.delete(flow.key);
  }
}
