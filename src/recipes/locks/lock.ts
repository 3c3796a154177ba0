import type { Session } from '../../api/session.ts';
import type { KeptSession } from '../kept-session.ts';
import { checkedOptions } from '../options.ts';
import { Acquirable } from './acquirable.ts';
import type { Contender } from './contenders.ts';
import type { EntryKind } from './entries.ts';
import { type Hold, ZnodeHold } from './hold.ts';
import type { Report } from './line.ts';
import { LockLine, type LockOptions, layoutOf } from './lock-line.ts';

/**
 * A lock that is held by the head of a wait queue.
 *
 * Not part of the public API.
 *
 * @internal
 */
export class LineLock extends Acquirable {
  readonly #line: LockLine;

  /** `kinds` lists all kinds of entry allowed in the queue, including `kind`. */
  constructor(
    source: Session | KeptSession,
    path: string,
    options: LockOptions,
    kind: EntryKind,
    kinds?: readonly EntryKind[],
  ) {
    super(source, options.clock, path);
    this.#line = new LockLine(path, options, kind, kinds);
  }

  protected async enter(
    session: Session,
    signal: AbortSignal,
    isPatient: boolean,
    report?: Report,
  ): Promise<Hold | undefined> {
    const place = await this.#line.take(session, signal, isPatient, report);
    return place && new ZnodeHold(session, place, () => place.release());
  }

  protected list(session: Session, signal: AbortSignal): Promise<Contender[]> {
    return this.#line.contenders(session, signal);
  }
}

/**
 * A fair distributed mutex: one client holds it at a time, in request order. `path` is the parent znode of its wait
 * queue, and is created if it is missing.
 */
export class Lock extends LineLock {
  constructor(source: Session | KeptSession, path: string, options: LockOptions = {}) {
    const checked = checkedOptions(options);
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
    const checked = checkedOptions(options);
    const { read, write } = layoutOf(checked.layout);
    this.read = new LineLock(source, path, checked, read, [read, write]);
    this.write = new LineLock(source, path, checked, write, [read, write]);
  }
}
