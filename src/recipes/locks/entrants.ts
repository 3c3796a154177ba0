import type { Session } from '../../api/session.ts';
import { runtimeOf } from '../runtime/runtime.ts';

/** One session's calls that are acquiring a semaphore. It knows those that the tree does not show yet. */
export class Entrants implements Disposable {
  /** How many calls are trying to take a free permit. */
  attempts = 0;
  /** How many are in the wait queue, or are joining it. */
  queued = 0;
  #last: Promise<void> | undefined;
  #calls = 0;
  readonly #forget: () => void;

  private constructor(forget: () => void) {
    this.#forget = forget;
  }

  /** Each call must dispose of the result. */
  static join(session: Session, path: string): Entrants {
    const all = runtimeOf(session).all(Entrants);
    const entrants = all.getOrInsertComputed(path, () => new Entrants(() => all.delete(path)));
    entrants.#calls++;
    return entrants;
  }

  /**
   * Keeps the order of the calls that queue after failed attempts. `ahead` resolves when each earlier call has called its
   * `pass`, which it does when it has a permit, has begun to queue, or has failed.
   */
  takePlace(): { readonly ahead: Promise<void>; pass(): void } {
    const ahead = this.#last ?? Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#last = promise;
    return { ahead, pass: () => void ahead.then(resolve) };
  }

  [Symbol.dispose](): void {
    if (--this.#calls === 0) this.#forget();
  }
}
