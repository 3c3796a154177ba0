import type { MemoryAccount } from '../../../base/util/memory-account.ts';
import { THRESHOLDS } from '../../../base/util/thresholds.ts';
import type { Clock } from '../../../seams/clock.ts';

/**
 * Bounds the results of one session's reads that its callers cannot have seen yet. A caller gets its result in a
 * microtask, so those of a whole batch of transactions, or of a loop, would otherwise exist at the same time.
 *
 * A read must run before the session's next write is applied, and nothing can delay it once that write is sent. So the
 * session stops taking calls instead, by the estimated size of its reads.
 */
export class ReadPacer {
  readonly #clock: Clock;
  readonly #account: MemoryAccount;
  readonly #earlierCalls: () => Promise<unknown>;
  /** The size of the reads that wait for writes in flight, and of those that have just run, in bytes. */
  #queued = 0;
  #fresh = 0;
  /** When the first pause in this turn of the event loop began. */
  #turnBegan: number | undefined;

  /** `earlierCalls` resolves when the session has settled the calls that it has taken. */
  constructor(clock: Clock, account: MemoryAccount, earlierCalls: () => Promise<unknown>) {
    this.#clock = clock;
    this.#account = account;
    this.#earlierCalls = earlierCalls;
  }

  get isFull(): boolean {
    const bytes = this.#queued + this.#fresh;
    return bytes > 0 && bytes > Math.min(THRESHOLDS.unseenResultBytes, this.#account.share('calls'));
  }

  /** Counts a read that runs now. */
  ran(bytes: number): void {
    if (this.#fresh === 0) void Promise.resolve().then(() => (this.#fresh = 0));
    this.#fresh += bytes;
  }

  /** Counts a read until the returned function runs it. One that never runs counts until the next pause. */
  queue<T>(bytes: number, run: () => T): () => T {
    this.#queued += bytes;
    return () => {
      this.#queued = Math.max(0, this.#queued - bytes);
      return run();
    };
  }

  /** Resolves when the results have been delivered, and at times only in the next turn of the event loop. */
  async pause(): Promise<void> {
    if (this.#queued > 0) await this.#earlierCalls();
    this.#queued = 0;
    if (this.#turnBegan === undefined) {
      this.#turnBegan = this.#clock.now();
      this.#clock.defer(() => (this.#turnBegan = undefined));
    }
    // A pause for a whole turn each time would let a steady flow of events outrun the reads.
    const isTurnOver = this.#clock.now() - this.#turnBegan >= THRESHOLDS.readTurnMs;
    if (isTurnOver) await new Promise<void>((resolve) => this.#clock.defer(resolve));
  }
}
