import type { ZabContext } from './context.ts';
import { PROBES_PER_TIMEOUT } from './election/reachability.ts';
import type { HeartbeatFields } from './extension.ts';
import { type Notification, PeerState } from './messages.ts';
import type { LinkToken } from './outbox.ts';
import type { Leader } from './roles/leader.ts';
import type { Learner } from './roles/learner.ts';
import { StallDetector } from './stall-detector.ts';
import { HistoryFetch } from './sync/history-fetch.ts';

/** For how many heartbeats another server's suspicion counts. That server repeats it with each of its own. */
const SUSPICION_BEATS = 2;

/**
 * Detects an unresponsive leader, or a leader's unresponsive quorum, within `leaderTimeout`
 * (docs/internals/protocol/extension.md#failure-detection).
 *
 * Heartbeats use the election port, so they are not delayed by proposals, snapshots or a disk. Silence is measured in
 * this server's own heartbeats, so a local pause counts as at most one. A learner that suspects its leader keeps
 * serving, and leaves only when a quorum has lost that leader or another server offers to lead.
 */
export class FailureDetector {
  readonly #ctx: ZabContext;
  readonly #send: (to: number, extension: HeartbeatFields) => void;
  #role: Leader | Learner | null = null;
  #beat = 0;
  /** When the last heartbeat was due, monotonic ms. */
  #beatAt = 0;
  /** The heartbeat after which each watched server was last heard from. */
  readonly #heard = new Map<number, number>();
  /** The heartbeat after which each server last indicated that it does not hear from this server's leader. */
  readonly #suspicions = new Map<number, number>();
  #stalls = new StallDetector();
  /** The heartbeat after which the quorum link was last checked. */
  #checkedBeat = -1;
  /** The leader that a quorum has lost, until it responds again. An election does not wait for it. */
  silentLeader: number | undefined;

  /** `send` sends a notification of this server's state with these fields. */
  constructor(ctx: ZabContext, send: (to: number, extension: HeartbeatFields) => void) {
    this.#ctx = ctx;
    this.#send = send;
  }

  /** When {@link tick} must be called next, monotonic ms. */
  get deadline(): number {
    return this.#role === null
      ? Number.POSITIVE_INFINITY
      : this.#beatAt + this.#ctx.config.leaderTimeout / PROBES_PER_TIMEOUT;
  }

  /** Called when a role starts; null while there is none. */
  watch(role: Leader | Learner | null): void {
    this.#role = this.#ctx.config.leaderTimeout === 0 ? null : role;
    this.#beatAt = this.#ctx.now;
    this.#heard.clear();
    this.#suspicions.clear();
    this.#stalls = new StallDetector();
    if (role !== null && role.kind !== 'leading') this.#heard.set(role.leaderId, this.#beat);
  }

  tick(): void {
    const role = this.#role;
    if (role === null || this.#ctx.now < this.deadline) return;
    if (role.kind === 'leading') this.#checkFollowers(role);
    else this.#checkLeader(role);
    this.#beatAt = this.#ctx.now;
  }

  /** Sends one heartbeat outside the schedule, which the server answers. */
  greet(to: number): void {
    this.#send(to, { heartbeat: 'request', suspects: this.#suspects });
  }

  /** Must be called before a notification is recorded as the sender's last. */
  logMissingTimeout(from: number, n: Notification): void {
    const { config, reachability, out } = this.#ctx;
    if (n.extension?.leaderTimeout || config.leaderTimeout === 0 || !config.quorum.isVoter(from)) return;
    if (reachability.leaderTimeoutOf(from) !== 0)
      out.log('info', `server ${from} has no leaderTimeout, so only syncLimit detects an unresponsive leader`);
  }

  /** Processes every notification from this ensemble. `link` is the quorum link on which this server leads the sender. */
  notified(from: number, n: Notification, link: () => LinkToken | undefined): void {
    const { heartbeat, received } = n.extension ?? {};
    const role = this.#role;
    if (from === this.silentLeader) this.silentLeader = undefined;
    if (role?.kind === 'leading') {
      // A follower that cannot connect does not help an established leader.
      const isFollowing = heartbeat === 'request' && n.leader === role.leaderId && (received !== 0 || !role.serving);
      if (isFollowing && this.#ctx.config.quorum.isVoter(from)) this.#heard.set(from, this.#beat);
    } else if (role !== null) this.#learn(role, from, n);
    if (heartbeat === 'request')
      this.#send(from, { heartbeat: 'reply', suspects: this.#suspects, ...trafficOf(link()) });
  }

  /** The longest timeout of this server and the voters. Infinite if one of them has none. */
  get #timeout(): number {
    const { quorum, leaderTimeout } = this.#ctx.config;
    let longest = leaderTimeout;
    for (const id of quorum.ids)
      longest = Math.max(
        longest,
        (this.#ctx.reachability.leaderTimeoutOf(id) ?? leaderTimeout) || Number.POSITIVE_INFINITY,
      );
    return longest;
  }

  /** The interval in which the server was last heard from does not count. */
  #isSilent(id: number): boolean {
    return this.#exceedsTimeout(this.#beat - (this.#heard.get(id) ?? this.#beat) - 1);
  }

  #exceedsTimeout(beats: number): boolean {
    const silence = beats * this.#ctx.config.leaderTimeout;
    return (
      silence >= PROBES_PER_TIMEOUT * this.#timeout && silence >= PROBES_PER_TIMEOUT * this.#ctx.app.longestStall()
    );
  }

  #answersHeartbeats(id: number): boolean {
    return (this.#ctx.reachability.leaderTimeoutOf(id) ?? 0) !== 0;
  }

  // ---- the leader ----

  /** Only `syncLimit` applies to a follower that is not expected to send heartbeats, and has sent none. */
  #checkFollowers(leader: Leader): void {
    const { quorum, id } = this.#ctx.config;
    // A voter that probes learns the result of the election at once, so its silence counts before it has connected.
    for (const voter of quorum.ids) {
      const isExpected = this.#ctx.reachability.probes(voter) === true && this.#answersHeartbeats(voter);
      if (isExpected && !this.#heard.has(voter)) this.#heard.set(voter, this.#beat);
    }
    let alive = quorum.bit(id);
    let active = 0;
    let observing = 0;
    for (const { serverId, bit, lastHeard, phase, isParticipant } of leader.learners.values()) {
      if (phase === 'active') active |= bit;
      // An observer cannot acknowledge its own promotion. Only an election tells it to follow.
      if (phase === 'active' && !isParticipant) observing |= quorum.bit(serverId as number);
      if (serverId === null || !this.#heard.has(serverId)) alive |= bit;
      else if (lastHeard > this.#beatAt) this.#heard.set(serverId, this.#beat);
    }
    this.#beat++;
    const silent: number[] = [];
    for (const follower of this.#heard.keys()) {
      // A path that drops only large packets lets a follower reconnect forever, without ever catching up.
      const isBlocked =
        leader.serving && (active & quorum.bit(follower)) === 0 && this.#ctx.reachability.declines(follower);
      if (isBlocked || this.#isSilent(follower)) silent.push(follower);
      else alive |= quorum.bit(follower);
    }
    alive &= ~observing;
    if (silent.length === 0 || quorum.isQuorum(alive)) return;
    this.#ctx.restartElection(
      `lost the quorum: no message from servers ${silent.join(', ')} for ${this.#timeout} ms (leaderTimeout)`,
      // A server that has closed its connections might have been shut down.
      silent.some((follower) => this.#ctx.electionLinkUp(follower)) ? 'warn' : 'info',
    );
  }

  // ---- a learner ----

  /** Whether this server has not heard from its leader within the timeout. */
  get #suspects(): boolean {
    const role = this.#role;
    return role !== null && role.kind !== 'leading' && role.lastHeard <= this.#beatAt && this.#isSilent(role.leaderId);
  }

  #checkLeader(learner: Learner): void {
    const { leaderId } = learner;
    const { quorum, id } = this.#ctx.config;
    const isWatched = this.#answersHeartbeats(leaderId);
    if (!isWatched || learner.lastHeard > this.#beatAt) this.#heard.set(leaderId, this.#beat);
    this.#beat++;
    // After a handover, this server might never have heard from a leader that already expects its heartbeats.
    if (learner.hasExtendedLeader && this.#ctx.reachability.probes(leaderId) === undefined) this.greet(leaderId);
    if (!isWatched || this.#omitsHeartbeat(learner)) return;
    const suspects = this.#suspects;
    const others = suspects
      ? quorum.ids.filter((voter) => voter !== id && voter !== leaderId && this.#answersHeartbeats(voter))
      : [];
    const link = learner.isConnected ? learner.link : null;
    for (const to of [leaderId, ...others]) {
      this.#ctx.reachability.probed(to);
      this.#send(to, { heartbeat: 'request', suspects, ...(to === leaderId && trafficOf(link ?? undefined)) });
    }
    this.#leaveWithQuorum(learner);
  }

  /**
   * The leader does not count on observers, and each heartbeat costs it a read and a write. So an observer whose quorum
   * link is busy sends only one per timeout, which checks the other direction.
   */
  #omitsHeartbeat({ kind, serving, lastHeard }: Learner): boolean {
    const { now, config } = this.#ctx;
    const isBusy = now - lastHeard < (2 * config.leaderTimeout) / PROBES_PER_TIMEOUT;
    return kind === 'observing' && serving && isBusy && this.#beat % PROBES_PER_TIMEOUT !== 0;
  }

  #learn(learner: Learner, from: number, n: Notification): void {
    const { leaderId, serving, epoch } = learner;
    const isSameTerm =
      n.state !== PeerState.LOOKING && n.leader === leaderId && (!serving || (n.peerEpoch ?? 0) <= epoch);
    // A leader can learn that it has won later than its followers do.
    if (from === leaderId && (isSameTerm || !serving)) this.#heard.set(from, this.#beat);
    if (isSameTerm && n.extension?.suspects !== true) this.#suspicions.delete(from);
    else if (this.#ctx.config.quorum.isVoter(from)) this.#suspicions.set(from, this.#beat);
    if (from === leaderId && n.extension?.heartbeat === 'reply') this.#checkLink(learner, n);
    this.#leaveWithQuorum(learner);
    // In a partial partition, that server might be the only one that this one reaches.
    const offersToLead = n.leader === from && !isSameTerm && this.#ctx.reachability.probes(from) === true;
    if (offersToLead && from !== leaderId && this.#suspects) this.#leave(leaderId, `and server ${from} offers to lead`);
  }

  /** Only heartbeats that the leader answers count, so a pause of either server does not look like a blocked port. */
  #checkLink(learner: Learner, { state, extension = {} }: Notification): void {
    const { link, leaderId, isConnected } = learner;
    if (link === null || this.#checkedBeat === this.#beat) return;
    // After an outage of both ports in either direction, the quorum link gets a full timeout for its retransmission.
    if (this.#exceedsTimeout(this.#beat - this.#checkedBeat - 1)) this.#stalls = new StallDetector();
    this.#checkedBeat = this.#beat;
    if (!isConnected && state !== PeerState.LEADING && !(learner instanceof HistoryFetch)) return;
    // A second attempt gets the transport's own timeout, because a handshake over a long distance can take that long.
    if (!isConnected && this.#ctx.reachability.isBlocked(leaderId)) return;
    // The first interval does not count, because its reply can have come just before the next heartbeat.
    if (this.#exceedsTimeout(this.#stalls.check(link, extension) - 1))
      learner.blocked(`it answers heartbeats, but its quorum link has delivered nothing for ${this.#timeout} ms`);
  }

  #leaveWithQuorum({ leaderId }: Learner): void {
    if (!this.#suspects) return;
    const { quorum, id } = this.#ctx.config;
    const suspecting = quorum.ids
      .filter((server) => this.#isSuspicious(server))
      .reduce((set, server) => set | quorum.bit(server), quorum.bit(id));
    if (quorum.isQuorum(suspecting)) this.#leave(leaderId, 'as a quorum confirms');
  }

  #leave(leaderId: number, evidence: string): void {
    if (!this.#isSuspicious(leaderId)) this.silentLeader = leaderId;
    this.#ctx.restartElection(
      `no message from the leader for ${this.#timeout} ms (leaderTimeout), ${evidence} (server ${leaderId})`,
    );
  }

  /** Whether the server has recently indicated that it does not hear from this server's leader. */
  #isSuspicious(server: number): boolean {
    return this.#beat - (this.#suspicions.get(server) ?? Number.NEGATIVE_INFINITY) <= SUSPICION_BEATS;
  }
}

/** Without a link, nothing has been sent or received. */
const trafficOf = (link: LinkToken = { bytesSent: 0, bytesReceived: 0 }): HeartbeatFields => ({
  sent: link.bytesSent,
  received: link.bytesReceived,
});
