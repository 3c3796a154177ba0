import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { CLOCK_TOLERANCE } from '../../base/util/clock-skew.ts';
import type { ClockScope } from '../runtime/clock-scope.ts';
import { isEnding } from '../runtime/retry.ts';
import { READING_LIFETIME, type TimeEstimate, timeOf } from '../runtime/time.ts';
import type { GuessedTime } from './guessed-time.ts';
import type { MapLayout } from './layout.ts';

/** A deadline that might have passed before its map saw it. */
interface Doubt {
  /** By the monotonic clock. */
  readonly seenAt: number;
  readonly layout: MapLayout;
  readonly guess: GuessedTime;
}

/**
 * A map counts a lifetime from when it saw the write (runtime/time.ts), so a key that arrives after its deadline looks
 * live until the next reading. A sync or a write that reads must not rely on such a key, and takes that reading first.
 * The maps of a session share one instance, because a transaction can read all of them.
 */
export class LateDeadlines {
  readonly #time: TimeEstimate;
  #last: Doubt | undefined;
  /** When a map whose reading was refused can cause the next one, by the monotonic clock. */
  readonly #pausedUntil = new WeakMap<MapLayout, number>();

  constructor(scope: ClockScope) {
    this.#time = timeOf(scope);
  }

  /** Whether a key might have expired although it looks live. */
  get needsReading(): boolean {
    return this.#last !== undefined && this.#time.readAt < this.#last.seenAt;
  }

  saw(deadline: number, seenAt: number, layout: MapLayout, guess: GuessedTime): void {
    const time = this.#time;
    // Before the first reading, nothing shows how late a write is. A near deadline needs that reading soon anyway.
    const margin = time.readAt === Number.NEGATIVE_INFINITY ? READING_LIFETIME : -CLOCK_TOLERANCE;
    if (deadline > Math.max(time.now, time.bound('least')) + margin) return;
    if (seenAt >= (this.#pausedUntil.get(layout) ?? seenAt)) this.#last = { seenAt, layout, guess };
  }

  /** Takes the reading that {@link needsReading} asks for. If it is refused, the map guesses the time. */
  read(session: Session, signal: AbortSignal): Promise<void> {
    const time = this.#time;
    const { seenAt, layout, guess } = this.#last!;
    const read = (): Promise<unknown> =>
      guess.read(session, layout.internal, signal).catch((error: unknown) => {
        if (signal.aborted || isEnding(session, error)) throw interrupted(error, layout.path);
        this.#pausedUntil.set(layout, time.scope.clock.now() + READING_LIFETIME);
        if (this.#last?.layout === layout) this.#last = undefined;
      });
    return time.share(() => this.needsReading && time.readAt < seenAt, read, signal);
  }
}

/** A reading is a write, but its outcome says nothing about the call that needed it. */
function interrupted(cause: unknown, path: string): unknown {
  if (!(cause instanceof ZabError)) return cause;
  const message = `${cause.code} ${path}: interrupted while the ensemble's time was being read`;
  return new ZabError(cause.code, message, 'not-done', path, { cause });
}
