/**
 * Real seconds after which a run counts as hung; no run of correct code comes near it. A loop that never
 * yields also stops the simulator's own limits, so another process has to enforce this one.
 */
export const RUN_TIMEOUT = 300;
