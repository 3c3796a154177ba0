import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { inSession } from '../runtime/in-session.ts';
import { hasCode, isUnknown } from '../runtime/retry.ts';
import { READING_LIFETIME } from '../runtime/time.ts';
import { randomOf } from '../runtime/waits.ts';
import type { Attempt } from './attempt.ts';
import type { Expiry, Stamp } from './contents.ts';
import type { Deadlines } from './deadlines.ts';
import type { MapParts } from './draft.ts';
import { hasChildrenError } from './errors.ts';
import { counterIndexOf } from './layout.ts';
import type { MapWrite } from './planner.ts';

/** The most keys that are deleted at a time. */
const BATCH = 1000;
/** Maps wait a random time up to this after a deadline, in ms, so that usually only one of them writes. */
const SPREAD = 250;
/** The longest timer, in ms, because the wall clock can jump. */
const LONGEST_WAIT = 1000;
/** The pause after a failure, in ms. */
const RETRY_PAUSE = 10_000;

/** The leader's time, as a write has revealed it. */
type Now = Stamp;

/** A later write can have a deadline before `now`, if its leader has a slower clock. */
const isDue = (expiry: Expiry | undefined, now: Now): boolean =>
  expiry !== undefined && expiry.deadline <= now.mtime && compareZxid(expiry.mzxid, now.mzxid) < 0;

/** Any deletion conflicts with a group that has its counter. The groups share a transaction until that happens. */
function byCounter(keys: readonly string[]): string[][] {
  const groups = new Map<number, string[]>();
  for (const key of keys) getOrAdd(groups, counterIndexOf(key), () => []).push(key);
  return [...groups.values()];
}

export interface SweeperHost<T, Input> {
  readonly source: () => Session | KeptSession;
  readonly parts: MapParts<T, Input>;
  readonly submit: (write: MapWrite) => Promise<unknown>;
  readonly clock: Clock;
  readonly closing: AbortSignal;
  isCurrent(): boolean;
  hasChildren(key: string): boolean;
  failed(error: unknown): void;
}

/**
 * Deletes the expired keys of a map. TTL znodes would not do: their lifetime is fixed at their creation, the leader
 * checks them once a minute, and Apache ZooKeeper disables them by default.
 *
 * The sweeper deletes only by a fresh reading of the ensemble's time. The estimate decides when to take one.
 */
export class Sweeper<T, Input> {
  readonly #host: SweeperHost<T, Input>;
  readonly #deadlines: Deadlines;
  #timer: TimerHandle | null = null;
  /** The first deadline when the timer was set. */
  #planned: number | undefined;
  /** By the monotonic clock. */
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #isSweeping = false;

  constructor(host: SweeperHost<T, Input>) {
    this.#host = host;
    this.#deadlines = host.parts.contents.deadlines;
  }

  /** Learns the leader's time, and deletes the keys that expired while no map was open. Never rejects. */
  start(): Promise<void> {
    return this.#sweep(Number.POSITIVE_INFINITY);
  }

  /** Sets the timer again if the next deadline has changed. */
  review(): void {
    if (this.#deadlines.next !== this.#planned) this.plan();
  }

  /** Sets the timer. It runs only while the map is current, so it never keeps a process alive on its own. */
  plan(): void {
    const { clock, source, closing, parts } = this.#host;
    if (this.#timer !== null) clock.clearTimer(this.#timer);
    this.#timer = null;
    this.#planned = this.#deadlines.next;
    if (this.#planned === undefined || this.#isSweeping || closing.aborted || !this.#host.isCurrent()) return;
    const wait = this.#planned + randomOf(source()).below(SPREAD) - parts.contents.time.now;
    const pause = this.#pausedUntil - clock.now();
    this.#timer = clock.setTimer(Math.max(0, pause, Math.min(wait, LONGEST_WAIT)), () => {
      this.#timer = null;
      void this.#sweep(parts.contents.time.now);
    });
  }

  /** Does nothing unless a key might be due at `estimate`, or a stale estimate is about to decide on one. */
  async #sweep(estimate: number): Promise<void> {
    const { source, parts, clock, closing } = this.#host;
    const { time } = parts.contents;
    // The keys that were renewed move to their new deadlines, so that they cause no reading.
    this.#deadlines.due(time.now, 1);
    const first = this.#deadlines.next;
    const isNear = first !== undefined && first <= Math.max(estimate, clock.wall()) + READING_LIFETIME;
    let hasWork = first !== undefined && first <= estimate;
    this.#isSweeping = true;
    try {
      if (hasWork || (isNear && time.isStale)) {
        const read = (session: Session): Promise<Now> => time.read(session, parts.layout.internal, closing);
        const now = await inSession(source(), closing, read, true);
        hasWork = true;
        for (let keys = this.#dueAt(now); keys.length > 0; keys = this.#dueAt(now)) {
          const deletable = keys.filter((key) => !this.#isBlocked(key, now));
          await Promise.all(byCounter(deletable).map((group) => this.#delete(group, now)));
        }
      }
    } catch (error) {
      // A lost session or an unknown outcome needs no pause: the map shows what remains to be deleted.
      if (!isUnknown(error)) this.#pausedUntil = clock.now() + RETRY_PAUSE;
      // Another map, or the next one that is opened, deletes what a stopping node leaves.
      const isEnding = closing.aborted || hasCode(error, 'NODE_STOPPED');
      if (hasWork && !isUnknown(error) && !isEnding && this.#host.isCurrent()) this.#host.failed(error);
    }
    this.#isSweeping = false;
    this.plan();
  }

  #dueAt(now: Now): string[] {
    const { expiries } = this.#host.parts.contents;
    return this.#deadlines.due(now.mtime, BATCH).filter((key) => isDue(expiries.get(key), now));
  }

  /** Postpones an entry with children, which would fail the transaction that deletes the others. */
  #isBlocked(key: string, now: Now): boolean {
    const { contents, layout } = this.#host.parts;
    if (contents.deadlineOf(key) === undefined || !this.#host.hasChildren(key)) return false;
    this.#postpone(key, now, hasChildrenError(layout.entryOf(key)));
    return true;
  }

  #postpone(key: string, now: Now, error: ZabError): void {
    if (isDue(this.#host.parts.contents.expiries.get(key), now)) this.#deadlines.postpone(key, now.mtime + RETRY_PAUSE);
    this.#host.failed(error);
  }

  async #delete(keys: readonly string[], now: Now): Promise<void> {
    const { parts, submit } = this.#host;
    const body = (attempt: Attempt): void => {
      const draft = attempt.draftOf(parts);
      for (const key of keys) {
        if (!isDue(parts.contents.expiries.get(key), now) || draft.isWritten(key)) continue;
        // Without a deadline, a client that did not know of the expiry has replaced or deleted the entry.
        if (parts.contents.deadlineOf(key) === undefined) draft.dropExpiry(key);
        else draft.delete(key);
      }
    };
    try {
      await submit({ key: counterIndexOf(keys[0]), isBackground: true, body });
    } catch (error) {
      const codes = ['BAD_ARGUMENTS', 'NOT_EMPTY', 'NO_AUTH'];
      if (!(error instanceof ZabError) || !codes.includes(error.code)) throw error;
      // The transaction is too large, or one entry cannot be deleted. That must not keep the others.
      const half = keys.length >> 1;
      if (half > 0) for (const part of [keys.slice(0, half), keys.slice(half)]) await this.#delete(part, now);
      else this.#postpone(keys[0], now, error);
    }
  }
}
