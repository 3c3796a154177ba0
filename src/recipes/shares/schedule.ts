import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { badArgument, checkedPath } from '../../session/arguments.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../../session/listeners.ts';
import { Election, type Term } from '../locks/election.ts';
import { checkedOptions, refuseLookalikes } from '../options.ts';
import { childPath } from '../own-znode.ts';
import { recordCodec } from '../records.ts';
import { delayShutdown, isShuttingDown } from '../shutdown.ts';
import { SharedValue } from '../values/shared-value.ts';
import { unlessUnknown } from '../values/unknown-outcome.ts';
import { anySignal, checkedWait, clockOf, sleep } from '../waits.ts';
import { ClockPoll } from './clock-poll.ts';
import { type Timetable, timetableOf } from './timetable.ts';

/** Options of a {@link Schedule} with a fixed interval. */
export interface ScheduleOptions {
  /** The interval between starts of the job, in ms. */
  readonly every: number;
  /** Shifts the start times, which are multiples of `every` since the Unix epoch, in ms. @default 0 */
  readonly offset?: number;
  /** Identifies this process in the schedule's election. @default '' */
  readonly label?: string;
  /** @default the session's clock */
  readonly clock?: Clock;
}

/** Options of a {@link Schedule} with a cron expression. */
export interface CronScheduleOptions extends Omit<ScheduleOptions, 'every' | 'offset'> {
  /** A cron expression of five fields, or of six with the seconds first, such as `30 2 * * MON-FRI`. */
  readonly cron: string;
  /** The IANA time zone of the expression, such as `Europe/Berlin`. @default 'UTC' */
  readonly timeZone?: string;
}

/** One run of a scheduled job. */
export interface Occurrence extends Term {
  /** When it was due. */
  readonly due: Date;
}

/** Events of a {@link Schedule}. */
export interface ScheduleEvents {
  /** The job failed. It is not retried before its next scheduled time. */
  failed: [error: unknown, due: Date];
  /**
   * A listener of another event threw, or its promise rejected. If this event has no listener, the error is written to
   * the console.
   */
  listenerError: [error: unknown, listener: string];
}

/** The next value of `last`, and whether the job runs for it. */
interface Step {
  readonly time: number;
  readonly isDue: boolean;
}

/** The longest sleep, in ms, because the wall clock can jump meanwhile. */
const MAX_SLEEP = 60_000;
/** The maximum age of the last clock poll when a job starts, and while it waits, in ms. */
const POLL_TO_START = 60_000;
const POLL_TO_WAIT = 600_000;
/** The schedule waits for a `last` up to this far in the future, in ms. A later one came from a wrong clock. */
const MAX_AHEAD = 30_000;

/**
 * A distributed scheduler: runs a job periodically, each time in one process of a group. Each occurrence starts at most
 * once. An occurrence that is late, because no process was running or the previous run took too long, starts
 * immediately. Of several missed occurrences only the last one runs.
 */
export class Schedule extends GuardedEmitter<ScheduleEvents> {
  readonly #source: Session | KeptSession;
  readonly #election: Election;
  /** The last time for which the job was started, in ms since the Unix epoch. */
  readonly #last: SharedValue<number>;
  /** The value of `#last` before the schedule was reset to an earlier time. */
  readonly #beforeReset: SharedValue<number>;
  readonly #path: string;
  readonly #times: Timetable;
  readonly #poll: ClockPoll;
  readonly #clock: Clock;

  constructor(source: Session | KeptSession, path: string, options: ScheduleOptions | CronScheduleOptions) {
    super(logListenerErrors(silent));
    const { label, clock = clockOf(source) } = checkedOptions(options, path);
    const time = (name: string): SharedValue<number> =>
      new SharedValue(source, childPath(path, name), { codec: recordCodec(), initial: 0, clock });
    if (options && 'cron' in options) refuseLookalikes(options, { timezone: 'timeZone', tz: 'timeZone' }, path);
    this.#times = timetableOf(options ?? {});
    this.#path = checkedPath(path);
    this.#source = source;
    this.#election = new Election(source, childPath(path, 'leader'), { label, clock });
    this.#last = time('last');
    this.#beforeReset = time('before-reset');
    this.#poll = new ClockPoll(source, childPath(path, 'clocks'), clock);
    this.#clock = clock;
  }

  /**
   * Participates until `signal` is aborted or the node shuts down, and then resolves when the running job has finished.
   * If the event `failed` has no listener, an error of the job stops `run`, which rejects with it.
   */
  async run(job: (occurrence: Occurrence) => unknown, options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    if (typeof job !== 'function') throw badArgument('the job must be a function');
    const { signal } = checkedWait(options, this.#path);
    const over = new AbortController();
    const end = anySignal([signal, over.signal]);
    const finished = delayShutdown(this.#source);
    const voting = this.#poll.participate(end.signal);
    try {
      await this.#election.lead((term) => this.#lead(job, term), { signal });
    } catch (error) {
      if (!signal?.aborted && !isShuttingDown(this.#source)) throw error;
    } finally {
      over.abort();
      end.unsubscribe();
      voting.then(finished, finished);
      await voting;
    }
  }

  async #lead(job: (occurrence: Occurrence) => unknown, term: Term): Promise<void> {
    const { signal } = term;
    await this.#poll.now(0, signal);
    for (let last = 0; !signal.aborted; ) {
      const { value, version } = await this.#last.get({ signal });
      // If the znode was deleted, the value known to this term still holds.
      last = value || last;
      const step = await this.#nextStep(last, signal);
      // Record the start before running the job. A deposed process that believes it still leads fails here.
      if (step === undefined || !(await this.#last.trySet(step.time, version, { signal }).catch(unlessUnknown)))
        continue;
      last = step.time;
      if (step.isDue) await this.#do(job, { ...term, due: new Date(last) });
    }
  }

  /** Resolves when `last` must be replaced, or to undefined after a wait. */
  async #nextStep(last: number, signal: AbortSignal): Promise<Step | undefined> {
    const next = this.#times.next(last);
    const isWaiting = (now: number): boolean => last !== 0 && last - MAX_AHEAD <= now && now < next;
    let now = await this.#poll.now(POLL_TO_WAIT, signal);
    if (!isWaiting(now)) now = await this.#poll.now(now < last ? 0 : POLL_TO_START, signal);
    if (isWaiting(now)) return void (await sleep(this.#clock, Math.min(next - now, MAX_SLEEP), signal));
    // A new schedule begins with its next time.
    if (last === 0) return { time: now, isDue: false };
    if (now < last) {
      await this.#beforeReset.set(last, { signal }).catch(unlessUnknown);
      return { time: now, isDue: false };
    }
    const due = Math.max(next, this.#times.latest(now));
    if (due > next) {
      // If the reset itself came from a wrong clock, the occurrences up to the previous `last` have already started.
      const { value: before } = await this.#beforeReset.get({ signal });
      if (due <= before && before - MAX_AHEAD <= now) return { time: before, isDue: false };
    }
    return { time: due, isDue: true };
  }

  async #do(job: (occurrence: Occurrence) => unknown, occurrence: Occurrence): Promise<void> {
    try {
      await job(occurrence);
    } catch (error) {
      if (occurrence.signal.aborted || !this.emit('failed', error, occurrence.due)) throw error;
    }
  }
}
