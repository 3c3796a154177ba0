import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, checkedPath } from '../../session/arguments.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../../session/listeners.ts';
import type { KeptSession } from '../kept-session.ts';
import { Election, type Term } from '../locks/election.ts';
import { checkedOptions, refuseLookalikes } from '../options.ts';
import { inFolder } from '../own-znode.ts';
import { json } from '../values/codecs.ts';
import { SharedValue } from '../values/shared-value.ts';
import { unlessUnknown } from '../values/unknown-outcome.ts';
import { checkedWait, firstOf, sleep } from '../waits.ts';
import { ClockPoll } from './clock-poll.ts';
import { type Timetable, timetableOf } from './timetable.ts';

export interface ScheduleOptions {
  /** Time from one start of the job to the next, ms. */
  readonly every: number;
  /** Moves the times, which are multiples of `every` since 1970 in UTC, ms. @default 0 */
  readonly offset?: number;
  /** What others see of this process. @default '' */
  readonly label?: string;
  /** @default the clock of the host */
  readonly clock?: Clock;
}

export interface CronScheduleOptions extends Omit<ScheduleOptions, 'every' | 'offset'> {
  /** A cron expression of five fields, or of six with the seconds first, such as `30 2 * * MON-FRI`. */
  readonly cron: string;
  /** The IANA time zone of the expression, such as `Europe/Berlin`. @default 'UTC' */
  readonly timeZone?: string;
}

/** One time at which a job is done. */
export interface Occurrence extends Term {
  /** When it was due. */
  readonly due: Date;
}

export interface ScheduleEvents {
  /** The job has failed. It is not repeated before its next time. */
  failed: [error: unknown, due: Date];
  /**
   * A listener of another event has thrown, or its promise was rejected. Without a listener of this event the console
   * tells of it.
   */
  listenerError: [error: unknown, listener: string];
}

/** The next value of the last time, and whether the job starts for it. */
interface Step {
  readonly time: number;
  readonly isDue: boolean;
}

/** The longest sleep, ms: the wall clock may be set meanwhile. */
const MAX_SLEEP = 60_000;
/** The greatest age of the last poll of the clocks when a job starts, and while it waits, ms. */
const POLL_TO_START = 60_000;
const POLL_TO_WAIT = 600_000;
/** The schedule waits for a last time that is this far in the future, ms. A later one came from a wrong clock. */
const MAX_AHEAD = 30_000;

/**
 * Does a job at regular times, each time in one process of a group. A job is started at most once for
 * each time. When it is late, because no process was there or the last run took long, it is started at
 * once, and of several missed times only the last one counts.
 */
export class Schedule extends GuardedEmitter<ScheduleEvents> {
  readonly #election: Election;
  /** The last time for which the job was started, ms since 1970. */
  readonly #last: SharedValue<number>;
  /** The last time before the schedule was set back. */
  readonly #beforeReset: SharedValue<number>;
  readonly #path: string;
  readonly #times: Timetable;
  readonly #poll: ClockPoll;
  readonly #clock: Clock;

  constructor(source: Session | KeptSession, path: string, options: ScheduleOptions | CronScheduleOptions) {
    super(logListenerErrors(silent));
    const { label, clock = systemClock() } = checkedOptions(options, path);
    const time = (name: string): SharedValue<number> =>
      new SharedValue(source, inFolder(path, name), { codec: json(), initial: 0, clock });
    if (options && 'cron' in options) refuseLookalikes(options, { timezone: 'timeZone', tz: 'timeZone' }, path);
    this.#times = timetableOf(options ?? {});
    this.#path = checkedPath(path);
    this.#election = new Election(source, inFolder(path, 'leader'), { label, clock });
    this.#last = time('last');
    this.#beforeReset = time('before-reset');
    this.#poll = new ClockPoll(source, inFolder(path, 'clocks'), clock);
    this.#clock = clock;
  }

  /**
   * Takes part until `signal` is aborted, and then resolves when the job has ended. Without a listener
   * of `failed` an error of the job ends this run, and `run` rejects with it.
   */
  async run(job: (occurrence: Occurrence) => unknown, options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    if (typeof job !== 'function') throw badArgument('the job must be a function');
    const { signal } = checkedWait(options, this.#path);
    const over = new AbortController();
    const end = firstOf([signal, over.signal]);
    const voting = this.#poll.takePart(end.signal);
    try {
      await this.#election.lead((term) => this.#lead(job, term), { signal });
    } catch (error) {
      if (!signal?.aborted) throw error;
    } finally {
      over.abort();
      end.forget();
      await voting;
    }
  }

  async #lead(job: (occurrence: Occurrence) => unknown, term: Term): Promise<void> {
    const { signal } = term;
    await this.#poll.now(0, signal);
    for (let last = 0; !signal.aborted; ) {
      const { value, version } = await this.#last.get({ signal });
      // If the znode was deleted, what this term knows still holds.
      last = value || last;
      const step = await this.#nextStep(last, signal);
      // The znode tells that this time has had its start, before the job begins. A process that
      // believes that it still leads fails here.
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
      // If it was the clock of the reset that was wrong, the times up to the one before it had their start.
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
