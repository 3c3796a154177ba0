import type { Session } from '../../api/session.ts';
import { messageOf } from '../../base/util/exceptions.ts';
import { awaitRecord } from '../../client/kept/cleanup.ts';
import { onAbort } from '../../io/async/abort.ts';
import { sleep, until } from '../../io/async/waits.ts';
import type { Term } from '../locks/election.ts';
import { delayAfter, type Retries } from '../runtime/attempts.ts';
import { isDueToShutdown } from '../runtime/job.ts';
import { delayAfterRefusal, isDueToSpace, MAX_REFUNDS } from '../runtime/refunds.ts';
import { isUnknown } from '../runtime/retry.ts';
import { acceptJob, overdueSignal } from '../runtime/shutdown.ts';
import { storedStackOf } from '../runtime/stacks.ts';
import { warn } from '../runtime/warnings.ts';
import { type AttemptTerms, attemptJob, type Ending, termOfJobs } from './attempt.ts';
import type { Pacer } from './pacer.ts';
import { type LogReading, RunLog } from './run-log.ts';
import {
  ABANDONED,
  type AttemptResult,
  missedBetween,
  type OpenRun,
  type RunHistory,
  type RunRecord,
  recordsOf,
  refunded,
  trimmed,
  withOutcome,
  withResult,
} from './runs.ts';
import { storedTimetable, type Timetable } from './timetable.ts';

/** What a runner needs from its schedule. */
export interface RunnerHost extends AttemptTerms, Retries {
  readonly label: string;
  readonly keep: number;
  readonly times: Timetable;
  readonly pacer: Pacer;
  /** Aborted when the process leaves the schedule. */
  readonly stop: AbortSignal;
  failed(error: unknown, due: Date, attempt: number): void;
  report(event: 'interrupted' | 'missed', record: RunRecord): void;
}

/** The next state of the log, and the event that its write causes. */
interface Change {
  readonly history: RunHistory;
  readonly last?: number;
  readonly event?: Parameters<RunnerHost['report']>;
}

/** How often a runner that finds another one at work looks again, in ms. Its own term is about to end. */
const RECHECK = 100;

/**
 * Runs a schedule for one term of its election. Each step is a compare-and-set on the log, so a deposed process that
 * believes it still leads can neither start an attempt twice nor replace an outcome.
 */
export class Runner {
  readonly #host: RunnerHost;
  readonly #session: Session;
  readonly #term: Term;
  readonly #termOfJobs: Term;
  readonly #token: string;
  readonly #log: RunLog;
  /** The value of `last` that this term knows. It still holds if the znodes are deleted. */
  #last = 0;

  constructor(host: RunnerHost, session: Session, term: Term) {
    this.#host = host;
    this.#session = session;
    this.#term = term;
    this.#termOfJobs = termOfJobs(host, session, term);
    this.#token = term.token.toString();
    this.#log = new RunLog(session, host.path, host.clock);
  }

  async run(): Promise<void> {
    const { signal } = this.#term;
    while (!signal.aborted) {
      const found = await this.#read(signal);
      const { open } = found.history;
      if (open?.status === 'running') await this.#takeOver(found, open);
      else if (open !== undefined) await this.#retry(found, open);
      else await this.#advance(found);
    }
  }

  /** Ends the attempt of an earlier term. */
  async #takeOver(found: LogReading, open: OpenRun): Promise<void> {
    const { signal } = this.#term;
    if (open.token === this.#token || (await this.#log.isAbandoned(open, signal)))
      await this.#await(this.#commit(found, ended(found, open, ABANDONED)));
    else await sleep(this.#host.clock, RECHECK, signal);
  }

  /** Waits for the next due time and starts its run. */
  async #advance(found: LogReading): Promise<void> {
    const { times, pacer, attempts } = this.#host;
    const isRecorded = found.history.times === times.definition;
    // If the timetable has changed, only the times of the previous one were due until now.
    const inForce = storedTimetable(found.history.times, times);
    const step = await pacer.nextStep(inForce, found.last, isRecorded, this.#term.signal);
    if (step === undefined) return;
    const { time, isDue, accounted, now } = step;
    const missed = missedBetween(inForce, accounted, isDue ? time - 1 : time);
    const last = inForce === times ? time : Math.max(time, now);
    const history = { ...withOutcome(found.history, missed), through: last, times: times.definition };
    const change: Change = { history, last, event: missed && ['missed', missed] };
    if (isDue) await this.#attempt(found, change, this.#opened(time, 1, attempts, now));
    else await this.#await(this.#commit(found, change));
  }

  async #retry(found: LogReading, open: OpenRun): Promise<void> {
    const now = await this.#host.pacer.backOff(open, this.#term.signal);
    const { due, attempts, limit, refunds, refusals } = open;
    const next = { ...this.#opened(due, attempts + 1, limit, now), refunds, refusals };
    await this.#attempt(found, { history: found.history }, next);
  }

  #opened(due: number, attempts: number, limit: number, started: number): OpenRun {
    return { status: 'running', due, attempts, limit, started, label: this.#host.label, token: this.#token };
  }

  /** Records the start of an attempt together with `change`, runs the job, and records its result. */
  async #attempt(found: LogReading, change: Change, open: OpenRun): Promise<void> {
    const start = async (): Promise<boolean> => {
      if (!(await this.#commit(found, { ...change, history: { ...change.history, open } }))) return false;
      if (!this.#term.signal.aborted) return true;
      await this.#amend((now) => withdrawn(now, open, found.history.open));
      return false;
    };
    if (!(await this.#await(start()))) return;
    const host = this.#host;
    const began = host.clock.now();
    let recording: Promise<void> | undefined;
    const record = (ending: Ending): Promise<void> => (recording ??= this.#record(open, ending, began));
    // The record of an overdue job cannot wait for its end, because the session is about to close.
    const overdue = overdueSignal(this.#session);
    const stop = onAbort(overdue, () => void record({ status: 'interrupted', error: overdue?.reason }).catch(() => {}));
    const finished = acceptJob(this.#session);
    const ending = await attemptJob(host, this.#session, this.#termOfJobs, new Date(open.due), open.attempts);
    stop();
    await this.#await(record(ending)).finally(() => {
      finished();
      if (ending.status === 'failed') host.failed(ending.error, new Date(open.due), open.attempts);
    });
  }

  /** Records how an attempt has ended. `began` is by the monotonic clock. */
  async #record(open: OpenRun, ending: Ending, began: number): Promise<void> {
    const { backoff, clock, path } = this.#host;
    const session = this.#session;
    const result = { status: ending.status, ended: open.started! + Math.round(clock.now() - began) };
    const write = (run: OpenRun, more?: Partial<AttemptResult>): Promise<void> =>
      this.#amend((now) => ended(now, run, { ...result, ...more }));
    if (ending.status === 'done') return write(open);
    const { error } = ending;
    const { refunds = 0, refusals = 0 } = open;
    if (ending.status === 'interrupted') {
      const isRefunded = refunds < MAX_REFUNDS && isDueToShutdown(session, error);
      return write(isRefunded ? refunded(open, 'refunds') : open, { error: messageOf(error), delay: 0 });
    }
    const backOff = (): Promise<number> => delayAfter({ session, clock, path }, backoff, open.attempts, error);
    if (open.limit > 1 && isDueToSpace(error)) {
      const delay = delayAfterRefusal(await backOff(), refusals);
      return write(refunded(open, 'refusals'), { error: messageOf(error), delay });
    }
    const delay = open.attempts >= open.limit ? undefined : await backOff();
    return write(open, { error: messageOf(error), stack: storedStackOf(error, clock), delay });
  }

  /** Changes the record of this term's attempt, unless another process has ended it. Continues after the term. */
  async #amend(change: (found: LogReading) => Change): Promise<void> {
    for (;;) {
      const found = await this.#read();
      const { open } = found.history;
      if (open?.status !== 'running' || open.token !== this.#token) return;
      if (await this.#commit(found, change(found))) return;
    }
  }

  async #read(signal?: AbortSignal): Promise<LogReading> {
    const found = await this.#log.read(signal);
    this.#last = found.last || this.#last;
    return { ...found, last: this.#last };
  }

  /** Resolves to whether the change was certainly written. */
  async #commit(found: LogReading, { history, last = found.last, event }: Change): Promise<boolean> {
    let isCertain = true;
    try {
      if (!(await this.#write(found, last, trimmed(history, this.#host.keep)))) return false;
      this.#last = last;
    } catch (error) {
      if (!isUnknown(error)) throw error;
      // Report the event all the same: if the change was written, no other process will report it.
      isCertain = false;
    }
    if (event !== undefined) this.#host.report(...event);
    return isCertain;
  }

  /** A history that has no space to grow gives up its oldest records, because the job might be what frees space. */
  async #write(found: LogReading, last: number, history: RunHistory): Promise<boolean> {
    try {
      return await this.#log.write(found, last, history);
    } catch (error) {
      const { closed } = history;
      if (!isDueToSpace(error) || isUnknown(error) || closed.length === 0) throw error;
      const { path } = this.#host;
      warn(this.#session, `space ${path}`, `${path}: the history loses its oldest records: ${messageOf(error)}`);
      return this.#write(found, last, { ...history, closed: closed.slice(0, -1) });
    }
  }

  /**
   * Waits for a write even after the term, because the next runner must find it. A process that leaves without a
   * quorum waits only briefly, and gets undefined.
   */
  async #await<T>(write: Promise<T>): Promise<T | undefined> {
    const { stop } = this.#host;
    return until(stop, write).catch(() => awaitRecord(this.#session, write, stop).then(() => undefined));
  }
}

function ended({ history: before }: LogReading, open: OpenRun, result: AttemptResult): Change {
  const history = withResult(before, open, result);
  return { history, event: result.status === 'interrupted' ? ['interrupted', recordsOf(history)[0]] : undefined };
}

/** Takes back the start of an attempt for which the job was never called, so that the next runner makes it. */
function withdrawn({ history }: LogReading, { due }: OpenRun, previous: OpenRun | undefined): Change {
  if (previous !== undefined) return { history: { ...history, open: previous } };
  return { history: { ...history, open: undefined, through: due - 1 }, last: due - 1 };
}
