import { LogThrottle } from '../../base/util/log-throttle.ts';
import { Timer } from '../../io/async/timer.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';

/** How often a start is asked what it waits for, in ms. */
const PERIOD = 500;
/** A start is first reported after this many ms, which is longer than an ordinary one takes. */
const PATIENCE = 5000;
/** A reason is reported only when it has lasted for this many ms, so that a brief step is not blamed for a long start. */
const MIN_DURATION = 2500;
/** This many characters at the beginning of a reason tell it from others. */
const KIND_LENGTH = 20;

/** Logs what a start waits for. It asks on a timer of its own, so that it also reports a step that hangs. */
export class StartReport {
  readonly #timer: Timer;
  readonly #throttle = new LogThrottle();
  /** The ms that each kind of reason has lasted. They add up, because a start can alternate between two. */
  readonly #waited = new Map<string, number>();
  #total = 0;
  #reason: (() => string) | undefined;

  /** @param subject begins the message, such as the name of a fleet */
  constructor(
    private readonly subject: string,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    this.#timer = new Timer(clock);
  }

  /** From now on, `reason` says what the start waits for and what the user can do. */
  follow(reason: () => string): void {
    if (this.#reason === undefined) this.#timer.set(PERIOD, () => this.#look());
    this.#reason = reason;
  }

  end(): void {
    this.#timer.clear();
  }

  #look(): void {
    // The timer is set first, because the logger might end the start.
    this.#timer.set(PERIOD, () => this.#look());
    const reason = this.#reason!();
    const kind = reason.slice(0, KIND_LENGTH);
    const waited = (this.#waited.get(kind) ?? 0) + PERIOD;
    this.#waited.set(kind, waited);
    this.#total += PERIOD;
    if (this.#total < PATIENCE || waited < MIN_DURATION || !this.#throttle.admits(kind, this.clock.now())) return;
    this.logger('warn', `${this.subject} is waiting to start: ${reason}`);
  }
}
