import type Long from 'long';
import { LongMap } from '../../base/util/long-map.ts';

interface TrackedSession {
  readonly id: Long;
  /** The timeout of its creation. No handle counts on a longer one. */
  readonly opened: number;
  /** The timeout that its owner was granted. */
  granted: number;
  /** The timeout of the last touch. */
  timeout: number;
  /** The session must not expire before this time, whatever later touches say. */
  promised: number;
  /** The deadline of the bucket that it is in. */
  deadline: number;
  /** Reported as expired: no touch revives it. */
  closing: boolean;
  owner: object | null;
}

/**
 * The leader's record of live sessions (docs/internals/protocol/sessions.md). Deadlines are rounded up to the next
 * multiple of a tick, so sessions expire in buckets and most touches change nothing. Times are ms on one monotonic
 * clock.
 */
export class SessionTracker {
  readonly #tick: number;
  readonly #sessions = new LongMap<TrackedSession>();
  readonly #buckets = new Map<number, Set<TrackedSession>>();

  constructor(tick: number) {
    this.#tick = tick;
  }

  has(id: Long): boolean {
    return this.#sessions.has(id);
  }

  /**
   * Starts to track a session, or extends its deadline. Returns false if it was already reported as
   * expired.
   */
  touch(id: Long, timeout: number, now: number): boolean {
    let session = this.#sessions.get(id);
    if (session === undefined) {
      const timeouts = { opened: timeout, granted: timeout, timeout };
      session = { id, ...timeouts, promised: now + timeout, deadline: Number.NaN, closing: false, owner: null };
      this.#sessions.set(id, session);
    }
    if (session.closing) return false;
    session.timeout = timeout;
    this.#schedule(session, now + timeout);
    return true;
  }

  /**
   * A request of the session has arrived through `from`. Its reply lets the client count on the session for a timeout
   * (docs/internals/protocol/sessions.md#holds). A handle that has lost the session can have any timeout.
   */
  promise(id: Long, from: object, now: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    const timeout = Math.max(session.timeout, session.owner === from ? session.granted : session.opened);
    session.promised = Math.max(session.promised, now + timeout);
  }

  #schedule(session: TrackedSession, end: number): void {
    const deadline = (Math.floor(end / this.#tick) + 1) * this.#tick;
    if (deadline === session.deadline) return;
    this.#leaveBucket(session);
    session.deadline = deadline;
    const bucket = this.#buckets.get(deadline);
    if (bucket !== undefined) bucket.add(session);
    else this.#buckets.set(deadline, new Set([session]));
  }

  #leaveBucket(session: TrackedSession): void {
    const bucket = this.#buckets.get(session.deadline);
    if (bucket?.delete(session) && bucket.size === 0) this.#buckets.delete(session.deadline);
  }

  /** Stops tracking a session that was closed. */
  remove(id: Long): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    this.#leaveBucket(session);
    this.#sessions.delete(id);
  }

  /**
   * The sessions that have expired, the earliest first, each reported once. They stay known as
   * expired until {@link remove}.
   */
  expired(now: number): Pick<TrackedSession, 'id' | 'timeout'>[] {
    const out: TrackedSession[] = [];
    const due = [...this.#buckets.keys()].filter((deadline) => deadline <= now).sort((a, b) => a - b);
    for (const deadline of due) {
      for (const session of this.#buckets.get(deadline) ?? []) {
        session.closing = session.promised <= now;
        if (session.closing) out.push(session);
        else this.#schedule(session, session.promised);
      }
      this.#buckets.delete(deadline);
    }
    return out;
  }

  /** All sessions, including those whose creation is only proposed, with the timeout of their creation. */
  all(): { readonly id: Long; readonly timeout: number }[] {
    return Array.from(this.#sessions.values(), ({ id, opened }) => ({ id, timeout: opened }));
  }

  /** The sets of sessions that expire together, and when. */
  *buckets(): Generator<{ readonly deadline: number; readonly ids: readonly Long[] }> {
    for (const [deadline, sessions] of this.#buckets) yield { deadline, ids: [...sessions].map(({ id }) => id) };
  }

  ownerOf(id: Long): object | null {
    return this.#sessions.get(id)?.owner ?? null;
  }

  /**
   * Makes `owner`, which represents a server's connection, the only one through which the session can send requests.
   * It was granted the timeout of the last touch.
   */
  setOwner(id: Long, owner: object): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    // A server that resumes its own session has closed the earlier handle, so a shorter timeout applies at once, as in
    // ZooKeeper.
    if (session.owner === owner && session.timeout < session.granted) session.promised = 0;
    session.owner = owner;
    session.granted = session.timeout;
  }

  /**
   * Whether a session may send a request through `owner`; false means SESSION MOVED (-118). The
   * first request of a session sets its owner. Sessions that are not tracked are not checked.
   */
  checkOwner(id: Long, owner: object): boolean {
    const session = this.#sessions.get(id);
    if (session === undefined) return true;
    session.owner ??= owner;
    return session.owner === owner;
  }
}
