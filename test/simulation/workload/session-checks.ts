import type { SessionState } from '../../../src/api/session.ts';
import { Op } from '../../../src/base/model/codes.ts';
import { zxidHex } from '../../../src/base/model/zxid.ts';
import { type Call, describeCall } from './call-history.ts';
import type { CommittedHistory, CommittedTxn } from './committed.ts';
import type { Handle } from './handle.ts';
import { ClientLife } from './process-life.ts';
import type { ReportViolation } from './reference.ts';

/**
 * Time limits that apply once the ensemble is stable: one leader, no faults, and clocks at true speed. In simulated ms.
 */
export interface Bounds {
  /** A call in a living process is answered within this time. */
  readonly answer: number;
  /** A session without a process ends at most this long after its timeout. */
  readonly expiry: number;
  /**
   * If a serving process has the session, the leader learns that within this time. After that it
   * cannot expire the session, whatever its timeout is.
   */
  readonly alive: number;
  /** The disks and the network alone can delay a write or a sync by this much. */
  readonly write: number;
}

/**
 * Checks that sessions end when they should, and not before. The comparison of trees with the
 * committed history checks their ephemeral znodes.
 */
export class SessionChecks {
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  readonly #now: () => number;
  readonly #bounds: Bounds;
  readonly #handles = new Map<string, Handle[]>();
  /** Since when no process has had the session. There is no entry while a process has it. */
  readonly #freeSince = new Map<string, number>();
  #calmSince = Number.POSITIVE_INFINITY;
  expired = 0;

  constructor(committed: CommittedHistory, violation: ReportViolation, now: () => number, bounds: Bounds) {
    this.#committed = committed;
    this.#violation = violation;
    this.#now = now;
    this.#bounds = bounds;
  }

  calm(since: number): void {
    this.#calmSince = since;
  }

  opened(handle: Handle): void {
    handle.isDoubtful = this.#committed.hadTwoLeaders >= handle.askedAt;
    const handles = this.#handles.get(handle.key);
    if (handles === undefined) this.#handles.set(handle.key, [handle]);
    else handles.push(handle);
    this.#freeSince.delete(handle.key);
    this.#mustBeOpen(handle);
  }

  /**
   * If a node shows the end of a session, the leader cannot have confirmed the session after that
   * end.
   */
  #mustBeOpen({ key, node, state, isHeld, name }: Handle): void {
    const closed = this.#committed.reference.sessions.get(key)?.closed ?? Number.POSITIVE_INFINITY;
    // Over the wire the confirmation may be older.
    if (node === null || !isHeld || state !== 'connected' || closed > (node.position ?? 0)) return;
    this.#violation('SessionExpiry', `${name} continues, although it is closed`);
  }

  settled(handle: Handle, call: Call, calls: readonly Call[]): void {
    if (call.code === 'SESSION_MOVED') this.#saidMoved(handle, call, calls);
    else if (call.outcome === 'ok' && call.parts.length > 0) this.#wrote(handle, call);
  }

  /**
   * SESSION_MOVED is right only if another client has the session by then or has asked for it. A
   * delayed request of a dead process may still take the session. So this checks only sessions that
   * were resumed in a calm ensemble, after their earlier processes had gone.
   */
  #saidMoved(handle: Handle, call: Call, calls: readonly Call[]): void {
    const { key, openedBy, askedAt } = handle;
    const since = this.#calmSince + this.#bounds.alive;
    if (
      askedAt < since ||
      this.#handles.get(key)?.some((other) => other !== handle && (other.isHeld || other.heldUntil > since))
    )
      return;
    const asks = ({ kind, session, number, returnedAt }: Call): boolean =>
      kind === 'resume' && session === key && number !== openedBy && returnedAt >= askedAt;
    if (!calls.some(asks))
      this.#violation('SessionMoved', `${describeCall(call)}: no other client has had the session`);
  }

  /**
   * A client that has lost its session to another server cannot write, unless it has asked for the
   * session again since. Every server asks a new leader for its sessions. A session that an old one
   * may have given away is not lost.
   */
  #wrote(handle: Handle, call: Call): void {
    for (const other of this.#handles.get(handle.key) ?? []) {
      if (other.askedAt <= handle.connectedAt || other.openedAt > call.invokedAt) continue;
      if (!other.isHeld || other.connection > 0 || other.isDoubtful) continue;
      this.#violation(
        'SessionMoved',
        `${describeCall(call)}: ${other.name} has had the session since ${other.openedAt.toFixed(3)}`,
      );
    }
  }

  /** The id of the session has changed. */
  renamed(handle: Handle, before: string): void {
    this.#handles.set(
      before,
      (this.#handles.get(before) ?? []).filter((other) => other !== handle),
    );
    this.opened(handle);
  }

  /** Called when a process may have gained or lost the session. */
  changed(handle: Handle): void {
    const { key } = handle;
    this.#mustBeOpen(handle);
    if (!handle.isHeld) handle.heldUntil = Math.min(handle.heldUntil, this.#now());
    const isHeld = this.#handles.get(key)?.some((other) => other.isHeld) ?? false;
    if (isHeld) this.#freeSince.delete(key);
    else if (!this.#freeSince.has(key)) this.#freeSince.set(key, this.#now());
  }

  lifeEnded(): void {
    for (const handle of [...this.#handles.values()].flat()) this.changed(handle);
  }

  /**
   * A client expires its session locally exactly when no server can have kept it, by the clock of its process. In a
   * stable ensemble it loses no connection, unless another client has requested the session.
   */
  changedOverWire(handle: Handle, before: SessionState, calls: readonly Call[]): void {
    const { life, state, key, name } = handle;
    if (!(life instanceof ClientLife)) return;
    const calmFor = this.#now() - this.#calmSince;
    const isAlone =
      this.#handles.get(key)?.length === 1 && !calls.some(({ kind, session }) => kind === 'resume' && session === key);
    // A server that the client abandoned might still have received the session. The client finds out with its next
    // write and reconnects.
    const askedAt = this.#committed.askedFor(key, handle.wire?.server ?? 0);
    const isTaken = askedAt > handle.soughtAt && askedAt < this.#calmSince + this.#bounds.answer;
    // A ping waits behind the session's calls, and the client allows it a third of the timeout.
    const patience = handle.session.timeout / 3;
    const isAhead = (call: Call): boolean =>
      call.session === key && call.outcome === 'open' && this.#now() - call.invokedAt >= patience;
    const isHasty = patience < this.#bounds.write && state === 'suspended' && calls.some(isAhead);
    if (state === 'suspended' && calmFor > this.#bounds.answer && isAlone && !isTaken && !isHasty) {
      this.#violation('NoHang', `${name} has lost its connection after ${Math.round(calmFor)} ms without faults`);
    }
    const session = this.#committed.reference.sessions.get(key);
    if (state === 'suspended') {
      // A session that began without a quorum cannot expire.
      handle.away = session === undefined ? null : { since: life.now(), stalled: life.stalled };
      return;
    }
    if (before !== 'suspended' || state === 'closed' || handle.away === null || session === undefined) return;
    const { timeout } = session;
    const away = life.now() - handle.away.since;
    const stalled = life.stalled - handle.away.stalled;
    // The client notices the loss after at most two thirds of the timeout.
    if (state === 'expired' && session.closed === null && away < timeout / 3 - 1)
      this.#violation(
        'SessionExpiry',
        `${name} was expired locally after ${away} ms without a connection (timeout ${timeout}), but is still open`,
      );
    // If the session has an identity, there may have been short connections in between.
    if (handle.ids.length === 0 && away - stalled > (timeout * 4) / 3 + this.#bounds.alive)
      this.#violation(
        'SessionExpiry',
        `${name} had no connection for ${away} ms (timeout ${timeout}) and was not expired locally`,
      );
  }

  /** A client that tried to resume the session got SESSION_EXPIRED, so the session must have been closed by then. */
  saidExpired(call: Call): void {
    const session = this.#committed.reference.sessions.get(call.session);
    if (session !== undefined && (session.closed ?? Number.POSITIVE_INFINITY) > call.shownAfter) {
      this.#violation('SessionExpiry', `${describeCall(call)}: the session is open`);
    }
  }

  /**
   * Finds sessions that are suspended for too long. A serving node asks its leader for each of its
   * sessions, and a client over the wire looks for a server.
   */
  #findSuspended(): void {
    for (const handle of [...this.#handles.values()].flat()) {
      const suspendedFor = this.#now() - Math.max(this.#calmSince, handle.couldResumeSince);
      if (!handle.isHeld || handle.state !== 'suspended' || suspendedFor <= this.#bounds.answer) continue;
      this.#violation(
        'NoHang',
        `${handle.name} is still suspended after ${suspendedFor} ms in which it could have continued`,
      );
    }
  }

  committed({ txn }: CommittedTxn): void {
    const { header } = txn;
    const key = zxidHex(header.clientId);
    if (header.type === Op.createSession && !this.#handles.has(key)) this.#freeSince.set(key, this.#now());
    // Only the leader's own closeSession, after an expiry, has no request number
    // (docs/internals/protocol/sessions.md).
    if (header.type !== Op.closeSession || header.cxid !== 0) return;
    this.expired++;
    const session = this.#committed.reference.sessions.get(key);
    for (const handle of this.#handles.get(key) ?? []) {
      if (!handle.isHeld || session === undefined) continue;
      const aliveFor = this.#now() - Math.max(this.#calmSince, handle.keptAliveSince);
      // A client over the wire may take most of its timeout to notice that its connection is lost.
      if (aliveFor <= this.#bounds.alive + (handle.wire === null ? 0 : session.timeout)) continue;
      const how = `whose process has kept it alive for ${Math.round(aliveFor)} ms (timeout ${session.timeout})`;
      this.#violation('SessionExpiry', `${handle.name} ${how}, was expired`);
    }
  }

  /**
   * Finds sessions that continue after their end. A server closes the connection of a client whose
   * session is over.
   */
  #findClosed(): void {
    for (const handle of [...this.#handles.values()].flat()) {
      const { wire, key, name, isHeld, keptAliveSince } = handle;
      const connectedFor = this.#now() - Math.max(this.#calmSince, keptAliveSince);
      const closed = this.#committed.reference.sessions.get(key)?.closed ?? null;
      if (wire === null || !isHeld || closed === null || connectedFor <= this.#bounds.answer) continue;
      if (closed < wire.position) this.#violation('SessionExpiry', `${name} continues, although it is closed`);
    }
  }

  finish(calls: readonly Call[]): void {
    const now = this.#now();
    this.#findClosed();
    for (const [key, session] of this.#committed.reference.sessions) {
      const freeSince = this.#freeSince.get(key);
      if (session.closed !== null || freeSince === undefined) continue;
      const deadFor = now - Math.max(freeSince, this.#calmSince, lastAskedFor(key, calls));
      if (deadFor <= session.timeout + this.#bounds.expiry) continue;
      this.#violation(
        'SessionExpiry',
        `session 0x${key} (timeout ${session.timeout}), which no process has had for ${Math.round(deadFor)} ms, is still open`,
      );
    }
    this.#findSuspended();
    for (const call of calls) {
      if (call.outcome !== 'open') continue;
      if (call.place.over) {
        call.outcome = 'dead';
        continue;
      }
      const openFor = now - Math.max(call.invokedAt, this.#calmSince);
      if (openFor > this.#bounds.answer)
        this.#violation(
          'NoHang',
          `${describeCall(call)} has waited for a reply for ${Math.round(openFor)} ms without faults`,
        );
    }
  }
}

/**
 * When a client last tried to resume the session, with any result. The request alone keeps the
 * session alive.
 */
function lastAskedFor(key: string, calls: readonly Call[]): number {
  let last = Number.NEGATIVE_INFINITY;
  for (const { kind, session, outcome, invokedAt, returnedAt } of calls) {
    if (kind !== 'resume' || session !== key || outcome === 'not-sent') continue;
    last = Math.max(last, Number.isFinite(returnedAt) ? returnedAt : invokedAt);
  }
  return last;
}
