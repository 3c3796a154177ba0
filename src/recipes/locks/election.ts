import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { awaitCleanupBriefly } from '../cleanup.ts';
import type { KeptSession } from '../kept-session.ts';
import { checkedOptions } from '../options.ts';
import { checkedWait, firstOf, type WaitOptions } from '../waits.ts';
import type { Contender } from './contenders.ts';
import type { Hold } from './hold.ts';
import { LATCH, type Layout } from './layouts.ts';
import { LeaderObserver, type Leadership } from './leader-observer.ts';
import { LineLock } from './lock.ts';
import { type LockOptions, layoutOf } from './lock-line.ts';

export interface ElectionOptions extends Omit<LockOptions, 'layout'> {
  /**
   * Whose candidates take part: Curator's `LeaderLatch`, Curator's `LeaderSelector` or kazoo's
   * `Election`. All candidates of one path must use the same layout.
   * @default 'curator'
   */
  readonly layout?: Layout | 'curator-selector';
}

/** The time for which one candidate leads. It ends with the work, or when its signal is aborted. */
export type Term = Pick<Hold, 'token' | 'signal' | 'lost'>;

/**
 * Elects one of several processes. The one that has stood longest leads. This is the application's own
 * leader, and has nothing to do with that of the ensemble.
 */
export class Election {
  readonly #lead: LineLock;
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #mark: string;
  readonly #clock: Clock;

  constructor(source: Session | KeptSession, path: string, options: ElectionOptions = {}) {
    const { layout = 'curator', label, clock = systemClock() } = checkedOptions(options);
    const named = layout === 'curator-selector' ? 'curator' : layout;
    const kind = layout === 'curator' ? LATCH : layoutOf(named).lock;
    this.#lead = new LineLock(source, path, { label, clock, layout: named }, kind);
    this.#source = source;
    this.#path = path;
    this.#mark = kind.mark;
    this.#clock = clock;
  }

  /**
   * Stands for election and does the work while this process leads. The work should end soon after the
   * signal of its term is aborted. Then this process stands again, behind the other candidates. When
   * the work ends before that, this process steps down, and the result is the work's.
   *
   * `signal` leaves the election, and aborts the term. `timeout` is for the wait for the first term.
   */
  async lead<T>(work: (term: Term) => T | Promise<T>, options: WaitOptions = {}): Promise<T> {
    const { signal, timeout } = checkedWait(options, this.#path);
    if (typeof work !== 'function') throw new ZabError('BAD_ARGUMENTS', 'BAD_ARGUMENTS: the work must be a function');
    for (let limit = timeout; ; ) {
      const hold = await this.#lead.acquire({ signal, timeout: limit });
      const { token, lost } = hold;
      const end = firstOf([hold.signal, signal]);
      const standsAgain = (): boolean => hold.signal.aborted && !signal?.aborted;
      try {
        // The connection can be lost, or the caller leave, just before the work begins.
        if (end.signal.aborted) continue;
        limit = undefined;
        const result = await work({ token, lost, signal: end.signal });
        if (!standsAgain()) return result;
      } catch (error) {
        if (!standsAgain()) throw error;
      } finally {
        end.forget();
        await awaitCleanupBriefly(this.#clock, signal, hold.release());
      }
    }
  }

  /** All candidates, in the order in which they will lead. The first one leads. */
  candidates(options?: WaitOptions): Promise<Contender[]> {
    return this.#lead.contenders(options);
  }

  /**
   * Yields who leads, at once and after each change, without standing for election. A consumer that is
   * slower than the changes gets the latest state.
   *
   * `signal` ends the iteration. `timeout` is for the wait for the first state.
   */
  observe(options?: WaitOptions): AsyncIterableIterator<Leadership> {
    const observer = new LeaderObserver(this.#source, this.#path, this.#mark, this.#clock);
    return observer.states(checkedWait(options, this.#path));
  }
}
