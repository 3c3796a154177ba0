import type Long from 'long';
import { compareZxid } from '../model/zxid.ts';

/** A wait until the replica has applied a zxid. */
export interface ZxidWaiter {
  readonly zxid: Long;
  reached(): void;
}

/** A binary min-heap of waiters, ordered by zxid. Applying a transaction costs only a look at the top. */
export class ZxidWaiters {
  readonly #waiting = new Set<ZxidWaiter>();
  /** Can contain removed waiters. A removal rebuilds it once those outnumber the others. */
  readonly #heap: ZxidWaiter[] = [];

  get size(): number {
    return this.#waiting.size;
  }

  add(waiter: ZxidWaiter): void {
    this.#waiting.add(waiter);
    const heap = this.#heap;
    let at = heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (compareZxid(heap[parent].zxid, waiter.zxid) <= 0) break;
      heap[at] = heap[parent];
      at = parent;
    }
    heap[at] = waiter;
  }

  /** Calls every waiter up to and including `zxid`, lowest first. */
  advance(zxid: Long): void {
    while (this.#heap.length !== 0 && compareZxid(this.#heap[0].zxid, zxid) <= 0) {
      const waiter = this.#pop();
      if (this.#waiting.delete(waiter)) waiter.reached();
    }
  }

  /** Removes and returns all waiters, in no order. */
  drain(): ZxidWaiter[] {
    const waiters = [...this.#waiting];
    this.#waiting.clear();
    this.#heap.length = 0;
    return waiters;
  }

  /** Takes amortised constant time, because one signal can cancel all waits at the same time. */
  remove(waiter: ZxidWaiter): void {
    this.#waiting.delete(waiter);
    if (this.#heap.length > 2 * this.#waiting.size) for (const other of this.drain()) this.add(other);
  }

  #pop(): ZxidWaiter {
    const heap = this.#heap;
    const top = heap[0];
    const last = heap.pop()!;
    const length = heap.length;
    if (length === 0) return top;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= length) break;
      if (child + 1 < length && compareZxid(heap[child + 1].zxid, heap[child].zxid) < 0) child++;
      if (compareZxid(heap[child].zxid, last.zxid) >= 0) break;
      heap[at] = heap[child];
      at = child;
    }
    heap[at] = last;
    return top;
  }
}
