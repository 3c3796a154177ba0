/** A wall clock within this distance of the agreed time counts as correct, in ms. */
export const CLOCK_TOLERANCE = 1000;

/**
 * When all clocks step together, as after a machine has slept, the ensemble's time follows only with the next ping. So a clock
 * that has just turned out wrong is compared again after this long, in ms.
 */
export const CLOCK_SETTLING = 3000;
