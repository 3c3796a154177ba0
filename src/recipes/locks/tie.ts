import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { messageOf } from '../../base/util/exceptions.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { ShutdownError } from '../../client/session/drain.ts';
import type { LightSignal } from '../../io/async/abort.ts';
import { onAbort } from '../../io/async/abort.ts';
import type { TimerHandle } from '../../seams/clock.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { type Fence, fenceOf, type WriteOptions } from '../runtime/fence.ts';
import { currentJob, type Owner, onShutdown } from '../runtime/job.ts';
import { warn } from '../runtime/warnings.ts';

/** How long a job that has timed out can keep an untied hold before that causes a warning, in ms. */
const PATIENCE = 1000;

/** What ends a new hold and the wait for it, besides its session and its caller: its `fence`, and a shutdown. */
export class Tie {
  readonly fence: Fence | undefined;
  /** The signal of the fence. */
  readonly #signal: AbortSignal | undefined;
  readonly #owner: Owner | undefined;
  readonly #source: object;
  readonly #path: string | undefined;

  /** Throws BAD_ARGUMENTS. */
  constructor(source: object, options: WriteOptions | undefined, path: string | undefined) {
    const fence = fenceOf(options?.fence, path);
    this.#source = source;
    this.#path = path;
    this.fence = fence;
    // This access also tells a job that its work can give up, so that a return after an abort completes nothing.
    this.#signal = fence && ((options!.fence as Partial<Owner>).signal ?? fence.ended);
    this.#owner = this.#signal === undefined ? currentJob() : { drain: fence?.drain, signal: this.#signal };
  }

  /** Aborts the wait when its hold would be told to stop. Returns the functions that cancel that. */
  watchWait(wait: LightSignal): (() => void)[] {
    const refuse = (cause: unknown): void => {
      const what = `ENDED_HOLD ${this.#path}: nothing was acquired, because the fence is over: ${messageOf(cause)}`;
      wait.abort(
        cause instanceof ShutdownError ? cause : new ZabError('ENDED_HOLD', what, 'not-done', this.#path, { cause }),
      );
    };
    return this.#watch(this.#source, refuse, () => refuse(this.fence?.ended.reason));
  }

  /** Aborts the `signal` of a hold, and releases the hold, when it must. Returns the functions that cancel that. */
  watchHold(session: Session, signal: LightSignal, release: () => Promise<void>): (() => void)[] {
    const tell = (reason: unknown): void => signal.abort(reason);
    const stops = this.#watch(session, tell, () => cleanUpInBackground(session, release()));
    if (this.#signal === undefined && this.#owner !== undefined) stops.push(this.#warnIfKept(session, this.#owner));
    return stops;
  }

  /** Like {@link watchHold}, for a hold that the application has implemented. */
  releaseAtEnd(hold: { release(): Promise<void> }): () => void {
    const failed = (error: unknown): void =>
      warn(this.#source, 'cleanup', `a hold could not be released at the end of its fence: ${messageOf(error)}`);
    return onAbort(this.fence?.ended, () => void hold.release().catch(failed));
  }

  #watch(source: object, tell: (reason: unknown) => void, end: () => void): (() => void)[] {
    const signal = this.#signal;
    const stops =
      signal === undefined ? [] : [onAbort(signal, () => tell(signal.reason)), onAbort(this.fence?.ended, end)];
    stops.push(onShutdown(source, this.#owner, tell));
    return stops;
  }

  /** The hold cannot be released instead, because its work might go on and have no fencing token. */
  #warnIfKept(session: Session, { signal }: Owner): () => void {
    const clock = clockOf(session);
    const isLate = signal.aborted;
    let timer: TimerHandle | undefined;
    const report = (): void =>
      warn(
        session,
        'untied',
        `${this.#path}: a job that has timed out still holds this. Acquire it with the job as its fence`,
      );
    const stop = onAbort(signal, () => {
      if (signal.reason === null) return;
      if (isLate) report();
      else timer = clock.setTimer(PATIENCE, report);
    });
    return () => {
      stop();
      if (timer !== undefined) clock.clearTimer(timer);
    };
  }
}
