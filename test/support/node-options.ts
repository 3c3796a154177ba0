/** Simulations allocate many short-lived objects. With a larger young generation they run about a tenth faster. */
export const LARGE_NURSERY = '--max-semi-space-size=64';

/**
 * V8's optimising compiler takes a third of the CPU time of a short simulation, and much less without inlining. A
 * process that runs for minutes is faster with inlining.
 */
export const CHEAP_COMPILER = '--no-turbo-inlining';
