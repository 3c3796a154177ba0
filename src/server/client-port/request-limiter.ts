import type { MemoryAccount } from '../../base/util/memory-account.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { deferOnce } from '../../io/async/defer-once.ts';
import type { Clock } from '../../seams/clock.ts';

/** A connection that has paused reading until there is capacity. */
export interface PausedConnection {
  /** The number of its pending requests. */
  readonly queued: number;
  resume(): void;
}

/**
 * Backpressure: limits the pending requests of all connections together. At the limit, connections pause reading. They
 * resume in the order in which they paused. Each connection can always have one pending request, as in ZooKeeper.
 */
export class RequestLimiter {
  /** The number of pending requests. */
  requests = 0;
  #bytes = 0;
  /** The bytes that all connections have received and not yet taken as requests. */
  unread = 0;
  /** The weight of the queued reads that are answered outside the port's allowance. */
  readWeight = 0;
  readonly #account: MemoryAccount;
  readonly #maxRequests: number;
  readonly #waiting = new Set<PausedConnection>();
  readonly #wakeLater: () => void;

  constructor(clock: Clock, maxRequests: number, account: MemoryAccount) {
    this.#account = account;
    this.#wakeLater = deferOnce(clock, this.#wake);
    this.#maxRequests = maxRequests;
  }

  get isFull(): boolean {
    if (this.requests >= this.#maxRequests || this.#bytes >= THRESHOLDS.portRequestBytes) return true;
    return !this.#account.fits('clientRequests', this.#bytes);
  }

  /** Whether so many connections have their one request, whole or in part, that the process runs out of memory. */
  get isOverwhelmed(): boolean {
    return this.#account.endangers('clientRequests', this.#bytes + this.unread);
  }

  enter(bytes: number): void {
    this.requests++;
    this.#bytes += bytes;
  }

  leave(bytes: number): void {
    this.requests--;
    this.#bytes -= bytes;
    if (this.#waiting.size > 0) this.#wakeLater();
  }

  /** Calls the connection's `resume` when there is capacity again, or when it has no pending request left. */
  wait(connection: PausedConnection): void {
    this.#waiting.add(connection);
  }

  isWaiting(connection: PausedConnection): boolean {
    return this.#waiting.has(connection);
  }

  forget(connection: PausedConnection): void {
    this.#waiting.delete(connection);
  }

  /**
   * The connection that has waited longest goes first. If it reaches the limit again, it moves to the back of the
   * queue, so a client that never stops sending does not starve the others.
   */
  readonly #wake = (): void => {
    for (const connection of [...this.#waiting]) {
      if (this.isFull && connection.queued > 0) continue;
      if (this.#waiting.delete(connection)) connection.resume();
    }
  };
}
