/** Simulations allocate many short-lived objects. With a larger young generation they run about a tenth faster. */
export const LARGE_NURSERY = '--max-semi-space-size=64';
