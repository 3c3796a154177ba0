import { ZabError } from '../../model/errors.ts';
import type { MultiOperation } from '../../session/api.ts';
import { badArgument, show } from '../../session/arguments.ts';
import { copyOfOperation } from '../../session/copies.ts';
import { type Held, type Hold, ZnodeHold } from '../locks/hold.ts';
import { isOver } from '../waits.ts';
import type { Claim } from './claim.ts';

/**
 * An element that one consumer has, until `done()`, `release()` or `setAside()`. When its session
 * ends first, the element is back in its place in the queue, and another consumer gets it.
 */
export interface Delivery<T> extends Hold {
  readonly value: T;
  /** The name of the element. It changes when the element is set aside or released with a delay. */
  readonly id: string;
  /**
   * Removes the element. `operations` are carried out in the same transaction, so they happen
   * exactly once for each element, however often it is delivered. When one of them is refused this
   * rejects with its error, and the consumer still has the element.
   */
  done(operations?: readonly MultiOperation[]): Promise<void>;
  /** Gives the element back to its place. With a `delay` in ms, it comes later, behind the others. */
  release(options?: { readonly delay?: number }): Promise<void>;
  /** Takes an element out of the queue that no consumer can use. `Queue.restore` puts it back. */
  setAside(): Promise<void>;
}

/** `delay` as whole ms. Throws BAD_ARGUMENTS. */
export function checkedDelay(delay: number): number {
  if (typeof delay === 'number' && delay >= 0 && delay <= 1e12) return Math.ceil(delay);
  throw badArgument(`the delay must be a number of ms from 0, not ${show(delay)}`);
}

export class ElementDelivery<T> implements Delivery<T> {
  readonly value: T;
  readonly token: Hold['token'];
  readonly #claim: Claim;
  readonly #data: Uint8Array | null;
  readonly #hold: Held;
  #isOver = false;

  constructor(claim: Claim, data: Uint8Array | null, value: T, token: Hold['token']) {
    this.value = value;
    this.token = token;
    this.#claim = claim;
    this.#data = data;
    this.#hold = new ZnodeHold(claim.session, { path: claim.takenPath, czxid: token });
  }

  get id(): string {
    return this.#claim.entry.name;
  }

  get signal(): AbortSignal {
    return this.#hold.signal;
  }

  get lost(): AbortSignal {
    return this.#hold.lost;
  }

  /** Whether the consumer has ended the delivery. */
  get isOver(): boolean {
    return this.#isOver;
  }

  async done(operations: readonly MultiOperation[] = []): Promise<void> {
    if (!Array.isArray(operations)) throw badArgument(`done takes a list of operations, not ${show(operations)}`);
    await this.#end(() => this.#claim.remove(operations.map(copyOfOperation)));
  }

  async release({ delay }: { readonly delay?: number } = {}): Promise<void> {
    const pause = delay === undefined ? 0 : checkedDelay(delay);
    if (this.#isOver || this.lost.aborted) return;
    try {
      await this.#end(() => (pause === 0 ? this.#claim.giveBack() : this.#claim.delay(pause, this.#data)));
    } catch (error) {
      // The element is back in the queue with the end of its session.
      if (!isOver(this.#claim.session)) throw error;
    }
  }

  setAside(): Promise<void> {
    return this.#end(() => this.#claim.setAside(this.#data));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  async #end(how: () => Promise<void>): Promise<void> {
    if (this.lost.aborted) throw this.lost.reason;
    if (this.#isOver) throw new ZabError('NO_NODE', `NO_NODE: this delivery of ${this.id} has ended`, 'not-done', this.#claim.takenPath);
    this.#isOver = true;
    try {
      await how();
    } catch (error) {
      this.#isOver = error instanceof ZabError && error.outcome === 'unknown';
      throw error;
    }
  }
}
