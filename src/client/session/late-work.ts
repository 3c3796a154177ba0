import { AsyncLocalStorage } from 'node:async_hooks';
import type Long from 'long';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { onAbort } from '../../io/async/abort.ts';
import { parentOf } from '../../tree/paths.ts';
import { internalsOf, isSameSession } from './internals.ts';

/*
 * The rule for late work. *Work* is one call of the function of a job, a scheduled run, a term or `lock.run`, with all
 * that runs in its async context. It is *lost* once it has timed out, has failed or has lost its hold, because a
 * successor can then run beside what is left of it. Its writes are *late* from then on:
 *
 *   A late write must not replace or delete a value that anyone outside its work has written since the loss.
 *
 * The loss is a zxid at which the work certainly still had its hold, so all writes of a successor come after it. This
 * file judges the last write of a znode by that. Whoever sends a late write reads that znode first, and makes the write
 * conditional on the version that was judged: late-calls.ts for a session, and the planners of maps and values. The
 * writes of healthy work are sent as they are.
 */

/** A job or a term has its own hold, whatever has started it. The function of a lock is also part of its caller's work. */
export type WorkKind = 'job' | 'term' | 'lock';

/** What work needs to know of its hold. */
export interface WorkHold {
  readonly paths: readonly string[];
  readonly ended: AbortSignal;
  isOver(): boolean;
  isLost(): boolean;
  wasDeleted(): boolean;
}

/** The last write of a znode, which can be its deletion. */
export interface LastWrite {
  readonly mzxid: Long;
  readonly version?: number;
}

/** A write of the work itself. With a `version`, `mzxid` is only an upper bound. */
interface OwnWrite extends LastWrite {
  readonly instance?: object;
}

/** Stands for a znode that the work may not replace any more. */
const OVERWRITTEN: OwnWrite = Object.freeze({ mzxid: ZXID_NONE });

/** Work remembers its own writes of this many znodes. An older one counts as another's. */
const MAX_OWN_WRITES = 100_000;

/** The work that a call belongs to, from the outermost to the innermost. */
export type Works = readonly HeldWork[];

const storage = new AsyncLocalStorage<Works | undefined>();

/** The zxid up to which the session is known to have lived. */
const liveZxidOf = (session: Session): Long => internalsOf(session).liveZxid?.() ?? session.lastZxid;

/** The node of a session, or else the session. A test can play another instance from inside the work's function. */
function instanceOf(session: Session): object {
  const { drain, closing } = internalsOf(session);
  return drain?.root ?? closing ?? session;
}

export class HeldWork {
  readonly kind: WorkKind;
  isRunning = true;
  /** The znodes of its hold. */
  readonly paths: readonly string[];
  readonly #session: Session;
  readonly #hold: WorkHold;
  /** The last zxid at which the hold was known to exist. It stops at the loss. */
  #heldAt: Long;
  #isLost = false;
  /** Its writes after `#heldAt` by path, the oldest first. */
  #own: Map<string, OwnWrite> | undefined;

  /** `session` is that of the hold. */
  constructor(kind: WorkKind, session: Session, hold: WorkHold) {
    this.kind = kind;
    this.paths = hold.paths;
    this.#session = session;
    this.#hold = hold;
    this.#heldAt = liveZxidOf(session);
    onAbort(hold.ended, () => this.isLost);
  }

  get isLost(): boolean {
    if (!this.#isLost && this.#hold.isLost()) this.#lose();
    return this.#isLost;
  }

  /** Calls the work's function as part of the `outer` work, unless it is the successor of that. */
  enter<T>(fn: () => T, outer?: Works): T {
    return storage.run(outer === undefined ? [this] : [...outer.filter((work) => !this.#succeeds(work)), this], fn);
  }

  /** Whether this has the lock that `other` has lost. */
  #succeeds(other: HeldWork): boolean {
    if (other.kind !== 'lock' || !other.isLost) return false;
    return other.paths.some((lost) => this.paths.some((path) => parentOf(path) === parentOf(lost)));
  }

  /** Must precede the release of the hold. A function that has failed can have left branches that still run. */
  end(hasFailed: boolean): void {
    this.isRunning = false;
    if (hasFailed && !this.#hold.isOver()) this.#lose();
  }

  /** Whether anyone but the work in the instance of `session` has made this write since the loss. */
  isOutdatedBy(session: Session, path: string, { mzxid, version }: LastWrite): boolean {
    if (!this.isLost || compareZxid(mzxid, this.#heldAt) <= 0) return false;
    const own = this.#own?.get(path);
    if (own?.instance !== instanceOf(session)) return true;
    return compareZxid(mzxid, own.mzxid) > 0 || (own.version ?? version) !== version;
  }

  isOverwritten(path: string): boolean {
    return this.#own?.get(path) === OVERWRITTEN;
  }

  /** Whether a write that `session` has just completed can come after the loss, and so must be remembered. */
  mustRemember(session: Session): boolean {
    if (this.isLost) return true;
    if (this.#hold.isOver()) return false;
    this.#heldAt = liveZxidOf(this.#session);
    return !isSameSession(session, this.#session);
  }

  remember(path: string, write: OwnWrite): void {
    const own = (this.#own ??= new Map());
    own.delete(path);
    own.set(path, write);
    if (this.#isLost && own.size <= MAX_OWN_WRITES) return;
    for (const [oldest, { mzxid }] of own) {
      if (own.size <= MAX_OWN_WRITES && (this.#isLost || compareZxid(mzxid, this.#heldAt) > 0)) return;
      own.delete(oldest);
    }
  }

  #lose(): void {
    if (this.#isLost) return;
    this.#isLost = true;
    // The deletion of a hold is noticed with a delay, in which its successor can have written.
    if (!this.#hold.wasDeleted()) this.#heldAt = liveZxidOf(this.#session);
  }
}

/** The work of a call that is made now. */
export const currentWorks = (): Works | undefined => storage.getStore();

/** Runs `call` as part of `works`, or with undefined as the library's own. */
export const inWorks = <T>(works: Works | undefined, call: () => T): T =>
  works === currentWorks() ? call() : storage.run(works, call);

/**
 * The work that a `lock.run` of the caller is part of. A lock whose function has ended is left out, or a loop in which
 * each run schedules the next would stay late after one failure.
 */
export const enclosingWorks = (): Works | undefined =>
  currentWorks()?.filter(({ kind, isRunning }) => kind !== 'lock' || isRunning);

export const isLate = (works: Works): boolean => works.some((work) => work.isLost);

/** The error for a late write of `works` that would replace another's. */
export function refusalOf(works: Works, path: string): ZabError {
  const what = `the work under ${works.find(({ isLost }) => isLost)!.paths[0]} has timed out, failed or lost its hold`;
  const result = 'and this has been written since, so its late write was not applied';
  const advice =
    'If a shared limiter has run your task in the context of that work, wrap the task in AsyncResource.bind';
  return new ZabError('ENDED_HOLD', `ENDED_HOLD ${path}: ${what}, ${result}. ${advice}`, 'not-done', path);
}

/**
 * The error if the rule forbids `works` to replace or delete what `last` has written at `path`. Their own writes of that
 * are recorded under `key`.
 */
export function lateError(
  works: Works | undefined,
  session: Session,
  path: string,
  last: LastWrite | null | undefined,
  key = path,
): ZabError | undefined {
  const outdated = last ? works?.find((work) => work.isOutdatedBy(session, key, last)) : undefined;
  return outdated && refusalOf([outdated], path);
}

/** Throws {@link lateError}. */
export function checkLate(...args: Parameters<typeof lateError>): void {
  const error = lateError(...args);
  if (error !== undefined) throw error;
}

/** Records that `session` has completed a write for `works`. `written` is called only if that matters. */
export function recordWrite(
  works: Works,
  session: Session,
  written: () => Iterable<readonly [path: string, write: LastWrite]>,
): void {
  for (const work of works) {
    if (!work.mustRemember(session)) continue;
    const instance = instanceOf(session);
    for (const [path, { mzxid, version }] of written()) work.remember(path, { mzxid, version, instance });
  }
}

/**
 * Whether a late increment counts as a write of its work, which it does unless another's precedes it. Otherwise the work
 * could replace that one afterwards. Increments need no read from then on ({@link isOverwritten}).
 */
export function isOwnIncrement(works: Works, session: Session, path: string, last: LastWrite | undefined): boolean {
  const outdated = last === undefined ? [] : works.filter((work) => work.isOutdatedBy(session, path, last));
  for (const work of outdated) work.remember(path, OVERWRITTEN);
  return outdated.length === 0;
}

export const isOverwritten = (works: Works, path: string): boolean => works.some((work) => work.isOverwritten(path));
