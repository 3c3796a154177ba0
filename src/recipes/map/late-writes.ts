import { checkLate, isOwnIncrement, type Works } from '../../client/session/late-work.ts';
import type { CallTerms } from '../runtime/writer/write-call.ts';
import type { Attempt } from './attempt.ts';

/** What the rule needs of a call that changes a map. */
export interface JudgedWrite<Result = unknown> extends CallTerms {
  readonly body: (attempt: Attempt) => Result;
  /** The znodes that the last run of a late call has written for its work. */
  written?: readonly string[];
}

/**
 * Runs the function of a late call, and applies the rule for late work to the keys that it has written. Those count as
 * read, so the transaction fails if one is written meanwhile. The attempt must record the call's footprint.
 */
export function runLate(attempt: Attempt, write: JudgedWrite, works: Works): unknown {
  write.written = [];
  const result = write.body(attempt);
  // A completion is a fence: it shows that the call is a healthy job's, whatever its async context is.
  if (attempt.hasCompleted) return result;
  const paths = new Set(attempt.footprint!.written);
  for (const [{ layout }, draft] of attempt.drafts) {
    for (const path of paths) {
      const key = layout.entryAt(path);
      if (key === undefined || layout.entryOf(key) !== path) continue;
      const last = draft.lastWriteOf(key);
      if (write.addition === undefined) checkLate(works, attempt.session, path, last);
      else if (!isOwnIncrement(works, attempt.session, path, last)) return result;
    }
  }
  write.written = [...paths];
  return result;
}
