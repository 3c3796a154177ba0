import type Long from 'long';
import { Op } from '../../../src/base/model/codes.ts';
import { zxidHex } from '../../../src/base/model/zxid.ts';
import type { ConnectRequest, ConnectResponse } from '../../../src/io/wire/client-connect.ts';
import type { ReplyHeader } from '../../../src/io/wire/client-replies.ts';
import type { WireProbe } from '../../../src/testing/probes/wire-tap.ts';
import { type Call, type CallKind, describeCall } from './call-history.ts';
import type { CommittedHistory } from './committed.ts';
import type { ReportViolation } from './reference.ts';

/**
 * A watch of a session over the wire. It learns here what the answers of the servers mean for it.
 * Positions are those of the committed history.
 */
export interface WireWatch {
  readonly over: boolean;
  /** A server has accepted the session. The client first asks it to set the watches again. */
  granted(): void;
  /**
   * All earlier watches are set again, at this position. They have got events for what they had
   * missed.
   */
  restored(position: number): void;
  /**
   * An answer shows the history up to `position`. `call` is the application's call that it answers,
   * if any.
   */
  shown(position: number, call: Call | null): void;
  /**
   * The connection has ended. The watches had got all events up to `since`, and the client will ask
   * the next server for later ones.
   */
  lost(since: number): void;
}

/** Requests that result from calls of the application. */
const KINDS: ReadonlyMap<number, CallKind> = new Map<number, CallKind>([
  [Op.create2, 'create'],
  [Op.createContainer, 'create'],
  [Op.createTtl, 'create'],
  [Op.delete, 'delete'],
  [Op.setData, 'setData'],
  [Op.setAcl, 'setAcl'],
  [Op.multi, 'multi'],
  [Op.sync, 'sync'],
  [Op.closeSession, 'close'],
  [Op.getAcl, 'detach'],
  [Op.exists, 'exists'],
  [Op.getData, 'getData'],
  [Op.getChildren2, 'getChildren'],
]);

/** Whether a reply has no zxid, like the answer to `auth` and refusals of ZooKeeper 3.8.0. */
const isNone = (zxid: Long): boolean => zxid.isZero() || zxidHex(zxid) === 'ffffffffffffffff';

/**
 * Records the requests and replies of a session. It gives each call its xid and the position of the
 * history that its answer shows, which is in the header of every reply
 * (docs/internals/protocol/client-port.md#requests-and-replies). So the checks know exactly which state an
 * answer shows.
 */
export class WireLog implements WireProbe {
  readonly watches = new Set<WireWatch>();
  /** The position that the last answer has shown. */
  position = 0;
  /** Whether a server serves the session, as far as the client knows. */
  isGranted = false;
  /** The server that has last granted it. */
  server = 0;
  /**
   * Whether a server with a quorum knows the session, and whether the client has asked for a new
   * one.
   */
  #isReal = false;
  #asksAnew = true;
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  /** Calls that have not been sent yet, in order. */
  readonly #waiting: Call[] = [];
  /** Calls that wait for an answer, by xid. */
  readonly #calls = new Map<number, Call>();
  /** Number of unanswered requests that set watches again. */
  #restoring = 0;
  /** Position up to which the watches have missed nothing; null while they cannot miss anything. */
  #since: number | null = null;

  constructor(committed: CommittedHistory, violation: ReportViolation) {
    this.#committed = committed;
    this.#violation = violation;
  }

  /** Whether the client waits for a server to have its watches again. */
  get isRestoring(): boolean {
    return this.#restoring > 0;
  }

  /** Called before a call is made. */
  begin(call: Call): void {
    this.#waiting.push(call);
  }

  /** Called when the call has ended, even if it was never sent. */
  end(call: Call): void {
    const at = this.#waiting.indexOf(call);
    if (at >= 0) this.#waiting.splice(at, 1);
  }

  asks(_server: number, { sessionId }: ConnectRequest): void {
    this.#asksAnew = sessionId.isZero();
    if (!this.#asksAnew) this.#isReal = true;
  }

  answered(server: number, { timeout, readOnly }: ConnectResponse): void {
    if (timeout <= 0) return;
    // The client asked for a new session only to read without a quorum, but the server has a quorum
    // again. So the client continues there with its own session.
    if (this.#asksAnew && this.#isReal && readOnly !== true) return;
    if (readOnly !== true) this.#isReal = true;
    this.isGranted = true;
    this.server = server;
    for (const watch of this.#living()) watch.granted();
  }

  sent(xid: number, op: number): void {
    if (op === Op.setWatches || op === Op.setWatches2) {
      this.#restoring++;
      return;
    }
    // The client sends only identities before it sets its watches again, so there were no watches.
    if (op !== Op.auth && this.#restoring === 0) this.#since = null;
    const kind = KINDS.get(op);
    if (kind === undefined) return;
    const call = this.#waiting.shift();
    if (call?.kind !== kind) {
      const made = call === undefined ? 'made no call' : `made ${describeCall(call)}`;
      return this.#violation('OneAttempt', `request ${xid} is a ${kind}, but the application has ${made}`);
    }
    call.xid = xid;
    this.#calls.set(xid, call);
  }

  replied(op: number, { xid, zxid }: ReplyHeader): void {
    if (!isNone(zxid)) this.position = this.#committed.positionOf(zxid);
    const { position } = this;
    const call = this.#calls.get(xid) ?? null;
    this.#calls.delete(xid);
    if (call !== null) call.shown = position;
    if (op !== Op.setWatches && op !== Op.setWatches2) {
      for (const watch of this.#living()) watch.shown(position, call);
    } else if (--this.#restoring === 0) {
      this.#since = null;
      for (const watch of this.#living()) watch.restored(position);
    }
  }

  told(): void {}

  ended(): void {
    this.#calls.clear();
    this.#restoring = 0;
    if (!this.isGranted) return;
    this.isGranted = false;
    this.#since ??= this.position;
    for (const watch of this.#living()) watch.lost(this.#since);
  }

  #living(): readonly WireWatch[] {
    for (const watch of this.watches) if (watch.over) this.watches.delete(watch);
    return [...this.watches];
  }
}
