import type { WaitOptions } from '../../api/kept-session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { orElse, withCauses } from '../../base/util/exceptions.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { onState } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage, WAIT_OPTIONS } from '../../client/session/call-options.ts';
import { ShutdownError } from '../../client/session/drain.ts';
import { abortable, until } from '../../io/async/waits.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { Service } from './service.ts';
import type { LocalSession } from './sessions/session.ts';
import type { Sessions } from './sessions/sessions.ts';

const USAGE: Usage = { call: 'shutdown', takes: WAIT_OPTIONS };
/** The timeout without the option, in ms. Running jobs extend it. */
const DEFAULT_TIMEOUT = 5000;
/** How long jobs can then run, in ms. It fits into the 30 s that Kubernetes allows by default. */
const JOBS_TIMEOUT = 25_000;
/** The time for the steps that follow the last job, whether that ran here or at another instance, in ms. */
const AFTER_JOBS = 1000;
/** The time that is reserved for the steps after the recipes, in ms: the larger of these, up to a quarter of all. */
const RESERVE = 1000;
const RESERVE_PER_JOB = 5;

/** The parts of a node that its shutdown uses. */
export interface ShutdownHost {
  readonly sessions: Pick<Sessions, 'all' | 'drain' | 'control'>;
  readonly services: readonly Service[];
  /** Closes `node.session`, if it exists. */
  endKeptSession(reason: ZabError): void;
  /** Hands over leadership and stops. Resolves when everything is released. */
  stop(): Promise<void>;
  /** Stops without waiting for the handover. */
  halt(): void;
  hasFailed(): boolean;
  /** Keeps an expected rejection that nobody handles from ending the process. A simulated node has no process. */
  readonly surviveRejections?: (isExpected: (reason: unknown) => boolean) => Disposable;
}

/** A shutdown ends calls and aborts signals with these codes. The second is that of a session that it has closed. */
const isEnding = (error: unknown): boolean =>
  error instanceof ZabError && (error.code === 'NODE_STOPPED' || error.code === 'SESSION_EXPIRED');

/** `signal` aborts when the step's time is up. The shutdown then continues, as it does if the step fails. */
type ShutdownStep = (signal: AbortSignal) => Promise<unknown>;

/** The sequence of {@link EnsembleNode.shutdown}. */
export class Shutdown {
  readonly #options: ResolvedOptions;
  readonly #host: ShutdownHost;
  readonly #ended = new AbortController();
  #done: Promise<void> | null = null;

  constructor(options: ResolvedOptions, host: ShutdownHost) {
    this.#options = options;
    this.#host = host;
  }

  /** Rejects only for invalid options. */
  async run(options: { readonly timeout?: number } | undefined): Promise<void> {
    const { timeout, signal } = checkOptions<WaitOptions>(USAGE, options);
    if (signal !== undefined) throw badArgument('a shutdown cannot be cancelled: bound it with timeout');
    // An abort listener can call this again before the sequence has returned its promise.
    if (this.#done === null && this.#host.sessions.drain.signal.aborted) await null;
    this.#done ??= this.#sequence(timeout ?? undefined);
    return this.#done;
  }

  /** Only the first step: ends the recipes, and resolves when their jobs and locks have ended. */
  drain(): Promise<void> {
    return this.#host.sessions.drain.start(new ShutdownError());
  }

  /** Only the second step: aborts the jobs that are still running, and resolves when they have ended. */
  interrupt(): Promise<void> {
    return this.#host.sessions.drain.interrupt();
  }

  /** The node has stopped or failed, which makes the steps before the stop pointless. */
  nodeEnded(): void {
    this.#ended.abort();
  }

  /**
   * A wait at the top level of a program, such as that of a candidate, has nobody to catch its rejection, which would
   * end the process before the shutdown is complete. Most such rejections cannot be delayed instead, because a job or a
   * request might await them.
   */
  readonly #isExpected = (error: unknown): boolean => {
    if (this.#host.hasFailed() || !orElse(() => withCauses(error).some(isEnding), false)) return false;
    const { logger, id } = this.#options;
    logger('info', 'the shutdown has ended a call whose rejection nobody handles', { server: id, error });
    return true;
  };

  async #sequence(given: number | undefined): Promise<void> {
    const host = this.#host;
    using _survival = host.surviveRejections?.(this.#isExpected);
    const { clock } = this.#options;
    const [start, timeout] = [clock.now(), given ?? DEFAULT_TIMEOUT];
    const reserve = Math.min(timeout / 4, Math.max(RESERVE, RESERVE_PER_JOB * host.sessions.drain.size));
    const reason = new ShutdownError();
    const ended = this.#ended.signal;
    if (!ended.aborted) for (const service of host.services) service.shutdownBegun?.();
    const drained = host.sessions.drain.start(reason);
    let end = start + timeout;
    if (given === undefined) {
      await this.#step(null, start + JOBS_TIMEOUT - AFTER_JOBS, () => host.sessions.drain.jobsEnded(), ended);
      end = Math.max(end, clock.now() + AFTER_JOBS + reserve);
    }
    let planned = end - reserve;
    // A step keeps its share of the reserve if a blocked event loop has delayed its start. Otherwise the burst of
    // aborting many jobs would leave no time to commit what became of them.
    const after = (share: number): number => Math.max((planned += share * reserve), clock.now() + share * reserve);
    await this.#step('waiting for jobs and locks', end - reserve, () => drained, ended);
    await this.#step(null, after(0.2), () => this.interrupt(), ended);
    await this.#step('waiting for writes', after(0.1), () => host.sessions.drain.seal(), ended);
    host.endKeptSession(reason);
    const closeAll: ShutdownStep = (signal) => Promise.all(host.sessions.all.map((one) => this.#close(one, signal)));
    await this.#step('closing the sessions', after(0.2), closeAll, ended);
    const due = after(0.1);
    const prepare: ShutdownStep = (signal) => Promise.all(host.services.map((one) => one.beforeStop?.(signal, due)));
    const latest = given === undefined ? Math.max(due, start + JOBS_TIMEOUT + 0.6 * reserve) : due;
    await this.#step('preparing to stop', latest, prepare, ended);
    if (clock.now() > end) planned = Math.min(clock.now() + AFTER_JOBS, latest);
    const released = host.stop();
    await this.#step(null, after(0.1), () => released, ended);
    host.halt();
    await this.#step('releasing the ports and the data directory', after(0.3), () => released);
  }

  /**
   * The node repeats a lost close when it has a quorum again. That is worth the whole wait only if the session has
   * writes to resend, or ephemeral znodes, which would block other processes until it expires.
   */
  #close(session: LocalSession, signal: AbortSignal): Promise<void> {
    const closed = abortable<void>(signal, (resolve) =>
      onState(session, () => {
        if (session.state === 'closed' || session.state === 'expired') resolve();
      }),
    );
    session.close().catch(() => {});
    const hasEphemerals = this.#host.sessions.control.tree.getEphemerals(session.id, '/').length > 0;
    return hasEphemerals || session.hasPendingWrites ? closed : awaitCleanup(session, closed);
  }

  /** Waits for `step` until the time `deadline`, or until `skip` aborts. One without a name is not reported. */
  async #step(name: string | null, deadline: number, step: ShutdownStep, skip?: AbortSignal): Promise<void> {
    if (skip?.aborted) return;
    const { clock, logger, id } = this.#options;
    const over = new AbortController();
    const timer = Number.isFinite(deadline)
      ? clock.setTimer(Math.max(0, deadline - clock.now()), () => over.abort())
      : null;
    try {
      await until(skip, until(over.signal, step(over.signal)));
    } catch (error) {
      if (name === null) return;
      if (over.signal.aborted) logger('warn', `the shutdown timed out while ${name}`, { server: id });
      else if (!skip?.aborted) logger('warn', `the shutdown failed while ${name}`, { server: id, error });
    } finally {
      if (timer !== null) clock.clearTimer(timer);
      over.abort();
    }
  }
}
