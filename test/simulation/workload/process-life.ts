import type { Clock } from '../../../src/seams/clock.ts';

/** One incarnation of a process with sessions. Everything that it holds ends with it. */
export interface ProcessLife {
  /** For reports. */
  readonly name: string;
  over: boolean;
}

/** One incarnation of a process with sessions over the wire. */
export class ClientLife implements ProcessLife {
  readonly name: string;
  /** Counts the incarnations of the process, from 1. */
  readonly number: number;
  over = false;
  readonly #clock: Clock;
  readonly #tick: number;
  #stalled = 0;
  /** When the process next checks whether it was paused. */
  #due: number;

  /** @param tick how often the process checks for a pause, ms */
  constructor(name: string, number: number, clock: Clock, tick: number) {
    this.name = name;
    this.number = number;
    this.#clock = clock;
    this.#tick = tick;
    this.#due = clock.now() + tick;
    this.#look();
  }

  /** The time on the clock of the process, ms. */
  now(): number {
    return this.#clock.now();
  }

  /**
   * How long the process has been paused in total, ms. For each pause this is at least half of the
   * true time and at most a tick more.
   */
  get stalled(): number {
    const late = this.#clock.now() - this.#due;
    return this.#stalled + (late > 0 ? late + this.#tick : 0);
  }

  readonly #look = (): void => {
    this.#clock.setTimer(this.#due - this.#clock.now(), () => {
      if (this.over) return;
      this.#stalled = this.stalled;
      this.#due = this.#clock.now() + this.#tick;
      this.#look();
    });
  };
}
