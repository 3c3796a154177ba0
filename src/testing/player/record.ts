import { type RunOptions, type RunResult, runWatched } from '../explore/run.ts';
import { playerPage } from './page.ts';
import { Recorder } from './recorder.ts';

/** More would make the page slow on a phone. */
const KEPT = 100_000;

/**
 * Replays a run and returns a self-contained HTML page that shows servers, messages, disks and faults on a timeline,
 * with the trace and the violated rule. `options` must be those of the run. The page keeps the last `keep` events.
 */
export async function playerOf(result: RunResult, options: RunOptions, keep = KEPT): Promise<string> {
  const { seed, faults } = result;
  const { simulation = {} } = options;
  const drawn = typeof simulation === 'function' ? simulation(seed) : simulation;
  let recorder: Recorder | undefined;
  const again = await runWatched(seed, { ...options, faults, simulation: { ...drawn, story: keep } }, (sim) => {
    recorder = new Recorder(sim, keep);
  });
  return playerPage(recorder!.recording(again, again.digest === result.digest));
}
