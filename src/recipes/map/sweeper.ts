import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { randomOf } from '../../client/kept/session-state.ts';
import { sleep } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { type AlarmTerms, setAlarm, WHEN_STALE } from '../runtime/alarms.ts';
import { inSession } from '../runtime/in-session.ts';
import { hasCode, isUnknown } from '../runtime/retry.ts';
import { inSlices } from '../runtime/slices.ts';
import { READING_LIFETIME } from '../runtime/time.ts';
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
/** A map watches another one delete a batch for between one and two times this long, in ms. */
const RIVAL_PAUSE = 500;
/** The pause after a failure, in ms. */
const RETRY_PAUSE = 10_000;

/** The leader's time, as a write has revealed it. */
type Now = Stamp;

/** A later write can have a deadline before `now`, if its leader has a slower clock. */
const isDue = (expiry: Expiry | undefined, now: Now): boolean =>
  expiry !== undefined && expiry.deadline <= now.mtime && compareZxid(expiry.mzxid, now.mzxid) < 0;

/** Any deletion conflicts with a group that has its counter. The groups share a transaction until that happens. */
const byCounter = (keys: readonly string[]): string[][] => [...Map.groupBy(keys, counterIndexOf).values()];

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
  #cancelAlarm: (() => void) | undefined;
  /** The first deadline when the alarm was set. */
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

  /** Sets the alarm again if the next deadline has changed. */
  review(): void {
    if (this.#deadlines.next !== this.#planned) this.plan();
  }

  /** Sets the alarm. It runs only while the map is current, so it never keeps a process alive on its own. */
  plan(): void {
    const { clock, closing, parts } = this.#host;
    const { time } = parts.contents;
    this.#cancelAlarm?.();
    this.#planned = this.#deadlines.next;
    if (this.#planned === undefined || this.#isSweeping || closing.aborted || !this.#host.isCurrent()) return;
    this.#cancelAlarm = setAlarm(time.scope, this.#alarmFor(this.#planned), () => {
      if (clock.now() < this.#pausedUntil) this.plan();
      else void this.#sweep(time.now);
    });
  }

  #alarmFor(deadline: number): AlarmTerms {
    const { clock, source, parts } = this.#host;
    const wait = Math.max(this.#pausedUntil - clock.now(), this.#untilNear(deadline));
    if (wait > 0) return { after: wait };
    return { after: deadline + randomOf(source()).below(SPREAD) - parts.contents.time.now, reads: WHEN_STALE };
  }

  /** How long a deadline remains too far away to need readings, in ms. */
  #untilNear(deadline: number): number {
    const { clock, parts } = this.#host;
    return deadline - READING_LIFETIME - Math.max(parts.contents.time.now, clock.wall());
  }

  /** Does nothing unless a key might be due at `estimate`, or a stale estimate is about to decide on one. */
  async #sweep(estimate: number): Promise<void> {
    const { source, parts, clock, closing } = this.#host;
    const { time, guess } = parts.contents;
    const read = (): Promise<Now> =>
      inSession(source(), closing, (session) => guess.read(session, parts.layout.internal, closing), true);
    this.#isSweeping = true;
    this.#cancelAlarm?.();
    // The keys that were renewed move to their new deadlines, so that they cause no reading.
    await inSlices(time.scope, this.#deadlines.skipRenewed(time.now));
    const first = this.#deadlines.next;
    const hasWork = first !== undefined && first <= estimate;
    try {
      if (hasWork) await this.#deleteDue(await read());
      else if (first !== undefined && this.#untilNear(first) <= 0) await time.share(() => time.isStale, read, closing);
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

  /**
   * All open maps find the same keys, and their deletions conflict. So in a mass expiry a map that has lost most of a
   * batch to others only watches, for as long as they make progress.
   */
  async #deleteDue(now: Now): Promise<void> {
    const { source, parts, clock, closing } = this.#host;
    let hasRival = false;
    for (let keys = await this.#dueAt(now); keys.length > 0; keys = await this.#dueAt(now)) {
      if (hasRival && keys.length > BATCH / 2) {
        await sleep(clock, RIVAL_PAUSE + randomOf(source()).below(RIVAL_PAUSE), closing);
        hasRival = keys.filter((key) => parts.contents.expiries.has(key)).length < keys.length / 2;
        continue;
      }
      const deletable = keys.filter((key) => !this.#isBlocked(key, now));
      const counts = await Promise.all(byCounter(deletable).map((group) => this.#delete(group, now)));
      hasRival = counts.reduce((sum, count) => sum + count, 0) < deletable.length / 2;
    }
  }

  async #dueAt(now: Now): Promise<string[]> {
    const { expiries, time } = this.#host.parts.contents;
    await inSlices(time.scope, this.#deadlines.skipRenewed(now.mtime));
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

  /** Resolves to the number of keys that this map has deleted. */
  async #delete(keys: readonly string[], now: Now): Promise<number> {
    const { parts, submit } = this.#host;
    let count = 0;
    const body = (attempt: Attempt): void => {
      const draft = attempt.draftOf(parts);
      count = 0;
      for (const key of keys) {
        if (!isDue(parts.contents.expiries.get(key), now) || draft.isWritten(key)) continue;
        // Without a deadline, a client that did not know of the expiry has replaced or deleted the entry.
        if (parts.contents.deadlineOf(key) === undefined) draft.dropExpiry(key);
        else draft.delete(key);
        count++;
      }
    };
    try {
      await submit({ key: counterIndexOf(keys[0]), isBackground: true, body });
      return count;
    } catch (error) {
      const codes = ['BAD_ARGUMENTS', 'NOT_EMPTY', 'NO_AUTH'];
      if (!(error instanceof ZabError) || !codes.includes(error.code)) throw error;
      // The transaction is too large, or one entry cannot be deleted. That must not keep the others.
      const half = keys.length >> 1;
      if (half > 0) return (await this.#delete(keys.slice(0, half), now)) + (await this.#delete(keys.slice(half), now));
      this.#postpone(keys[0], now, error);
      return 0;
    }
  }
}
