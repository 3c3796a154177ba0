import type Long from 'long';
import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { LightSignal } from '../../io/async/abort.ts';
import { anySignal, until } from '../../io/async/waits.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { refusal } from '../runtime/errors.ts';
import { fenceOf, registerFence } from '../runtime/fence.ts';
import { Acquirable } from './acquirable.ts';
import type { Contender } from './contenders.ts';
import { type Held, HOLD_PARTS, ZnodeHold } from './hold.ts';
import type { Report, Ticket } from './ticket.ts';
import { type LockOptions, layoutOf, lockOptions, WaitQueue } from './wait-queue.ts';

/** The limit on the paths of one lock. A write that it fences checks them all in one request. */
const MAX_PATHS = 5000;

/** Several locks, held together. */
export interface MultiHold extends Held {
  /** The fencing token of each lock, by path. Tokens of different paths are not comparable. */
  readonly tokens: ReadonlyMap<string, Long>;
}

/**
 * Acquires up to 5,000 locks, all or none. They are taken in path order, so clients with overlapping sets cannot
 * deadlock.
 */
export class MultiLock extends Acquirable<MultiHold> {
  readonly #queues: readonly WaitQueue[];

  constructor(source: Session | KeptSession, paths: readonly string[], options: LockOptions = {}) {
    super(source, options?.clock, Array.isArray(paths) ? paths[0] : undefined);
    const checked = lockOptions('MultiLock', options);
    if (!Array.isArray(paths) || paths.length === 0)
      throw refusal('BAD_ARGUMENTS', 'the paths must be a non-empty array');
    if (paths.length > MAX_PATHS)
      throw refusal('BAD_ARGUMENTS', `${paths.length} paths exceed the limit of ${MAX_PATHS}: use a coarser lock`);
    const sorted = [...paths].sort();
    const twice = sorted.find((path, i) => path === sorted[i - 1]);
    if (twice !== undefined) throw refusal('BAD_ARGUMENTS', `${twice} is listed twice`, twice);
    const { lock } = layoutOf(checked.layout);
    this.#queues = sorted.map((path) => new WaitQueue(source, path, { ...checked, clock: this.clock }, lock));
  }

  protected override get queueName(): string {
    return this.#queues.map(({ path }) => path).join('\n');
  }

  /** The holds start together at the end, so a connection loss during the wait puts none of them in doubt. */
  protected async enter(
    session: Session,
    signal: AbortSignal,
    isBlocking: boolean,
    report?: Report,
  ): Promise<MultiHold | undefined> {
    const tickets: Ticket[] = [];
    const passAll = (): Promise<unknown> => Promise.all(tickets.map((ticket) => ticket.pass()));
    // If one ticket is deleted, all are abandoned: reacquiring it while later locks are held could deadlock.
    const abandoned = new LightSignal();
    const limit = anySignal([signal], abandoned);
    try {
      for (const queue of this.#queues) {
        const reportAt: Report = (cause) => report?.(() => `${cause()} at ${queue.path}`);
        const ticket = await queue.take(session, limit.signal, isBlocking, reportAt);
        if (ticket === undefined) break;
        tickets.push(ticket);
        anySignal([ticket.presence.deletion.signal], abandoned);
      }
      if (tickets.length === this.#queues.length) {
        do for (const { presence } of tickets) await presence.confirm(signal);
        while (!tickets.every(({ presence }) => presence.isCertain));
        return new AllHolds(
          new Map(
            tickets.map((ticket, i) => [
              this.#queues[i].path,
              new ZnodeHold(session, ticket, (isSettled) => ticket.release(isSettled)),
            ]),
          ),
        );
      }
    } catch (error) {
      cleanUpInBackground(session, passAll());
      throw abandoned.aborted && !signal.aborted ? abandoned.reason : error;
    } finally {
      limit.unsubscribe();
    }
    await until(signal, awaitCleanup(session, passAll()));
    return undefined;
  }

  /** The contenders of all locks, lock by lock. */
  protected async list(session: Session, signal: AbortSignal): Promise<Contender[]> {
    return (await Promise.all(this.#queues.map((queue) => queue.contenders(session, signal)))).flat();
  }
}

class AllHolds implements MultiHold {
  readonly tokens: ReadonlyMap<string, Long>;
  readonly signal: AbortSignal;
  readonly lost: AbortSignal;
  readonly release: () => Promise<void>;

  constructor(holds: ReadonlyMap<string, ZnodeHold>) {
    const all = [...holds.values()];
    this.tokens = new Map([...holds].map(([path, { token }]) => [path, token]));
    const fences = all.flatMap((hold) => fenceOf(hold) ?? []);
    this.signal = anySignal(all.map(({ signal }) => signal)).signal;
    this.lost = anySignal(all.map(({ lost }) => lost)).signal;
    registerFence(this.tokens, {
      paths: fences.flatMap(({ paths }) => paths),
      isOver: () => this.lost.aborted,
      isLost: () => fences.some((fence) => fence.isLost()),
      wasDeleted: () => fences.some((fence) => fence.wasDeleted()),
      isOfJob: fences[0].isOfJob,
      ended: this.lost,
      drain: fences[0].drain,
      unseen: fences.flatMap(({ unseen = [] }) => unseen),
    });
    HOLD_PARTS.set(this, all);
    this.release = async () => {
      await Promise.all(all.map((hold) => hold.release()));
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }
}
