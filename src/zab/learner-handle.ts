import type Long from 'long';
import { compareZxid, ZXID_NONE } from '../model/zxid.ts';
import { Fifo } from '../util/fifo.ts';
import { Backlog, sizeOf } from './backlog.ts';
import type { LogEntry } from './entry.ts';
import type { Extension } from './extension.ts';
import {
  type CommitAndActivateMessage,
  type EntryMessage,
  type InformAndActivateMessage,
  Packet,
  type QuorumMessage,
  type ZxidMessage,
} from './messages.ts';
import type { LinkToken, Outbox } from './outbox.ts';
import type { QuorumRules, VoterSet } from './quorum.ts';

/**
 * How far a learner has come. It only moves forward, one step at a time:
 *
 *     connected -> known -> epochAcked -> syncing -> newLeaderSent -> newLeaderAcked -> active
 *      (link)  FOLLOWERINFO   ACKEPOCH    DIFF/TRUNC/SNAP  NEWLEADER         ACK        UPTODATE
 *
 * A learner of another ensemble or history is `refused` before its synchronisation.
 */
export type LearnerPhase =
  | 'connected'
  | 'known'
  | 'epochAcked'
  | 'syncing'
  | 'newLeaderSent'
  | 'newLeaderAcked'
  | 'active'
  | 'refused';

/** COMMIT, INFORM, or the same of a change of members. */
export type CommitMessage = ZxidMessage | EntryMessage | CommitAndActivateMessage | InformAndActivateMessage;

const zxidOf = (message: CommitMessage): Long => ('entry' in message ? message.entry.zxid : message.zxid);

/** The leader's view of one learner: its progress, its deadline and the messages that must wait. */
export class LearnerHandle {
  phase: LearnerPhase = 'connected';
  /** Null until it has said who it is. */
  serverId: number | null = null;
  /** It acknowledges proposals, whether it has a vote or not. */
  isParticipant = false;
  /**
   * Its bit in voter sets. Observers have 0, so they never count: a quorum with an observer could
   * lack a voter that has the data (ZOOKEEPER-2959). A follower that is no member (yet) has 0 too.
   */
  bit: VoterSet = 0;
  acceptedEpoch = 0;
  takesLeaderAcks = false;
  /** From its introduction. Undefined for Apache ZooKeeper and earlier releases. */
  extension: Extension | undefined;
  /** Why it has diverged, if the others confirm this leader. */
  contradiction: string | undefined;
  /** The round of PINGs in which the others must confirm this leader before this learner is answered. */
  awaitedRound: number | undefined;
  #knowsIdentity = false;
  /** From ACKEPOCH. */
  currentEpoch = -1;
  lastZxid: Long = ZXID_NONE;
  /** Highest zxid that it has acknowledged. */
  acked: Long = ZXID_NONE;
  /** Counter in this epoch up to which `acked` has been counted. */
  counted = 0;
  /**
   * While the log is read for it: where its synchronisation ends, and the part that comes from
   * memory.
   */
  logSync: { readonly upTo: Long; readonly memoryFrom: Long; readonly memory: readonly LogEntry[] } | null = null;
  /**
   * When it must have reached the next phase, or have been heard from once active. Monotonic ms.
   */
  deadline: number;
  lastHeard: number;
  /**
   * Messages that wait behind a snapshot, a DIFF or held COMMITs. Null: they are sent at once.
   */
  #backlog: Backlog | null = null;
  /**
   * COMMITs between NEWLEADER and UPTODATE. They wait for UPTODATE, because a 3.8.0 follower fails
   * on them (ZOOKEEPER-4394).
   */
  #heldCommits: QuorumMessage[] = [];
  /**
   * For each of its unanswered SYNCs, in order, the last zxid that was proposed when it arrived.
   */
  readonly #syncs = new Fifo<Long>();
  /** COMMITs and INFORMs that wait for the answer to a SYNC. */
  readonly #behindSync = new Fifo<CommitMessage>();
  #behindSyncBytes = 0;
  /** The confirmation round of each unanswered PING. */
  readonly #pingRounds = new Fifo<number>();
  /** This learner has confirmed the leader for all rounds up to this one. */
  confirmedRound = 0;

  constructor(
    readonly link: LinkToken,
    readonly out: Outbox,
    now: number,
    patience: number,
  ) {
    this.lastHeard = now;
    this.deadline = now + patience;
  }

  /**
   * Approximate bytes that wait here. Together with the link's own buffer this is what the learner
   * costs in memory.
   */
  get waitingBytes(): number {
    return this.#behindSyncBytes + (this.#backlog?.bytes ?? 0);
  }

  setVote(quorum: QuorumRules): void {
    this.bit = this.isParticipant ? quorum.bit(this.serverId as number) : 0;
  }

  /**
   * Whether proposals and commits are sent to it: from the moment its synchronisation was planned.
   */
  get forwarding(): boolean {
    return (
      this.phase === 'syncing' ||
      this.phase === 'newLeaderSent' ||
      this.phase === 'newLeaderAcked' ||
      this.phase === 'active'
    );
  }

  /** Sends a message, behind those that must come first. */
  forward(message: QuorumMessage): void {
    if (this.#backlog === null) return this.out.send(this.link, message);
    this.#backlog.add(message);
  }

  forwardCommit(message: CommitMessage): void {
    if (this.phase === 'newLeaderSent' || this.phase === 'newLeaderAcked') this.#heldCommits.push(message);
    else if (this.#isBehindSync(message)) {
      this.#behindSync.push(message);
      this.#behindSyncBytes += sizeOf(message);
    } else this.forward(message);
  }

  /** Whether it waits for the answer to a SYNC. */
  get awaitsSync(): boolean {
    return this.#syncs.length > 0;
  }

  /** It has sent a SYNC. */
  synchronising(lastProposed: Long): void {
    this.#syncs.push(lastProposed);
  }

  /** Answers its oldest SYNC, then sends the commits that waited for the answer. */
  synchronised(): void {
    this.#syncs.shift();
    this.forward({ type: Packet.SYNC, zxid: ZXID_NONE });
    for (
      let head = this.#behindSync.peek();
      head !== undefined && !this.#isBehindSync(head);
      head = this.#behindSync.peek()
    ) {
      this.#behindSync.shift();
      this.#behindSyncBytes -= sizeOf(head);
      this.forward(head);
    }
  }

  /**
   * Commits of proposals after a SYNC of this learner wait for the answer. A ZooKeeper server
   * expects answers in the order of its requests. If a commit overtook a sync, it would never
   * answer its clients' writes again (seen with 3.8.0).
   */
  #isBehindSync(message: CommitMessage): boolean {
    const lastProposed = this.#syncs.peek();
    return lastProposed !== undefined && compareZxid(zxidOf(message), lastProposed) > 0;
  }

  /** From here on messages wait. */
  hold(): Backlog {
    this.#backlog = new Backlog((message) => this.out.send(this.link, message));
    return this.#backlog;
  }

  /** The messages that waited may leave by {@link sendSlice}, behind `first`. */
  release(first: Iterable<QuorumMessage> = []): void {
    (this.#backlog ?? this.hold()).release(first);
  }

  /** Sends about so many bytes of what was released. Returns true if nothing waits any more. */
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

  /** The part of a message that carries an extension, if the learner reads those. */
  extend(extension: Extension): { readonly extension?: Extension } {
    if (this.extension === undefined) return {};
    this.#knowsIdentity = extension.ensemble !== undefined;
    return { extension };
  }

  /** A PING also brings an identity that was committed after the learner's UPTODATE. */
  ping(zxid: Long, round: number, ensemble: string | undefined): void {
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
