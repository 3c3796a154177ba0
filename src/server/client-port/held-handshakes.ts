import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';

/** How long new clients wait for the next leader after a server has lost its leader, ms. */
export const HOLD_TIME = 1000;

/**
 * Holds clients that connect during a brief leader outage. They wait, because an election takes less than
 * {@link HOLD_TIME}, and some clients back off for ten seconds after a refusal. A server that stays without a quorum
 * refuses them immediately.
 */
export class HeldHandshakes<C> {
  readonly #clock: Clock;
  readonly #refuse: (client: C) => void;
  readonly #held = new Set<C>();
  /** The deadline for all waiting clients, in monotonic ms. */
  #until = Number.NEGATIVE_INFINITY;
  #timer: TimerHandle | null = null;

  /** `refuse` is called for each client whose wait has ended without a leader. */
  constructor(clock: Clock, refuse: (client: C) => void) {
    this.#clock = clock;
    this.#refuse = refuse;
  }

  /** The server has lost its leader. */
  begin(): void {
    this.#until = this.#clock.now() + HOLD_TIME;
  }

  /** Lets a client wait. Returns false if it must be refused. */
  hold(client: C): boolean {
    const left = this.#until - this.#clock.now();
    if (left <= 0 || this.#held.size >= THRESHOLDS.heldHandshakes) return false;
    this.#held.add(client);
    this.#timer ??= this.#clock.setTimer(left, this.#expire);
    return true;
  }

  forget(client: C): void {
    this.#held.delete(client);
  }

  /** Removes all waiting clients, and returns them in arrival order. */
  takeAll(): C[] {
    const held = [...this.#held];
    this.#held.clear();
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
    return held;
  }

  readonly #expire = (): void => {
    this.#timer = null;
    const left = this.#until - this.#clock.now();
    // Another leader was elected and lost since the timer was set.
    if (left > 0) this.#timer = this.#clock.setTimer(left, this.#expire);
    else for (const client of this.takeAll()) this.#refuse(client);
  };
}
