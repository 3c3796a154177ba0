import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Clock } from '../../seams/clock.ts';
import { admitted } from '../runtime/call-admission.ts';
import { awaitCleanupBriefly } from '../runtime/cleanup.ts';
import { inSession } from '../runtime/in-session.ts';
import { sessionOf } from '../runtime/kept-session.ts';
import { checkSession } from '../runtime/options.ts';
import { delayShutdown, shutdownSignal } from '../runtime/shutdown.ts';
import { clockOf, type Usage, WAIT_OPTIONS, Wait, type WaitSubject, withWaitOptions } from '../runtime/waits.ts';
import { DeletedError } from '../runtime/watches/presence.ts';
import type { Contender } from './contenders.ts';
import { type Held, type Hold, ZnodeHold } from './hold.ts';
import type { Report } from './ticket.ts';

const ACQUIRING: Usage = {
  call: 'Acquiring',
  takes: WAIT_OPTIONS,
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
   * `KeptSession` it instead rejoins the end of the wait queue in the next session.
   */
  acquire(options?: WaitOptions): Promise<H> {
    return this.#take(options, true, (hold) => hold as H);
  }

  /** Acquires it if it is free. Otherwise resolves to undefined without waiting for the holders. */
  tryAcquire(options?: WaitOptions): Promise<H | undefined> {
    return this.#take(options, false, (hold) => hold);
  }

  /** Acquires it, runs `work` and releases it, even if `work` fails. */
  async run<T>(work: (hold: H) => T | Promise<T>, options?: WaitOptions): Promise<T> {
    if (typeof work !== 'function') throw badArgument('the work must be a function');
    return this.#take(options, true, async (taken) => {
      const hold = taken as H;
      const finished = delayShutdown(this.source);
      try {
        return await work(hold);
      } finally {
        const releasing = hold.release();
        finished();
        await awaitCleanupBriefly(this.clock, options?.signal || undefined, releasing);
      }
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
    options: WaitOptions | undefined,
    isBlocking: boolean,
    use: (hold: H | undefined) => T | Promise<T>,
  ): Promise<T> {
    let cause: (() => string) | undefined;
    const report: Report = (latest) => {
      cause = latest;
    };
    const interrupt = shutdownSignal(this.source);
    // The spread comes last, because Node.js 20 takes microseconds to add properties after a leading one.
    const wait = new Wait({ cause: () => cause?.(), interrupt, usage: ACQUIRING, ...this.#subject }, options);
    const enter = (): Promise<H | undefined> => this.#enter(wait.signal, isBlocking, report);
    let hold: H | undefined;
    try {
      for (;;) {
        hold = await admitted(this.source, isBlocking ? this.queueName : `try ${this.queueName}`, wait, enter);
        if (hold === undefined || !ZnodeHold.isInDoubt(hold)) break;
        hold.release().catch(() => {});
      }
    } catch (error) {
      throw wait.explain(error);
    } finally {
      wait.end();
    }
    return use(hold);
  }

  /** Retries if its znode was deleted, and in the next session of a `KeptSession`. */
  #enter(signal: AbortSignal, isBlocking: boolean, report: Report): Promise<H | undefined> {
    const enter = async (session: Session): Promise<H | undefined> => {
      for (;;) {
        try {
          return await this.enter(session, signal, isBlocking, report);
        } catch (error) {
          if (!(error instanceof DeletedError)) throw error;
        }
      }
    };
    return inSession(this.source, signal, enter, true);
  }
}
