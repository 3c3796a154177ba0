import type Long from 'long';
import { ZabError } from '../base/model/errors.ts';
import type { Request } from '../base/model/records.ts';
import { assert } from '../base/util/assert.ts';
import type { StateMachine, ZabConfig, ZabContext } from './context.ts';
import { BasicElection, claimedZxid } from './election/basic-election.ts';
import type { Decision, ElectionRun } from './election/election.ts';
import { FastElection } from './election/fast-election.ts';
import { notification } from './election/notification.ts';
import { probePeriodOf, Reachability, slowdownOf } from './election/reachability.ts';
import { compareVotes, NO_VOTE, type Vote, voteOf } from './election/vote.ts';
import { VoteScreen } from './election/vote-screen.ts';
import { SlowLeadership, Withdrawal } from './election/withdrawal.ts';
import { describeConfig, isSameVoter } from './ensemble-config.ts';
import type { LogRange } from './entry.ts';
import type { HeartbeatFields, VoteExtension } from './extension.ts';
import { FailureDetector } from './failure-detector.ts';
import type { History } from './history.ts';
import type { Identity } from './identity.ts';
import type { LoggedConfigs } from './logged-configs.ts';
import {
  type ElectionMessage,
  type Notification,
  PeerState,
  type QuorumMessage,
  type RequestMessage,
  type RevalidateMessage,
} from './messages.ts';
import type { LinkToken, Outbox } from './outbox.ts';
import type { Leader } from './roles/leader.ts';
import type { Learner } from './roles/learner.ts';
import type { LearnerHandle } from './roles/learner-handle.ts';
import { HistoryFetch } from './sync/history-fetch.ts';
import { HistorySource, isTransferRequest } from './sync/history-source.ts';

/*
 * A `Peer` is one server in the protocol. It passes each input to its current role, changes roles, and holds what
 * outlives a role: the history, the election round and the last vote.
 *
 *     looking --#startRole--> leading, following or observing --#settle--> looking
 *
 * A *looking* server runs an election. `#startRole` then creates a `Leader`, a `Follower` or an `Observer` with the
 * factories in `Roles`. Followers and observers are *learners*. In a *handover* a reconfiguration has named the next
 * leader, so the next role starts without an election. An *early link* comes from a learner that has decided before
 * this server did, and its messages are buffered until this server leads.
 *
 * Each input is a *step*: it runs to completion without I/O, and leaves its effects in the outbox. A role is never
 * replaced while one of its methods runs. `restartElection` only records a reason, and `#settle` ends the role
 * afterwards. Otherwise a leader that resigns in a loop over its learners would go on to send LEADERINFO to the rest of
 * them, after this server has voted in the next election.
 */

/**
 * Messages buffered for a link that arrived before this server knew that it leads. A learner sends fewer before it gets
 * a response.
 */
const MAX_EARLY_MESSAGES = 8;
/** Limit on early links. Beyond it, the oldest is closed. */
const MAX_EARLY_LINKS = 256;
const NO_LEARNERS: ReadonlyMap<LinkToken, LearnerHandle> = new Map();

interface EarlyLink {
  readonly messages: QuorumMessage[];
  /** When the link is closed, monotonic ms. A learner does not wait longer than initLimit either. */
  readonly until: number;
}

/** Creates a role each time that this server takes it. `dialTimeout` is how long the leader can refuse connections. */
export interface Roles {
  leader(context: ZabContext): Leader;
  follower(context: ZabContext, leaderId: number, dialTimeout?: number): Learner;
  observer(context: ZabContext, leaderId: number, dialTimeout?: number): Learner;
}

type PeerRole = { kind: 'looking'; election: ElectionRun } | { kind: 'stopped' } | Leader | Learner;

export class Peer implements ZabContext {
  now = 0;
  readonly screen: VoteScreen = new VoteScreen(this);
  readonly reachability: Reachability = new Reachability(this);
  readonly #source: HistorySource = new HistorySource(this);
  readonly #detector: FailureDetector = new FailureDetector(this, (to, fields) => this.#sendHeartbeat(to, fields));
  readonly #slowLeadership: SlowLeadership = new SlowLeadership(this);
  #isDiskOverdue = false;
  #role: PeerRole = { kind: 'stopped' };
  #vote: Vote = NO_VOTE;
  #round = 0;
  /** When a looking server next probes the voters, monotonic ms. */
  #probeAt = 0;
  /** The epoch in this server's own vote in the current election. */
  #votedEpoch = 0;
  #leaveReason: { readonly reason: string; readonly level: 'info' | 'warn' } | null = null;
  /** The server that leads when the role has ended. Null: an election finds one. */
  #nextLeader: number | null = null;
  /** The early links, in order of arrival. */
  readonly #early = new Map<LinkToken, EarlyLink>();
  /**
   * Learners that this server led until it designated a successor, with the deadline for disconnecting them, monotonic
   * ms. They close the links themselves, because closing earlier could lose the message that names the next leader.
   */
  readonly #handedOver = new Map<LinkToken, number>();
  readonly #upLinks = new Set<number>();
  /** Servers whose election link has failed while this one was empty. */
  readonly #failedLinks = new Set<number>();
  /**
   * Servers that were looking for a leader before this server was serving. They are notified as soon as it serves,
   * instead of at their next resend.
   */
  readonly #lookingPeers = new Set<number>();

  constructor(
    readonly config: ZabConfig,
    readonly history: History,
    readonly identity: Identity,
    readonly out: Outbox,
    readonly app: StateMachine,
    readonly algorithm: 'fast' | 'basic',
    readonly nonce: number,
    readonly roles: Roles,
  ) {}

  // ---- what the driver reads after a step ----

  get kind(): PeerRole['kind'] {
    return this.#role.kind;
  }

  get serving(): boolean {
    const role = this.#role;
    return role.kind !== 'looking' && role.kind !== 'stopped' && role.serving;
  }

  get leaderId(): number | undefined {
    const role = this.#role;
    return role.kind !== 'looking' && role.kind !== 'stopped' ? role.leaderId : undefined;
  }

  /** Whether the leader is known to keep its promise to a session (docs/internals/protocol/sessions.md#holds). */
  get hasLeases(): boolean {
    const role = this.#role;
    return role.kind === 'leading' || (role.kind !== 'looking' && role.kind !== 'stopped' && role.hasLeases);
  }

  /** Epoch of the current role, or the last one that this server took part in. */
  get epoch(): number {
    const role = this.#role;
    return role.kind !== 'looking' && role.kind !== 'stopped' && role.serving ? role.epoch : this.history.currentEpoch;
  }

  /** When `tick` must be called next, monotonic ms. */
  get deadline(): number {
    const role = this.#role;
    if (role.kind === 'stopped') return Number.POSITIVE_INFINITY;
    const own = role.kind === 'looking' ? Math.min(role.election.deadline, this.#probeAt) : role.deadline;
    if (this.#early.size + this.#handedOver.size === 0) return Math.min(own, this.#detector.deadline);
    const [early] = this.#early.values();
    const [handedOver = Number.POSITIVE_INFINITY] = this.#handedOver.values();
    return Math.min(own, early?.until ?? Number.POSITIVE_INFINITY, handedOver, this.#detector.deadline);
  }

  // ---- ZabContext ----

  get isDurable(): boolean {
    return this.#slowLeadership.durableSeq === this.out.seq;
  }

  restartElection(reason: string, level: 'info' | 'warn' = 'warn'): void {
    this.#leaveReason ??= { reason, level };
  }

  activate(text: string, designatedLeader: number | null): void {
    const { ensemble } = this.config;
    const { servers } = ensemble;
    const what = ensemble.compare(text);
    if (what === 'unreadable') throw new ZabError('BAD_OPTIONS', `cannot parse the ensemble's configuration: ${text}`);
    if (what === 'old') return;
    ensemble.learnsFromVotes = true;
    this.#adoptConfig(text);
    const { leaderId } = this;
    if (leaderId === undefined) return this.restartElection('the membership has changed');
    const isSameLeader =
      designatedLeader === null ? isSameVoter(servers, ensemble.servers, leaderId) : designatedLeader === leaderId;
    // Check the role too: this server might have learned only after the role started that it gains or loses its vote.
    const isSameRole = (this.#role.kind === 'observing') === ensemble.isObserver;
    // Learners that were kept in case this server was designated would otherwise wait for `initLimit`.
    if (isSameLeader && isSameRole) return this.#refuseLinks();
    const next = designatedLeader === null ? 'the leader is no longer a voter' : `server ${designatedLeader} leads`;
    this.restartElection(
      `the membership has changed, and ${isSameLeader ? 'this server has a new role' : next}`,
      'info',
    );
    this.#nextLeader = designatedLeader;
  }

  electionLinkUp(peer: number): boolean {
    if (this.screen.isExcluded(peer) || peer === this.#detector.silentLeader) return false;
    // Before empty servers bootstrap an ensemble, they give a voter with history time to connect.
    return this.#upLinks.has(peer) || (this.history.empty !== undefined && !this.#failedLinks.has(peer));
  }

  // ---- steps ----

  start(): void {
    this.#startElection();
    this.#settle();
  }

  /** Ends the role and closes all links. {@link start} starts again. */
  stop(): void {
    this.#endRole();
    for (const link of [...this.#early.keys(), ...this.#handedOver.keys()]) this.out.closeLink(link, 'stopped');
    this.#early.clear();
    this.#handedOver.clear();
    this.#upLinks.clear();
    this.#lookingPeers.clear();
    this.#leaveReason = null;
    this.#nextLeader = null;
    this.#role = { kind: 'stopped' };
  }

  tick(): void {
    const role = this.#role;
    this.#closeExpiredLinks();
    if (role.kind === 'looking') this.#decide(role.election.tick());
    else if (role.kind !== 'stopped') role.tick();
    if (this.#role.kind === 'looking' && this.now >= this.#probeAt) this.#probe(this.#role.election);
    this.#detector.tick();
    this.#settle();
  }

  #probe(election: ElectionRun): void {
    const { id, quorum } = this.config;
    this.#probeAt = this.now + probePeriodOf(this.config) * slowdownOf(this.config);
    this.#source.tick();
    for (const voter of quorum.ids) if (voter !== id) this.reachability.probed(voter);
    this.#decide(election.probe());
  }

  /**
   * Must be called regularly. A learner with an overdue write keeps serving, unless its memory `isFull` of transactions
   * waiting for the disk. `isOverrun`: that many of them are already committed.
   */
  diskChecked(isOverdue: boolean, isFull: boolean, isOverrun: boolean): void {
    const role = this.#role;
    const hasChanged = isOverdue !== this.#isDiskOverdue;
    this.#isDiskOverdue = isOverdue;
    if (role.kind === 'looking') {
      if (hasChanged) this.restartElection('the disk status has changed');
    } else if (role.kind === 'leading') {
      if (this.#slowLeadership.mustStepDown(role, isOverdue, isOverrun))
        this.restartElection('a disk write is overdue');
      else if (this.#slowLeadership.isStalled(role))
        this.restartElection('no quorum has acknowledged a proposal within syncLimit');
    } else if (role.kind !== 'stopped' && isOverdue && isFull)
      this.restartElection('pending disk writes exceed maxLearnerBacklog or the memory for them');
    this.#settle();
  }

  /** Must be called regularly. `hasStored`: the disk has taken a part of the history since the last call. */
  checkProgress(hasStored: boolean): void {
    const role = this.#role;
    if (role.kind !== 'looking' && role.kind !== 'stopped') role.checkProgress(hasStored);
  }

  electionMessage(from: number, message: ElectionMessage): void {
    const { id, serverIds, ensemble } = this.config;
    if (from === id || !(serverIds.has(from) || ensemble.learnsFromVotes)) return;
    const isForeign = message.kind === 'notification' && this.identity.isForeign(message.extension);
    if (message.kind === 'notification' && !isForeign) this.#detector.logMissingTimeout(from, message);
    this.reachability.heard(from, message, isForeign);
    if (message.kind === 'notification' && !isForeign) {
      this.#detector.notified(from, message, () => this.#linkTo(from));
      this.#settle();
    }
    if (message.kind === 'notification' && message.extension?.heartbeat !== undefined) return;
    if (!this.screen.accepts(from, message)) return this.#refuse(from, message);
    if (message.kind === 'notification' && message.config !== null) {
      if (!this.#acceptsConfig(from, message.config, message.extension))
        return this.#warnAboutConfig(from, message.config);
    }
    const role = this.#role;
    if (message.kind === 'voteRequest') this.#respondToVoteRequest(from, message.xid);
    else if (role.kind === 'looking') this.#decide(role.election.message(from, message));
    else if (role.kind !== 'stopped' && message.kind === 'notification') {
      if (!role.serving && this.#overtakes(from, message)) role.overtaken(from);
      if (this.#leaveReason === null && message.state === PeerState.LOOKING) this.#sendVote(from);
    }
    if (message.kind === 'notification' && message.state === PeerState.LOOKING && !this.serving)
      this.#lookingPeers.add(from);
    this.#settle();
  }

  /** The link on which this server synchronises or leads another. */
  #linkTo(server: number): LinkToken | undefined {
    for (const { serverId, link } of this.#sender.learners.values()) if (serverId === server) return link;
    return undefined;
  }

  /**
   * A rejected server still learns who leads, so that it can report the conflict too. Only settled servers reply, and
   * only to looking ones, so replies never cause replies.
   */
  #refuse(from: number, message: ElectionMessage): void {
    if (message.kind !== 'notification' || message.extension === undefined) return;
    if (message.state === PeerState.LOOKING) this.#sendVote(from);
  }

  /** See {@link FailureDetector.greet}. */
  greet(to: number): void {
    this.#detector.greet(to);
  }

  electionLink(peer: number, up: boolean): void {
    this.screen.linkChanged(peer);
    if (up) {
      this.#upLinks.add(peer);
      this.reachability.linkOpened(peer);
    } else {
      if (this.history.empty !== undefined) this.#failedLinks.add(peer);
      this.#upLinks.delete(peer);
      this.#lookingPeers.delete(peer);
    }
    const role = this.#role;
    if (role.kind === 'looking') this.#decide(role.election.linkChanged(peer, up));
    else if (!up && (role.kind === 'following' || role.kind === 'observing')) role.electionLinkDown(peer);
    this.#settle();
  }

  /**
   * A learner has connected to the quorum port. While this server is looking, the learner waits, because it might have
   * learned first that this server leads.
   */
  incoming(link: LinkToken): void {
    const role = this.#role;
    if (role.kind === 'leading') role.incoming(link);
    else if (!this.#isWithdrawn && (role.kind === 'looking' || this.#mayBeDesignated)) this.#bufferEarly(link);
    // Logged at debug level, because every port probe ends here.
    else this.out.closeLink(link, 'this server is not the leader', 'debug');
    this.#settle();
  }

  /** The link for the last `dial` effect. */
  dialled(link: LinkToken): void {
    const role = this.#role;
    if (role.kind === 'following' || role.kind === 'observing') role.dialled(link);
    else this.out.closeLink(link, 'no longer needed');
  }

  message(link: LinkToken, message: QuorumMessage): void {
    const role = this.#role;
    if (this.#early.size !== 0 && this.#early.has(link)) this.#earlyMessage(link, message);
    else if (role.kind === 'looking') this.#source.message(link, message);
    else if (role.kind !== 'stopped') role.message(link, message);
    if (this.#lookingPeers.size !== 0) this.#notifyLookingPeers();
    if (this.#leaveReason !== null) this.#settle();
  }

  /** See {@link Leader.forwarded}. */
  forwarded(link: LinkToken, message: RequestMessage | RevalidateMessage): void {
    if (this.#role.kind === 'leading') this.#role.forwarded(link, message);
    if (this.#leaveReason !== null) this.#settle();
  }

  linkClosed(link: LinkToken, reason: string): void {
    this.#early.delete(link);
    this.#handedOver.delete(link);
    const role = this.#role;
    if (role.kind === 'following' || role.kind === 'observing') role.closed(link, reason);
    else this.#sender.closed(link);
    this.#settle();
  }

  persisted(seq: number): void {
    this.#slowLeadership.durableSeq = seq;
    this.identity.persisted(seq);
    const role = this.#role;
    if (role.kind === 'looking') return this.#renewVote();
    if (role.kind === 'stopped') return;
    role.persisted(seq);
    if (this.#lookingPeers.size !== 0) this.#notifyLookingPeers();
    this.#settle();
  }

  /**
   * An election can start while the write of the current epoch is in flight. Empty voters would then neither support
   * the outdated vote nor bootstrap beside a server that has a history.
   */
  #renewVote(): void {
    if (this.history.reachedEpoch === this.#votedEpoch || this.#isWithdrawn) return;
    this.restartElection('the current epoch has changed');
    this.#settle();
  }

  /** What sends this server's history to others. */
  get #sender(): Leader | HistorySource {
    return this.#role.kind === 'leading' ? this.#role : this.#source;
  }

  snapshotStreamed(link: LinkToken): void {
    this.#sender.snapshotStreamed(link);
  }

  /** The turn that a `nextSlice` effect requested. */
  nextSlice(link: LinkToken): void {
    const role = this.#role;
    if (role.kind === 'looking' || role.kind === 'stopped') return this.#source.nextSlice(link);
    role.nextSlice(link);
    this.#notifyLookingPeers();
    this.#settle();
  }

  streamProgress(link: LinkToken): void {
    this.#sender.streamProgress(link);
  }

  /** While this server leads: all connected learners. */
  get learners(): ReadonlyMap<LinkToken, LearnerHandle> {
    return this.#role.kind === 'leading' ? this.#role.learners : NO_LEARNERS;
  }

  /** While this server leads: pings every learner outside the schedule. */
  pingLearners(): void {
    if (this.#role.kind === 'leading') this.#role.pingAll();
  }

  /** While this server leads: the number of unanswered syncs. */
  get pendingSyncs(): number {
    return this.#role.kind === 'leading' ? this.#role.pendingSyncs : 0;
  }

  /**
   * Bytes queued until the end of a learner's snapshot or log transfer, or until the response to its sync. The link's
   * own buffer is not included.
   */
  waitingBytes(link: LinkToken): number {
    return this.learners.get(link)?.waitingBytes ?? 0;
  }

  logRead(link: LinkToken, entries: LogRange | null): void {
    this.#sender.logRead(link, entries);
  }

  /** A local write or sync. Returns false if it was not accepted, in which case nothing was sent. */
  request(request: Request): boolean {
    const role = this.#role;
    if (role.kind === 'looking' || role.kind === 'stopped') return false;
    const taken = role.kind === 'leading' ? role.request(request, null) : role.request(request);
    if (this.#leaveReason !== null) this.#settle();
    return taken;
  }

  /** Revalidates a session with the leader. On the leader itself, a `revalidated` effect delivers the result. */
  revalidate(sessionId: Long, timeout: number): boolean {
    const role = this.#role;
    if (role.kind === 'looking' || role.kind === 'stopped' || !role.serving) return false;
    if (role.kind !== 'leading') return role.revalidate(sessionId, timeout);
    this.out.act({ kind: 'revalidated', sessionId, valid: role.revalidate(sessionId, timeout) });
    return true;
  }

  /** The tree digest differs from the leader's, and this server is allowed to repair itself. */
  digestMismatch(): void {
    const role = this.#role;
    if (role.kind === 'following' || role.kind === 'observing') role.digestMismatch();
    this.#settle();
  }

  /**
   * Adopts a committed configuration that was learned outside an election. A server needs this if none of the members
   * that it knows is left to send it a vote.
   */
  learnConfig(text: string): void {
    if (this.kind !== 'looking' || this.config.ensemble.compare(text) !== 'changed') return;
    this.#adoptConfig(text);
    this.#startElection();
    this.#settle();
  }

  /** Whether this server leads and may {@link replace} the state. */
  get mayReplace(): boolean {
    return this.#role.kind === 'leading' && this.#role.mayReplace;
  }

  /** See {@link Leader.replace}. */
  replace(highest: Long): Long | null {
    assert(this.#role.kind === 'leading' && this.#role.mayReplace, 'restore on a server that is not the leader');
    const zxid = this.#role.replace(highest);
    this.#settle();
    return zxid;
  }

  // ---- roles ----

  #startElection(): void {
    const { ensemble } = this.config;
    this.#probeAt = this.now + probePeriodOf(this.config);
    const { previous, last } = this.#loggedConfigs;
    // Adopt the last but one logged configuration. Its voters might have gone on without `last`, and no quorum of an
    // earlier membership need include one of them.
    if (previous !== null && ensemble.canAdopt(previous)) this.#adoptConfig(previous, true);
    if (ensemble.setLogged(last)) {
      this.out.act({ kind: 'serversChanged' });
      const text = describeConfig(ensemble.pending ?? '');
      this.out.log('info', `pending reconfiguration in the log, so the old and new quorums are both required: ${text}`);
    }
    // Basic election messages carry no membership, so servers could not learn about new members.
    const isFast = this.algorithm === 'fast' || ensemble.learnsFromVotes;
    if (this.#isDiskOverdue) return this.#withdraw(isFast);
    this.#votedEpoch = this.history.reachedEpoch;
    const election = isFast ? new FastElection(this, this.#round) : new BasicElection(this, this.nonce + this.#round++);
    this.#role = { kind: 'looking', election };
    this.#decide(election.start());
  }

  /** Uses a later round, so that servers waiting for this one to lead stop waiting. */
  #withdraw(isFast: boolean): void {
    const election = new Withdrawal(this, this.#round + 1, isFast);
    this.#role = { kind: 'looking', election };
    this.out.log('warn', 'withdrawing from elections until the overdue write completes');
    this.#refuseLinks();
    election.start();
  }

  get #isWithdrawn(): boolean {
    return this.#role.kind === 'looking' && this.#role.election instanceof Withdrawal;
  }

  #decide(decision: Decision | undefined): void {
    if (decision === undefined) return;
    this.#round = Math.max(this.#round, decision.round);
    if (decision.isFetch) this.#startLearner(new HistoryFetch(this, decision.vote.leader), NO_VOTE);
    else this.#startRole(decision.vote);
  }

  /** Starts leading or following. `dialTimeout`: how long the leader can refuse connections, in ms. */
  #startRole(vote: Vote, dialTimeout?: number): void {
    const { id, ensemble, quorum } = this.config;
    if (vote.leader !== id) {
      const role = ensemble.isObserver ? 'observer' : 'follower';
      return this.#startLearner(this.roles[role](this, vote.leader, dialTimeout), vote);
    }
    const early = [...this.#early];
    this.#early.clear();
    this.#source.stop();
    const leader = this.roles.leader(this);
    this.#vote = vote;
    this.#role = leader;
    this.#detector.watch(leader);
    // Announce the victory to the voters that probe. They might not reach each other, and so never see the quorum.
    for (const voter of quorum.ids) if (this.reachability.probes(voter) === true) this.#sendVote(voter);
    leader.start();
    for (const [link, { messages }] of early) {
      leader.incoming(link);
      for (const message of messages) leader.message(link, message);
    }
  }

  #startLearner(learner: Learner, vote: Vote): void {
    this.#refuseLinks();
    this.#vote = vote;
    this.#role = learner;
    this.#detector.watch(learner);
    learner.start();
  }

  #refuseLinks(): void {
    for (const link of this.#early.keys()) this.out.closeLink(link, 'this server is not the leader', 'debug');
    this.#early.clear();
    this.#source.stop();
  }

  /** Leaves the role if a step has requested it. The new role can immediately request the same. */
  #settle(): void {
    while (this.#leaveReason !== null) {
      const { reason, level } = this.#leaveReason;
      const next = this.#nextLeader;
      const role = this.#role;
      this.#leaveReason = null;
      this.#nextLeader = null;
      if (role.kind === 'stopped') return;
      if (role instanceof HistoryFetch) this.out.log('info', `stopped fetching a history: ${reason}`);
      else if (role.kind !== 'looking') this.out.log(level, `stopped ${role.kind}: ${reason}`);
      if (next !== null && role.kind !== 'looking') this.#handOver(role, next);
      else {
        this.#endRole();
        this.#startElection();
      }
    }
  }

  /**
   * Hands leadership to another server without an election. Learners can connect to it before it knows, so they use a
   * longer dial timeout.
   */
  #handOver(role: Leader | Learner, next: number): void {
    const { history, now } = this;
    const { id, initTime, syncTime } = this.config;
    if (role.kind !== 'leading') role.stop();
    else {
      for (const { link, phase } of role.learners.values()) {
        if (phase === 'active') this.#handedOver.set(link, now + syncTime);
        else this.out.closeLink(link, 'no longer leading');
      }
    }
    this.#startRole({ leader: next, zxid: history.lastLogged, peerEpoch: role.epoch }, initTime);
    // If the next leader is dead, the election link reveals that immediately.
    if (next !== id) this.#sendVote(next);
  }

  #endRole(): void {
    const role = this.#role;
    if (this.serving) this.#slowLeadership.served();
    this.#detector.watch(null);
    this.#source.stop();
    if (role.kind !== 'looking' && role.kind !== 'stopped') role.stop();
  }

  #bufferEarly(link: LinkToken): void {
    const [oldest] = this.#early.keys();
    if (this.#early.size >= MAX_EARLY_LINKS) {
      this.#early.delete(oldest);
      this.out.closeLink(oldest, 'too many connections while no leader is known');
    }
    this.#early.set(link, { messages: [], until: this.now + this.config.initTime });
  }

  #closeExpiredLinks(): void {
    for (const [link, { until }] of this.#early) {
      if (until > this.now) break;
      this.#early.delete(link);
      this.out.closeLink(link, 'no leader was found in time');
    }
    for (const [link, until] of this.#handedOver) {
      if (until > this.now) break;
      this.#handedOver.delete(link);
      this.out.closeLink(link, 'no longer leading');
    }
  }

  /** A reconfiguration is logged but not committed, so this server might be designated as the next leader. */
  get #mayBeDesignated(): boolean {
    const text = this.history.tail.length === 0 ? null : this.#loggedConfigs.last;
    return text !== null && this.config.ensemble.compare(text) === 'changed';
  }

  #earlyMessage(link: LinkToken, message: QuorumMessage): void {
    const messages = this.#early.get(link)?.messages;
    if (messages === undefined) return;
    if (this.#role.kind === 'looking' && isTransferRequest(message)) {
      this.#early.delete(link);
      return this.#source.requested(link, message);
    }
    messages.push(message);
    if (messages.length <= MAX_EARLY_MESSAGES) return;
    this.#early.delete(link);
    this.out.closeLink(link, 'too many messages before a response');
  }

  // ---- the configuration ----

  get #loggedConfigs(): LoggedConfigs {
    let configs = this.history.loadedConfigs;
    for (const entry of this.history.tail) configs = configs.with(this.app.configOf(entry));
    return configs;
  }

  /**
   * Adopts the configuration in a vote if it is newer. Returns false if its membership differs and this server cannot
   * adopt it now. It must then ignore that voter, because two different quorums could elect two leaders (split brain).
   */
  #acceptsConfig(from: number, text: string, extension: VoteExtension | undefined): boolean {
    const { ensemble } = this.config;
    const what = ensemble.compare(text);
    if (what === 'old') {
      if (ensemble.learnsFromVotes && ensemble.noteAnnouncement(from, text, extension))
        this.out.act({ kind: 'serversChanged' });
      return true;
    }
    // Do not adopt an untrusted configuration. If it is this ensemble's, the leader sends it too.
    if (!this.screen.trustsConfig(text, extension)) return what === 'newer';
    if (what === 'newer') this.#adoptConfig(text);
    if (what === 'newer') return true;
    if (
      what === 'unreadable' ||
      this.#role.kind !== 'looking' ||
      !(ensemble.learnsFromVotes || ensemble.pending !== null)
    )
      return false;
    this.#adoptConfig(text);
    // The vote itself counts in the new election.
    this.#startElection();
    return true;
  }

  #adoptConfig(text: string, isLooking = this.#role.kind === 'looking'): void {
    this.config.ensemble.adopt(text, isLooking);
    this.out.log('info', `adopted configuration ${describeConfig(text)}`);
    this.out.act({ kind: 'serversChanged' });
    this.out.act({ kind: 'configChanged' });
  }

  #warnAboutConfig(from: number, text: string): void {
    // A vote can overtake the commit of its configuration, which this server then gets from its leader.
    if (this.kind !== 'looking' && this.config.ensemble.learnsFromVotes) return;
    const reason = `it has a newer configuration with a different membership: ${describeConfig(text)}`;
    this.screen.warn(`ignoring the votes of server ${from}: ${reason}`);
  }

  // ---- responses to looking servers ----

  /**
   * Whether a voter is past the election that produced this role: in a later round, or with a better vote in the same
   * one. A voter that probes follows a new leader of any round, so it counts only if it cannot, or leads itself.
   */
  #overtakes(from: number, n: Notification): boolean {
    if (this.#role instanceof HistoryFetch || !this.config.quorum.isVoter(from)) return false;
    const isLooking = n.state === PeerState.LOOKING;
    if (this.reachability.probes(from) !== true) {
      if (!isLooking) return false;
    } else if (from === this.#vote.leader) return isLooking;
    else if (isLooking ? this.reachability.wouldFollow(from, this.#vote) : n.state !== PeerState.LEADING) return false;
    if (n.electionEpoch < this.#round) return false;
    const vote = voteOf(n);
    if (n.electionEpoch > this.#round) return true;
    return vote !== undefined && this.config.ensemble.weight(vote.leader) !== 0 && compareVotes(vote, this.#vote) > 0;
  }

  #notifyLookingPeers(): void {
    if (!this.serving) return;
    const lookingPeers = [...this.#lookingPeers];
    this.#lookingPeers.clear();
    for (const to of lookingPeers) this.#sendVote(to);
  }

  #sendVote(to: number): void {
    const message = this.#settledNotification(to);
    if (message !== undefined) this.out.act({ kind: 'election', peer: to, message });
  }

  #settledNotification(to: number): Notification | undefined {
    const role = this.#role;
    const state =
      role.kind === 'leading'
        ? PeerState.LEADING
        : role.kind === 'following'
          ? PeerState.FOLLOWING
          : PeerState.OBSERVING;
    if (role.kind === 'stopped' || role.kind === 'looking') return undefined;
    const vote = role.serving ? { ...this.#vote, peerEpoch: role.epoch } : this.#vote;
    const established = role.kind === 'leading' && role.serving;
    // Keep declining a blocked candidate until this server serves. Otherwise that candidate would stand again, and its
    // better vote would end the new term.
    const declines = !role.serving && to !== role.leaderId && this.reachability.isBlocked(to);
    return notification(this, to, state, vote, this.#round, {
      ...(established && { established }),
      ...(declines && { declines }),
    });
  }

  #sendHeartbeat(to: number, fields: HeartbeatFields): void {
    const state = this.#settledNotification(to) ?? notification(this, to, PeerState.LOOKING, NO_VOTE, this.#round);
    // Nobody reads the configuration of a heartbeat, and its size would make the traffic quadratic.
    const message = { ...state, config: '', extension: { ...state.extension, ...fields } };
    this.out.act({ kind: 'election', peer: to, message });
  }

  #respondToVoteRequest(to: number, xid: number): void {
    const role = this.#role;
    if (
      role.kind === 'stopped' ||
      role.kind === 'observing' ||
      this.#isWithdrawn ||
      !this.config.quorum.isVoter(this.config.id)
    )
      return;
    // The request is from this server's own leader, so it has stopped leading, which this server will notice soon. With
    // this vote it would win immediately, with followers that are about to leave it.
    const deposed = role.kind === 'following' && role.leaderId === to && role.epoch !== 0;
    const own = { leader: (deposed ? undefined : this.leaderId) ?? this.config.id, zxid: claimedZxid(this.history) };
    const answer =
      role.kind === 'looking'
        ? role.election.proposal
        : role.kind === 'leading'
          ? { ...own, zxid: role.lastProposed }
          : own;
    const { leader, zxid } = answer;
    this.out.act({
      kind: 'election',
      peer: to,
      message: { kind: 'voteResponse', xid, id: this.config.id, leader, zxid },
    });
  }
}
