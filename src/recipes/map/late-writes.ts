import { judge } from '../runtime/writer/late-writes.ts';
import type { Answer, CallTerms, WriteCall } from '../runtime/writer/write-call.ts';
import type { Attempt } from './attempt.ts';
import { Footprint } from './footprint.ts';

/** What the rule for late work needs of a call that changes a map. */
export interface JudgedWrite<Result = unknown> extends CallTerms {
  readonly body: (attempt: Attempt) => Result;
  /** The znodes that it has written in the last attempt that had a late call. */
  written?: readonly string[];
}

type Call = WriteCall<JudgedWrite>;

/** Runs the calls of an attempt of which some are late, and applies the rule to the keys that those write. */
export class LateJudge {
  readonly #attempt: Attempt;
  /** By path: the last call that has written the znode in this attempt. */
  readonly #writers = new Map<string, Call>();

  constructor(attempt: Attempt) {
    this.#attempt = attempt;
  }

  /** Like {@link Attempt.run}. */
  run(call: Call, footprint = new Footprint()): Answer {
    const { write } = call;
    write.written = [];
    return this.#attempt.run((attempt) => {
      const result = write.body(attempt);
      // A completion is a fence: it shows that the call is a healthy job's, whatever its async context is.
      call.isDisowned = call.late !== undefined && attempt.hasCompleted;
      write.written = footprint.written.filter((path) => this.#isWritten(call, path));
      return result;
    }, footprint);
  }

  keep(call: Call): void {
    for (const path of call.write.written!) this.#writers.set(path, call);
  }

  /**
   * Whether the call has changed the znode at `path`. Throws if it must not. A key that is judged counts as read, so the
   * transaction fails if it is written meanwhile.
   */
  #isWritten(call: Call, path: string): boolean {
    const { drafts, session, hasCompleted } = this.#attempt;
    for (const [{ layout }, draft] of drafts) {
      const key = layout.entryAt(path);
      if (key === undefined || layout.entryOf(key) !== path) continue;
      if (draft.deletesMissing(key)) return false;
      if (call.late === undefined || hasCompleted) return true;
      const found = { path, last: draft.lastWriteOf(key), earlier: this.#writers.get(path) };
      judge(call, session, found, call.write.addition !== undefined);
    }
    return true;
  }
}
