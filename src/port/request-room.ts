import type { Clock } from '../seams/clock.ts';
import { THRESHOLDS } from '../util/thresholds.ts';

/** A connection that has stopped reading until there is room. */
export interface RoomWaiter {
  resume(): void;
}

/**
 * Limits the unanswered requests of all connections together. Beyond the limit connections stop
 * reading. They continue in the order in which they stopped.
 */
export class RequestRoom {
  /** Requests that are not answered yet. */
  requests = 0;
  #bytes = 0;
  readonly #maxRequests: number;
  readonly #clock: Clock;
  readonly #waiting = new Set<RoomWaiter>();
  #wakePlanned = false;

  constructor(clock: Clock, maxRequests: number) {
    this.#clock = clock;
    this.#maxRequests = maxRequests;
  }

  get isFull(): boolean {
    return this.requests >= this.#maxRequests || this.#bytes >= THRESHOLDS.portRequestBytes;
  }

  enter(bytes: number): void {
    this.requests++;
    this.#bytes += bytes;
  }

  leave(bytes: number): void {
    this.requests--;
    this.#bytes -= bytes;
    if (this.#waiting.size === 0 || this.#wakePlanned || this.isFull) return;
    this.#wakePlanned = true;
    this.#clock.defer(this.#wake);
  }

  /** Calls the connection's `resume` when there is room again. */
  wait(connection: RoomWaiter): void {
    this.#waiting.add(connection);
  }

  isWaiting(connection: RoomWaiter): boolean {
    return this.#waiting.has(connection);
  }

  forget(connection: RoomWaiter): void {
    this.#waiting.delete(connection);
  }

  /**
   * The connection that has waited longest comes first. If it finds the room full again it waits
   * behind all others, so a client that never stops asking does not starve them.
   */
  readonly #wake = (): void => {
    this.#wakePlanned = false;
    for (const connection of [...this.#waiting]) {
      if (this.isFull) return;
      if (this.#waiting.delete(connection)) connection.resume();
    }
  };
}
