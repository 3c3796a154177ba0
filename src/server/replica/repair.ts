import { DataError } from '../../base/model/errors.ts';
import type { Done } from '../../seams/storage.ts';
import type { Integrity } from './integrity.ts';
import type { ReplicaLifecycle } from './lifecycle.ts';

export interface RepairHost {
  /** Reads the store into the replica. */
  load(done: Done): void;
  endRole(): void;
  /** Starts the next role, on the reloaded store. */
  resume(): void;
  fail(error: Error): void;
}

/**
 * Self-repair: quarantines a corrupt history, or a diverged one that is dispensable, and continues without one. Such a
 * server has no vote until a healthy quorum has synchronised it.
 */
export class Repair {
  readonly #integrity: Integrity;
  readonly #life: ReplicaLifecycle;
  readonly #host: RepairHost;

  constructor(integrity: Integrity, life: ReplicaLifecycle, host: RepairHost) {
    this.#integrity = integrity;
    this.#life = life;
    this.#host = host;
  }

  /** Loads the store at startup, and repairs it if necessary. */
  recover(done: Done): void {
    this.#host.load((error) => {
      if (error instanceof DataError) this.#integrity.report(error);
      if (this.#life.hasEnded || !this.#integrity.isRepairable(error)) return done(error);
      this.#quarantineAndReload(error, done);
    });
  }

  /** The history of a running replica has turned out to be unusable: repairs it, or fails the replica. */
  abandonHistory(cause: DataError, isDispensable = true): void {
    this.#integrity.report(cause);
    if (!isDispensable || !this.#integrity.isRepairable(cause)) return this.#host.fail(cause);
    if (!this.#life.canEnter('repairing')) return;
    this.#life.enter('repairing');
    this.#host.endRole();
    this.#quarantineAndReload(cause, (error) => {
      if (error !== null) return this.#host.fail(error);
      if (this.#life.hasEnded) return;
      this.#life.enter('normal');
      this.#host.resume();
    });
  }

  #quarantineAndReload(cause: DataError, done: Done): void {
    this.#integrity.quarantine(cause, (error) => (error === null ? this.#host.load(done) : done(error)));
  }
}
