import type { Session } from '../api/session.ts';
import { ZabError } from '../model/errors.ts';
import type { Clock, TimerHandle } from '../seams/clock.ts';
import { getOrAdd } from '../util/get-or-add.ts';
import { clockOf, connected, endOf, isUnusable, onState, unlessGivenUp, until } from './waits.ts';

/*
 * The leader expires a session, but a client talks to any server. A follower that is cut off keeps
 * answering pings until it gives up its leader, which can be long after the session has expired. So
 * a connection proves nothing. An answered write or sync does: it has been through the leader.
 *
 * The constants are fractions of the session's timeout.
 */

/**
 * How long after a request was sent its answer proves that the session lives. The other half is the
 * margin: followers report their sessions to the leader only every half tick, which is up to a
 * quarter of the timeout, and an idle client shows itself only every third.
 */
const DURATION = 1 / 2;
/** The age at which a lease in use is renewed. */
const RENEW_AFTER = 1 / 6;
/** The greatest age at which a hold may begin, so that the renewal has time. */
const FRESH = 1 / 4;
/** A timer that is this late shows that the process was paused or its event loop blocked. */
const PAUSE = 1 / 12;
/** The time that a renewal gets after such a pause. Another thread may have kept the session alive. */
const GRACE = 1 / 6;

/** The time for which the leader is certain not to have expired a session. */
class Lease {
  readonly #session: Session;
  readonly #clock: Clock;
  readonly #users = new Set<(why: string) => void>();
  /** When the newest request was sent that the leader has answered. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  #graceUntil = Number.NEGATIVE_INFINITY;
  /** Whether there was a grace period since the last answer. */
  #hadGrace = false;
  #renewal: Promise<void> | null = null;
  #timer: TimerHandle | null = null;

  constructor(session: Session) {
    this.#session = session;
    this.#clock = clockOf(session);
  }

  /** As a fraction of the timeout. */
  get age(): number {
    return (this.#clock.now() - this.#confirmedAt) / this.#session.timeout;
  }

  renewBy(request: Promise<unknown>): void {
    const sentAt = this.#clock.now();
    const confirm = (): void => {
      this.#confirmedAt = Math.max(this.#confirmedAt, sentAt);
      this.#hadGrace = false;
    };
    request.then(confirm, () => {});
  }

  /** Sends a sync, unless one is in flight. */
  renew(): Promise<void> {
    if (this.#renewal !== null) return this.#renewal;
    const sync = this.#session.sync('/');
    this.renewBy(sync);
    this.#renewal = sync.finally(() => {
      this.#renewal = null;
    });
    return this.#renewal;
  }

  /** Renews the lease until the returned function is called. `lapsed` is called if that fails. */
  use(lapsed: (why: string) => void): () => void {
    this.#users.add(lapsed);
    if (this.#timer === null) this.#check();
    return () => {
      if (!this.#users.delete(lapsed) || this.#users.size > 0 || this.#timer === null) return;
      this.#clock.clearTimer(this.#timer);
      this.#timer = null;
    };
  }

  #check(due = Number.POSITIVE_INFINITY): void {
    const { timeout } = this.#session;
    const now = this.#clock.now();
    this.#timer = null;
    if (now - due > PAUSE * timeout && !this.#hadGrace) {
      this.#hadGrace = true;
      this.#graceUntil = now + GRACE * timeout;
    }
    const end = Math.max(this.#confirmedAt + DURATION * timeout, this.#graceUntil);
    if (now >= end) return this.#lapse(now - this.#confirmedAt);
    const renewAt = this.#confirmedAt + RENEW_AFTER * timeout;
    if (now >= renewAt) this.renew().catch(() => {});
    const next = Math.min(now < renewAt ? renewAt : now + PAUSE * timeout, end);
    this.#timer = this.#clock.setTimer(next - now, () => this.#check(next));
  }

  #lapse(silence: number): void {
    const users = [...this.#users];
    this.#users.clear();
    for (const lapsed of users) lapsed(`the leader has not confirmed the session for ${Math.round(silence)} ms`);
  }
}

const leases = new WeakMap<Session, Lease>();

const leaseOf = (session: Session): Lease => getOrAdd(leases, session, () => new Lease(session));

/** Returns `write`, a request that was sent just now. Its answer saves {@link confirmed} a round trip. */
export function confirming<T>(session: Session, write: Promise<T>): Promise<T> {
  leaseOf(session).renewBy(write);
  return write;
}

/**
 * Resolves when the session is connected and the leader has confirmed it a short time ago. A hold
 * must not begin otherwise. Rejects as `connected` does.
 */
export async function confirmed(session: Session, signal?: AbortSignal): Promise<void> {
  const lease = leaseOf(session);
  for (let oldest = FRESH; ; oldest = DURATION) {
    await connected(session, signal);
    if (lease.age < oldest) return;
    await until(signal, unlessGivenUp(session, undefined, lease.renew())).catch((error: unknown) => {
      if (!(error instanceof ZabError) || error.code !== 'CONNECTION_LOSS') throw error;
    });
  }
}

/**
 * Calls `listener` once, before any other client can find the ephemeral znodes of the session gone:
 * when the session is suspended, is being closed, has ended, or is no longer confirmed by the leader.
 * That may be at once. `path` is for the error. Returns the function that removes the listener.
 */
export function onDoubt(session: Session, path: string, listener: (reason: ZabError) => void): () => void {
  const stops: (() => void)[] = [];
  let isDone = false;
  const stop = (): void => {
    isDone = true;
    for (const one of stops.splice(0)) one();
  };
  const doubt = (reason: ZabError): void => {
    if (isDone) return;
    stop();
    listener(reason);
  };
  const mayBeLost = (why: string): void =>
    doubt(new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: ${path} may be lost: ${why}`, 'not-done', path));
  const check = (): void => {
    if (isUnusable(session)) doubt(endOf(session));
    else if (session.state === 'suspended') mayBeLost('the session is suspended');
  };
  stops.push(onState(session, check));
  check();
  if (!isDone) stops.push(leaseOf(session).use(mayBeLost));
  return stop;
}
