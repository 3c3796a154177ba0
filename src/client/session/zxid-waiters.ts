import type Long from 'long';
import { compareZxid } from '../../base/model/zxid.ts';
import { Heap } from '../../io/async/heap.ts';

/** A wait until the replica has applied a zxid. */
export interface ZxidWaiter {
  readonly zxid: Long;
  reached(): void;
}

/** Waiters, ordered by zxid. Applying a transaction costs only a look at the top. */
export class ZxidWaiters {
  readonly #waiting = new Set<ZxidWaiter>();
  /** Can contain removed waiters. A removal rebuilds it once those outnumber the others. */
  readonly #heap = new Heap<ZxidWaiter>((a, b) => compareZxid(a.zxid, b.zxid));

  get size(): number {
    return this.#waiting.size;
  }

  add(waiter: ZxidWaiter): void {
    this.#waiting.add(waiter);
    this.#heap.push(waiter);
  }

  /** Calls every waiter up to and including `zxid`, lowest first. */
  advance(zxid: Long): void {
    const { items } = this.#heap;
    while (items.length !== 0 && compareZxid(items[0].zxid, zxid) <= 0) {
      const waiter = this.#heap.pop() as ZxidWaiter;
      if (this.#waiting.delete(waiter)) waiter.reached();
    }
  }

  /** Removes and returns all waiters, in no order. */
  drain(): ZxidWaiter[] {
    const waiters = [...this.#waiting];
    this.#waiting.clear();
    this.#heap.clear();
    return waiters;
  }

  /** Takes amortised constant time, because one signal can cancel all waits at the same time. */
  remove(waiter: ZxidWaiter): void {
    this.#waiting.delete(waiter);
    if (this.#heap.items.length > 2 * this.#waiting.size) for (const other of this.drain()) this.add(other);
  }
}
