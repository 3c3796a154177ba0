import { Fifo } from '../../base/util/fifo.ts';
import type { Wait } from '../../client/kept/wait.ts';
import { until } from '../../io/async/waits.ts';
import { runtimeOf } from './runtime.ts';

/*
 * A wait queue collapses under overload: the call at its head has no time left, and each one that gives up costs the
 * others writes and round trips. So once a session's calls time out in numbers, it lets only a few into the ensemble.
 * The others wait in the process, in order, where giving up is free. One that has spent half of its time there lets
 * the others go first.
 *
 * The figures in this file are from test/unit/recipes/runtime/capacity.long.test.ts, which requires 80% of a recipe's capacity
 * at four times that load. Without admission a lock keeps 53%, a MultiLock 9%, and a semaphore and a latch under 1%.
 */

/** A timeout among so many pending calls indicates overload. */
const CROWD = 8;
const SMALLEST_WINDOW = 2;
/**
 * A burst indicates overload too: calls with a timeout do not join more waiters than this before the first of them
 * succeed. Without this limit, all of a burst of 1,000 calls time out with an unknown outcome, instead of 100.
 */
const BURST = 100;

interface Waiter {
  readonly wait: Wait;
  readonly admit: () => void;
  isAdmitted: boolean;
}

/** Runs `work` at once, unless the calls of `source` with this key are overloaded. */
export async function admitted<T>(source: object, key: string, wait: Wait, work: () => Promise<T>): Promise<T> {
  const all = runtimeOf(source).all(CallAdmission);
  const admission = all.getOrInsertComputed(key, () => new CallAdmission());
  admission.pending++;
  try {
    return await admission.run(wait, work);
  } finally {
    if (--admission.pending === 0) all.delete(key);
  }
}

class CallAdmission {
  pending = 0;
  #running = 0;
  /** How many calls can run at a time. */
  #window = Number.POSITIVE_INFINITY;
  /** Undefined until the first overload. */
  #queues: { readonly fresh: Fifo<Waiter>; readonly late: Fifo<Waiter> } | undefined;

  async run<T>(wait: Wait, work: () => Promise<T>): Promise<T> {
    if (this.#running >= BURST && this.#window === Number.POSITIVE_INFINITY && Number.isFinite(wait.deadline))
      this.#limit(this.#running);
    if (this.#queues === undefined) this.#running++;
    else await this.#enqueue(this.#queues.fresh, wait);
    const { spent } = wait;
    try {
      const result = await work();
      if (wait.spent - spent < 1 / 4) this.#widen();
      return result;
    } catch (error) {
      if (wait.spent >= 1) this.#narrow();
      throw error;
    } finally {
      this.#leave(wait.spent >= 1);
    }
  }

  async #enqueue(waiters: Fifo<Waiter>, wait: Wait): Promise<void> {
    let admit!: () => void;
    const admitted = new Promise<void>((resolve) => (admit = resolve));
    const waiter = { wait, admit, isAdmitted: false };
    waiters.push(waiter);
    this.#admit();
    try {
      await until(wait.signal, admitted);
    } catch (error) {
      if (waiter.isAdmitted) this.#leave();
      throw error;
    }
  }

  /** Without growth, 64% of a lock's readers still time out a second after a slow writer has left, instead of none. */
  #widen(): void {
    this.#window = this.pending > this.#running ? this.#window + 1 / 2 : Number.POSITIVE_INFINITY;
  }

  #narrow(): void {
    if (this.#window !== Number.POSITIVE_INFINITY) this.#window = Math.max(SMALLEST_WINDOW, this.#window - 1);
    else if (this.pending >= CROWD) this.#limit(SMALLEST_WINDOW);
  }

  #limit(window: number): void {
    this.#window = window;
    this.#queues ??= { fresh: new Fifo(), late: new Fifo() };
  }

  #leave(hasTimedOut = false): void {
    this.#running--;
    this.#admit(hasTimedOut);
  }

  /**
   * Calls that are about to time out do not replace one that has. Otherwise all of a burst of 1,000 calls are sent in
   * vain, instead of 100.
   */
  #admit(followsTimeout = false): void {
    if (this.#queues === undefined) return;
    const { fresh, late } = this.#queues;
    // Without the late queue, a semaphore keeps 69% of its capacity instead of all, and a latch 71% instead of 97%.
    while ((fresh.peek()?.wait.spent ?? 0) > 1 / 2) late.push(fresh.shift()!);
    for (const queue of [fresh, late]) {
      for (let next = queue.peek(); next !== undefined; next = queue.peek()) {
        const isOver = next.wait.signal.aborted || (followsTimeout && next.wait.spent > 0.9);
        if (!isOver && this.#running + 1 > this.#window) break;
        queue.shift();
        if (isOver) continue;
        this.#running++;
        next.isAdmitted = true;
        next.admit();
      }
    }
  }
}
