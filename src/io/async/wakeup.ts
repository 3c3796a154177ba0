import type { Clock } from '../../seams/clock.ts';
import { Timer } from './timer.ts';

/** Lets one loop sleep until it is notified. A notification that comes while it is awake ends its next sleep. */
export class Wakeup {
  readonly #timer: Timer;
  #isPending = false;
  #resolve: (() => void) | null = null;

  constructor(clock: Clock) {
    this.#timer = new Timer(clock);
  }

  readonly notify = (): void => {
    const resolve = this.#resolve;
    this.#resolve = null;
    this.#isPending = resolve === null;
    this.#timer.clear();
    resolve?.();
  };

  /** Resolves after a notification, or after `timeout` ms. */
  wait(timeout: number): Promise<void> {
    return new Promise((resolve) => {
      this.#resolve = resolve;
      if (this.#isPending) this.notify();
      else this.#timer.set(timeout, this.notify);
    });
  }
}
