import { Timer } from '../../io/async/timer.ts';
import { abortable } from '../../io/async/waits.ts';
import { type ClockScope, oneIn } from './clock-scope.ts';
import { nextSlice } from './slices.ts';
import { type TimeEstimate, timeOf } from './time.ts';

/*
 * A recipe that waits for a time of the ensemble computes the remaining ms and sets an *alarm*. That computation is
 * outdated when a clock steps, which no host reports. So a session looks at the clocks once a second, with one timer
 * for all its alarms, and *rings* them early after a step. Their recipes then compute again.
 *
 * A step of the ensemble's time alone shows only in a reading, which needs a znode of some recipe. When one is due, the
 * session rings a single alarm, whose recipe takes the reading for all.
 */

/** How often a session with alarms looks at the clocks, in ms. */
const TICK = 1000;

/** Whether a reading is due. Alarms are grouped by this function, so it must be a constant. */
export type ReadingRule = (time: TimeEstimate) => boolean;

export const WHEN_STALE: ReadingRule = (time) => time.isStale;

export interface AlarmTerms {
  /** The time until the alarm rings, in ms. With Infinity it only rings early. */
  readonly after: number;
  /** Set if the recipe takes a reading by this rule when its alarm has rung. */
  readonly reads?: ReadingRule | undefined;
}

interface Alarm {
  /** The number of steps when it was set. */
  readonly steps: number;
  ring(): void;
}

class Alarms {
  readonly #time: TimeEstimate;
  readonly #timer: Timer;
  /** No group is empty. */
  readonly #groups = new Map<ReadingRule | undefined, Set<Alarm>>();

  constructor(scope: ClockScope) {
    this.#time = timeOf(scope);
    this.#timer = new Timer(scope.clock);
  }

  /** Returns a function that removes the alarm, which `ring` must call. */
  add(reads: ReadingRule | undefined, ring: () => void): () => void {
    if (this.#groups.size === 0) this.#timer.set(TICK, this.#tick);
    const alarm: Alarm = { steps: this.#time.countSteps(), ring };
    const group = this.#groups.getOrInsertComputed(reads, () => new Set()).add(alarm);
    return () => {
      if (group.delete(alarm) && group.size === 0) this.#groups.delete(reads);
      if (this.#groups.size === 0) this.#timer.clear();
    };
  }

  readonly #tick = (): void => {
    const steps = this.#time.countSteps();
    this.#timer.set(TICK, this.#tick);
    for (const [reads, group] of this.#groups) {
      const [oldest] = group;
      if (reads?.(this.#time)) oldest.ring();
      for (const alarm of group) {
        if (alarm.steps === steps) break;
        alarm.ring();
      }
    }
  };
}

/** Calls `rung` once, in a slice, at the time of the alarm or earlier. Returns a function that cancels the alarm. */
export function setAlarm(scope: ClockScope, { after, reads }: AlarmTerms, rung: () => void): () => void {
  const timer = new Timer(scope.clock);
  let isCancelled = false;
  const clear = (): void => {
    timer.clear();
    remove();
  };
  const ring = async (): Promise<void> => {
    clear();
    await nextSlice(scope);
    if (!isCancelled) rung();
  };
  const remove = oneIn(scope, Alarms).add(reads, ring);
  if (after !== Number.POSITIVE_INFINITY) timer.set(after, ring);
  return () => {
    isCancelled = true;
    clear();
  };
}

/** Waits until an alarm rings. */
export const untilAlarm = (scope: ClockScope, terms: AlarmTerms, signal: AbortSignal): Promise<void> =>
  abortable<void>(signal, (resolve) => setAlarm(scope, terms, resolve));
