import type { Clock } from '../../seams/clock.ts';
import { runtimeOf } from './runtime.ts';

/** A session or kept session with a clock. A recipe can have its own clock, and two clocks are not comparable. */
export interface ClockScope {
  readonly session: object;
  readonly clock: Clock;
}

class Scopes {
  readonly byClock = new WeakMap<Clock, ClockScope>();
}

/** The only instance of a class for the recipes that have this session and this clock. */
export function oneIn<Part>({ session, clock }: ClockScope, kind: new (scope: ClockScope) => Part): Part {
  return runtimeOf(
    runtimeOf(session)
      .one(Scopes)
      .byClock.getOrInsertComputed(clock, () => ({ session, clock })),
  ).one(kind);
}
