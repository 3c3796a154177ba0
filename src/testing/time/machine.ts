import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { SimulatedMachine } from '../api/faults.ts';
import type { Kernel, Scheduled } from './kernel.ts';
import type { Owner } from './owner.ts';

/** Wall clock at the beginning of every simulation: 2020-01-01T00:00:00Z. */
const WALL_EPOCH = 1_577_836_800_000;

/** ms. Larger than any rounding error in a simulation. */
const SHORTEST_WAIT = 0.001;

/** A timer of a process. `due` is on its own clock. */
interface Timer {
  readonly due: number;
  readonly fn: () => void;
  event: Scheduled | null;
}

/**
 * A simulated machine and the process on it: its incarnation, its clock, and whether its event loop is blocked. The
 * machine owns all events of the process, so a crash cancels them all and a pause delays them all.
 */
export class Machine implements Owner, SimulatedMachine {
  readonly id: number;
  readonly kernel: Kernel;
  life = 0;
  up = false;
  /**
   * Whether the process has died and no other has started. Leftover code of its last turn must not set timers for the
   * next one.
   */
  #isDead = false;
  pausedUntil = 0;
  inScope: ((event: () => void) => void) | undefined;
  #rate = 1;
  /** The extremes of its clock's rate so far. */
  readonly rates = { min: 1, max: 1 };
  /** Own monotonic time at the simulated time `#since`. */
  #base: number;
  #since = 0;
  #wallOffset = 0;
  #deferred: (() => void)[] = [];
  /** Called when the process dies. */
  readonly onKill = new Set<() => void>();

  /** @param base the initial value of its monotonic clock, in ms */
  constructor(kernel: Kernel, id: number, base = 0) {
    this.kernel = kernel;
    this.id = id;
    this.#base = base;
  }

  /** Starts a process. */
  boot(): void {
    this.up = true;
    this.#isDead = false;
    this.pausedUntil = 0;
  }

  /** Kills the process immediately: nothing that it has scheduled or awaits happens. */
  kill(): void {
    this.up = false;
    this.#isDead = true;
    this.life++;
    this.#deferred = [];
    for (const notify of [...this.onKill]) notify();
    this.onKill.clear();
  }

  pause(ms: number): void {
    this.pausedUntil = Math.max(this.pausedUntil, this.kernel.now + ms);
  }

  setClockRate(rate: number): void {
    this.#base = this.#now();
    this.#since = this.kernel.now;
    this.#rate = rate;
    this.rates.min = Math.min(this.rates.min, rate);
    this.rates.max = Math.max(this.rates.max, rate);
  }

  jumpWall(ms: number): void {
    this.#wallOffset += ms;
  }

  /** Schedules an event of this process, after `ms` of true time. */
  after(ms: number, kind: string, run: () => void, detail = 0): Scheduled {
    return this.kernel.after(ms, this, kind, run, detail);
  }

  #now(): number {
    return this.#base + (this.kernel.now - this.#since) * this.#rate;
  }

  readonly clock: Clock = {
    now: () => this.#now(),
    wall: () => Math.floor(WALL_EPOCH + this.#now() + this.#wallOffset),
    setTimer: (ms, fn): TimerHandle => {
      // A wait too short to advance the time would end before it started.
      const wait = ms > 0 ? Math.max(ms, SHORTEST_WAIT) : 0;
      const timer: Timer = { due: this.#now() + wait, fn, event: null };
      if (!this.#isDead) this.#arm(timer, wait);
      return timer;
    },
    clearTimer: (handle) => {
      const { event } = handle as Timer;
      if (event !== null) this.kernel.cancel(event);
    },
    defer: (fn) => {
      if (this.#isDead) return;
      this.#deferred.push(fn);
      if (this.#deferred.length === 1) this.after(0, 'turn', this.#turn);
    },
  };

  /**
   * {@link clock} for the present process alone. After a crash and a restart in one turn, leftover code of the killed
   * process would otherwise continue beside its successor.
   */
  processClock(): Clock {
    const { clock, life } = this;
    return {
      ...clock,
      setTimer: (ms, fn) => clock.setTimer(ms, life === this.life ? fn : () => {}),
      defer: (fn) => void (life === this.life && clock.defer(fn)),
    };
  }

  #arm(timer: Timer, wait: number): void {
    timer.event = this.after(wait / this.#rate, 'timer', () => {
      // The timer may run too early by this clock, because of rounding or a lower rate. A wait that
      // is too short to move the time would never end.
      const left = timer.due - this.#now();
      if (left > 0) this.#arm(timer, Math.max(left, SHORTEST_WAIT));
      else timer.fn();
    });
  }

  /**
   * The end of a turn. What is deferred meanwhile runs at the end of a later turn, after the I/O
   * that has arrived.
   */
  readonly #turn = (): void => {
    const batch = this.#deferred;
    this.#deferred = [];
    for (const fn of batch) fn();
  };
}
