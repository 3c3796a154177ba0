/** This many writes in a row, each made in the turn that committed the one before, indicate a loop. */
const STREAK = 4;

/**
 * Detects that a caller in the leader's process makes one write after the other, and that nobody else writes. A COMMIT
 * then waits for the end of the turn, and shares its packet with the next proposal. Among several writers that would
 * favour the leader's, and after a single write it would only make the followers wait for the caller's code.
 */
export class WriteLoop {
  #streak = 0;
  #state: 'idle' | 'writing' | 'committed' = 'idle';

  /** Whether the write in flight will probably be followed by another. */
  get isRunning(): boolean {
    return this.#state === 'writing' && this.#streak >= STREAK;
  }

  /** `isOnly` says that this server leads, and has nothing in flight but this request of its process. */
  submitted(isOnly: boolean): void {
    this.#streak = this.#state === 'committed' ? this.#streak + 1 : 0;
    this.#state = isOnly ? 'writing' : 'idle';
  }

  /** Returns whether {@link turnEnded} must follow. */
  committed(): boolean {
    this.#state = this.#state === 'writing' ? 'committed' : 'idle';
    return this.#state === 'committed';
  }

  turnEnded(): void {
    if (this.#state === 'committed') this.#state = 'idle';
  }
}
