import { parseRecord } from '../values/records.ts';
import type { Timetable } from './timetable.ts';

/* The history of a schedule as data, and its transitions. All times are in ms since the Unix epoch. */

/** What became of a due time of a {@link Schedule}, or of consecutive due times that were not run. */
export interface ScheduledRun {
  /**
   * - `done`: the job returned.
   * - `failed`: its last attempt threw or timed out.
   * - `interrupted`: its last attempt was aborted, or its process lost the schedule before it recorded a result. The
   *   job might have done any part of its work.
   * - `missed`: the job was never started.
   * - `unknown`: the schedule was run by an earlier release, which records no outcomes.
   * - `running`, `retrying`: there is no outcome yet. An attempt is in progress, or the next one has yet to start.
   */
  readonly status: 'done' | 'failed' | 'interrupted' | 'missed' | 'unknown' | 'running' | 'retrying';
  readonly due: Date;
  /** The last due time that this record covers. It differs from `due` only for `missed` and `unknown`. */
  readonly lastDue: Date;
  /** The number of attempts that were started, without those given back after a shutdown or a refusal for space. */
  readonly attempts: number;
  /** The `label` of the process that started the last attempt, up to 100 characters. */
  readonly label: string | undefined;
  /** When the last attempt started. */
  readonly started: Date | undefined;
  /** When the last attempt ended. Undefined if its process did not report that. */
  readonly ended: Date | undefined;
  /** Why the last attempt failed or was interrupted, up to 500 characters. */
  readonly error: string | undefined;
  /** The stack of a failure, up to 1000 characters. The five latest failed runs keep theirs, except in a simulation. */
  readonly stack?: string;
}

/** The stored form of a {@link ScheduledRun}. */
export interface RunRecord {
  readonly status: ScheduledRun['status'];
  readonly due: number;
  readonly lastDue?: number;
  readonly attempts: number;
  readonly label?: string;
  readonly started?: number;
  readonly ended?: number;
  readonly error?: string;
  readonly stack?: string;
}

/** A run that has no outcome yet. */
export interface OpenRun extends RunRecord {
  readonly status: 'running' | 'retrying';
  /** The number of attempts that the process which started the run allows. */
  readonly limit: number;
  /** The fencing token of the term that started the last attempt. */
  readonly token: string;
  /** The backoff before the next attempt, in ms. */
  readonly delay?: number;
  /** How many attempts were given back after a shutdown, and after a refusal for space. */
  readonly refunds?: number;
  readonly refusals?: number;
}

export interface RunHistory {
  /** Every due time up to this one is accounted for. It stands in for `last` if that is deleted. */
  readonly through: number;
  /** The definition of the timetable that has applied since then. */
  readonly times: string;
  /** Outcomes, which never change. The newest comes first. */
  readonly closed: readonly RunRecord[];
  readonly open?: OpenRun;
}

/** How an attempt ended. */
export interface AttemptResult {
  readonly status: 'done' | 'failed' | 'interrupted';
  readonly ended?: number;
  readonly error?: string;
  readonly stack?: string;
  /** The backoff before the next attempt, in ms. Undefined if none may follow. */
  readonly delay?: number;
}

/** These limits keep the longest history below 512 KiB. */
export const MAX_KEPT = 100;
export const MAX_LABEL = 100;
const MAX_ERROR = 500;
const MAX_STACKS = 5;

const EMPTY: RunHistory = { through: 0, times: '', closed: [] };

/** The result of an attempt whose process can no longer report one. */
export const ABANDONED: AttemptResult = {
  status: 'interrupted',
  error: 'the process crashed or lost its session before it recorded a result',
  delay: 0,
};

/** Ends the attempt of `open`, and with it the run unless another attempt follows. */
export function withResult(
  history: RunHistory,
  open: OpenRun,
  { status, ended, error, stack, delay }: AttemptResult,
): RunHistory {
  const { due, attempts, label, started } = open;
  const result = { ended, error: error?.slice(0, MAX_ERROR), stack };
  if (delay !== undefined && attempts < open.limit)
    return { ...history, open: { ...open, ...result, status: 'retrying', delay } };
  return withOutcome({ ...history, open: undefined }, { status, due, attempts, label, started, ...result });
}

/** Takes back an attempt that says nothing about the job. A run with one attempt must still start at most once. */
export const refunded = (open: OpenRun, count: 'refunds' | 'refusals'): OpenRun =>
  open.limit > 1 ? { ...open, attempts: open.attempts - 1, [count]: (open[count] ?? 0) + 1 } : open;

export const withOutcome = (history: RunHistory, record: RunRecord | undefined): RunHistory =>
  record === undefined ? history : { ...history, closed: [record, ...history.closed] };

/** One record for the due times after `after`, up to and including `through`. Undefined if there are none. */
export function missedBetween(times: Timetable, after: number, through: number): RunRecord | undefined {
  const due = times.next(after);
  if (due > through) return undefined;
  return { status: 'missed', due, lastDue: Math.max(due, times.latest(through)), attempts: 0 };
}

/** Retains `keep` successful runs and `keep` others, so that successes never displace a failure. */
export function trimmed(history: RunHistory, keep: number): RunHistory {
  let [done, others, stacks] = [0, 0, 0];
  const closed = history.closed
    .filter(({ status }) => (status === 'done' ? ++done : ++others) <= keep)
    .map((run) => (run.stack === undefined || ++stacks <= MAX_STACKS ? run : { ...run, stack: undefined }));
  return { ...history, closed };
}

/** The newest comes first. */
export const recordsOf = ({ open, closed }: RunHistory): readonly RunRecord[] =>
  open === undefined ? closed : [open, ...closed];

export function runOf(record: RunRecord): ScheduledRun {
  const { status, due, lastDue = due, attempts, label, started, ended, error, stack } = record;
  const dateOf = (time: number | undefined): Date | undefined => (time === undefined ? undefined : new Date(time));
  return {
    status,
    due: new Date(due),
    lastDue: new Date(lastDue),
    attempts,
    label,
    started: dateOf(started),
    ended: dateOf(ended),
    error,
    ...(typeof stack === 'string' && { stack }),
  };
}

/** Omits whatever is corrupt, because a damaged history must not stop the job. */
export function parseHistory(data: string): RunHistory {
  try {
    const { through, times, closed, open } = parseRecord(data) as RunHistory;
    if (!isTime(through) || typeof times !== 'string') return EMPTY;
    return { through, times, closed: closed.filter(isRecord), open: isOpenRun(open) ? open : undefined };
  } catch {
    return EMPTY;
  }
}

const isTime = (time: unknown): boolean => typeof time === 'number' && !Number.isNaN(new Date(time).getTime());

function isRecord(record: RunRecord | undefined): boolean {
  const { status, due, lastDue = 0, attempts, label = '', started = 0, ended = 0, error = '' } = Object(record);
  return (
    [status, label, error].every((text) => typeof text === 'string') &&
    [due, lastDue, started, ended].every(isTime) &&
    Number.isInteger(attempts)
  );
}

function isOpenRun(run: OpenRun | undefined): boolean {
  const { status, limit, token, delay = 0, refunds = 0, refusals = 0 } = Object(run);
  return (
    isRecord(run) &&
    (status === 'running' || status === 'retrying') &&
    typeof token === 'string' &&
    [limit, delay, refunds, refusals].every(Number.isInteger)
  );
}
