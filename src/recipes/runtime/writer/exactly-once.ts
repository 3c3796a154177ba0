import type { DataInput, MultiOperation, MultiResult } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import type { Stat } from '../../../base/model/records.ts';
import { compareZxid } from '../../../base/model/zxid.ts';
import { MultiError } from '../../../client/session/results.ts';
import type { Clock } from '../../../seams/clock.ts';
import { checkFence, type Fence, guardError, guardsOf } from '../fence.ts';
import { confirming } from '../lease.ts';
import { isTransient, retried, sentOnce } from '../retry.ts';
import { type Marker, type MarkerLocation, Markers } from './markers.ts';

/** Identifies the parent of the markers at the time of a read. */
export type Incarnation = Pick<Stat, 'czxid' | 'pzxid'>;

/** What applies to all transactions of one {@link ExactlyOnce}. */
export interface Conditions {
  readonly fences?: readonly Fence[];
  /** Called each time a transaction is handed to the session. */
  sending?(): void;
}

const LAST_VERSION = 2 ** 31 - 1;

/**
 * Executes a session's transactions exactly once, even if replies are lost. Each transaction also updates a marker
 * znode at its expected version. After a lost reply the same transaction is sent again, and fails on the marker if the
 * first attempt was applied.
 */
export class ExactlyOnce {
  readonly #session: Session;
  readonly #marks: Markers;
  readonly #location: MarkerLocation;
  #conditions: Conditions = {};

  private constructor(session: Session, location: MarkerLocation) {
    this.#session = session;
    this.#marks = Markers.of(session);
    this.#location = location;
  }

  /** A session's markers are ephemeral children of `parent`, which is created with `data` if it is missing. */
  static of(session: Session, parent: string, clock: Clock, data: DataInput = ''): ExactlyOnce {
    return new ExactlyOnce(session, { parent, data, clock });
  }

  under(conditions: Conditions): this {
    this.#conditions = conditions;
    return this;
  }

  /**
   * Resolves when the transaction has been applied: to its results, or to null if they were lost. Rejects like
   * `Session.multi`. The outcome is `unknown` only if a reply was lost and then `signal` was aborted, the session ended
   * or the marker was deleted. With `only`, rejects with BAD_VERSION if the parent has since been deleted and
   * recreated, which versions cannot detect.
   */
  async multi(
    operations: readonly MultiOperation[],
    signal?: AbortSignal,
    only?: Incarnation,
  ): Promise<readonly MultiResult[] | null> {
    for (;;) {
      const mark = await this.#marks.take(this.#location, signal);
      try {
        // A marker that existed at the read is deleted with its parent, which makes the transaction fail.
        if (only !== undefined && compareZxid(mark.czxid, only.pzxid) > 0) await this.#checkIncarnation(only, signal);
        const results = await this.#execute(mark, operations, signal);
        if (++mark.version === LAST_VERSION) this.#marks.discard(mark);
        else this.#marks.giveBack(mark);
        return results;
      } catch (error) {
        const isRefused = error instanceof ZabError && error.outcome === 'not-done';
        if (isRefused && error.path !== mark.path) this.#marks.giveBack(mark);
        else this.#marks.discard(mark);
        const wasDeleted = isRefused && error.path === mark.path && error.code === 'NO_NODE';
        if (!wasDeleted) throw error;
      }
    }
  }

  async #checkIncarnation({ czxid }: Incarnation, signal?: AbortSignal): Promise<void> {
    const { parent } = this.#location;
    const stat = await retried(this.#session, signal, () => this.#session.exists(parent, { signal }));
    if (!stat?.czxid.equals(czxid))
      throw new ZabError(
        'BAD_VERSION',
        `BAD_VERSION ${parent}: the znode was deleted and recreated`,
        'not-done',
        parent,
      );
  }

  async #execute(
    mark: Marker,
    operations: readonly MultiOperation[],
    signal?: AbortSignal,
  ): Promise<readonly MultiResult[] | null> {
    const { fences = [], sending } = this.#conditions;
    const guards = guardsOf(fences);
    for (let isLost = false; ; ) {
      try {
        const count: MultiOperation = { type: 'setData', path: mark.path, data: null, version: mark.version };
        const write = (): Promise<MultiResult[]> => {
          // Only the marker can tell whether a lost attempt was applied while the hold lasted.
          if (!isLost) for (const fence of fences) checkFence(fence, this.#session);
          if (!signal?.aborted) sending?.();
          return confirming(this.#session, this.#session.multi([count, ...guards, ...operations], { signal }));
        };
        return (await sentOnce(this.#session, signal, write)).slice(1 + guards.length);
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        isLost ||= error.outcome === 'unknown';
        if (isTransient(error)) continue;
        if (!(error instanceof MultiError)) throw isLost ? lost(error) : error;
        const [ofMark, ...results] = error.results;
        if (ofMark === null) throw guardError(results.slice(0, guards.length)) ?? refused(results.slice(guards.length));
        if (ofMark.code === 'BAD_VERSION' && isLost) return null;
        throw isLost ? lost(ofMark) : ofMark;
      }
    }
  }
}

/** The error for a multi in which one operation failed. */
export function refused(results: readonly (ZabError | null)[]): MultiError {
  const part = results.findIndex((result) => result !== null);
  return new MultiError(results[part]!, part, results);
}

function lost(cause: ZabError): ZabError {
  const what = `${cause.code}: the reply to a transaction was lost, so its outcome is unknown`;
  return new ZabError(cause.code, what, 'unknown', cause.path, { cause });
}
