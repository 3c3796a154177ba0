import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Request } from '../../base/model/records.ts';
import {
  compareZxid,
  counterOf,
  epochOf,
  formatZxid,
  makeZxid,
  maxZxid,
  nextZxid,
  ZXID_NONE,
  zxidEquals,
} from '../../base/model/zxid.ts';
import { assert } from '../../base/util/assert.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { ZabContext } from '../context.ts';
import { configText, isSameVoter, isVoter, serversIn } from '../ensemble-config.ts';
import type { LogEntry, LogRange } from '../entry.ts';
import type { IdentityFields, LeaderExtension } from '../extension.ts';
import {
  type AckEpochMessage,
  type LearnerInfoMessage,
  MAX_EPOCH,
  MAX_EPOCH_JUMP,
  Packet,
  type PingMessage,
  PROTOCOL_VERSION,
  type QuorumMessage,
  type RequestMessage,
  type RevalidateMessage,
} from '../messages.ts';
import type { LinkToken } from '../outbox.ts';
import { QuorumRules, type VoterSet } from '../quorum.ts';
import { isEmptyVoter, LearnerAdmission, learnerInfoFault } from '../sync/learner-admission.ts';
import { LearnerSync } from '../sync/learner-sync.ts';
import { isProgressPing } from '../sync/progress.ts';
import { InformBatches } from './inform-batches.ts';
import { LeadershipConfirmation } from './leadership-confirmation.ts';
import { type CommitMessage, LearnerHandle } from './learner-handle.ts';

/*
 * The leader orders the writes of one epoch, from its election until it steps down. It has a `LearnerHandle` for each
 * connected learner, and passes through these phases (docs/internals/protocol/quorum-port.md#joining):
 *
 * - discovery: waits for a quorum of FOLLOWERINFO, then chooses the new epoch;
 * - epochAck: waits for a quorum of ACKEPOCH, and resigns if one of those voters has a longer history;
 * - synchronisation: brings each learner up to the leader's history, and waits for a quorum of ACKs to NEWLEADER;
 * - broadcast: the leader is *established* and serves. Learners may join at any time;
 * - over: a reconfiguration has designated another leader, and this one commits nothing more.
 *
 * A write takes four steps, and is *outstanding* between the first and the last:
 *
 * 1. `#propose` gives the request the next zxid, logs the entry, and sends PROPOSAL to the followers.
 * 2. Each follower acknowledges the proposal once it is durable (`Follower.logged` in follower.ts).
 * 3. `#ack` receives the ACK, and `#countAcks` counts it. `persisted` counts the leader's own disk.
 * 4. `#commitReady` commits the oldest proposals that have a quorum. Followers get COMMIT, and observers INFORM.
 *
 * An entry is committed only after all earlier ones, and only when a quorum of voters has it on disk. The leader's own
 * vote is no exception. If a leader of three counted itself on proposing, one ACK would commit an entry that is on one
 * disk. After a power failure, the leader and the other follower could form a quorum without that entry.
 */

/** Limit on connections that have not sent FOLLOWERINFO or OBSERVERINFO. */
const MAX_UNIDENTIFIED = 256;

/** The leader's phases, in their only legal order. */
const PHASES = ['discovery', 'epochAck', 'synchronisation', 'broadcast', 'over'] as const;
type LeaderPhase = (typeof PHASES)[number];

/** A proposed transaction and the voters that have it on disk (docs/internals/architecture.md#writes-in-flight). */
class Proposal {
  acks: VoterSet = 0;

  constructor(
    readonly entry: LogEntry,
    /** Sequence number of the leader's own disk write. */
    readonly seq: number,
    /** The link of the learner that forwarded the request; null for a local request. */
    readonly from: LinkToken | null,
  ) {}
}

/** A configuration that is proposed but not yet committed. */
interface PendingConfig {
  readonly zxid: Long;
  readonly text: string;
}

export class Leader {
  readonly kind = 'leading';
  readonly #ctx: ZabContext;
  #self: VoterSet;
  readonly #handles = new Map<LinkToken, LearnerHandle>();
  /** Proposed but not yet committed. The zxids are consecutive, so an entry's index is its distance from the first. */
  readonly #outstanding = new Fifo<Proposal>();
  /** How many of the oldest outstanding proposals are on the leader's own disk. */
  #ownAcked = 0;
  /** By follower id, the last zxid that the leader has acknowledged. The follower might have committed up to there. */
  readonly #leaderAcked = new Map<number, Long>();
  readonly #confirmation: LeadershipConfirmation;
  readonly #informs: InformBatches;
  readonly #admission: LearnerAdmission;
  readonly #sync: LearnerSync;
  #phase: LeaderPhase = 'discovery';
  #epoch = 0;
  /**
   * Voters that have promised to follow no earlier epoch and whose history is not longer than ours.
   * The promise holds even if the link is lost later.
   */
  #promised: VoterSet;
  /** The voters in `#promised` that cannot have lost a write that they once acknowledged. */
  #vouching: VoterSet;
  /** What each voter in `#promised` knew about the ensemble's identity. */
  readonly #identities = new Map<VoterSet, IdentityFields>();
  /**
   * Sequence number of the currentEpoch write. The leader's own ACK of NEWLEADER counts once this write and all earlier
   * ones are durable.
   */
  #newLeaderSeq = Number.POSITIVE_INFINITY;
  #durableSeq = 0;
  #config: PendingConfig | null = null;
  #lastProposed: Long;
  #establishBy: number;
  /** When a transfer last advanced that the establishment waits for, monotonic ms. */
  #advancedAt = Number.NEGATIVE_INFINITY;
  #hasCheckedProgress = false;
  #nextTick: number;

  constructor(ctx: ZabContext) {
    this.#ctx = ctx;
    this.#self = ctx.config.quorum.bit(ctx.config.id);
    this.#promised = this.#self;
    this.#vouching = ctx.screen.abstains ? 0 : this.#self;
    this.#lastProposed = ctx.history.lastLogged;
    this.#establishBy = ctx.now + ctx.config.initTime;
    this.#nextTick = ctx.now + ctx.config.tickTime / 2;
    this.#confirmation = new LeadershipConfirmation(ctx, this.#handles, () => this.#lastProposed);
    this.#informs = new InformBatches(ctx, this.#handles);
    this.#admission = new LearnerAdmission(ctx, this, {
      confirmers: (handle) => this.#confirmers(handle),
      leaderAcked: this.#leaderAcked,
      synchronise: (handle) => this.#startSync(handle),
      refuse: (handle, diverged) => this.#refuse(handle, diverged),
    });
    this.#sync = new LearnerSync(ctx, this, {
      outstanding: this.#outstanding,
      extend: (handle, fields) => this.#extend(handle, fields),
      configText: () => this.#configText(),
    });
  }

  get serving(): boolean {
    return this.#phase === 'broadcast';
  }

  get epoch(): number {
    return this.#epoch;
  }

  get leaderId(): number {
    return this.#ctx.config.id;
  }

  get lastProposed(): Long {
    return this.#lastProposed;
  }

  get deadline(): number {
    return Math.min(this.#nextTick, this.#informs.deadline);
  }

  start(): void {
    this.#discover();
  }

  /** Ends the role and closes all links to learners. */
  stop(): void {
    for (const handle of this.#handles.values()) this.#ctx.out.closeLink(handle.link, 'no longer leading');
    this.#handles.clear();
  }

  #enter(phase: LeaderPhase): void {
    assert(PHASES.indexOf(phase) === PHASES.indexOf(this.#phase) + 1, 'leader skipped or repeated a phase');
    this.#phase = phase;
  }

  // ---- inputs ----

  /** A learner has connected. */
  incoming(link: LinkToken): void {
    this.#limitUnidentified();
    this.#handles.set(link, new LearnerHandle(link, this.#ctx.out, this.#ctx.now, this.#ctx.config.initTime));
  }

  /**
   * A learner identifies itself immediately. The oldest unidentified connection is closed, so that unknown clients
   * cannot exhaust the process's file descriptors.
   */
  #limitUnidentified(): void {
    let unidentified = 0;
    let oldest: LearnerHandle | undefined;
    for (const handle of this.#handles.values()) {
      if (handle.phase !== 'connected' && handle.phase !== 'refused') continue;
      oldest ??= handle;
      unidentified++;
    }
    if (oldest !== undefined && unidentified >= MAX_UNIDENTIFIED)
      this.#drop(oldest, 'too many connections that have not identified themselves');
  }

  closed(link: LinkToken): void {
    this.#handles.delete(link);
  }

  message(link: LinkToken, m: QuorumMessage): void {
    const handle = this.#handles.get(link);
    if (handle === undefined) return;
    handle.lastHeard = this.#ctx.now;
    switch (m.type) {
      case Packet.ACK:
        return this.#ack(handle, m.zxid);
      case Packet.PING:
        if (!isProgressPing(m)) return this.#pingResponse(handle, m);
        return m.touches === null ? this.streamProgress(link) : undefined;
      case Packet.REQUEST:
      case Packet.REVALIDATE:
        return this.forwarded(link, m);
      case Packet.FOLLOWERINFO:
      case Packet.OBSERVERINFO:
        return this.#learnerInfo(handle, m);
      case Packet.ACKEPOCH:
        return this.#ackEpoch(handle, m);
      default:
        return this.#drop(handle, `unexpected packet type ${m.type} from a learner`);
    }
  }

  /**
   * A learner forwards a session's request. This does not prove liveness, because the message might have been queued.
   */
  forwarded(link: LinkToken, m: RequestMessage | RevalidateMessage): void {
    const handle = this.#handles.get(link);
    if (handle === undefined) return;
    if (m.type === Packet.REVALIDATE) return this.#revalidate(handle, m);
    if (handle.phase !== 'active') return this.#drop(handle, 'REQUEST before UPTODATE');
    this.request(m.request, link);
  }

  /** All writes up to sequence number `seq` are durable. */
  persisted(seq: number): void {
    assert(seq <= this.#ctx.out.seq, 'a write was reported durable before it was issued');
    this.#durableSeq = seq;
    if (this.#phase === 'epochAck') this.#checkEpochAcks();
    if (this.#phase === 'synchronisation') this.#checkNewLeaderAcks();
    if (this.#phase !== 'broadcast') return;
    for (; this.#ownAcked < this.#outstanding.length; this.#ownAcked++) {
      const proposal = this.#outstanding.at(this.#ownAcked);
      if (proposal.seq > seq) break;
      proposal.acks |= this.#self;
    }
    this.#commitReady();
    this.#acknowledge();
  }

  /**
   * Reports the leader's durable zxid to each follower that forms a quorum with it. The follower commits as soon as it
   * has the entry on disk too, which saves the ACK and COMMIT round trip. Every later leader finds the entry in one of
   * the two logs. A reconfiguration waits for COMMIT, because different voters count from then on.
   */
  #acknowledge(): void {
    if (this.#ownAcked === 0 || this.#config !== null || this.#phase !== 'broadcast') return;
    const { zxid } = this.#outstanding.at(this.#ownAcked - 1).entry;
    for (const h of this.#handles.values()) {
      if (!h.takesLeaderAcks || h.phase !== 'active' || h.bit === 0 || h.awaitsSync) continue;
      const serverId = h.serverId as number;
      if (compareZxid(zxid, this.#leaderAcked.get(serverId) ?? ZXID_NONE) <= 0) continue;
      if (!this.#ctx.config.quorum.isQuorum(this.#self | h.bit)) continue;
      this.#leaderAcked.set(serverId, zxid);
      h.forward({ type: Packet.ACK, zxid });
      if (compareZxid(h.lastRequested, h.leaderAcked) > 0) this.#ctx.out.answer(h.link);
      h.leaderAcked = zxid;
    }
  }

  /** A snapshot stream has ended. */
  snapshotStreamed(link: LinkToken): void {
    const handle = this.#handles.get(link);
    if (handle !== undefined) this.#sync.snapshotStreamed(handle);
  }

  /** The link has capacity for the next slice of its backlog. */
  nextSlice(link: LinkToken): void {
    const handle = this.#handles.get(link);
    if (handle === undefined) return;
    this.streamProgress(link);
    this.#sync.sendSlice(handle);
  }

  /** All connected learners, in any phase. */
  get learners(): ReadonlyMap<LinkToken, LearnerHandle> {
    return this.#handles;
  }

  /** The number of unanswered syncs. */
  get pendingSyncs(): number {
    return this.#confirmation.pending;
  }

  /** A learner's transfer has advanced: it is slow but alive. */
  streamProgress(link: LinkToken): void {
    const handle = this.#handles.get(link);
    if (handle === undefined || !handle.forwarding) return;
    const { now, config } = this.#ctx;
    this.#sync.advanced(handle);
    // The first slices only fill buffers, and do so again each time that a stalled learner reconnects.
    if (handle.bit !== 0 && now - handle.syncingSince >= config.tickTime / 2) this.#advancedAt = now;
  }

  /** Must be called regularly. After a restore, this server's own history takes long to store. */
  checkProgress(hasStored: boolean): void {
    // The first check can report the last writes of the previous role.
    if (hasStored && this.#hasCheckedProgress) this.#advancedAt = this.#ctx.now;
    this.#hasCheckedProgress = true;
  }

  /** While the transfer of a voter advances, this server waits, and so must the other learners. */
  #awaitTransfers(): void {
    const deadline = this.#advancedAt + this.#ctx.config.initTime;
    if (deadline <= this.#establishBy) return;
    this.#establishBy = deadline;
    for (const h of this.#handles.values()) if (h.isWaiting) h.keepWaiting(Math.max(h.deadline, deadline));
  }

  /**
   * The log was read for a learner. `entries` extend to the start of the in-memory history, or are null if the log
   * cannot supply them. They include the learner's last entry if it reported the preceding zxid.
   */
  logRead(link: LinkToken, entries: LogRange | null): void {
    const handle = this.#handles.get(link);
    if (handle !== undefined) this.#sync.logRead(handle, entries);
  }

  /** A write or a sync, from this process (`from` is null) or from a learner. Returns false if it was not accepted. */
  request(request: Request, from: LinkToken | null): boolean {
    if (this.#phase !== 'broadcast') return false;
    if (request.op === Op.sync) {
      this.#confirmation.sync(request, from);
      return true;
    }
    if (counterOf(this.#lastProposed) >= THRESHOLDS.lastCounter) {
      this.#ctx.restartElection('the zxid counter of this epoch is exhausted', 'info');
      return false;
    }
    this.#propose(request, from);
    return true;
  }

  revalidate(sessionId: Long, timeout: number): boolean {
    return this.#ctx.app.revalidate(sessionId, timeout, null);
  }

  /**
   * Whether {@link replace} is allowed. A pending reconfiguration must commit first: the new state carries the current
   * membership, while the pending voters might already count.
   */
  get mayReplace(): boolean {
    return this.#phase === 'broadcast' && this.#config === null;
  }

  /**
   * Replaces the entire history with the state that the application has staged, as if it were the next transaction of
   * this epoch. The state is too large to propose, so the role ends. This server now has the longest history: it wins
   * the election and sends the others a snapshot. Until a quorum has it, the state is a logged but uncommitted entry,
   * which another leader can truncate.
   *
   * Returns its zxid, which is greater than `highest`, the last zxid in the new state. Returns null if that requires a
   * later epoch, which the next election starts.
   */
  replace(highest: Long): Long | null {
    const { history, out } = this.#ctx;
    if (counterOf(this.#lastProposed) >= THRESHOLDS.lastCounter || compareZxid(this.#lastProposed, highest) < 0) {
      history.heardEpoch = Math.max(history.heardEpoch, epochOf(highest));
      this.#ctx.restartElection('the state to restore requires a later epoch');
      return null;
    }
    const zxid = nextZxid(this.#lastProposed);
    out.installSnapshot();
    history.reset(zxid);
    this.#ctx.restartElection('a restore has replaced its state');
    return zxid;
  }

  /**
   * A voter has moved on to a later election. If too few followers are connected, waiting for them would take the whole
   * initLimit (ZOOKEEPER-3109). A long transfer completes first: that voter might only have timed out waiting for it,
   * and would do so in every term.
   */
  overtaken(voter: number): void {
    if (this.#phase === 'broadcast' || this.#ctx.config.quorum.isQuorum(this.#identifiedVoters())) return;
    const isTransferring = this.#handles.values().some((h) => h.bit !== 0 && !h.isWaiting);
    if (isTransferring && this.#ctx.now - this.#advancedAt < this.#ctx.config.initTime) return;
    this.#ctx.restartElection(`server ${voter} has moved on to a later election before a quorum connected`, 'info');
  }

  tick(): void {
    const { now, config } = this.#ctx;
    this.#informs.sendIfDue();
    if (now < this.#nextTick) return;
    this.#nextTick = now + config.tickTime / 2;
    if (this.#phase !== 'broadcast') this.#awaitTransfers();
    for (const handle of this.#handles.values()) {
      if (handle.phase === 'active') {
        if (now - handle.lastHeard > config.syncTime)
          this.#drop(handle, `no message for ${Math.round(now - handle.lastHeard)} ms`);
      } else if (now > handle.deadline) this.#drop(handle, `synchronisation timed out (${handle.phase})`);
    }
    if (this.#phase !== 'broadcast') {
      if (this.#phase === 'epochAck') this.#logWaitReason();
      if (now > this.#establishBy) this.#ctx.restartElection(`no quorum within initLimit (${this.#phase})`);
      return;
    }
    let alive = this.#self;
    for (const h of this.#handles.values()) if (h.forwarding) alive |= h.bit;
    if (!config.quorum.isQuorum(alive)) return this.#ctx.restartElection('lost the quorum of followers', 'info');
    this.#commitIdentity();
    this.pingAll();
  }

  pingAll(): void {
    if (this.#phase === 'broadcast') this.#confirmation.heartbeat(true);
  }

  // ---- discovery ----

  #learnerInfo(handle: LearnerHandle, m: LearnerInfoMessage): void {
    const { config } = this.#ctx;
    const isParticipant = m.type === Packet.FOLLOWERINFO;
    if (handle.phase !== 'connected') return this.#drop(handle, 'duplicate FOLLOWERINFO');
    if (m.extension?.transfer === true)
      return this.#drop(handle, 'it asks for a history transfer, but this server leads');
    handle.extension = m.extension;
    if (this.#ctx.screen.refusesForeign(m.serverId, m.extension)) return this.#refuse(handle);
    const fault = learnerInfoFault(this.#ctx, m);
    if (fault !== undefined) return this.#drop(handle, fault);
    if (this.#phase === 'broadcast' && this.#admission.rejects(handle, m)) return;
    if (compareZxid(m.configVersion, config.ensemble.version) > 0)
      return this.#drop(handle, 'it has a newer configuration');
    const acceptedEpoch = epochOf(m.zxid);
    const plausible = Math.max(this.#ctx.history.promisedEpoch, this.#epoch, config.clockEpoch?.() ?? 0);
    const reachable = Math.min(plausible + MAX_EPOCH_JUMP, MAX_EPOCH - 1);
    if (acceptedEpoch > reachable)
      return this.#drop(handle, `accepted epoch ${acceptedEpoch} exceeds the limit ${reachable}`);
    for (const other of this.#handles.values()) {
      if (other !== handle && other.serverId === m.serverId) this.#drop(other, `server ${m.serverId} has reconnected`);
    }
    handle.phase = 'known';
    handle.serverId = m.serverId;
    handle.isParticipant = isParticipant;
    handle.takesLeaderAcks = m.takesLeaderAcks === true;
    handle.setVote(config.quorum);
    handle.acceptedEpoch = acceptedEpoch;
    if (this.#phase === 'discovery') return this.#discover();
    this.#leaderInfo(handle);
  }

  /** Sends a learner the reason why it cannot follow. The learner closes the link, so that the message is not lost. */
  #refuse(handle: LearnerHandle, diverged?: string): void {
    handle.phase = 'refused';
    handle.isParticipant = false;
    handle.bit = 0;
    this.#sendLeaderInfo(handle, { diverged });
  }

  #extend(handle: LearnerHandle, fields?: LeaderExtension): { readonly extension?: LeaderExtension } {
    return handle.extend({
      ...this.#ctx.identity.announcement,
      empty: this.#ctx.history.empty,
      established: this.serving,
      ...fields,
    });
  }

  /** This server and the voters that have identified themselves. */
  #identifiedVoters(): VoterSet {
    let set = this.#self;
    for (const h of this.#handles.values()) set |= h.bit;
    return set;
  }

  #discover(): void {
    const { config, history, out } = this.#ctx;
    if (!config.quorum.isQuorum(this.#identifiedVoters())) return;
    let highest = Math.max(history.promisedEpoch, history.heardEpoch);
    for (const h of this.#handles.values()) highest = Math.max(highest, h.acceptedEpoch);
    this.#enter('epochAck');
    this.#epoch = highest + 1;
    history.promise(this.#epoch);
    out.setAcceptedEpoch(this.#epoch);
    for (const h of this.#handles.values()) if (h.phase === 'known') this.#leaderInfo(h);
    this.#checkEpochAcks();
  }

  /**
   * A learner that has accepted a later epoch cannot follow this one and would be missing until the next election. So
   * start a later epoch now, even for an observer (ZOOKEEPER-335, ZOOKEEPER-3608).
   */
  #leaderInfo(handle: LearnerHandle): void {
    if (handle.acceptedEpoch > this.#epoch) {
      const { history } = this.#ctx;
      const reason = `it has accepted epoch ${handle.acceptedEpoch}, which is later than the leader's epoch ${this.#epoch}`;
      history.heardEpoch = Math.max(history.heardEpoch, handle.acceptedEpoch);
      this.#ctx.restartElection(`server ${handle.serverId}: ${reason}`, 'info');
      return this.#drop(handle, reason);
    }
    // The learner might persist the epoch before this server does. The epoch belongs to this server only once a quorum
    // of promises is durable, including its own.
    this.#sendLeaderInfo(handle);
  }

  #sendLeaderInfo(handle: LearnerHandle, fields?: LeaderExtension): void {
    const info = { type: Packet.LEADERINFO, zxid: makeZxid(this.#epoch, 0), protocolVersion: PROTOCOL_VERSION };
    this.#ctx.out.send(handle.link, { ...info, ...this.#extend(handle, { progress: true, leases: true, ...fields }) });
  }

  #ackEpoch(handle: LearnerHandle, m: AckEpochMessage): void {
    if (handle.phase !== 'known' || this.#phase === 'discovery') return this.#drop(handle, 'unexpected ACKEPOCH');
    handle.phase = 'epochAcked';
    handle.currentEpoch = m.currentEpoch;
    handle.lastZxid = m.zxid;
    if (this.#phase === 'epochAck') return this.#checkEpochAcks();
    this.#admission.consider(handle);
  }

  #checkEpochAcks(): void {
    const { config, history, identity, screen, out } = this.#ctx;
    if (history.acceptedEpoch !== this.#epoch) return;
    for (const h of this.#handles.values()) {
      if (h.phase !== 'epochAcked' || h.currentEpoch === -1) continue;
      if (h.bit === 0 || screen.isExcluded(h.serverId as number)) continue;
      const isEmpty = isEmptyVoter(this.#ctx, h);
      const ahead = h.currentEpoch - history.reachedEpoch || compareZxid(h.lastZxid, history.lastLogged);
      if (!isEmpty && ahead > 0) {
        return this.#ctx.restartElection(
          `server ${h.serverId} has a longer history: epoch ${h.currentEpoch}, ${formatZxid(h.lastZxid)}`,
          'info',
        );
      }
      this.#promised |= h.bit;
      if (!isEmpty) this.#vouching |= h.bit;
      this.#identities.set(h.bit, h.extension ?? {});
    }
    if (!config.quorum.isQuorum(this.#promised)) return;
    if (!config.quorum.intersectsEveryQuorum(this.#vouching)) return;
    this.#enter('synchronisation');
    identity.beginEpoch(config.ensemble.isAlone);
    identity.propose([...this.#identities.values()], this.#epoch);
    this.#newLeaderSeq = out.setCurrentEpoch(this.#epoch);
    this.#admitWaiting();
  }

  #logWaitReason(): void {
    const { config, screen } = this.#ctx;
    const empty = config.quorum.ids.filter((id) => (config.quorum.bit(id) & this.#promised & ~this.#vouching) !== 0);
    if (empty.length > 0) screen.warnAboutEmptyVoters(empty);
  }

  // ---- admission ----

  #admitWaiting(): void {
    for (const handle of this.#handles.values()) if (this.#phase !== 'over') this.#admission.consider(handle);
  }

  #confirmers(handle: LearnerHandle): VoterSet {
    if (!this.serving) return this.#synchronised();
    handle.awaitedRound ??= this.#confirmation.heartbeat();
    return this.#confirmation.confirmers(handle.awaitedRound);
  }

  /** The voters that have this epoch and its initial history on disk. */
  #synchronised(counts: (handle: LearnerHandle) => boolean = () => true): VoterSet {
    let set = this.#durableSeq >= this.#newLeaderSeq ? this.#self : 0;
    for (const h of this.#handles.values())
      if ((h.phase === 'newLeaderAcked' || h.phase === 'active') && counts(h)) set |= h.bit;
    return set;
  }

  /** Commits the proposed identity if a quorum has stored it. */
  #commitIdentity(): void {
    const { config, identity } = this.#ctx;
    if (config.quorum.isQuorum(this.#synchronised((h) => h.extension?.storesIdentity === true)))
      identity.commitProposal();
  }

  // ---- synchronisation ----

  /** From here on the learner receives every proposal and commit after `upTo`, following the synchronisation. */
  #startSync(handle: LearnerHandle): void {
    const { history } = this.#ctx;
    const kept = this.#committedBy(handle);
    // The learner might now truncate what it acknowledged over an earlier link. If the old ACKs still counted, a
    // transaction could be committed that too few disks have. So it receives and acknowledges those proposals again.
    for (const proposal of this.#outstanding) {
      if (compareZxid(proposal.entry.zxid, kept) <= 0) proposal.acks |= handle.bit;
      else proposal.acks &= ~handle.bit;
    }
    if (this.#phase === 'broadcast') this.#commitReady();
    const upTo = this.#phase === 'broadcast' ? maxZxid(history.lastCommitted, kept) : history.lastLogged;
    this.#sync.start(handle, this.#admission.plan(handle, upTo));
  }

  /**
   * The last zxid that a follower might have committed early. It keeps those entries, even if its ACK was lost with the
   * link.
   */
  #committedBy({ serverId, lastZxid }: LearnerHandle): Long {
    const acked = this.#leaderAcked.get(serverId as number);
    if (acked === undefined || epochOf(lastZxid) !== this.#epoch) return ZXID_NONE;
    return compareZxid(lastZxid, acked) < 0 ? lastZxid : acked;
  }

  /**
   * The configuration for a learner that joins now. Before the leader is established, this is the last one in the log,
   * which is committed with the log. As in ZooKeeper, a configuration that came from files gets the start of the epoch
   * as its version, so that servers with a different membership can determine which is newer.
   */
  #configText(): string {
    const { text, version, servers, latest, learnsFromVotes } = this.#ctx.config.ensemble;
    if (this.#phase === 'broadcast') return text;
    return learnsFromVotes && version.isZero() && latest === text
      ? configText(servers, makeZxid(this.#epoch, 0))
      : latest;
  }

  #checkNewLeaderAcks(): void {
    const { config, history, identity, out } = this.#ctx;
    if (!config.quorum.isQuorum(this.#synchronised())) return this.#admitWaiting();
    this.#commitIdentity();
    if (identity.isCommitting) return;
    const text = this.#configText();
    this.#enter('broadcast');
    this.#ctx.reachability.forgetBlocked();
    this.#lastProposed = makeZxid(this.#epoch, 0);
    while (history.tail.length > 0) out.commit(history.commitNext());
    out.log('info', `leading epoch ${this.#epoch} from ${formatZxid(history.lastCommitted)}`);
    for (const h of this.#handles.values()) if (h.phase === 'newLeaderAcked') this.#sync.upToDate(h);
    if (text !== config.ensemble.text) this.#activate(text, this.#nextLeader(text, makeZxid(this.#epoch, 0)));
    this.#admitWaiting();
  }

  // ---- broadcast ----

  #propose(request: Request, from: LinkToken | null): void {
    const { app, history, out } = this.#ctx;
    const zxid = nextZxid(this.#lastProposed);
    const entry = app.prepare(request, zxid, from);
    assert(epochOf(zxid) === this.#epoch, 'leader proposed a zxid of another epoch');
    assert(zxidEquals(entry.zxid, zxid), 'the prepared transaction does not have the next zxid');
    this.#lastProposed = zxid;
    history.append(entry);
    this.#outstanding.push(new Proposal(entry, out.append(entry), from));
    if (request.op === Op.reconfig) this.#proposed(entry);
    const message: QuorumMessage = { type: Packet.PROPOSAL, entry };
    for (const h of this.#handles.values()) {
      if (h.isParticipant && h.forwarding) h.forward(message);
      if (h.link === from) h.lastRequested = zxid;
    }
  }

  /** Once a reconfiguration is proposed, everything requires a quorum of both the old and the new voters. */
  #proposed(entry: LogEntry): void {
    const { app, config } = this.#ctx;
    const text = app.configOf(entry);
    if (text === null) return;
    this.#config = { zxid: entry.zxid, text };
    config.ensemble.setLogged(text);
    this.#recountAcks();
  }

  #ack(handle: LearnerHandle, zxid: Long): void {
    if (!handle.forwarding) return this.#drop(handle, 'ACK before synchronisation started');
    if (zxidEquals(zxid, makeZxid(this.#epoch, 0))) {
      if (handle.phase === 'newLeaderSent') {
        handle.phase = 'newLeaderAcked';
        handle.acked = maxZxid(handle.acked, zxid);
        // The identity may have been committed while this server ran a release without one.
        this.#ctx.identity.learn({ ensemble: handle.extension?.ensemble });
        this.#commitIdentity();
        if (this.#phase === 'synchronisation') this.#checkNewLeaderAcks();
        else this.#sync.upToDate(handle);
        if (this.#phase === 'broadcast') this.#acknowledged(handle);
      }
      return;
    }
    if (compareZxid(zxid, this.#lastProposed) > 0)
      return this.#drop(handle, `ACK of ${formatZxid(zxid)}, which was never proposed`);
    if (compareZxid(zxid, handle.acked) > 0) handle.acked = zxid;
    if (this.#phase === 'broadcast') this.#acknowledged(handle);
  }

  #acknowledged(handle: LearnerHandle): void {
    if (this.#countAcks(handle)) this.#commitReady();
  }

  /**
   * An ACK of one entry covers all earlier ones, because a log has no gaps. ACKs count only after the ACK of NEWLEADER:
   * until then the epoch is not on that disk, and after a crash the learner could follow an older leader. An early ACK
   * is not a reason to resign (ZOOKEEPER-4685). Returns whether there was anything to count.
   */
  #countAcks(handle: LearnerHandle): boolean {
    if (handle.bit === 0 || (handle.phase !== 'active' && handle.phase !== 'newLeaderAcked')) return false;
    if (epochOf(handle.acked) !== this.#epoch || handle.counted === counterOf(handle.acked)) return false;
    const first = this.#outstanding.peek();
    if (first !== undefined) {
      const base = counterOf(first.entry.zxid);
      const end = counterOf(handle.acked) - base;
      assert(end < this.#outstanding.length, 'leader counted an ACK beyond its last proposal');
      for (let i = Math.max(0, handle.counted + 1 - base); i <= end; i++) this.#outstanding.at(i).acks |= handle.bit;
    }
    handle.counted = counterOf(handle.acked);
    return true;
  }

  /** Recounts the ACKs of outstanding proposals after the voters have changed. */
  #recountAcks(): void {
    const { id, quorum } = this.#ctx.config;
    this.#self = quorum.bit(id);
    for (let i = 0; i < this.#outstanding.length; i++)
      this.#outstanding.at(i).acks = i < this.#ownAcked ? this.#self : 0;
    for (const h of this.#handles.values()) {
      h.setVote(quorum);
      h.counted = 0;
      this.#countAcks(h);
    }
  }

  #commitReady(): void {
    const { config, history, out } = this.#ctx;
    for (let head = this.#outstanding.peek(); head !== undefined; head = this.#outstanding.peek()) {
      if (!config.quorum.isQuorum(head.acks)) break;
      const { entry } = head;
      const change = this.#config !== null && zxidEquals(entry.zxid, this.#config.zxid) ? this.#config : null;
      const designatedLeader = change === null ? null : this.#nextLeader(change.text, change.zxid);
      // No server could take over yet. Retry at the next ACK from one that has logged the reconfiguration.
      if (change !== null && designatedLeader === null) break;
      assert(history.tail.peek() === entry, 'leader committed out of log order');
      this.#outstanding.shift();
      if (this.#ownAcked > 0) this.#ownAcked--;
      out.commit(history.commitNext());
      if (change === null || designatedLeader === null) {
        this.#broadcastCommit(head, { type: Packet.COMMIT, zxid: entry.zxid }, { type: Packet.INFORM, entry });
        continue;
      }
      this.#broadcastCommit(
        head,
        { type: Packet.COMMITANDACTIVATE, zxid: entry.zxid, designatedLeader },
        { type: Packet.INFORMANDACTIVATE, entry, designatedLeader },
      );
      this.#activate(change.text, designatedLeader);
      if (this.#phase !== 'broadcast') return;
    }
    // A COMMIT that tells a follower nothing new travels with the next message.
    for (const h of this.#handles.values())
      if (h.isParticipant && !h.commitsEarly(history.lastCommitted)) h.sendDeferred();
    this.#confirmation.completeSyncs();
    this.#informs.sendIfDue();
  }

  /** An observer gets its own transactions and reconfigurations at once, and the others with the next batch. */
  #broadcastCommit({ entry, from }: Proposal, commit: CommitMessage, inform: CommitMessage): void {
    let isDeferred = false;
    for (const h of this.#handles.values()) {
      if (!h.forwarding) continue;
      if (h.isParticipant) {
        if (!h.defer(commit)) h.forwardCommit(commit);
      } else if (h.link !== from && h.defer(inform)) isDeferred = true;
      else h.forwardCommit(inform);
    }
    if (isDeferred) this.#informs.add(entry);
    if (from !== null) this.#ctx.out.answer(from);
  }

  // ---- reconfiguration ----

  /**
   * Chooses the leader after a reconfiguration: this server, if it still votes at the same address. Otherwise the most
   * recently added voter among those that have logged the change, because in a rolling replacement it is the last to
   * leave, and if possible one that is not shutting down.
   * If no such voter is connected, this server if its vote alone is a quorum, and otherwise null.
   */
  #nextLeader(text: string, change: Long): number | null {
    const { id, ensemble } = this.#ctx.config;
    const next = serversIn(text) ?? [];
    if (isSameVoter(serversIn(ensemble.text) ?? [], next, id)) return id;
    const quorum = new QuorumRules(next.filter(isVoter));
    const ready = new Set<number | null>();
    for (const h of this.#handles.values()) {
      if (h.phase === 'active' && h.isParticipant && compareZxid(h.acked, change) >= 0) ready.add(h.serverId);
    }
    const able = next.filter(
      (server) => ready.has(server.id) && quorum.isVoter(server.id) && quorum.weight(server.id) > 0,
    );
    const last = able.findLast((server) => !this.#ctx.config.guide?.isLeaving(server.id)) ?? able.at(-1);
    return last?.id ?? (quorum.isQuorum(quorum.bit(id)) ? id : null);
  }

  /**
   * Activates a committed configuration. Later proposals are counted by the new voters alone. A leader that is not
   * designated leaves them to its successor.
   */
  #activate(text: string, designatedLeader: number | null): void {
    this.#config = null;
    this.#ctx.activate(text, designatedLeader);
    if (designatedLeader === this.#ctx.config.id) return this.#recountAcks();
    this.#enter('over');
    // There will be no next slice, and the learners must learn who the new leader is.
    for (const h of this.#handles.values()) if (h.phase === 'active') h.sendSlice(Number.POSITIVE_INFINITY);
  }

  #pingResponse(handle: LearnerHandle, m: PingMessage): void {
    if (handle.phase !== 'active' || m.touches === null) return this.#drop(handle, 'unexpected PING');
    handle.pong();
    this.#ctx.app.touch(m.touches);
    this.#confirmation.completeSyncs();
    this.#admitWaiting();
  }

  #revalidate(handle: LearnerHandle, m: RevalidateMessage): void {
    if (handle.phase !== 'active' || m.timeout === undefined) return this.#drop(handle, 'unexpected REVALIDATE');
    const valid = this.#ctx.app.revalidate(m.sessionId, m.timeout, handle.link);
    handle.forward({ type: Packet.REVALIDATE, sessionId: m.sessionId, valid });
  }

  #drop(handle: LearnerHandle, reason: string): void {
    this.#handles.delete(handle.link);
    this.#ctx.out.closeLink(
      handle.link,
      `${handle.serverId === null ? 'learner' : `server ${handle.serverId}`}: ${reason}`,
    );
  }
}
