import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import type { Clock } from '../../seams/clock.ts';
import { type CallSubject, withWaitOptions } from '../runtime/call.ts';
import { admitted } from '../runtime/call-admission.ts';
import { WRITE_OPTIONS } from '../runtime/fence.ts';
import { inSession } from '../runtime/in-session.ts';
import { checkSession } from '../runtime/options.ts';

/** Options of all barriers. */
export interface BarrierOptions {
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

type Work<T> = (session: Session, signal: AbortSignal) => Promise<T>;

/**
 * Runs the calls of a barrier. They are idempotent, so each is retried in the next session when the session of a
 * `KeptSession` ends.
 */
export class BarrierCalls {
  readonly clock: Clock;
  readonly #source: Session | KeptSession;
  readonly #path: string;

  constructor(source: Session | KeptSession, path: string, options: BarrierOptions, takes = ['clock']) {
    checkSession(source);
    const { clock } = checkOptions({ call: 'A barrier', takes }, options);
    this.#source = source;
    this.#path = path;
    this.clock = clock ?? clockOf(source);
  }

  /** `cause` describes what the call is waiting for, for its timeout error. */
  run<T>(options: WaitOptions | undefined, work: Work<T>, cause?: () => unknown): Promise<T> {
    return this.#run(options, work, { cause });
  }

  /** For a call that a shutdown finishes. `own` is an option of this call alone. */
  write<T>(options: WaitOptions | undefined, work: Work<T>, ...own: string[]): Promise<T> {
    return this.#run(options, work, {
      isWrite: true,
      usage: { call: 'A write of a barrier', takes: [...own, ...WRITE_OPTIONS] },
    });
  }

  #run<T>(options: WaitOptions | undefined, work: Work<T>, subject: Partial<CallSubject>): Promise<T> {
    const [source, path] = [this.#source, this.#path];
    return withWaitOptions({ clock: this.clock, source, path, ...subject }, options, (wait) => {
      const attempt = (session: Session): Promise<T> => work(session, wait.signal);
      const run = (): Promise<T> => inSession(source, wait.signal, attempt, true);
      return subject.isWrite ? admitted(source, path, wait, run) : run();
    });
  }
}
