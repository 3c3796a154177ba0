import type { ObservedRun, RunOptions, RunResult } from '../../../src/testing/explore/run.ts';
import { Shrinker } from '../../../src/testing/explore/shrink.ts';
import { formatLine } from '../../../src/testing/time/trace.ts';

/** Shrinks a failing run as `explore` does, but without a time limit and without output. */
export const shrink = (failing: ObservedRun, options: RunOptions, runs = 100): Promise<ObservedRun> =>
  new Shrinker(failing, options, { runs, timeout: Number.POSITIVE_INFINITY }, () => {}).run();

/** Serializes a run for a file: its seed, its faults and its trace. */
export function traceOf(result: RunResult): string {
  const { seed, digest, events, simulatedMs, faults, story, failure } = result;
  const head = { format: 1, seed, digest, events, simulatedMs, failure: failure?.message ?? null, faults };
  return `${JSON.stringify({ ...head, story: story.map(formatLine) }, null, 1)}\n`;
}
