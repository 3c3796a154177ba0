import { Wait, type WaitSubject } from '../../client/kept/wait.ts';
import { fenceOf, type WriteOptions } from './fence.ts';
import { currentCheck } from './job.ts';
import { acceptWrite } from './shutdown.ts';

/** Describes a call of a recipe. */
export interface CallSubject extends WaitSubject {
  /** Whether the shutdown of `source` finishes the call instead of ending it. */
  readonly isWrite?: boolean;
}

/** Runs `work` with the signal and timeout of a wait. A write must call `check` again before each retry. */
export async function withWaitOptions<T>(
  subject: CallSubject,
  options: WriteOptions | undefined,
  work: (wait: Wait, check?: () => void) => Promise<T>,
): Promise<T> {
  const wait = new Wait(subject, options);
  let finished: (() => void) | undefined;
  try {
    if (subject.isWrite) finished = acceptWrite(subject.source!);
    const check = subject.isWrite ? currentCheck(fenceOf(options?.fence, subject.path)) : undefined;
    check?.();
    return await work(wait, check);
  } catch (error) {
    throw wait.explain(error);
  } finally {
    finished?.();
    wait.end();
  }
}
