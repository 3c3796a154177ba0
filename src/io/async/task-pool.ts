import { Fifo } from '../../base/util/fifo.ts';

/**
 * Runs a limited number of tasks at a time, in order. p-queue would leave an `AsyncResource` behind for each task, which
 * a test runner reports as a leak of the application's test.
 */
export class TaskPool {
  readonly #waiting = new Fifo<() => Promise<void>>();
  #running = 0;
  #idle: PromiseWithResolvers<void> | undefined;

  constructor(readonly concurrency: number) {}

  /** `task` must not reject. */
  add(task: () => Promise<void>): void {
    this.#waiting.push(task);
    if (this.#running < this.concurrency) void this.#work();
  }

  /** Resolves when all tasks have ended. */
  async idle(): Promise<void> {
    while (this.#running > 0) await (this.#idle ??= Promise.withResolvers()).promise;
  }

  async #work(): Promise<void> {
    this.#running++;
    while (this.#waiting.length > 0) await this.#waiting.shift()!();
    this.#running--;
    this.#idle?.resolve();
    this.#idle = undefined;
  }
}
