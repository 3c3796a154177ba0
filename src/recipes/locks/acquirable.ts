import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { awaitCleanupBriefly } from '../../client/kept/cleanup.ts';
import { sessionOf } from '../../client/kept/kept-session.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { Wait, type WaitSubject } from '../../client/kept/wait.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Usage } from '../../client/session/call-options.ts';
import { enclosingWorks } from '../../client/session/late-work.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { onAbort } from '../../io/async/abort.ts';
import type { Clock } from '../../seams/clock.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { admitted } from '../runtime/call-admission.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { WRITE_OPTIONS } from '../runtime/fence.ts';
import { inSession } from '../runtime/in-session.ts';
import { currentJob } from '../runtime/job.ts';
import { checkSession } from '../runtime/options.ts';
import { delayShutdown } from '../runtime/shutdown.ts';
import { DeletedError } from '../runtime/watches/presence.ts';
import type { Contender } from './contenders.ts';
import { type Held, type Hold, ZnodeHold } from './hold.ts';
import { grantWaitsForMaps, mapsCaughtUp, stalledMapOf } from './map-waits.ts';
import type { Report } from './ticket.ts';
import { Tie } from './tie.ts';

const ACQUIRING: Usage = {
  call: 'Acquiring',
  takes: WRITE_OPTIONS,
  advice: { ttl: 'a hold lasts until it is released' },
};

/** The base class of locks and semaphores: something that clients wait for, hold and release. */
export abstract class Acquirable<H extends Held = Hold> {
  protected readonly source: Session | KeptSession;
  protected readonly clock: Clock;
  readonly #subject: WaitSubject;

  /** `path` is used in error messages. */
  protected constructor(source: Session | KeptSession, clock: Clock = clockOf(source), path?: string) {
    checkSession(source);
    this.source = source;
    this.clock = clock;
    this.#subject = { clock, source, path };
  }

  /**
   * Waits for it and acquires it. If the session ends during the wait, this rejects with SESSION_EXPIRED. With a
   * `KeptSession` it instead rejoins the end of the wait queue in the next session. `signal` and `timeout` end only the
   * wait. To hold it no longer than a job, a run or a term lasts, pass that as `fence`.
   */
  acquire(options?: WriteOptions): Promise<H> {
    return this.#take(options, true, (hold) => hold as H);
  }

  /** Acquires it if it is free. Otherwise resolves to undefined without waiting for the holders. */
  tryAcquire(options?: WriteOptions): Promise<H | undefined> {
    return this.#take(options, false, (hold) => hold);
  }

  /**
   * Acquires it, runs `work` and releases it, even if `work` fails. If the hold was lost before `work` returned, this
   * rejects with ENDED_HOLD, because another holder might have run beside it.
   */
  async run<T>(work: (hold: H) => T | Promise<T>, options?: WriteOptions): Promise<T> {
    if (typeof work !== 'function') throw badArgument('the work must be a function');
    const outer = enclosingWorks();
    return this.#take(options, true, async (taken, { fence }) => {
      const [hold, ended] = [taken as H, fence?.ended];
      const own = ZnodeHold.workUnder('lock', hold);
      const finished = delayShutdown(this.source);
      // Work that outlasts its fence has been given up, and so must not delay a shutdown.
      const stop = onAbort(ended, finished);
      let result: T;
      try {
        result = await (own === undefined ? work(hold) : own.enter(() => work(hold), outer));
        const interruption = ZnodeHold.interruptionOf(hold);
        own?.end(interruption !== undefined);
        if (interruption instanceof ZabError) currentJob()?.gaveUp?.(interruption);
      } catch (error) {
        own?.end(true);
        ZnodeHold.fail(hold);
        throw error;
      } finally {
        stop();
        const releasing = hold.release();
        if (!ended?.aborted) finished();
        await awaitCleanupBriefly(this.clock, options?.signal || undefined, releasing);
      }
      if (!ZnodeHold.wasLost(hold)) return result;
      const { path } = this.#subject;
      const what = 'the hold was lost before its work returned, so another holder might have run beside it';
      throw new ZabError('ENDED_HOLD', `ENDED_HOLD ${path}: ${what}`, 'unknown', path, { cause: hold.signal.reason });
    });
  }

  /** The holders and the waiters, in request order. */
  contenders(options?: WaitOptions): Promise<Contender[]> {
    return withWaitOptions(this.#subject, options, async ({ signal }) =>
      this.list(await sessionOf(this.source, signal), signal),
    );
  }

  /** The same for all objects that wait for the same thing. */
  protected get queueName(): string {
    return this.#subject.path ?? '';
  }

  protected abstract list(session: Session, signal: AbortSignal): Promise<Contender[]>;

  /** Acquires a hold in one session. Resolves to undefined only for a non-blocking attempt. */
  protected abstract enter(
    session: Session,
    signal: AbortSignal,
    isBlocking: boolean,
    report?: Report,
  ): Promise<H | undefined>;

  /** Waits until the timeout or abort, and calls `use` with a hold whose signal is not aborted at that moment. */
  async #take<T>(
    options: WriteOptions | undefined,
    isBlocking: boolean,
    use: (hold: H | undefined, tie: Tie) => T | Promise<T>,
  ): Promise<T> {
    let cause: (() => string) | undefined;
    const report: Report = (latest) => {
      cause = latest;
    };
    const tie = new Tie(this.source, options, this.#subject.path);
    const wait = new Wait({ cause: () => cause?.(), usage: ACQUIRING, ...this.#subject }, options);
    const stops = tie.watchWait(wait);
    const enter = (): Promise<H | undefined> => this.#enter(wait.signal, isBlocking, report);
    let hold: H | undefined;
    try {
      for (;;) {
        hold = await admitted(this.source, isBlocking ? this.queueName : `try ${this.queueName}`, wait, enter);
        if (hold === undefined) break;
        ZnodeHold.tie(hold, tie);
        if (!ZnodeHold.isInDoubt(hold)) break;
        hold.release().catch(() => {});
      }
    } catch (error) {
      throw wait.explain(error);
    } finally {
      for (const stop of stops) stop();
      wait.end();
    }
    return use(hold, tie);
  }

  /**
   * Retries if its znode was deleted, and in the next session of a `KeptSession`. While a map of the session is far
   * behind, it waits for that map without the lock, which others can use meanwhile.
   */
  #enter(signal: AbortSignal, isBlocking: boolean, report: Report): Promise<H | undefined> {
    const enter = async (session: Session): Promise<H | undefined> => {
      for (let areMapsLate = false; ;) {
        const stalled = stalledMapOf(session);
        if (areMapsLate || stalled !== undefined) {
          report(() => `${stalled === undefined ? 'a map' : `the map ${stalled}`} of this session is not current`);
          await mapsCaughtUp(session, signal);
        }
        let hold: H | undefined;
        try {
          hold = await this.enter(session, signal, isBlocking, report);
          const waiting = hold && grantWaitsForMaps(session, signal);
          areMapsLate = waiting !== undefined && !(await waiting);
          if (!areMapsLate) return hold;
          cleanUpInBackground(session, hold!.release());
        } catch (error) {
          if (hold !== undefined) cleanUpInBackground(session, hold.release());
          if (!(error instanceof DeletedError)) throw error;
        }
      }
    };
    return inSession(this.source, signal, enter, true);
  }
}
markWrites(Acquirable.prototype, 'acquire', 'tryAcquire', 'run');
