import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { onState } from '../../client/kept/session-state.ts';
import type { WaitSubject } from '../../client/kept/wait.ts';
import { anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { inSession } from '../runtime/in-session.ts';
import { shutdownNotice } from '../runtime/job.ts';
import { synced } from '../runtime/retry.ts';
import type { Contender } from './contenders.ts';
import { Succession } from './succession.ts';

/** The state of an election, as {@link Election.observe} yields it. */
export interface Leadership {
  /** Undefined when there is no candidate. */
  readonly leader: Contender | undefined;
  /** False while the session is not connected. `leader` is then the last known leader. */
  readonly isCurrent: boolean;
}

const isSame = (a: Contender | undefined, b: Contender | undefined): boolean =>
  a && b ? a.token.equals(b.token) : a === b;

/** Follows the leader of an election for one consumer, across reconnects and sessions. */
export class LeaderObserver {
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #suffix: string;
  readonly #subject: WaitSubject;
  #succession: Succession | undefined;

  constructor(source: Session | KeptSession, path: string, suffix: string, clock: Clock) {
    this.#source = source;
    this.#path = path;
    this.#suffix = suffix;
    this.#subject = { clock, source, path };
  }

  async *states({ signal, timeout }: WaitOptions): AsyncGenerator<Leadership, void> {
    for (let last: Leadership | undefined; ;) {
      last = await this.#nextUnlessEnded(last, { signal, timeout: last ? undefined : timeout });
      if (last === undefined) return;
      yield last;
    }
  }

  async #nextUnlessEnded(last: Leadership | undefined, options: WaitOptions): Promise<Leadership | undefined> {
    using shutdown = shutdownNotice(this.#source);
    const isEnded = (): boolean => options.signal?.aborted || shutdown.signal.aborted;
    const subject = { interrupt: shutdown.signal, ...this.#subject };
    try {
      const next = await withWaitOptions(subject, options, ({ signal }) => this.#next(last, signal));
      return isEnded() ? undefined : next;
    } catch (error) {
      if (isEnded()) return undefined;
      throw error;
    }
  }

  /** Resolves to the first state that differs from `last`. */
  async #next(last: Leadership | undefined, signal: AbortSignal): Promise<Leadership> {
    for (;;) {
      if (last?.isCurrent && this.#succession?.session.state !== 'connected')
        return Object.freeze({ ...last, isCurrent: false });
      const next = await inSession(
        this.#source,
        signal,
        (session) => this.#whileConnected(session, last, signal),
        true,
      );
      if (next !== undefined) return next;
    }
  }

  /** Resolves to undefined if the session loses its connection first. */
  async #whileConnected(
    session: Session,
    last: Leadership | undefined,
    signal: AbortSignal,
  ): Promise<Leadership | undefined> {
    const interruption = new AbortController();
    const either = anySignal([signal, interruption.signal]);
    const stop = onState(session, () => session.state === 'connected' || interruption.abort());
    try {
      return Object.freeze({ leader: await this.#nextLeader(session, last, either.signal), isCurrent: true });
    } catch (error) {
      if (signal.aborted || !interruption.signal.aborted) throw error;
      return undefined;
    } finally {
      stop();
      either.unsubscribe();
    }
  }

  async #nextLeader(
    session: Session,
    last: Leadership | undefined,
    signal: AbortSignal,
  ): Promise<Contender | undefined> {
    if (this.#succession?.session !== session) this.#succession = new Succession(session, this.#path, this.#suffix);
    // A lagging server could report a leader whose term ended long ago.
    if (!last?.isCurrent) await synced(session, this.#path, signal);
    for (;;) {
      const leader = await this.#succession.leader(signal);
      if (!last?.isCurrent || !isSame(leader, last.leader)) return leader;
      await this.#succession.change(leader, signal);
    }
  }
}
