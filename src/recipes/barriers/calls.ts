import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument } from '../../session/arguments.ts';
import { inSession } from '../in-session.ts';
import type { KeptSession } from '../kept-session.ts';
import { checkedOptions } from '../options.ts';
import { type WaitOptions, within } from '../waits.ts';

export interface BarrierOptions {
  /** @default the clock of the host */
  readonly clock?: Clock;
}

/**
 * The calls of a barrier. Each may be carried out twice without harm, so it is repeated in the next
 * session if one of a `KeptSession` ends.
 */
export class Calls {
  readonly clock: Clock;
  readonly #source: Session | KeptSession;
  readonly #path: string;

  constructor(source: Session | KeptSession, path: string, options: BarrierOptions) {
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    this.#source = source;
    this.#path = path;
    this.clock = checkedOptions(options).clock ?? systemClock();
  }

  /** `cause` describes what the call waits for, for the error of its timeout. */
  run<T>(
    options: WaitOptions | undefined,
    work: (session: Session, signal: AbortSignal) => Promise<T>,
    cause?: () => unknown,
  ): Promise<T> {
    const [source, path] = [this.#source, this.#path];
    return within({ clock: this.clock, source, path, cause }, options, ({ signal }) =>
      inSession(source, signal, (session) => work(session, signal), true),
    );
  }
}
