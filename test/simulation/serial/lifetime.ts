import type { Call, ClockStep } from './history.ts';

/** How early a key can expire, in ms. Times are rounded to whole ms. */
export const EARLY = 5;
/** How late a key can expire, in ms. A map is late by the time that a write takes to reach it, which faults prolong. */
export const LATE = 3000;

/** A `ttl` or a `keepId`, which runs from the moment at which the call `since` took effect. */
export interface Lifetime {
  readonly since: Call;
  readonly ms: number;
}

/**
 * Whether a lifetime is over when `call` takes effect. A step forward can shorten it and a step back can prolong it.
 * Neither has to, because a client follows the ensemble's time on its monotonic clock between two readings.
 */
export function isOver({ since, ms }: Lifetime, call: Call, steps: readonly ClockStep[]): 'no' | 'maybe' | 'yes' {
  let oldest = call.endedAt - since.startedAt;
  let youngest = call.startedAt - since.endedAt;
  for (const step of steps) {
    if (step.to < since.startedAt || step.from > call.endedAt) continue;
    if (step.ms > 0) oldest += step.ms;
    else youngest += step.ms;
  }
  if (oldest < ms - EARLY) return 'no';
  return youngest > ms + LATE ? 'yes' : 'maybe';
}
