import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { ZabContext } from '../context.ts';
import type { LogEntry } from '../entry.ts';
import type { LinkToken } from '../outbox.ts';
import type { LearnerHandle } from './learner-handle.ts';
import { sizeOfEntry } from './sync-backlog.ts';

/** The longest pause between two batches, in ticks. Session timeouts and health checks are multiples of a tick. */
const MAX_PAUSE = 0.1;
/** A batch with this share of the largest size shows heavy load, and its pause is longer by the factor. */
const HEAVY_LOAD = { share: 1 / 16, factor: 4 };

/**
 * Decides when observers get the INFORMs that they do not wait for (docs/internals/protocol/quorum-port.md#observers).
 * A write to a socket costs far more than a transaction in it. So the pause after a batch grows with the number of
 * observers, and the leader makes about the same number of writes per second for any number of them.
 */
export class InformBatches {
  readonly #ctx: ZabContext;
  readonly #handles: ReadonlyMap<LinkToken, LearnerHandle>;
  /** The size of the entries that have been deferred since the last batch. All observers share them. */
  #bytes = 0;
  /** The end of the pause after the last batch, monotonic ms. */
  #nextAt = Number.NEGATIVE_INFINITY;

  constructor(ctx: ZabContext, handles: ReadonlyMap<LinkToken, LearnerHandle>) {
    this.#ctx = ctx;
    this.#handles = handles;
  }

  /** When {@link sendIfDue} must be called next, monotonic ms. */
  get deadline(): number {
    return this.#bytes === 0 ? Number.POSITIVE_INFINITY : this.#nextAt;
  }

  /** The INFORM of this entry has been deferred for at least one observer. */
  add(entry: LogEntry): void {
    this.#bytes += sizeOfEntry(entry);
  }

  sendIfDue(): void {
    const { now, config } = this.#ctx;
    if (now < this.deadline && this.#bytes < THRESHOLDS.informBatchBytes) return;
    let observers = 0;
    for (const handle of this.#handles.values()) {
      if (handle.isParticipant || handle.phase !== 'active') continue;
      handle.sendDeferred();
      observers++;
    }
    const isHeavy = this.#bytes >= HEAVY_LOAD.share * THRESHOLDS.informBatchBytes;
    const pause = observers * THRESHOLDS.informPauseMs * (isHeavy ? HEAVY_LOAD.factor : 1);
    this.#bytes = 0;
    this.#nextAt = now + Math.min(pause, MAX_PAUSE * config.tickTime);
  }
}
