import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { awaitCleanupBriefly } from '../cleanup.ts';
import { type KeptSession, sessionOf } from '../kept-session.ts';
import { DeletedError } from '../presence.ts';
import { isUnusable, Wait, type WaitOptions, within } from '../waits.ts';
import type { Contender } from './contenders.ts';
import type { Held, Hold } from './hold.ts';
import type { Report } from './line.ts';

/** Something that clients wait for and then hold for a time. */
export abstract class Acquirable<H extends Held = Hold> {
  protected readonly source: Session | KeptSession;
  protected readonly clock: Clock;
  readonly #path: string | undefined;

  /** `path` is for errors. */
  protected constructor(source: Session | KeptSession, clock: Clock = systemClock(), path?: string) {
    if (typeof source?.on !== 'function')
      throw new ZabError('BAD_ARGUMENTS', 'BAD_ARGUMENTS: the first argument must be a session');
    this.source = source;
    this.clock = clock;
    this.#path = path;
  }

  /**
   * Waits for it. When the session ends meanwhile, this rejects with SESSION_EXPIRED, or waits on in
   * the next session of a `KeptSession`, behind all who have come before that.
   */
  acquire(options?: WaitOptions): Promise<H> {
    return this.#take(options, true, (hold) => hold as H);
  }

  /** Takes it if it is free. Otherwise resolves to undefined without waiting for those who hold it. */
  tryAcquire(options?: WaitOptions): Promise<H | undefined> {
    return this.#take(options, false, (hold) => hold);
  }

  /** Waits for it, does the work and releases it, also when the work fails. */
  async run<T>(work: (hold: H) => T | Promise<T>, options?: WaitOptions): Promise<T> {
    if (typeof work !== 'function') throw new ZabError('BAD_ARGUMENTS', 'BAD_ARGUMENTS: the work must be a function');
    return this.#take(options, true, async (taken) => {
      const hold = taken as H;
      try {
        return await work(hold);
      } finally {
        await awaitCleanupBriefly(this.clock, options?.signal || undefined, hold.release());
      }
    });
  }

  /** Those who hold it and those who wait, in the order of their requests. */
  contenders(options?: WaitOptions): Promise<Contender[]> {
    const subject = { clock: this.clock, source: this.source, path: this.#path };
    return within(subject, options, async ({ signal }) => this.list(await sessionOf(this.source, signal), signal));
  }

  protected abstract list(session: Session, signal: AbortSignal): Promise<Contender[]>;

  /** Gets a hold in one session. Undefined is only for those who are not `patient`. */
  protected abstract enter(
    session: Session,
    signal: AbortSignal,
    isPatient: boolean,
    report?: Report,
  ): Promise<H | undefined>;

  /** Waits within the limits, and calls `use` with a hold whose signal is clear at that moment. */
  async #take<T>(
    options: WaitOptions | undefined,
    isPatient: boolean,
    use: (hold: H | undefined) => T | Promise<T>,
  ): Promise<T> {
    let cause: (() => string) | undefined;
    const report: Report = (latest) => {
      cause = latest;
    };
    const wait = new Wait(
      { clock: this.clock, source: this.source, path: this.#path, cause: () => cause?.() },
      options,
    );
    let hold: H | undefined;
    try {
      for (;;) {
        hold = await this.#enter(wait.signal, isPatient, report);
        if (!hold?.signal.aborted) break;
        hold.release().catch(() => {});
      }
    } catch (error) {
      throw wait.explain(error);
    } finally {
      wait.end();
    }
    return use(hold);
  }

  /** Starts again when its znode was deleted, and in the next session of a `KeptSession`. */
  async #enter(signal: AbortSignal, isPatient: boolean, report: Report): Promise<H | undefined> {
    for (;;) {
      const session = await sessionOf(this.source, signal);
      try {
        return await this.enter(session, signal, isPatient, report);
      } catch (error) {
        if (!(error instanceof DeletedError) && (session === this.source || !isUnusable(session))) throw error;
      }
    }
  }
}
