import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { SCHEDULE } from '../../base/model/recipe-names.ts';
import type { Clock } from '../../seams/clock.ts';
import { unlessUnknown } from '../runtime/retry.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { SharedValue } from '../values/shared-value.ts';
import type { ClockPoll } from './clock-poll.ts';
import { storedTime } from './run-log.ts';
import type { OpenRun } from './runs.ts';
import type { Timetable } from './timetable.ts';

/** The next value of `last`, and whether the job runs for it. */
export interface Step {
  readonly time: number;
  readonly isDue: boolean;
  /** The due times after this one, which the step passes over, were missed. */
  readonly accounted: number;
  readonly now: number;
}

/** The maximum age of the last clock poll when a job starts, in ms. */
const POLL_TO_START = 60_000;
/** The schedule waits for a `last` up to this far in the future, in ms. A later one came from a wrong clock. */
const MAX_AHEAD = 30_000;

const isWaiting = (last: number, next: number, now: number): boolean =>
  last !== 0 && last - MAX_AHEAD <= now && now < next;

/** Decides when a schedule's job runs, by the time that its processes agree on. */
export class Pacer {
  readonly #poll: ClockPoll;
  readonly #clock: Clock;
  /** The value of `last` before the schedule was reset to an earlier time. */
  readonly #beforeReset: SharedValue<number>;

  constructor(source: Session | KeptSession, path: string, poll: ClockPoll, clock: Clock) {
    this.#poll = poll;
    this.#clock = clock;
    this.#beforeReset = storedTime(source, childPath(path, SCHEDULE.beforeReset), clock);
  }

  /** Resolves when `last` must be replaced, or to undefined after a wait. Without `mayWait` it is replaced at once. */
  async nextStep(times: Timetable, last: number, mayWait: boolean, signal: AbortSignal): Promise<Step | undefined> {
    const next = times.next(last);
    let now = await this.#poll.roughly(signal);
    if (!isWaiting(last, next, now)) now = await this.#poll.now(now < last ? 0 : POLL_TO_START, signal);
    if (isWaiting(last, next, now)) {
      if (!mayWait) return { time: Math.max(last, now), isDue: false, accounted: last, now };
      return void (await this.#poll.wait(next - now, signal));
    }
    const jumpTo = (time: number): Step => ({ time, isDue: false, accounted: time, now });
    // A new schedule begins with its next time.
    if (last === 0) return jumpTo(now);
    if (now < last) {
      await this.#beforeReset.set(last, { signal }).catch(unlessUnknown);
      return jumpTo(now);
    }
    const due = Math.max(next, times.latest(now));
    if (due === next) return { time: due, isDue: true, accounted: last, now };
    // If the reset itself came from a wrong clock, the occurrences up to the previous `last` have already started.
    const { value: before } = await this.#beforeReset.get({ signal });
    if (due <= before && before - MAX_AHEAD <= now) return jumpTo(before);
    return { time: due, isDue: true, accounted: before < due ? Math.max(last, before) : last, now };
  }

  /** Waits out the backoff of a run, and resolves to the time. A step of that time can only shorten the wait. */
  async backOff({ ended = 0, delay = 0 }: OpenRun, signal: AbortSignal): Promise<number> {
    for (let end = this.#clock.now() + delay; ;) {
      const agreed = await this.#poll.roughly(signal);
      const now = this.#clock.now();
      end = Math.min(end, now + ended + delay - agreed);
      if (end <= now) return this.#poll.now(POLL_TO_START, signal);
      await this.#poll.wait(Math.ceil(end - now), signal);
    }
  }
}

/** The due time that runs next, for a reader with the time `now`. It is in the past if it is overdue. */
export function nextDue(times: Timetable, last: number, now: number): number {
  if (last === 0 || now < last - MAX_AHEAD) return times.next(now);
  return Math.max(times.next(last), times.latest(now));
}
