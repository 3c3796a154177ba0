import type { Session } from '../../api/session.ts';
import type { KeptSession } from '../kept-session.ts';
import { checkedOptions } from '../options.ts';
import { Acquirable } from './acquirable.ts';
import type { Contender } from './contenders.ts';
import type { EntryKind } from './entries.ts';
import { type Hold, ZnodeHold } from './hold.ts';
import type { Report } from './line.ts';
import { LockLine, type LockOptions, layoutOf } from './lock-line.ts';

/** What a client holds while it is its turn in the line of a folder. */
export class LineLock extends Acquirable {
  readonly #line: LockLine;

  /** `kinds` are all that may stand in the line, `kind` among them. */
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
 * A lock that one client at a time holds, in the order of their requests. `path` is its folder, which
 * is made if it is missing.
 */
export class Lock extends LineLock {
  constructor(source: Session | KeptSession, path: string, options: LockOptions = {}) {
    const checked = checkedOptions(options);
    super(source, path, checked, layoutOf(checked.layout).lock);
  }
}

/**
 * A lock for readers and writers. Any number of readers hold it together, a writer holds it alone, and
 * all get it in the order of their requests. The `contenders()` of both sides are the same.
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
