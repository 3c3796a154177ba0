import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Request } from '../../base/model/records.ts';
import {
  compareZxid,
  counterOf,
  epochOf,
  followsInHistory,
  formatZxid,
  makeZxid,
  maxZxid,
  minZxid,
  parseZxidHex,
  ZXID_NONE,
  zxidEquals,
  zxidHex,
} from '../../base/model/zxid.ts';
import { assert } from '../../base/util/assert.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { ZabContext } from '../context.ts';
import { fingerprintOf, type LogEntry } from '../entry.ts';
import type { LeaderExtension, LearnerExtension } from '../extension.ts';
import { LoggedConfigs } from '../logged-configs.ts';
import { type LearnerInfoMessage, MAX_EPOCH, Packet, PROTOCOL_VERSION, type QuorumMessage } from '../messages.ts';
import type { LinkToken } from '../outbox.ts';
import { isProgressPing, PROGRESS, PROGRESS_REPLY } from '../sync/progress.ts';
import { sizeOfEntry } from './sync-backlog.ts';

/*
 * A *learner* is a server that takes its history from a leader. This class is what `Follower` and `Observer` share,
 * from the election to the loss of the leader: it joins the leader, logs and applies entries, and forwards local
 * requests. Each phase begins with a packet from the leader (docs/internals/protocol/quorum-port.md#joining):
 *
 *     connecting -> discovery -> synchronisation -> newLeader -> active
 *        (link)    LEADERINFO   DIFF/TRUNC/SNAP     NEWLEADER    UPTODATE
 *
 * `#propose` logs proposals in order and without gaps. From NEWLEADER on it also calls `logged`, where a follower
 * acknowledges the proposal (follower.ts). A snapshot and the entries after it stay in memory until NEWLEADER, and only
 * then replace the local history. `fail` answers a violation of the protocol with a new election.
 *
 * The *commit point* is the last zxid that the leader has reported as committed. Entries up to it are applied, but not
 * before UPTODATE: until then a quorum might not have adopted this leader's history, and clients could read data that
 * the next leader does not have (ZOOKEEPER-3023). Many entries can be waiting by then, so they are applied in slices,
 * and the learner serves after the last slice.
 */

/** Delay between attempts to reach a leader that might not have opened its port yet, in ms. */
const DIAL_RETRY_DELAY = 20;
/** How long a live leader can refuse connections before a new election starts, in ms. */
const DIAL_TIMEOUT = 1000;

const HOW_TO_CHOOSE =
  'This server might have the only copy of acknowledged writes, as after other disks were rolled back, so it keeps its files and does not serve. ' +
  'To continue with its history, stop all servers, run `zab-ensemble members DATA_DIR --force` on this one, and empty the directories of the others. ' +
  'To continue with theirs, move its data directory away and restart it (docs/operations/failures.md#divergence)';

/** The learner's phases, in their only legal order. */
const PHASES = ['connecting', 'discovery', 'synchronisation', 'newLeader', 'active'] as const;
type JoinPhase = (typeof PHASES)[number];

/** A received snapshot that has been advanced to `zxid`, the proposals after that, and the last of their zxids. */
interface ReceivedSnapshot {
  zxid: Long;
  /** The entry at `zxid`, once the snapshot has been advanced. */
  base?: LogEntry;
  last: Long;
  readonly entries: Fifo<LogEntry>;
}

/** The extension that a learner sends with FOLLOWERINFO or OBSERVERINFO. */
function describeHistory({ history, identity }: ZabContext): LearnerExtension {
  const { lastLogged, beforeLast, knownCommitted, oldestVerifiable } = history;
  return {
    ...identity.announcement,
    storesIdentity: identity.isStorable,
    sessionOrder: true,
    cumulativeCommits: true,
    syncPoints: true,
    progress: true,
    empty: history.empty,
    epoch: history.reachedEpoch,
    last: zxidHex(lastLogged),
    previous: beforeLast && zxidHex(beforeLast),
    committed: knownCommitted && zxidHex(knownCommitted),
    canVerify: history.fingerprintAt(lastLogged) !== undefined,
    oldest: oldestVerifiable && zxidHex(oldestVerifiable),
    mismatchEpoch: history.mismatchEpoch,
  };
}

export abstract class Learner {
  abstract readonly kind: 'following' | 'observing';
  protected readonly ctx: ZabContext;
  #phase: JoinPhase = 'connecting';
  link: LinkToken | null = null;
  #epoch = 0;
  /** A DIFF, TRUNC or SNAP has arrived. */
  #syncStarted = false;
  #inSnapshot = false;
  /** After UPTODATE, everything that was committed has been applied. */
  #hasCaughtUp = false;
  /** Catching up resumes when the identity is durable. */
  #awaitsIdentity = false;
  /** An earlier TRUNC was impossible, so a snapshot is required. */
  #snapshotOnly = false;
  /**
   * A received snapshot and the entries that followed it. Together they replace the local history at NEWLEADER, and not
   * before.
   */
  #received: ReceivedSnapshot | null = null;
  /** The last zxid that the leader has reported as committed. */
  #commitPoint: Long = ZXID_NONE;
  #deadline: number;
  #redialAt = Number.POSITIVE_INFINITY;
  /** Until when a live leader can refuse connections, monotonic ms. */
  readonly #dialUntil: number;
  #lastHeard: number;
  /** The configuration from NEWLEADER. It takes effect when the leader is established. */
  #config: string | null = null;
  /** The last extension that the leader has sent. Undefined for Apache ZooKeeper. */
  #extension: LeaderExtension | undefined;
  #reportsProgress = false;
  /** Whether the leader has announced `leases`. */
  hasLeases = false;
  /** A number that grows with the input, as of the last check during the transfer. */
  #checkedInput: number | undefined;
  /** The fingerprint of the snapshot's last entry, from SNAP. */
  #snapshotFingerprint: string | undefined;
  readonly #syncs = new Fifo<Request>();
  /** For the first of those syncs, which the leader has answered: the zxid that must be applied before each completes. */
  readonly #syncPoints = new Fifo<Long>();

  constructor(
    ctx: ZabContext,
    readonly leaderId: number,
    dialTimeout = Math.min(DIAL_TIMEOUT, ctx.config.initTime / 2),
  ) {
    this.ctx = ctx;
    this.#deadline = ctx.now + ctx.config.initTime;
    this.#dialUntil = ctx.now + dialTimeout;
    this.#lastHeard = ctx.now;
  }

  /** FOLLOWERINFO or OBSERVERINFO. */
  protected abstract readonly infoPacket: LearnerInfoMessage['type'];
  /** Whether this learner asks the leader for ACKs, which let it commit before COMMIT arrives. */
  protected abstract readonly takesLeaderAcks: boolean;
  /** Called when an uncommitted entry has been logged. */
  protected abstract logged(entry: LogEntry): void;
  /** The leader has everything up to `zxid` on its disk. */
  protected abstract leaderAcked(zxid: Long): void;

  /** All writes up to sequence number `seq` are durable. */
  persisted(seq: number): void {
    assert(seq <= this.ctx.out.seq, 'a write was reported durable before it was issued');
    if (this.#awaitsIdentity && this.link !== null) this.nextSlice(this.link);
  }

  get serving(): boolean {
    return this.#hasCaughtUp;
  }

  /** Whether UPTODATE has arrived. */
  protected get isActive(): boolean {
    return this.#phase === 'active';
  }

  /** Whether the leader speaks this library's protocol extension. */
  get hasExtendedLeader(): boolean {
    return this.#extension !== undefined;
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** Whether the leader has responded on the quorum port. */
  get isConnected(): boolean {
    return this.#phase !== 'connecting';
  }

  /** When the last message arrived on the link, monotonic ms. */
  get lastHeard(): number {
    return this.#lastHeard;
  }

  get deadline(): number {
    return this.#phase === 'active'
      ? this.#lastHeard + this.ctx.config.syncTime
      : Math.min(this.#deadline, this.#redialAt);
  }

  /** Whether proposals can be acknowledged: only after NEWLEADER has been (ZOOKEEPER-4685). */
  protected get acknowledging(): boolean {
    return this.#phase === 'newLeader' || this.#phase === 'active';
  }

  start(): void {
    this.ctx.out.act({ kind: 'dial', peer: this.leaderId });
  }

  stop(): void {
    if (this.link !== null) this.ctx.out.closeLink(this.link, 'no longer following');
    this.link = null;
  }

  // ---- inputs ----

  /** The link that was dialled. It may still be connecting. */
  dialled(link: LinkToken): void {
    const { config, history, out } = this.ctx;
    this.link = link;
    out.send(link, {
      type: this.infoPacket,
      zxid: makeZxid(history.promisedEpoch, 0),
      serverId: config.id,
      protocolVersion: PROTOCOL_VERSION,
      configVersion: config.ensemble.version,
      takesLeaderAcks: this.takesLeaderAcks,
      extension: this.introduction,
    });
  }

  protected get introduction(): LearnerExtension {
    return describeHistory(this.ctx);
  }

  /**
   * Either this server or its leader has a corrupt tree. This server leaves and reconnects: if a quorum still follows
   * that leader, this server is at fault. If the others leave too, they elect another leader.
   */
  digestMismatch(): void {
    if (this.#extension === undefined || !this.isActive) return;
    this.ctx.history.mismatchEpoch = this.#epoch;
    this.ctx.screen.exclude(this.leaderId, 'diverged');
    this.fail('digest mismatch');
  }

  closed(link: LinkToken, reason: string): void {
    if (link !== this.link) return;
    this.link = null;
    if (this.#phase !== 'connecting')
      return this.ctx.restartElection(`lost the connection to the leader: ${reason}`, 'info');
    // A leader opens its port once it knows that it leads. A leader without an election link is most likely dead.
    if (!this.ctx.electionLinkUp(this.leaderId))
      return this.ctx.restartElection(`cannot reach the leader: ${reason}`, 'info');
    if (this.ctx.now >= this.#dialUntil) return this.blocked(reason);
    this.#redialAt = this.ctx.now + DIAL_RETRY_DELAY;
  }

  /** The leader responds on its election port, but its quorum port does not work. */
  blocked(reason: string): void {
    this.ctx.reachability.setBlocked(this.leaderId, true);
    this.ctx.restartElection(`cannot reach the leader: ${reason} (server ${this.leaderId})`);
  }

  /**
   * A voter is in a later election. If it is the server that we wait for, it will not lead us
   * (ZOOKEEPER-3109).
   */
  overtaken(voter: number): void {
    if (voter === this.leaderId && this.#phase === 'connecting')
      this.ctx.restartElection('the leader has started a new election', 'info');
  }

  electionLinkDown(peer: number): void {
    if (peer === this.leaderId && this.#phase === 'connecting')
      this.ctx.restartElection('the leader disconnected before it could be reached', 'info');
  }

  tick(): void {
    const { now } = this.ctx;
    if (this.#phase === 'active') {
      // Use the same sum as the deadline. A difference could round down, and the timer would fire again immediately.
      if (now >= this.deadline)
        this.ctx.restartElection(`no message from the leader for ${Math.round(now - this.#lastHeard)} ms`);
      return;
    }
    if (now >= this.#deadline) return this.ctx.restartElection(`not synchronised within initLimit (${this.#phase})`);
    if (now >= this.#redialAt) {
      this.#redialAt = Number.POSITIVE_INFINITY;
      this.ctx.out.act({ kind: 'dial', peer: this.leaderId });
    }
  }

  /**
   * Must be called regularly. The leader sees neither what is in the network's buffers nor this server's disk. From
   * NEWLEADER on only the disk counts, because a busy leader's proposals would hide that it hangs.
   */
  checkProgress(hasStored: boolean): void {
    if (this.link === null || !this.#syncStarted || this.isActive) return;
    const before = this.#checkedInput;
    this.#checkedInput = this.link.bytesReceived ?? this.#lastHeard;
    const hasReceived = this.#phase === 'synchronisation' && this.#checkedInput !== before;
    if (before === undefined || !(hasReceived || hasStored)) return;
    this.#keepWaiting();
    if (this.#reportsProgress) this.ctx.out.send(this.link, PROGRESS);
  }

  #keepWaiting(): void {
    this.#deadline = Math.max(this.#deadline, this.ctx.now + this.ctx.config.initTime);
  }

  /** Forwards a local write or sync to the leader. Returns false if it was not sent. */
  request(request: Request): boolean {
    if (!this.serving || this.link === null) return false;
    if (request.op === Op.sync) this.#syncs.push(request);
    this.ctx.out.send(this.link, { type: Packet.REQUEST, request });
    return true;
  }

  revalidate(sessionId: Long, timeout: number): boolean {
    if (!this.serving || this.link === null) return false;
    this.ctx.out.send(this.link, { type: Packet.REVALIDATE, sessionId, timeout });
    return true;
  }

  message(link: LinkToken, m: QuorumMessage): void {
    if (link !== this.link) return;
    this.#lastHeard = this.ctx.now;
    if (this.#phase !== 'active') this.#deadline = Math.max(this.#deadline, this.ctx.now + this.ctx.config.syncTime);
    switch (m.type) {
      case Packet.PROPOSAL:
        return this.#propose(m.entry);
      case Packet.COMMIT:
        return this.commit(m.zxid);
      case Packet.ACK:
        return this.leaderAcked(m.zxid);
      case Packet.COMMITANDACTIVATE:
        return this.commit(m.zxid, m.designatedLeader);
      case Packet.INFORM:
        return this.#inform(m.entry);
      case Packet.INFORMANDACTIVATE:
        return this.#inform(m.entry, m.designatedLeader);
      case Packet.PING:
        if (isProgressPing(m)) {
          this.#keepWaiting();
          return this.ctx.out.send(link, PROGRESS_REPLY);
        }
        if (m.extension !== undefined && !this.#accepts({ ensemble: m.extension.ensemble }, m)) return;
        this.ctx.out.send(link, { type: Packet.PING, zxid: m.zxid, touches: this.ctx.app.touches() });
        return;
      case Packet.SYNC:
        return this.#synced(m.zxid);
      case Packet.REVALIDATE:
        if (m.valid === undefined) return this.fail('REVALIDATE without a result');
        this.ctx.out.act({ kind: 'revalidated', sessionId: m.sessionId, valid: m.valid });
        return;
      default:
        return this.#handshake(m);
    }
  }

  // ---- discovery and synchronisation ----

  /** Callers reject out-of-order packets first, so a leader cannot trigger the assertion. */
  #enter(phase: JoinPhase): void {
    assert(PHASES.indexOf(phase) === PHASES.indexOf(this.#phase) + 1, 'learner skipped or repeated a phase');
    this.#phase = phase;
  }

  #handshake(m: QuorumMessage): void {
    const { app } = this.ctx;
    if ('extension' in m && m.extension !== undefined && !this.#accepts(m.extension, m)) return;
    switch (m.type) {
      case Packet.LEADERINFO:
        return this.#leaderInfo(epochOf(m.zxid), m.protocolVersion);
      case Packet.DIFF:
        return this.#diff(m.zxid);
      case Packet.TRUNC:
        return this.#truncate(m.zxid);
      case Packet.SNAP:
        if (this.#lacksConfig(m.extension)) return this.fail('its snapshot would skip a membership');
        if (!this.#beginSync(m.zxid)) return;
        this.#inSnapshot = true;
        this.#snapshotFingerprint = m.extension?.fingerprint;
        this.ctx.out.log('info', `receiving a snapshot of ${formatZxid(m.zxid)} from server ${this.leaderId}`);
        app.beginSnapshot(m.zxid, m.znodes, this.#expectedIn(m.zxid));
        return;
      case Packet.SNAPSHOT_HEAD:
        if (this.#inSnapshot && !app.snapshotHead(m.head)) this.#rejectSnapshot();
        return;
      case Packet.SNAPSHOT_NODES:
        if (this.#inSnapshot && !app.snapshotNodes(m.nodes)) this.#rejectSnapshot();
        return;
      case Packet.SNAPSHOT_END:
        return this.#snapshotEnd();
      case Packet.NEWLEADER:
        this.#config = m.config;
        return this.#newLeader(m.zxid);
      case Packet.UPTODATE:
        return this.#upToDate();
      default:
        return this.fail(`unexpected packet type ${m.type} from the leader in phase ${this.#phase}`);
    }
  }

  /** Processes an extension from the leader. Returns false if this server cannot follow that leader. */
  #accepts(extension: LeaderExtension, m: QuorumMessage): boolean {
    const { history, identity, screen } = this.ctx;
    this.#extension = extension;
    if (screen.refusesForeign(this.leaderId, extension) || screen.refusesRestored(this.leaderId, extension)) {
      screen.exclude(this.leaderId, 'foreign');
      this.fail('it belongs to another ensemble');
    } else if (extension.diverged !== undefined) {
      // After a digest mismatch in this epoch, the leader has all of this server's commits. Only the tree is wrong.
      const isMismatch = m.type === Packet.LEADERINFO && epochOf(m.zxid) === history.mismatchEpoch;
      this.#diverge(extension.diverged, isMismatch);
    } else if (this.acknowledging) identity.learn({ ensemble: extension.ensemble });
    return this.link !== null;
  }

  /** Compares our entry at `zxid` with the leader's. Returns false if they differ. */
  #verifies(zxid: Long): boolean {
    const [own, leaders] = [this.ctx.history.fingerprintAt(zxid), this.#extension?.fingerprint];
    if (own === undefined || leaders === undefined || own === leaders) return true;
    this.#diverge(`they have different transactions at ${formatZxid(zxid)}`);
    return false;
  }

  /**
   * Whether this server has no writes to lose: it has none or only a backup, or the operator has accepted their loss.
   */
  get #isDispensable(): boolean {
    const { history, identity } = this.ctx;
    const { lastLogged, empty } = history;
    return lastLogged.isZero() || empty !== undefined || identity.isForcedAfter(epochOf(lastLogged));
  }

  /** Up to where a snapshot of `zxid` must include this server's changes. ZooKeeper's stats are not exact enough. */
  #expectedIn(zxid: Long): Long | undefined {
    const { knownCommitted } = this.ctx.history;
    if (knownCommitted === undefined || this.#extension === undefined || this.#isDispensable) return undefined;
    return minZxid(knownCommitted, zxid);
  }

  /**
   * The histories differ. A quorum decides which one is served, but not that the other is worthless: its disks might
   * have been rolled back. The stored commit point lags, so any transaction of this server might be committed.
   */
  #diverge(evidence: string, isMismatch = false): void {
    const { out, screen } = this.ctx;
    const text = `the history of this server has diverged from that of server ${this.leaderId}`;
    if (this.#extension?.established === true) {
      this.stop();
      const isDispensable = isMismatch || this.#isDispensable;
      const advice = isDispensable ? '' : `. ${HOW_TO_CHOOSE}`;
      return out.act({ kind: 'diverged', text: `${text}, which leads a quorum: ${evidence}${advice}`, isDispensable });
    }
    out.act({
      kind: 'refused',
      code: 'DIVERGED',
      text: `${text}: ${evidence}. Waiting for a quorum that agrees on a history`,
    });
    screen.exclude(this.leaderId, 'diverged');
    this.fail('its history differs');
  }

  /**
   * acceptedEpoch must be durable before ACKEPOCH is sent. Otherwise a restart could accept a second leader for the
   * same epoch, and two leaders could commit different transactions under one zxid. An epoch of -1 means that this
   * epoch had already been accepted.
   */
  #leaderInfo(epoch: number, version: number): void {
    const { history, out } = this.ctx;
    if (this.#phase !== 'connecting' || this.link === null) return this.fail('unexpected LEADERINFO');
    if (version < PROTOCOL_VERSION) return this.fail(`unsupported protocol version 0x${version.toString(16)}`);
    const objection = this.objectionTo(epoch, this.#extension);
    if (objection !== undefined) return this.fail(objection);
    if (epoch > MAX_EPOCH) return this.fail(`epoch ${epoch} exceeds the maximum ${MAX_EPOCH}`);
    const isPromise = this.isNewPromise(epoch);
    if (epoch > history.promisedEpoch) {
      history.promise(epoch);
      out.setAcceptedEpoch(epoch);
    }
    this.#enter('discovery');
    this.#reportsProgress = this.#extension?.progress === true;
    this.hasLeases = this.#extension?.leases === true;
    this.#epoch = epoch;
    // If the last zxid is the start of an epoch, the leader finds no common point and sends a snapshot.
    this.#snapshotOnly = history.wantsSnapshot;
    history.wantsSnapshot = false;
    const zxid = this.#snapshotOnly ? makeZxid(epoch, 0) : history.lastLogged;
    out.sendDurable(this.link, { type: Packet.ACKEPOCH, zxid, currentEpoch: isPromise ? history.reachedEpoch : -1 });
  }

  /** Why this server must not adopt the history of the server that has sent LEADERINFO; undefined if it may. */
  protected objectionTo(epoch: number, extension: LeaderExtension | undefined): string | undefined {
    const { promisedEpoch } = this.ctx.history;
    if (extension?.transfer === true) return 'it does not lead';
    return epoch < promisedEpoch ? `its epoch ${epoch} is older than the accepted epoch ${promisedEpoch}` : undefined;
  }

  protected isNewPromise(epoch: number): boolean {
    return epoch !== this.ctx.history.acceptedEpoch;
  }

  /**
   * Handles DIFF, TRUNC or SNAP. The leader's history is committed at least up to `upTo`. Returns false if the packet
   * is out of order.
   */
  #beginSync(upTo: Long): boolean {
    if (this.#phase !== 'discovery') {
      this.fail('unexpected DIFF, TRUNC or SNAP');
      return false;
    }
    this.#enter('synchronisation');
    this.#syncStarted = true;
    this.#commitPoint = upTo;
    return true;
  }

  #diff(upTo: Long): void {
    const { history, screen } = this.ctx;
    if (this.#snapshotOnly) return this.fail('received DIFF, but a snapshot is required');
    if (this.#extension === undefined && screen.abstains && counterOf(upTo) !== 0) {
      // Apache ZooKeeper does not know that an empty voter needs its history in one atomic step.
      return this.#retryWithSnapshot('received DIFF, but a voter without history requires a snapshot');
    }
    if (this.#verifies(history.lastLogged)) this.#beginSync(upTo);
  }

  /**
   * Entries after `zxid` were never committed. If the tree contains them (after a restart it contains the entire log),
   * it is reloaded (ZOOKEEPER-5094). A zxid that is not in the log might lie inside the local snapshot, which then
   * holds uncommitted changes. Only a new snapshot removes those.
   */
  #truncate(zxid: Long): void {
    const { history, out } = this.ctx;
    if (this.#snapshotOnly) return this.fail('received TRUNC, but a snapshot is required');
    if (!history.knows(zxid)) {
      return this.#retryWithSnapshot(`TRUNC to ${formatZxid(zxid)}, which is not a known position in this log`);
    }
    if (compareZxid(zxid, history.knownCommitted ?? ZXID_NONE) < 0) {
      // Only a leader that ignores the learner's extension requests this, and it does not say whether it has a quorum.
      const text = `server ${this.leaderId} lacks the committed transactions after ${formatZxid(zxid)}`;
      out.act({ kind: 'refused', code: 'DIVERGED', text: `${text}. ${HOW_TO_CHOOSE}` });
      this.ctx.screen.exclude(this.leaderId, 'diverged');
      return this.fail('TRUNC of committed transactions');
    }
    if (!this.#verifies(zxid) || !this.#beginSync(zxid)) return;
    out.log(
      'info',
      `truncating the log at ${formatZxid(zxid)}: leader ${this.leaderId} lacks the later entries, up to ${formatZxid(history.lastLogged)}`,
    );
    const reload = compareZxid(zxid, history.lastCommitted) < 0;
    out.truncate(zxid, reload);
    if (reload) history.reset(zxid, history.fingerprintAt(zxid));
    else history.truncate(zxid);
    history.loadedConfigs = history.loadedConfigs.upTo(zxid);
  }

  /**
   * A snapshot can contain a pending reconfiguration, but not the membership before it, whose quorum is required too.
   * This server must first learn that one from the sender's vote.
   */
  #lacksConfig(extension: LeaderExtension | undefined): boolean {
    const required = parseZxidHex(extension?.configVersion ?? '');
    return required !== undefined && compareZxid(required, this.ctx.config.ensemble.version) > 0;
  }

  #retryWithSnapshot(reason: string): void {
    this.ctx.history.wantsSnapshot = true;
    this.fail(reason);
  }

  #rejectSnapshot(): void {
    this.fail(`invalid snapshot: ${this.ctx.app.snapshotFault}`);
  }

  #snapshotEnd(): void {
    if (!this.#inSnapshot) return this.fail('snapshot data without SNAP');
    this.#inSnapshot = false;
    if (!this.ctx.app.endSnapshot()) return this.#rejectSnapshot();
    const { snapshotLacks } = this.ctx.app;
    if (snapshotLacks !== undefined) return this.#diverge(`its snapshot lacks ${snapshotLacks}`);
    this.#received = { zxid: this.#commitPoint, last: this.#commitPoint, entries: new Fifo() };
  }

  /**
   * The snapshot and the entries after it replace the local history in one durable step (ZOOKEEPER-3642,
   * ZOOKEEPER-3104). This must not happen earlier: a leader that is not established might know only part of its history
   * to be committed. Its snapshot ends there, and the local entries beyond it might be the only copies of an
   * acknowledged write.
   */
  #adopt({ zxid, base, last, entries }: ReceivedSnapshot): void {
    const { history, out } = this.ctx;
    history.loadedConfigs = new LoggedConfigs(this.ctx.app.snapshotConfig);
    out.installSnapshot();
    history.reset(zxid, base === undefined ? this.#snapshotFingerprint : fingerprintOf(base));
    for (const entry of entries) {
      history.append(entry);
      out.append(entry);
    }
    assert(zxidEquals(history.lastLogged, last), 'learner lost entries that followed the snapshot');
  }

  /**
   * Every step is durable before the ACK: snapshot, log, currentEpoch. With an earlier ACK the
   * leader would count a disk that does not have the history, and a crash would lose acknowledged
   * writes (ZOOKEEPER-3023, ZOOKEEPER-4646, ZOOKEEPER-4643).
   */
  #newLeader(zxid: Long): void {
    const { out, history } = this.ctx;
    if (this.#phase !== 'synchronisation' || !this.#syncStarted || this.#inSnapshot || this.link === null)
      return this.fail('unexpected NEWLEADER');
    if (!zxidEquals(zxid, makeZxid(this.#epoch, 0)))
      return this.fail(`NEWLEADER ${formatZxid(zxid)} does not match epoch ${this.#epoch}`);
    this.#enter('newLeader');
    this.ctx.reachability.setBlocked(this.leaderId, false);
    if (this.#received !== null) this.#adopt(this.#received);
    this.#received = null;
    out.setCurrentEpoch(this.#epoch);
    this.ctx.identity.beginEpoch(false);
    this.ctx.identity.learn(this.#extension ?? {});
    out.sendDurable(this.link, { type: Packet.ACK, zxid });
    for (const entry of history.entriesAfter(maxZxid(this.#commitPoint, history.lastCommitted), history.lastLogged))
      this.logged(entry);
  }

  #upToDate(): void {
    const { out } = this.ctx;
    if (this.#phase !== 'newLeader' || this.link === null) return this.fail('unexpected UPTODATE');
    if (this.#config !== null) this.ctx.activate(this.#config, null);
    this.#enter('active');
    this.ctx.reachability.forgetBlocked();
    out.sendDurable(this.link, { type: Packet.ACK, zxid: makeZxid(this.#epoch, 0) });
    this.nextSlice(this.link);
  }

  /** Applies a slice of the entries that were committed during synchronisation. Serving starts after the last slice. */
  nextSlice(link: LinkToken): void {
    const { config, history, identity, out } = this.ctx;
    if (link !== this.link) return;
    this.#awaitsIdentity = identity.isCommitting;
    if (this.#awaitsIdentity) return;
    this.#hasCaughtUp = this.#apply(config.sliceBytes);
    if (!this.#hasCaughtUp) return out.act({ kind: 'nextSlice', link });
    out.log(
      'info',
      `${this.kind} server ${this.leaderId} in epoch ${this.#epoch} from ${formatZxid(history.lastCommitted)}`,
    );
  }

  // ---- broadcast, and the same rules before it ----

  /** A duplicate proposal is ignored. A gap is rejected (ZOOKEEPER-4925). */
  #propose(entry: LogEntry): void {
    const { history, out } = this.ctx;
    if (!this.#syncStarted || this.#inSnapshot) return this.fail('PROPOSAL before synchronisation');
    const last = this.#received === null ? history.lastLogged : this.#received.last;
    if (compareZxid(entry.zxid, last) <= 0) return;
    if (!followsInHistory(last, entry.zxid))
      return this.fail(`gap in proposals: ${formatZxid(entry.zxid)} after ${formatZxid(last)}`);
    if (!this.ctx.app.readable(entry)) return this.fail(`cannot decode transaction ${formatZxid(entry.zxid)}`);
    if (this.#received !== null) {
      this.#received.entries.push(entry);
      this.#received.last = entry.zxid;
      return;
    }
    if (this.#phase === 'synchronisation') {
      // A DIFF stays in memory until UPTODATE, whereas the entries after a snapshot are applied as they arrive.
      if (!this.ctx.config.canHold(history.tailMemory))
        return this.#retryWithSnapshot('its DIFF is too large for the memory of this server');
      entry.txn = undefined;
    }
    history.append(entry);
    out.append(entry);
    if (this.acknowledging) this.logged(entry);
  }

  #inform(entry: LogEntry, designatedLeader: number | null = null): void {
    this.#propose(entry);
    if (this.link !== null) this.commit(entry.zxid, designatedLeader);
  }

  /** `designatedLeader` accompanies a reconfiguration, and is the server that leads from now on. */
  protected commit(zxid: Long, designatedLeader: number | null = null): void {
    if (!this.#syncStarted || this.#inSnapshot) return this.fail('COMMIT before synchronisation');
    const last = this.#received === null ? this.ctx.history.lastLogged : this.#received.last;
    if (compareZxid(zxid, last) > 0) return this.fail(`COMMIT of ${formatZxid(zxid)}, which is not logged`);
    const before = this.#commitPoint;
    if (compareZxid(zxid, this.#commitPoint) > 0) this.#commitPoint = zxid;
    if (this.#received !== null) this.#advance(this.#received);
    if (this.#phase !== 'active') return;
    if (this.#hasCaughtUp || designatedLeader !== null)
      return void this.#apply(Number.POSITIVE_INFINITY, designatedLeader);
    // While catching up, apply one entry for each new one, so that the backlog eventually drains.
    let count = counterOf(zxid) - (epochOf(before) === epochOf(zxid) ? counterOf(before) : 0);
    while (!this.#apply(1) && --count > 0);
  }

  /** A received snapshot is not visible yet, so committed entries are applied to it as they arrive. */
  #advance(received: ReceivedSnapshot): void {
    const { entries } = received;
    for (
      let next = entries.peek();
      next !== undefined && compareZxid(next.zxid, this.#commitPoint) <= 0;
      next = entries.peek()
    ) {
      entries.shift();
      this.ctx.app.advanceSnapshot(next);
      received.zxid = next.zxid;
      received.base = next;
    }
  }

  /**
   * Applies roughly `bytes` of committed entries in order, and activates any configuration in them. Returns true if
   * none is left.
   */
  #apply(bytes: number, designatedLeader: number | null = null): boolean {
    const { history, out, app } = this.ctx;
    assert(this.#phase === 'active', 'learner applied entries before UPTODATE');
    let applied = 0;
    for (let next = history.tail.peek(); next !== undefined; next = history.tail.peek()) {
      if (compareZxid(next.zxid, this.#commitPoint) > 0) break;
      if (applied >= bytes) return false;
      applied += sizeOfEntry(next);
      out.commit(history.commitNext());
      if (this.#syncPoints.length > 0) this.#completeSyncs();
      const config = app.configOf(next);
      if (config !== null)
        this.ctx.activate(config, zxidEquals(next.zxid, this.#commitPoint) ? designatedLeader : null);
    }
    return true;
  }

  #synced(point: Long): void {
    if (this.#syncPoints.length === this.#syncs.length) return this.fail('unsolicited SYNC');
    if (compareZxid(point, this.ctx.history.lastLogged) > 0)
      return this.fail(`SYNC at ${formatZxid(point)}, which is not logged`);
    this.#syncPoints.push(point);
    this.#completeSyncs();
  }

  #completeSyncs(): void {
    const { history, out } = this.ctx;
    while (this.#syncPoints.length > 0 && compareZxid(this.#syncPoints.at(0), history.lastCommitted) <= 0) {
      this.#syncPoints.shift();
      out.act({ kind: 'synced', request: this.#syncs.shift()! });
    }
  }

  protected fail(reason: string): void {
    if (this.link !== null) this.ctx.out.closeLink(this.link, reason);
    this.link = null;
    this.ctx.restartElection(`rejected the leader: ${reason}`);
  }
}
