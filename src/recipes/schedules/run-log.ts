import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { SCHEDULE } from '../../base/model/recipe-names.ts';
import type { Clock } from '../../seams/clock.ts';
import { Election } from '../locks/election.ts';
import { hasCode, isUnknown, synced } from '../runtime/retry.ts';
import { exactlyOnce } from '../runtime/writer/exactly-once.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { createParent } from '../runtime/znodes/parents.ts';
import { dataAt } from '../runtime/znodes/reads.ts';
import { recordCodec } from '../values/records.ts';
import { SharedValue } from '../values/shared-value.ts';
import { ABANDONED, type OpenRun, parseHistory, type RunHistory, withResult } from './runs.ts';

/** The state of a schedule, and the versions at which it was read. */
export interface LogReading {
  /** The last time for which the job was started, in ms since the Unix epoch. 0 for a new schedule. */
  readonly last: number;
  readonly history: RunHistory;
  readonly lastVersion: number;
  readonly historyVersion: number;
}

export const electionPath = (path: string): string => childPath(path, SCHEDULE.election);
export const lastPath = (path: string): string => childPath(path, SCHEDULE.last);
export const historyPath = (path: string): string => childPath(path, SCHEDULE.history);

/**
 * The two znodes that record a schedule's runs. All releases advance `last` before they start a job. This one writes
 * `history` in the same transaction, so no due time is passed without a record.
 */
export class RunLog {
  readonly #session: Session;
  readonly #lastPath: string;
  readonly #historyPath: string;
  readonly #last: SharedValue<number>;
  readonly #election: Election;
  readonly #clock: Clock;

  constructor(session: Session, path: string, clock: Clock) {
    this.#session = session;
    this.#lastPath = lastPath(path);
    this.#historyPath = historyPath(path);
    this.#last = storedTime(session, this.#lastPath, clock);
    this.#election = new Election(session, electionPath(path), { clock });
    this.#clock = clock;
  }

  async read(signal?: AbortSignal): Promise<LogReading> {
    const session = this.#session;
    const [znode, { value, version }] = await Promise.all([
      dataAt(session, this.#historyPath, signal),
      this.#last.get({ signal }),
    ]);
    const history = parseHistory(znode?.text() ?? '');
    // The first marker creates a missing history, at version 0.
    return { last: value || history.through, history, lastVersion: version, historyVersion: znode?.stat.version ?? 0 };
  }

  /** The current state for a reader. An attempt whose process is gone is shown as the next runner will record it. */
  async view(signal: AbortSignal): Promise<LogReading> {
    await synced(this.#session, this.#historyPath, signal);
    for (let found = await this.read(signal); ;) {
      const { history, historyVersion } = found;
      if (history.open?.status !== 'running' || !(await this.isAbandoned(history.open, signal))) return found;
      // The process might have recorded a result before it left.
      found = await this.read(signal);
      if (found.historyVersion === historyVersion)
        return { ...found, history: withResult(history, history.open, ABANDONED) };
    }
  }

  /** Whether the term that started the attempt is over. */
  async isAbandoned(run: OpenRun, signal: AbortSignal): Promise<boolean> {
    const candidates = await this.#election.candidates({ signal });
    return !candidates.some(({ token }) => token.toString() === run.token);
  }

  /**
   * Replaces both znodes if they are unchanged since `found`. Otherwise resolves to false when the change can be read.
   * It cannot be aborted, because the caller must learn the outcome.
   */
  async write(found: LogReading, last: number, history: RunHistory): Promise<boolean> {
    const session = this.#session;
    try {
      if (found.lastVersion < 0) await createParent(session, this.#lastPath, undefined, '0');
      await exactlyOnce(session, { parent: this.#historyPath, data: '', clock: this.#clock }, [
        { type: 'setData', path: this.#lastPath, data: String(last), version: Math.max(found.lastVersion, 0) },
        { type: 'setData', path: this.#historyPath, data: JSON.stringify(history), version: found.historyVersion },
      ]);
      return true;
    } catch (error) {
      if (!hasCode(error, 'BAD_VERSION', 'NO_NODE') || isUnknown(error)) throw error;
      await synced(session, this.#historyPath);
      return false;
    }
  }
}

/** A znode that holds a time in ms, and reads as 0 while it is missing. */
export const storedTime = (source: Session | KeptSession, path: string, clock: Clock): SharedValue<number> =>
  new SharedValue(source, path, { codec: recordCodec<number>(), initial: 0, clock });
