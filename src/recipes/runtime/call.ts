import { Wait, type WaitSubject } from '../../client/kept/wait.ts';
import type { WriteOptions } from './fence.ts';
import { acceptWrite } from './shutdown.ts';

/** Describes a call of a recipe. */
export interface CallSubject extends WaitSubject {
  /** Whether the shutdown of `source` finishes the call instead of ending it. */
  readonly isWrite?: boolean;
}

/** Runs `work` with the signal and timeout of a wait. */
export async function withWaitOptions<T>(
  subject: CallSubject,
  options: WriteOptions | undefined,
  work: (wait: Wait) => Promise<T>,
): Promise<T> {
  const wait = new Wait(subject, options);
  let finished: (() => void) | undefined;
  try {
    if (subject.isWrite) finished = acceptWrite(subject.source!);
    return await work(wait);
  } catch (error) {
    throw wait.explain(error);
  } finally {
    finished?.();
    wait.end();
  }
}
