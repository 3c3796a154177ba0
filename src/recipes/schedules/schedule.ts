import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { SCHEDULE } from '../../base/model/recipe-names.ts';
import { show } from '../../base/validation/values.ts';
import { sessionOf } from '../../client/kept/kept-session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { Election, type Term } from '../locks/election.ts';
import { checkedRetries, checkedTimeout } from '../runtime/attempts.ts';
import { withWaitOptions } from '../runtime/call.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import { inSession } from '../runtime/in-session.ts';
import { shutdownNotice } from '../runtime/job.ts';
import { recipePath } from '../runtime/options.ts';
import { delayShutdown } from '../runtime/shutdown.ts';
import { warnOfException, warnOfUnheard } from '../runtime/warnings.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { Occurrence } from './attempt.ts';
import { ClockPoll } from './clock-poll.ts';
import { checkDialect } from './dialects.ts';
import { nextDue, Pacer } from './pacer.ts';
import { electionPath, type LogReading, RunLog } from './run-log.ts';
import { Runner, type RunnerHost } from './runner.ts';
import { MAX_KEPT, MAX_LABEL, recordsOf, runOf, type ScheduledRun } from './runs.ts';
import { storedTimetable, timetableOf } from './timetable.ts';

/** Options of a {@link Schedule} with a fixed interval. */
export interface ScheduleOptions {
  /** The interval between starts of the job, in ms. */
  readonly every: number;
  /** Shifts the start times, which are multiples of `every` since the Unix epoch, in ms. @default 0 */
  readonly offset?: number | undefined;
  /**
   * How often the job can start for one due time, from 1 to 100. With 1 it runs at most once. With more it runs at
   * least once: a failed or interrupted attempt is repeated. The first three that a shutdown interrupts do not count.
   *
   * @default 1
   */
  readonly attempts?: number | undefined;
  /**
   * Returns the delay after a failed attempt, in ms. Attempts are numbered from 1. If it throws, returns no valid delay
   * or takes over a minute, that is logged and the default applies.
   *
   * @default 1 s, doubled for each attempt up to 5 minutes
   */
  readonly backoff?: ((attempt: number, error: unknown) => number | Promise<number>) | undefined;
  /**
   * The time limit of an attempt, in ms. It then fails with OPERATION_TIMEOUT, its signal is aborted, and the schedule
   * no longer waits for it.
   *
   * @default no limit
   */
  readonly timeout?: number | undefined;
  /** The history retains this many successful runs, and as many other records. From 1 to 100. @default 20 */
  readonly keep?: number | undefined;
  /** Identifies this process in the schedule's election and history. @default '' */
  readonly label?: string | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/** Options of a {@link Schedule} with a cron expression. */
export interface CronScheduleOptions extends Omit<ScheduleOptions, 'every' | 'offset'> {
  /** A cron expression of five fields, or of six with the seconds first, such as `30 2 * * MON-FRI`. */
  readonly cron: string;
  /** The IANA time zone of the expression, such as `Europe/Berlin`. @default 'UTC' */
  readonly timeZone?: string | undefined;
}

/** Events of a {@link Schedule}. */
export interface ScheduleEvents extends RecipeEvents {
  /** An attempt in this process threw or timed out. Attempts are numbered from 1. Without a listener it is logged. */
  failed: [error: unknown, due: Date, attempt: number];
  /**
   * This process has recorded that an attempt was interrupted, here or in another process. The status is `retrying` if
   * another attempt follows.
   */
  interrupted: [run: ScheduledRun];
  /** This process has recorded that the job was not started for the times from `due` to `lastDue`. */
  missed: [run: ScheduledRun];
}

const OPTIONS = ['every', 'offset', 'cron', 'timeZone', 'attempts', 'backoff', 'timeout', 'keep', 'label', 'clock'];
const USAGE: Usage = { call: 'Schedule', takes: OPTIONS };
const RUN: Usage = {
  call: 'Schedule.run',
  takes: ['signal'],
  advice: Object.fromEntries(OPTIONS.map((name) => [name, 'pass it to the constructor'])),
};

function lossOf(event: 'interrupted' | 'missed', { due, lastDue, status }: ScheduledRun): string {
  const times = lastDue > due ? `${due.toISOString()} to ${lastDue.toISOString()}` : due.toISOString();
  if (event === 'missed') return `the job was not started for ${times}`;
  return `the job for ${times} was interrupted, and is ${status === 'retrying' ? '' : 'not '}repeated`;
}

/**
 * A distributed scheduler: runs a job periodically, each time in one process of a group, and records the outcome of
 * every due time. By default an occurrence starts at most once. An occurrence that is late, because no process was
 * running or the previous run took too long, starts immediately. Of several late occurrences only the last one runs.
 */
export class Schedule extends GuardedEmitter<ScheduleEvents> {
  readonly #source: Session | KeptSession;
  readonly #election: Election;
  readonly #poll: ClockPoll;
  readonly #terms: Omit<RunnerHost, 'job' | 'signal' | 'stop'>;

  constructor(source: Session | KeptSession, path: string, options: ScheduleOptions | CronScheduleOptions) {
    super(listenerErrorsOf(source));
    const checked = checkOptions(USAGE, options, path);
    const { label, keep = 20, clock = clockOf(source) } = checked;
    if ('cron' in checked) checkDialect(checked.cron, source);
    const timeout = checkedTimeout(checked.timeout, path);
    if (!Number.isInteger(keep) || keep < 1 || keep > MAX_KEPT)
      throw badArgument(`keep must be an integer from 1 to ${MAX_KEPT}, not ${show(keep)}`, path);
    const times = timetableOf(checked);
    this.#source = source;
    this.#election = new Election(source, electionPath(recipePath(path)), { label, clock });
    this.#poll = new ClockPoll(source, childPath(path, SCHEDULE.clocks), clock);
    this.#terms = {
      ...checkedRetries(checked, 1, path),
      path,
      clock,
      timeout,
      keep,
      times,
      label: String(label ?? '').slice(0, MAX_LABEL),
      pacer: new Pacer(source, path, this.#poll, clock),
      failed: (error, due, attempt) => {
        if (this.emit('failed', error, due, attempt)) return;
        warnOfException(source, path, 'job', `attempt ${attempt} for ${due.toISOString()} failed`, error);
      },
      report: (event, record) => {
        const run = runOf(record);
        if (!this.emit(event, run)) warnOfUnheard(source, path, event, lossOf(event, run), run.error);
      },
    };
  }

  /**
   * Participates until `signal` is aborted or the node shuts down, and then resolves when the running job has finished.
   * `signal` aborts that job at once, and a shutdown only at its timeout. A job that fails does not end this.
   */
  async run(
    job: (occurrence: Occurrence, attempt: number) => unknown,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    const { path } = this.#terms;
    if (typeof job !== 'function') throw badArgument('the job must be a function');
    const { signal } = checkOptions(RUN, options, path);
    const over = new AbortController();
    const end = anySignal([signal, over.signal]);
    using shutdown = shutdownNotice(this.#source);
    const stop = anySignal([signal, shutdown.signal]);
    const host: RunnerHost = { ...this.#terms, job, signal, stop: stop.signal };
    const finished = delayShutdown(this.#source);
    const voting = this.#poll.participate(end.signal);
    try {
      await this.#election.lead((term) => this.#lead(host, term), { signal });
    } catch (error) {
      if (!stop.signal.aborted) throw error;
    } finally {
      over.abort();
      end.unsubscribe();
      stop.unsubscribe();
      voting.then(finished, finished);
      await voting;
    }
  }

  /** The recorded runs, newest first, including one that is in progress. The process need not call `run`. */
  async history(options?: WaitOptions): Promise<ScheduledRun[]> {
    return recordsOf((await this.#view(options)).history).map(runOf);
  }

  /** The newest record of {@link history}. Undefined if there is none. */
  async lastRun(options?: WaitOptions): Promise<ScheduledRun | undefined> {
    return (await this.history(options)).at(0);
  }

  /** The due time that starts next. It is in the past if it is overdue, and undefined if there is none. */
  async nextRun(options?: WaitOptions): Promise<Date | undefined> {
    const { last, history } = await this.#view(options);
    const due = nextDue(storedTimetable(history.times, this.#terms.times), last, this.#terms.clock.wall());
    return Number.isFinite(due) ? new Date(due) : undefined;
  }

  async #lead(host: RunnerHost, term: Term): Promise<void> {
    await this.#poll.now(0, term.signal);
    await new Runner(host, await sessionOf(this.#source, term.signal), term).run();
  }

  #view(options: WaitOptions | undefined): Promise<LogReading> {
    const { path, clock } = this.#terms;
    return withWaitOptions({ clock, source: this.#source, path }, options, ({ signal }) =>
      inSession(this.#source, signal, (session) => new RunLog(session, path, clock).view(signal), true),
    );
  }
}
