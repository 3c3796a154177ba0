import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { anySignal, until } from '../../io/async/waits.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { refusal } from '../runtime/errors.ts';
import { recipePath } from '../runtime/options.ts';
import { readNow, synced } from '../runtime/retry.ts';
import { DeletedError, ZnodePresence } from '../runtime/watches/presence.ts';
import { childPath, type OwnZnode, remove } from '../runtime/znodes/own-znode.ts';
import { Acquirable } from './acquirable.ts';
import type { Contender } from './contenders.ts';
import { Entrants } from './entrants.ts';
import { takeFreePermit } from './free-permit.ts';
import { type Hold, ZnodeHold } from './hold.ts';
import { PermitPool } from './permit-pool.ts';
import { signedId } from './signature.ts';
import type { Report, Ticket } from './ticket.ts';
import { type LockOptions, layoutOf, lockOptions, WaitQueue } from './wait-queue.ts';

/**
 * A fair counting semaphore: at most `limit` clients hold it at a time, and none takes a permit for which an earlier one
 * waits. Each holder has a permit znode. When they are all taken, an internal lock lets one client at a time wait for the
 * next.
 */
export class Semaphore extends Acquirable {
  readonly #limit: number;
  readonly #queue: WaitQueue;
  readonly #pool: PermitPool;

  constructor(source: Session | KeptSession, path: string, limit: number, options: LockOptions = {}) {
    super(source, options?.clock, path);
    if (!Number.isInteger(limit) || limit < 1) {
      throw refusal('BAD_ARGUMENTS', `the limit must be a positive integer, not ${String(limit)}`, path);
    }
    const checked = lockOptions('Semaphore', options);
    const queue = checked.layout === 'kazoo' ? `${recipePath(path)}-__lock__` : childPath(recipePath(path), 'locks');
    this.#limit = limit;
    this.#queue = new WaitQueue(source, queue, { ...checked, clock: this.clock }, layoutOf(checked.layout).lock);
    this.#pool = new PermitPool(path, limit, checked);
  }

  protected async enter(
    session: Session,
    signal: AbortSignal,
    isBlocking: boolean,
    report?: Report,
  ): Promise<Hold | undefined> {
    const [pool, queue] = [this.#pool, this.#queue.path];
    await pool.checkLimit(this.source, session, signal);
    using entrants = Entrants.join(session, queue);
    const terms = { source: this.source, pool, queue, limit: this.#limit };
    const { ahead, pass } = entrants.takePlace();
    let permit: OwnZnode | undefined;
    try {
      permit = await takeFreePermit(terms, session, entrants, this.#newPermit(session), signal);
      if (permit === undefined) await until(signal, ahead);
    } finally {
      pass();
    }
    if (permit !== undefined) return holdOf(session, permit, signal);
    entrants.queued++;
    try {
      return await this.#enterByQueue(session, signal, isBlocking, report);
    } finally {
      entrants.queued--;
    }
  }

  #newPermit(session: Session): string {
    return this.#pool.pathOf(signedId(session, this.clock.wall()));
  }

  async #enterByQueue(
    session: Session,
    signal: AbortSignal,
    isBlocking: boolean,
    report?: Report,
  ): Promise<Hold | undefined> {
    const ticket = isBlocking
      ? await this.#queue.take(session, signal, true, report)
      : await this.#takeUnlessFull(session, signal);
    if (ticket === undefined) return undefined;
    try {
      if (isBlocking) {
        report?.(() => `all ${this.#limit} permits are taken`);
        await ticket.presence.during(signal, (limit) => this.#pool.when('free', session, limit));
      }
      if (isBlocking || (await this.#pool.isFree(session, signal)))
        return await this.#takePermit(session, ticket, signal);
    } catch (error) {
      cleanUpInBackground(session, ticket.pass());
      throw error;
    }
    await until(signal, awaitCleanup(session, ticket.pass()));
    return undefined;
  }

  /** Waits in the queue as long as a permit is free. Resolves to undefined when none is. */
  async #takeUnlessFull(session: Session, signal: AbortSignal): Promise<Ticket | undefined> {
    if (!(await this.#pool.isFree(session, signal))) {
      // This server might not have a release yet that was complete before the call.
      await synced(session, this.#pool.parent, signal);
      if (!(await this.#pool.isFree(session, signal))) return undefined;
    }
    const over = new AbortController();
    const either = anySignal([signal, over.signal]);
    this.#pool.when('full', session, either.signal).then(
      () => over.abort(),
      () => {},
    );
    try {
      return await this.#queue.take(session, either.signal, true);
    } catch (error) {
      if (over.signal.aborted) return undefined;
      throw error;
    } finally {
      over.abort();
      either.unsubscribe();
    }
  }

  async #takePermit(session: Session, ticket: Ticket, signal: AbortSignal): Promise<Hold> {
    const path = this.#newPermit(session);
    const exchanged = this.#pool.exchange(session, ticket, path);
    let czxid: OwnZnode['czxid'];
    try {
      await until(signal, exchanged);
      ticket.forget();
      // Free permits can overtake a ticket, so the token is the permit's. A single permit goes strictly by the queue, where
      // 0.8.0 uses the ticket's.
      czxid = this.#limit === 1 ? ticket.czxid : await czxidOf(session, path, signal);
    } catch (error) {
      cleanUpInBackground(
        session,
        exchanged.then(
          () => remove(session, path),
          () => {},
        ),
      );
      throw error;
    }
    return holdOf(session, { path, czxid }, signal);
  }

  /** The permit holders, then the waiters. */
  protected async list(session: Session, signal: AbortSignal): Promise<Contender[]> {
    const holders = await this.#pool.holders(session, signal);
    const waiting = await this.#queue.contenders(session, signal);
    return [...holders, ...waiting.map((one) => ({ ...one, holds: false }))];
  }
}

async function czxidOf(session: Session, path: string, signal: AbortSignal): Promise<OwnZnode['czxid']> {
  const stat = await readNow(session, signal, () => session.exists(path, { signal }));
  if (stat === null) throw new DeletedError(path);
  return stat.czxid;
}

/** Deletes the permit if the hold cannot start. */
async function holdOf(session: Session, permit: OwnZnode, signal: AbortSignal): Promise<Hold> {
  try {
    using presence = new ZnodePresence(session, permit.path);
    await presence.confirm(signal);
    return new ZnodeHold(session, permit);
  } catch (error) {
    cleanUpInBackground(session, remove(session, permit.path));
    throw error;
  }
}
