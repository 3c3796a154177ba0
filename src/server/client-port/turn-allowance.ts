import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { deferOnce } from '../../io/async/defer-once.ts';
import type { Clock } from '../../seams/clock.ts';

/** Reading the clock after each step of a generator would cost as much as the steps. */
const STEPS_PER_CHECK = 16;

/** Something that the port does for one client, in slices. */
export interface Work {
  /** Whether more is to be done than a few small requests. Timing cannot tell, because any slice can be preempted. */
  readonly isHeavy: boolean;
  /**
   * Takes at least one step, and more while the allowance has time. If steps remain, it must wait for another slice.
   */
  serve(): void;
}

/**
 * The time that all clients together get in one turn of the event loop, so that the other servers and the application
 * are served in between. Work that arrives in the turn gets up to half, and the rest is for the work that has had to
 * wait. That is served round-robin, and light work first, so that a quiet client does not queue behind greedy ones.
 */
export class TurnAllowance {
  readonly #clock: Clock;
  readonly #light = new Set<Work>();
  readonly #heavy = new Set<Work>();
  readonly #continueLater: () => void;
  /** What this turn has used, in ms. */
  #spent = 0;
  /** The part of the allowance that is open now. */
  #part = 1 / 2;
  #isServing = false;
  /** Whether light work has used up the last turn. */
  #isHeavyDue = false;
  /** When the current slice began, in monotonic ms. */
  began = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#continueLater = deferOnce(clock, this.#continue);
  }

  /** Whether the current slice can take another step. */
  get hasTime(): boolean {
    return this.#spent + this.#clock.now() - this.began < THRESHOLDS.portTurnMs * this.#part;
  }

  /** Whether any work is waiting. */
  get hasBacklog(): boolean {
    return this.#light.size + this.#heavy.size > 0;
  }

  get #isUsedUp(): boolean {
    return this.#spent >= THRESHOLDS.portTurnMs * this.#part;
  }

  isWaiting(work: Work): boolean {
    return this.hasBacklog && (this.#light.has(work) || this.#heavy.has(work));
  }

  /** Serves the work now if it can, and returns true. Otherwise the work waits. */
  request(work: Work): boolean {
    const mustWait = this.#isUsedUp || this.isWaiting(work) || (this.#heavy.size > 0 && work.isHeavy);
    if (mustWait) this.wait(work);
    else if (this.#isServing) work.serve();
    else this.#serve(work);
    // An early reset keeps many short turns from adding up.
    if (this.#spent >= THRESHOLDS.portTurnMs / 4) this.#continueLater();
    return !mustWait;
  }

  /** Gives the work a slice at the end of this turn or in a later one. */
  wait(work: Work): void {
    if (!this.isWaiting(work)) (work.isHeavy ? this.#heavy : this.#light).add(work);
    this.#continueLater();
  }

  forget(work: Work): void {
    this.#light.delete(work);
    this.#heavy.delete(work);
  }

  /** Runs the small steps of a generator in slices, starting now if there is time. */
  run(steps: Iterator<void>): void {
    const work = {
      isHeavy: false,
      serve: (): void => {
        for (let count = 1; count % STEPS_PER_CHECK !== 0 || this.hasTime; count++) if (steps.next().done) return;
        work.isHeavy = true;
        this.wait(work);
      },
    };
    this.request(work);
  }

  #serve(work: Work): void {
    this.began = this.#clock.now();
    this.#isServing = true;
    try {
      work.serve();
    } finally {
      this.#isServing = false;
    }
    this.#spent += this.#clock.now() - this.began;
  }

  readonly #continue = (): void => {
    this.#spent = Math.min(this.#spent, THRESHOLDS.portTurnMs / 2);
    this.#part = 1;
    const [first, second] = this.#isHeavyDue ? [this.#heavy, this.#light] : [this.#light, this.#heavy];
    const hasTime = this.#drain(first);
    if (hasTime) this.#drain(second);
    this.#isHeavyDue = !hasTime && !this.#isHeavyDue;
    this.#spent = 0;
    this.#part = 1 / 2;
    if (this.hasBacklog) this.#continueLater();
  };

  /** Serves each waiting work at most once. Returns false if the time is used up. */
  #drain(queue: Set<Work>): boolean {
    let left = queue.size;
    for (const work of queue) {
      if (left-- === 0) break;
      queue.delete(work);
      this.#serve(work);
      if (this.#isUsedUp) return false;
    }
    return true;
  }
}
