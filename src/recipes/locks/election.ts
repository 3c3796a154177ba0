import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { awaitCleanupBriefly } from '../../client/kept/cleanup.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage, WAIT_OPTIONS } from '../../client/session/call-options.ts';
import { enclosingWorks } from '../../client/session/late-work.ts';
import { anySignal } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { fenceOf, WRITE_OPTIONS, type WriteOptions, workUnder } from '../runtime/fence.ts';
import { afterJobs, delayShutdown, isShuttingDown } from '../runtime/shutdown.ts';
import type { Contender } from './contenders.ts';
import type { Hold } from './hold.ts';
import { LATCH, type Layout } from './layouts.ts';
import { LeaderObserver, type Leadership } from './leader-observer.ts';
import { QueuedLock } from './lock.ts';
import { type LockOptions, layoutOf, lockOptions } from './wait-queue.ts';

const LEAD: Usage = { call: 'Election.lead', takes: WRITE_OPTIONS };
const OBSERVE: Usage = { call: 'Election.observe', takes: WAIT_OPTIONS };

/** Options of {@link Election}. */
export interface ElectionOptions extends Omit<LockOptions, 'layout'> {
  /**
   * The znode layout, for compatibility with Curator's `LeaderLatch`, Curator's `LeaderSelector` or kazoo's `Election`.
   * All candidates on a path must use the same layout.
   *
   * @default 'curator'
   */
  readonly layout?: Layout | 'curator-selector' | undefined;
}

/** One candidate's term as leader. It ends when the work ends or its signal is aborted. */
export type Term = Pick<Hold, 'token' | 'signal' | 'lost'>;

/**
 * Leader election among the application's processes. The oldest candidate leads. This is unrelated to the leader of the
 * ensemble.
 */
export class Election {
  readonly #lead: QueuedLock;
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #suffix: string;
  readonly #clock: Clock;

  constructor(source: Session | KeptSession, path: string, options: ElectionOptions = {}) {
    const { layout = 'curator', label, clock = clockOf(source) } = lockOptions('Election', options);
    const named = layout === 'curator-selector' ? 'curator' : layout;
    const kind = layout === 'curator' ? LATCH : layoutOf(named).lock;
    this.#lead = new QueuedLock(source, path, { label, clock, layout: named }, kind);
    this.#source = source;
    this.#path = path;
    this.#suffix = kind.suffix;
    this.#clock = clock;
  }

  /**
   * Becomes a candidate and runs `work` while this process leads. `work` should return soon after the signal of its
   * term is aborted; the process then becomes a candidate again, after the existing ones. If `work` returns earlier,
   * the process steps down and this resolves to its result.
   *
   * `signal` withdraws from the election and aborts the term, and so does a shutdown of the node. `timeout` limits the
   * wait for the first term. With a `fence`, this rejects with ENDED_HOLD once the signal of that is aborted.
   *
   * During a shutdown it settles only when the node's jobs have ended, because many programs clean up or exit then.
   */
  async lead<T>(work: (term: Term) => T | Promise<T>, options: WriteOptions = {}): Promise<T> {
    // A job or a term must not wait for its own end.
    const isNested = Boolean(enclosingWorks()?.length);
    try {
      return await this.#campaign(work, options);
    } finally {
      if (!isNested) await afterJobs(this.#source);
    }
  }

  async #campaign<T>(work: (term: Term) => T | Promise<T>, options: WriteOptions): Promise<T> {
    const { signal, timeout, fence } = checkOptions(LEAD, options, this.#path);
    if (typeof work !== 'function') throw badArgument('the work must be a function');
    const tied = fenceOf(fence, this.#path) && { fence };
    for (let limit = timeout; ;) {
      const hold = await this.#lead.acquire({ signal, timeout: limit, ...tied });
      const { token, lost } = hold;
      const end = anySignal([hold.signal, signal]);
      const mustRejoin = (): boolean => hold.signal.aborted && !signal?.aborted && !isShuttingDown(this.#source);
      const finished = delayShutdown(this.#source);
      const own = workUnder('term', fenceOf(hold)!);
      try {
        // The connection can be lost, or the caller can abort, just before the work starts.
        if (end.signal.aborted) continue;
        limit = undefined;
        const result = await own.enter(() => work({ token, lost, signal: end.signal }));
        own.end(end.signal.aborted);
        if (!mustRejoin()) return result;
      } catch (error) {
        own.end(true);
        if (!mustRejoin()) throw error;
      } finally {
        end.unsubscribe();
        const releasing = hold.release();
        finished();
        await awaitCleanupBriefly(this.#clock, signal, releasing);
      }
    }
  }

  /** All candidates in order of succession. The first one is the leader. */
  candidates(options?: WaitOptions): Promise<Contender[]> {
    return this.#lead.contenders(options);
  }

  /**
   * Yields the current leader, immediately and after each change, without becoming a candidate. A slow consumer skips
   * to the latest state.
   *
   * `signal` ends the iteration. `timeout` limits the wait for the first state.
   */
  observe(options?: WaitOptions): AsyncIterableIterator<Leadership> {
    const observer = new LeaderObserver(this.#source, this.#path, this.#suffix, this.#clock);
    return observer.states(checkOptions(OBSERVE, options, this.#path));
  }
}
