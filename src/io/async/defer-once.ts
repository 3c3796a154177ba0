import type { Clock } from '../../seams/clock.ts';

/** Returns a function that defers `fn` to the end of the turn, once however often it is called until then. */
export function deferOnce(clock: Clock, fn: () => void): () => void {
  let isScheduled = false;
  const run = (): void => {
    isScheduled = false;
    fn();
  };
  return () => {
    if (isScheduled) return;
    isScheduled = true;
    clock.defer(run);
  };
}
