import { abortable } from './waits.ts';

interface Waiter {
  readonly check: () => void;
  readonly fail: (error: unknown) => void;
}

/** Calls that wait for a condition on mutable state. */
export class Waiters {
  readonly #waiting = new Set<Waiter>();
  #end: { readonly reason: unknown } | undefined;

  /** Re-evaluates all conditions. */
  changed(): void {
    for (const { check } of [...this.#waiting]) check();
  }

  /** Rejects the current waits. */
  fail(error: unknown): void {
    for (const { fail } of [...this.#waiting]) fail(error);
  }

  /** Rejects the current and all future waits. */
  end(reason: unknown): void {
    this.#end ??= { reason };
    this.fail(this.#end.reason);
  }

  /** Resolves as soon as the condition holds. Rejects when it throws. */
  when(condition: () => boolean, signal?: AbortSignal): Promise<void> {
    return abortable<void>(signal, (resolve, reject) => {
      const check = (): void => {
        try {
          if (condition()) resolve();
        } catch (error) {
          reject(error);
        }
      };
      const waiter = { check, fail: reject };
      this.#waiting.add(waiter);
      if (this.#end === undefined) check();
      else reject(this.#end.reason);
      return () => this.#waiting.delete(waiter);
    });
  }
}
