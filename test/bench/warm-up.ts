/**
 * How long an ensemble works before it is measured, in s, also with `--quick`. Under full load, a fleet on two cores
 * starts at a third of its speed, and V8 needs about 15 s to optimise it.
 */
export const WARM_UP = 20;

/** Most rows describe their processes with this sentence. */
export const WARM = `Warm: each side works for at least ${WARM_UP} s before it is measured.`;

/** Repeats `round` until {@link WARM_UP} has passed for each of the `shares` that take turns in it. */
export async function warmUp(round: () => Promise<unknown>, shares = 1): Promise<void> {
  const end = performance.now() + 1000 * WARM_UP * shares;
  while (performance.now() < end) await round();
}
