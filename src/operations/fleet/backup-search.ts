import { asError } from '../../base/util/assert.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import type { Clock } from '../../seams/clock.ts';

/** How often an instance without an ensemble lists the store, in ms. */
const PERIOD = 2000;

/** The backups from which a fleet can be founded. */
export interface BackupSource {
  /** The name of the newest; undefined if there is none. */
  newest(): Promise<string | undefined>;
  /** Puts the newest good one into the empty data directory. Rejects if there is none. */
  restore(signal: AbortSignal | undefined): Promise<void>;
}

/** Follows the store of backups while an instance has no ensemble. It must not delay one that can join. */
export class BackupSearch {
  /** See {@link InstanceState.backup}. */
  newest: string | null = null;
  /** Why the last use of the store has failed. */
  failure: string | undefined;
  readonly #source: BackupSource;
  readonly #pause: Wakeup;
  #isStopped = false;
  #mayRestore = true;

  constructor(source: BackupSource, clock: Clock, changed: () => void) {
    this.#source = source;
    this.#pause = new Wakeup(clock);
    void this.#run(changed);
  }

  /** Resolves to false if it has failed, or has done so since the last listing. */
  async restore(signal: AbortSignal | undefined): Promise<boolean> {
    if (!this.#mayRestore) return false;
    try {
      await this.#source.restore(signal);
      return true;
    } catch (error) {
      this.failure = `cannot restore a backup: ${asError(error).message}`;
      this.#mayRestore = false;
      return false;
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#pause.notify();
  }

  async #run(changed: () => void): Promise<void> {
    for (; !this.#isStopped; await this.#pause.wait(PERIOD)) {
      try {
        const newest = (await this.#source.newest()) ?? '';
        if (newest !== this.newest) this.failure = undefined;
        this.newest = newest;
      } catch (error) {
        this.failure = `cannot list the backups, which does not mean that there are none: ${asError(error).message}`;
        this.newest = null;
      }
      this.#mayRestore = true;
      changed();
    }
  }
}
