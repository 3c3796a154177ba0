import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { Acquirable } from './acquirable.ts';
import type { Contender } from './contenders.ts';
import type { EntryKind } from './entries.ts';
import { type Hold, ZnodeHold } from './hold.ts';
import type { Report } from './ticket.ts';
import { type LockOptions, layoutOf, lockOptions, WaitQueue } from './wait-queue.ts';

/**
 * A lock that is held by the head of a wait queue.
 *
 * @internal
 */
export class QueuedLock extends Acquirable {
  readonly #queue: WaitQueue;

  /** `kinds` lists all kinds of entry allowed in the queue, including `kind`. */
  constructor(
    source: Session | KeptSession,
    path: string,
    options: LockOptions,
    kind: EntryKind,
    kinds?: readonly EntryKind[],
  ) {
    super(source, options.clock, path);
    this.#queue = new WaitQueue(
      source,
      path,
      { label: options.label, layout: options.layout, clock: this.clock },
      kind,
      kinds,
    );
  }

  protected async enter(
    session: Session,
    signal: AbortSignal,
    isBlocking: boolean,
    report?: Report,
  ): Promise<Hold | undefined> {
    const ticket = await this.#queue.take(session, signal, isBlocking, report);
    return ticket && new ZnodeHold(session, ticket, (isSettled) => ticket.release(isSettled));
  }

  protected list(session: Session, signal: AbortSignal): Promise<Contender[]> {
    return this.#queue.contenders(session, signal);
  }
}

/**
 * A fair distributed mutex: one client holds it at a time, in request order. `path` is the parent znode of its wait
 * queue, and is created if it is missing.
 */
export class Lock extends QueuedLock {
  constructor(source: Session | KeptSession, path: string, options: LockOptions = {}) {
    const checked = lockOptions('Lock', options);
    super(source, path, checked, layoutOf(checked.layout).lock);
  }
}

/**
 * A fair read-write lock. Any number of readers can hold it together, a writer holds it exclusively, and it is granted
 * in request order. Both sides return the same `contenders()`.
 */
export class ReadWriteLock {
  readonly read: Acquirable;
  readonly write: Acquirable;

  constructor(source: Session | KeptSession, path: string, options: LockOptions = {}) {
    const checked = lockOptions('ReadWriteLock', options);
    const { read, write } = layoutOf(checked.layout);
    this.read = new QueuedLock(source, path, checked, read, [read, write]);
    this.write = new QueuedLock(source, path, checked, write, [read, write]);
  }
}
