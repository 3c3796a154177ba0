import type Long from 'long';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { clearArray } from '../../base/util/clear-array.ts';
import { Fifo } from '../../base/util/fifo.ts';
import type { LogEntry } from '../entry.ts';
import type { LeaderExtension, LearnerExtension } from '../extension.ts';
import {
  type CommitAndActivateMessage,
  type EntryMessage,
  type InformAndActivateMessage,
  Packet,
  type QuorumMessage,
  type ZxidMessage,
} from '../messages.ts';
import type { LinkToken, Outbox } from '../outbox.ts';
import type { QuorumRules, VoterSet } from '../quorum.ts';
import { PROGRESS } from '../sync/progress.ts';
import type { Difference } from '../sync/sync-plan.ts';
import { SyncBacklog, sizeOf } from './sync-backlog.ts';

/**
 * A learner's progress. It only moves forward, one step at a time:
 *
 *     connected -> known -> epochAcked -> syncing -> newLeaderSent -> newLeaderAcked -> active
 *      (link)  FOLLOWERINFO   ACKEPOCH    DIFF/TRUNC/SNAP  NEWLEADER         ACK        UPTODATE
 *
 * A learner of another ensemble or history is `refused` before its synchronisation.
 */
export type LearnerPhase =
  'connected' | 'known' | 'epochAcked' | 'syncing' | 'newLeaderSent' | 'newLeaderAcked' | 'active' | 'refused';

/** COMMIT, INFORM, or their reconfiguration variants. */
export type CommitMessage = ZxidMessage | EntryMessage | CommitAndActivateMessage | InformAndActivateMessage;

const zxidOf = (message: CommitMessage): Long => ('entry' in message ? message.entry.zxid : message.zxid);

/** The leader's view of one learner: its progress, its deadline and the messages that must wait. */
export class LearnerHandle {
  phase: LearnerPhase = 'connected';
  /** Null until the learner has identified itself. */
  serverId: number | null = null;
  /** Whether the learner acknowledges proposals, with or without a vote. */
  isParticipant = false;
  /**
   * The learner's bit in voter sets. Observers have 0, so they never count: a quorum with an observer could lack a
   * voter that has the data (ZOOKEEPER-2959). A follower that is not (yet) a member also has 0.
   */
  bit: VoterSet = 0;
  acceptedEpoch = 0;
  takesLeaderAcks = false;
  /** From FOLLOWERINFO or OBSERVERINFO. Undefined for Apache ZooKeeper. */
  extension: LearnerExtension | undefined;
  /** Evidence that it has diverged, provided that the other voters confirm this leader. */
  contradiction: string | undefined;
  /** The PING round in which the other voters must confirm this leader before this learner gets a response. */
  awaitedRound: number | undefined;
  #knowsIdentity = false;
  /** From ACKEPOCH. */
  currentEpoch = -1;
  lastZxid: Long = ZXID_NONE;
  /** Highest zxid that it has acknowledged. */
  acked: Long = ZXID_NONE;
  /** Highest zxid that the leader has acknowledged on this link. */
  leaderAcked: Long = ZXID_NONE;
  /** The last proposal of a request from this link. */
  lastRequested: Long = ZXID_NONE;
  /** Counter in this epoch up to which `acked` has been counted. */
  counted = 0;
  /** While the log is being read for it: what it lacks, and the part of that which comes from memory. */
  logSync: (Difference & { readonly memoryFrom: Long; readonly memory: readonly LogEntry[] }) | null = null;
  /** When the learner's synchronisation began, monotonic ms. */
  syncingSince = Number.POSITIVE_INFINITY;
  /** Until the learner is active: the deadline for its next progress. Monotonic ms. */
  deadline: number;
  lastHeard: number;
  /** Messages queued after a snapshot, a DIFF or held COMMITs. Null: messages are sent immediately. */
  #backlog: SyncBacklog | null = null;
  /**
   * COMMITs between NEWLEADER and UPTODATE. They wait for UPTODATE, because a 3.8.0 follower fails
   * on them (ZOOKEEPER-4394).
   */
  #heldCommits: QuorumMessage[] = [];
  /**
   * For each of its unanswered SYNCs, in order, the last zxid that was proposed when it arrived.
   */
  readonly #syncs = new Fifo<Long>();
  /** COMMITs and INFORMs that wait for a SYNC response. */
  readonly #afterSync = new Fifo<CommitMessage>();
  #afterSyncBytes = 0;
  /** An observer's INFORMs or a follower's last COMMIT, which wait for the end of a batch or any other message. */
  readonly #deferred: CommitMessage[] = [];
  /** The confirmation round of each unanswered PING. */
  readonly #pingRounds = new Fifo<number>();
  /** This learner has confirmed the leader for all rounds up to this one. */
  confirmedRound = 0;

  constructor(
    readonly link: LinkToken,
    readonly out: Outbox,
    now: number,
    timeout: number,
  ) {
    this.lastHeard = now;
    this.deadline = now + timeout;
  }

  /** Approximate size of the queued messages, in bytes. With the link's buffer, this is the learner's memory cost. */
  get waitingBytes(): number {
    return this.#afterSyncBytes + (this.#backlog?.bytes ?? 0);
  }

  /** Whether its synchronisation waits for a read of the log. */
  get awaitsLog(): boolean {
    return this.logSync !== null || this.#backlog?.awaitsLog === true;
  }

  /** The number of queued messages. */
  get waitingPackets(): number {
    return this.#deferred.length + this.#afterSync.length + this.#heldCommits.length + (this.#backlog?.length ?? 0);
  }

  /** Whether the follower commits up to `zxid` without a COMMIT, because both disks have acknowledged it. */
  commitsEarly(zxid: Long): boolean {
    return compareZxid(zxid, this.leaderAcked) <= 0 && compareZxid(zxid, this.acked) <= 0;
  }

  setVote(quorum: QuorumRules): void {
    this.bit = this.isParticipant ? quorum.bit(this.serverId as number) : 0;
  }

  /** Whether the learner receives proposals and commits: true from the start of its synchronisation. */
  get forwarding(): boolean {
    return (
      this.phase === 'syncing' ||
      this.phase === 'newLeaderSent' ||
      this.phase === 'newLeaderAcked' ||
      this.phase === 'active'
    );
  }

  /** Whether the learner waits for the other voters or for the leader's disk, before or after its own transfer. */
  get isWaiting(): boolean {
    return this.phase === 'known' || this.phase === 'epochAcked' || this.phase === 'newLeaderAcked';
  }

  /**
   * Extends the deadline, because what the learner waits for has advanced. Must not be called during a snapshot stream,
   * which no packet can interrupt.
   */
  keepWaiting(deadline: number): void {
    this.deadline = deadline;
    if (this.extension?.progress === true) this.out.send(this.link, PROGRESS);
  }

  /** Sends a message, after any that are queued. */
  forward(message: QuorumMessage): void {
    if (this.#backlog !== null) return this.#backlog.add(message);
    this.sendDeferred();
    this.out.send(this.link, message);
  }

  /** Keeps an INFORM or a COMMIT for {@link sendDeferred}. Returns false if it has to go through {@link forwardCommit}. */
  defer(message: CommitMessage): boolean {
    if (this.phase !== 'active' || this.#backlog !== null || this.awaitsSync) return false;
    if (message.type === Packet.COMMIT && this.extension?.cumulativeCommits === true) this.#deferred.pop();
    else if (message.type !== Packet.INFORM) return false;
    this.#deferred.push(message);
    return true;
  }

  sendDeferred(): void {
    const deferred = this.#deferred;
    if (deferred.length === 0) return;
    for (let i = 0; i < deferred.length; i++) this.out.send(this.link, deferred[i]);
    clearArray(deferred);
  }

  forwardCommit(message: CommitMessage): void {
    if (this.phase === 'newLeaderSent' || this.phase === 'newLeaderAcked') this.#heldCommits.push(message);
    else if (this.#waitsForSync(message)) {
      this.#afterSync.push(message);
      this.#afterSyncBytes += sizeOf(message);
    } else this.forward(message);
  }

  /** Whether the learner is waiting for a SYNC response. */
  get awaitsSync(): boolean {
    return this.#syncs.length > 0;
  }

  /** Records a SYNC from the learner. */
  syncRequested(lastProposed: Long): void {
    this.#syncs.push(lastProposed);
  }

  /** Responds to its oldest SYNC, then sends the commits that waited for the response. */
  respondToSync(): void {
    this.#syncs.shift();
    this.forward({ type: Packet.SYNC, zxid: ZXID_NONE });
    for (
      let head = this.#afterSync.peek();
      head !== undefined && !this.#waitsForSync(head);
      head = this.#afterSync.peek()
    ) {
      this.#afterSync.shift();
      this.#afterSyncBytes -= sizeOf(head);
      this.forward(head);
    }
  }

  /**
   * Commits of proposals made after this learner's SYNC wait for the response. A ZooKeeper server expects responses in
   * request order. If a commit overtook a sync, that server would never respond to its clients' writes again (seen with
   * 3.8.0).
   */
  #waitsForSync(message: CommitMessage): boolean {
    const lastProposed = this.#syncs.peek();
    return lastProposed !== undefined && compareZxid(zxidOf(message), lastProposed) > 0;
  }

  /** Queues all messages from now on. */
  hold(): SyncBacklog {
    this.#backlog = new SyncBacklog((message) => this.out.send(this.link, message));
    return this.#backlog;
  }

  /** Allows {@link sendSlice} to send the queued messages, after `first`. */
  release(first: Iterable<QuorumMessage | null> = []): void {
    (this.#backlog ?? this.hold()).release(first);
  }

  /** Sends roughly `bytes` of the released messages. Returns true if the backlog is empty. */
  sendSlice(bytes: number): boolean {
    if (this.#backlog?.send(bytes) === true) this.#backlog = null;
    return this.#backlog === null;
  }

  /** UPTODATE has been sent: releases the COMMITs that waited for it. */
  activate(): void {
    this.phase = 'active';
    this.release(this.#heldCommits);
    this.#heldCommits = [];
  }

  /** The extension field of a message, if the learner reads extensions. */
  extend(extension: LeaderExtension): { readonly extension?: LeaderExtension } {
    if (this.extension === undefined) return {};
    this.#knowsIdentity = extension.ensemble !== undefined;
    return { extension };
  }

  /** A PING also carries an identity that was committed after the learner's UPTODATE. */
  ping(zxid: Long, round: number, ensemble: string | undefined): void {
    // An observer's answer shows whether it keeps up with the commits.
    this.sendDeferred();
    this.#pingRounds.push(round);
    const ping = { type: Packet.PING, zxid, touches: null };
    this.out.send(
      this.link,
      ensemble === undefined || this.#knowsIdentity ? ping : { ...ping, ...this.extend({ ensemble }) },
    );
  }

  pong(): void {
    this.confirmedRound = this.#pingRounds.shift() ?? this.confirmedRound;
  }
}
