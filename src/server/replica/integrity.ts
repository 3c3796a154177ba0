import { DataError } from '../../base/model/errors.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import type { Done } from '../../seams/storage.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import type { EnsembleConfig } from '../../zab/ensemble-config.ts';
import type { ResolvedOptions } from '../options/resolve.ts';

/** Reports corrupt, diverged and foreign data, and quarantines this server's own data if that is allowed. */
export class Integrity {
  readonly #reports = new LogThrottle();

  constructor(
    readonly options: ResolvedOptions,
    readonly ensemble: EnsembleConfig,
    readonly emit: (error: DataError) => void,
  ) {}

  get counts(): Record<string, number> {
    const { foreignRefusals, divergences, repairs } = this.options.metrics;
    return { foreignRefusals: foreignRefusals.value, divergences: divergences.value, repairs: repairs.value };
  }

  /** Counts the error. Also logs and emits it, at most once a minute per `topic`. */
  report(error: DataError, topic: string = error.message): void {
    const { clock, metrics, logger, id } = this.options;
    if (error.code === 'FOREIGN') metrics.foreignRefusals.add();
    if (error.code === 'DIVERGED') metrics.divergences.add();
    if (!this.#reports.admits(topic, clock.now())) return;
    logger('error', error.message, { server: id });
    this.emit(error);
  }

  /** Reports the digest mismatches of a tree that starts serving. `repair` is called after each new one, if allowed. */
  watchDigests(tree: ZnodeTree, repair: () => void): void {
    const report = (text: string): void => this.report(new DataError('DIVERGED', `digest mismatch ${text}`), 'digest');
    if (tree.digestMismatches > 0)
      report(`in ${tree.digestMismatches} transactions up to ${formatZxid(tree.lastZxid)}`);
    tree.onDigestMismatch = (zxid, expected, actual): void => {
      // Listeners must not run in the middle of a transaction.
      this.options.clock.defer(() => {
        report(
          `at ${formatZxid(zxid)}: the leader computed ${formatZxid(expected)}, and this server's tree has ${formatZxid(actual)}`,
        );
        if (this.canRepair) repair();
      });
    };
  }

  /** Whether self-repair is enabled and safe: this server alone must not be able to commit a write. */
  get canRepair(): boolean {
    const { quorum } = this.ensemble;
    return this.options.selfRepair && !quorum.isQuorum(quorum.bit(this.options.id));
  }

  isRepairable(error: unknown): error is DataError {
    return this.canRepair && error instanceof DataError && error.code !== 'FOREIGN';
  }

  quarantine({ code }: DataError, done: Done): void {
    const { storage, metrics, logger, id } = this.options;
    storage.quarantine!(code === 'CORRUPT' ? 'corrupt' : 'diverged', (error, place) => {
      if (error !== null) return done(error);
      metrics.repairs.add();
      const where = place === undefined ? '' : ` in ${place}`;
      logger('warn', `self-repair: quarantined the history${where}; resynchronising from the other servers`, {
        server: id,
      });
      done(null);
    });
  }
}
