import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { Listeners } from '../../base/util/chain.ts';
import { clockOf, connected, isUnusable, onState, pause, sessionEndedError } from '../../client/kept/session-state.ts';
import { HOLD_OBSERVER, internalsOf, type ObservingClock } from '../../client/session/internals.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { refusal } from './errors.ts';
import { retried } from './retry.ts';
import { runtimeOf } from './runtime.ts';

/*
 * A *hold*, such as a lock or a claimed element, rests on an ephemeral znode, which disappears when the leader expires
 * the session. The holder must give up before that, even if no message reaches it. Otherwise a partitioned process
 * would keep working under a lock that another has acquired. This file is the client's side of the argument in
 * docs/internals/protocol/sessions.md#holds.
 *
 * A *lease* is the period during which the leader definitely has not expired the session. A reply to a write or a sync
 * *confirms* the session. The lease counts from when that request was sent, because the reply can be delayed for any
 * time. A hold starts only under a valid lease (`mayHold`), syncs renew the lease while holds use it, and the holders
 * are told if it *lapses* (`onDoubt`).
 *
 * A paused process cannot renew, so after a pause it gets one *grace* period, if the session is probably still alive.
 * An *embargo* delays new holds after a restore or a forced membership, until the earlier holders have given up.
 *
 * The constants up to `GRACE` are fractions of the session's assured timeout.
 */

/** How long after a request was sent its reply proves that the session is alive. The rest is for clock drift. */
const DURATION = 1 / 2;
/** The age at which a lease in use is renewed. */
const RENEW_AFTER = 1 / 6;
/** The maximum age at which a hold can start, which leaves time for a renewal. */
const FRESH = 1 / 4;
/** A timer this late indicates that the process was paused or its event loop was blocked. */
const PAUSE = 1 / 12;
/** The time allowed for a renewal after such a pause. */
export const GRACE = 1 / 6;
/** How often a hold that waits for the end of an embargo looks, in ms. */
const EMBARGO_POLL = 100;

const timeoutOf = (session: Session): number => internalsOf(session).assuredTimeout?.() ?? session.timeout;

class Lease {
  readonly #session: Session;
  readonly #clock: Clock;
  #users = new Listeners<string>();
  /** The send time of the latest request that the leader answered. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  #graceUntil = Number.NEGATIVE_INFINITY;
  /** The length of the pause for which a grace period was granted. */
  #pausedFor = 0;
  /** Whether a grace period was granted since the last reply. */
  #hadGrace = false;
  #renewal: Promise<void> | null = null;
  #timer: TimerHandle | null = null;
  #due = Number.POSITIVE_INFINITY;

  constructor(session: Session) {
    this.#session = session;
    this.#clock = clockOf(session);
    onState(session, () => this.#timer !== null && this.#check());
  }

  /** The time since the last confirmed request was sent, as a fraction of the timeout. */
  get age(): number {
    return (this.#clock.now() - this.#confirmedAt) / timeoutOf(this.#session);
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
    const session = this.#session;
    this.#renewal = retried(session, undefined, () => confirming(session, session.sync('/'))).finally(() => {
      this.#renewal = null;
    });
    return this.#renewal;
  }

  /** Renews the lease until the returned function is called. `lapsed` is called if that fails. */
  use(lapsed: (why: string) => void): () => void {
    const remove = this.#users.add(lapsed);
    if (this.#timer === null) this.#check();
    return () => {
      if (remove() && this.#users.size === 0) this.#clearTimer();
    };
  }

  #clearTimer(): void {
    if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
    this.#timer = null;
    this.#due = Number.POSITIVE_INFINITY;
  }

  #check(): void {
    const timeout = timeoutOf(this.#session);
    const now = this.#clock.now();
    if (now - this.#due > PAUSE * timeout && !this.#hadGrace) {
      this.#hadGrace = true;
      this.#pausedFor = now - this.#due;
      this.#graceUntil = now + GRACE * timeout;
    }
    this.#clearTimer();
    const end = Math.max(this.#confirmedAt + DURATION * timeout, Math.min(this.#graceUntil, this.#graceLimit));
    if (now >= end) return this.#lapse(now - this.#confirmedAt);
    const renewAt = this.#confirmedAt + RENEW_AFTER * timeout;
    if (now >= renewAt) this.renew().catch(() => {});
    this.#due = Math.min(now < renewAt ? renewAt : now + PAUSE * timeout, end);
    this.#timer = this.#clock.setTimer(this.#due - now, () => this.#check());
  }

  /** Until when the session is probably alive after a pause. Only a replica thread keeps it beyond its timeout. */
  get #graceLimit(): number {
    const session = this.#session;
    if (session.state !== 'connected') return Number.NEGATIVE_INFINITY;
    const wasKept = internalsOf(session).lease?.wasKept(this.#confirmedAt, this.#pausedFor);
    return wasKept ? Number.POSITIVE_INFINITY : this.#confirmedAt + timeoutOf(session);
  }

  #lapse(silence: number): void {
    const users = this.#users;
    this.#users = new Listeners();
    users.notify(`the leader has not confirmed the session for ${Math.round(silence)} ms`);
  }
}

const leaseOf = (session: Session): Lease => runtimeOf(session).one(Lease);

/** Returns `write`, a request that was just sent. Its reply saves {@link confirmed} a round trip. */
export function confirming<T>(session: Session, write: Promise<T>): Promise<T> {
  leaseOf(session).renewBy(write);
  return write;
}

/** Whether the leader might have expired the session without this process knowing, as during a pause. */
export const mightHaveExpired = (session: Session): boolean => leaseOf(session).age >= 1;

/** Whether {@link mayHold} would not wait. A network session has to ask for the embargo. */
export function mayHoldNow(session: Session): boolean {
  const { hasZnode, isEmbargoed } = internalsOf(session);
  return hasZnode !== undefined && session.state === 'connected' && !isEmbargoed!() && leaseOf(session).age < FRESH;
}

/** Resolves when a hold can start: there is no embargo, and the session is {@link confirmed}. */
export async function mayHold(session: Session, signal?: AbortSignal): Promise<void> {
  const { isEmbargoed = () => false } = internalsOf(session);
  while (
    await until(
      signal,
      retried(session, signal, async () => isEmbargoed()),
    )
  )
    await pause(session, clockOf(session), EMBARGO_POLL, signal);
  await confirmed(session, signal);
}

/** Resolves when the session is connected and the leader has recently confirmed it. Rejects like `connected`. */
export async function confirmed(session: Session, signal?: AbortSignal): Promise<void> {
  const lease = leaseOf(session);
  for (let oldest = FRESH; ; oldest = DURATION) {
    await connected(session, signal);
    if (lease.age < oldest) return;
    await until(signal, lease.renew());
  }
}

/**
 * Calls `listener` once, before any other client can observe that the session's ephemeral znodes are gone: when the
 * session is closing or has ended, or its lease has. A lease that is not assured ends with the connection. The call can
 * be synchronous. `path` is used in the error. Returns a function that removes the listener.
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
  const mayBeLost = (why: string): void => doubt(refusal('CONNECTION_LOSS', `${path} may be lost: ${why}`, path));
  const check = (): void => {
    if (isUnusable(session)) doubt(sessionEndedError(session));
    else if (session.state === 'suspended' && !internalsOf(session).lease?.isAssured)
      mayBeLost('the session is suspended');
  };
  const observer = (clockOf(session) as ObservingClock)[HOLD_OBSERVER];
  if (observer !== undefined) stops.push(observer(session.id, timeoutOf(session), path));
  stops.push(onState(session, check));
  check();
  if (!isDone) stops.push(leaseOf(session).use(mayBeLost));
  return stop;
}
