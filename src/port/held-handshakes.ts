import type { Clock, TimerHandle } from '../seams/clock.ts';
import { THRESHOLDS } from '../util/thresholds.ts';

/** How long new clients wait for the next leader after a server has lost its leader, ms. */
export const HOLD_TIME = 1000;

/**
 * Clients that connect while there is no leader for a moment. They wait, because an election takes
 * less than {@link HOLD_TIME}, and some clients pause for ten seconds after a refusal. A server
 * that stays without a quorum refuses them at once.
 */
export class HeldHandshakes<C> {
  readonly #clock: Clock;
  readonly #refuse: (client: C) => void;
  readonly #held = new Set<C>();
  /** No client waits longer than to this time, monotonic ms. */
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

  /** Removes all waiting clients, and returns them in the order in which they came. */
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
    // Since the timer was set, another leader has come and gone.
    if (left > 0) this.#timer = this.#clock.setTimer(left, this.#expire);
    else for (const client of this.takeAll()) this.#refuse(client);
  };
}
