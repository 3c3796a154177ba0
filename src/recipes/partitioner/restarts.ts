import { show } from '../../base/validation/values.ts';
import { currentWorks } from '../../client/session/late-work.ts';
import { LightSignal } from '../../io/async/abort.ts';
import { anySignal, sleep } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { exponential } from '../runtime/attempts.ts';
import { fenceOfCall, workUnder } from '../runtime/fence.ts';
import { warnOfException } from '../runtime/warnings.ts';
import type { Work } from './item-works.ts';

/** Work that has run for this long before its failure is restarted as after a first one, in ms. */
const HEALTHY = 60_000;

/**
 * Calls `work` again after a backoff whenever it throws. The item keeps its lock, because the other items of a slot
 * share that. Each call has its own signals and fence instead, so whatever a failed call has left behind ends with it.
 */
export function restarting(work: Work, source: object, path: string, clock: Clock): Work {
  return async (item, term) => {
    for (let failures = 0; !term.signal.aborted;) {
      const [began, fence] = [clock.now(), fenceOfCall(term)];
      const [ending, loss] = [new LightSignal(), new LightSignal()];
      const ties = [anySignal([term.signal], ending), anySignal([term.lost], loss)];
      const own = workUnder('term', fence);
      const ownTerm = {
        token: fence.token,
        signal: ending.native,
        get lost(): AbortSignal {
          return loss.native;
        },
      };
      try {
        // The term goes on after a return, and so does whatever the call has started.
        return await own.enter(() => work(item, ownTerm), currentWorks());
      } catch (error) {
        own.end(true);
        if (term.signal.aborted) return;
        for (const signal of [ending, loss]) signal.abort(error);
        fence.end();
        for (const { unsubscribe } of ties) unsubscribe();
        failures = clock.now() - began < HEALTHY ? failures + 1 : 1;
        const delay = exponential(failures);
        warnOfException(source, path, 'job', `the work on ${show(item)} failed, and restarts in ${delay} ms`, error);
        await sleep(clock, delay, term.signal).catch(() => {});
      }
    }
  };
}
