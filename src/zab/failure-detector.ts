import type { ZabContext } from './context.ts';
import type { Extension } from './extension.ts';
import type { Leader } from './leader.ts';
import type { Learner } from './learner.ts';
import { type Notification, PeerState } from './messages.ts';

/** Heartbeats per `leaderTimeout`. */
const HEARTBEATS_PER_TIMEOUT = 5;
/** For how many heartbeats another server's suspicion counts. That server repeats it with each of its own. */
const SUSPICION_BEATS = 2;
const MAX_NON_MEMBERS = 64;

/**
 * Detects an unresponsive leader, or a leader's unresponsive quorum, within `leaderTimeout`
 * (docs/internals/protocol/extension.md#failure-detection).
 *
 * Heartbeats use the election port, so they are not delayed by proposals, snapshots or a disk. Silence is measured in
 * this server's own heartbeats, so a local pause counts as at most one. A learner that suspects its leader keeps
 * serving, and leaves only when a quorum has lost that leader.
 */
export class FailureDetector {
  readonly #ctx: ZabContext;
  readonly #send: (to: number, extension: Extension) => void;
  /** The `leaderTimeout` that each server last announced; 0 if it has none. */
  readonly #timeouts = new Map<number, number>();
  #role: Leader | Learner | null = null;
  #beat = 0;
  /** When the last heartbeat was due, monotonic ms. */
  #beatAt = 0;
  /** The heartbeat after which each watched server was last heard from. */
  readonly #heard = new Map<number, number>();
  /** The heartbeat after which each server last indicated that it does not hear from this server's leader. */
  readonly #suspicions = new Map<number, number>();
  /** The leader that a quorum has lost, until it responds again. An election does not wait for it. */
  silentLeader: number | undefined;

  /** `send` sends a notification of this server's state with these fields. */
  constructor(ctx: ZabContext, send: (to: number, extension: Extension) => void) {
    this.#ctx = ctx;
    this.#send = send;
  }

  /** When {@link tick} must be called next, monotonic ms. */
  get deadline(): number {
    return this.#role === null
      ? Number.POSITIVE_INFINITY
      : this.#beatAt + this.#ctx.config.leaderTimeout / HEARTBEATS_PER_TIMEOUT;
  }

  /** Called when a role starts; null while there is none. */
  watch(role: Leader | Learner | null): void {
    this.#role = this.#ctx.config.leaderTimeout === 0 ? null : role;
    this.#beatAt = this.#ctx.now;
    this.#heard.clear();
    this.#suspicions.clear();
    if (role !== null && role.kind !== 'leading') this.#heard.set(role.leaderId, this.#beat);
  }

  tick(): void {
    const role = this.#role;
    if (role === null || this.#ctx.now < this.deadline) return;
    if (role.kind === 'leading') this.#checkFollowers(role);
    else this.#checkLeader(role);
    this.#beatAt = this.#ctx.now;
  }

  /** Processes every notification from this ensemble, and responds to heartbeats. */
  notified(from: number, n: Notification): void {
    const { leaderTimeout = 0, heartbeat } = n.extension ?? {};
    const role = this.#role;
    this.#remember(from, leaderTimeout);
    if (from === this.silentLeader) this.silentLeader = undefined;
    if (role?.kind === 'leading') {
      if (heartbeat === 'request' && n.leader === role.leaderId && this.#ctx.config.quorum.isVoter(from))
        this.#heard.set(from, this.#beat);
    } else if (role !== null) this.#learn(role, from, n);
    if (heartbeat === 'request') this.#send(from, { heartbeat: 'reply', suspects: this.#suspects });
  }

  /** A joining server announces its timeout before it is a member, and perhaps never again. */
  #remember(from: number, timeout: number): void {
    const { serverIds, quorum, leaderTimeout } = this.#ctx.config;
    if (timeout === 0 && leaderTimeout !== 0 && quorum.isVoter(from) && this.#timeouts.get(from) !== 0)
      this.#ctx.out.log(
        'info',
        `server ${from} has no leaderTimeout, so only syncLimit detects an unresponsive leader`,
      );
    this.#timeouts.set(from, timeout);
    for (const id of this.#timeouts.keys()) {
      if (this.#timeouts.size <= serverIds.size + MAX_NON_MEMBERS) return;
      if (!serverIds.has(id)) this.#timeouts.delete(id);
    }
  }

  /** The longest timeout of this server and the voters. Infinite if one of them has none. */
  get #timeout(): number {
    const { quorum, leaderTimeout } = this.#ctx.config;
    let longest = leaderTimeout;
    for (const id of quorum.ids)
      longest = Math.max(longest, (this.#timeouts.get(id) ?? leaderTimeout) || Number.POSITIVE_INFINITY);
    return longest;
  }

  /** The interval in which the server was last heard from does not count. */
  #isSilent(id: number): boolean {
    const missed = this.#beat - (this.#heard.get(id) ?? this.#beat) - 1;
    const silence = missed * this.#ctx.config.leaderTimeout;
    return (
      silence >= HEARTBEATS_PER_TIMEOUT * this.#timeout &&
      silence >= HEARTBEATS_PER_TIMEOUT * this.#ctx.app.longestStall()
    );
  }

  #answersHeartbeats(id: number): boolean {
    return (this.#timeouts.get(id) ?? 0) !== 0;
  }

  // ---- the leader ----

  /** A follower is monitored from its first heartbeat. Without heartbeats, only `syncLimit` applies to it. */
  #checkFollowers(leader: Leader): void {
    const { quorum, id } = this.#ctx.config;
    let alive = quorum.bit(id);
    for (const { serverId, bit, lastHeard } of leader.learners.values()) {
      if (serverId === null || !this.#heard.has(serverId)) alive |= bit;
      else if (lastHeard > this.#beatAt) this.#heard.set(serverId, this.#beat);
    }
    this.#beat++;
    const silent: number[] = [];
    for (const follower of this.#heard.keys()) {
      if (this.#isSilent(follower)) silent.push(follower);
      else alive |= quorum.bit(follower);
    }
    if (silent.length === 0 || quorum.isQuorum(alive)) return;
    this.#ctx.restartElection(
      `lost the quorum: no message from servers ${silent.join(', ')} for ${this.#timeout} ms (leaderTimeout)`,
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
    if (!isWatched) return;
    const suspects = this.#suspects;
    const others = suspects
      ? quorum.ids.filter((voter) => voter !== id && voter !== leaderId && this.#answersHeartbeats(voter))
      : [];
    for (const to of [leaderId, ...others]) this.#send(to, { heartbeat: 'request', suspects });
    this.#leaveWithQuorum(learner);
  }

  #learn(learner: Learner, from: number, n: Notification): void {
    const { leaderId, serving, epoch } = learner;
    const isSameTerm =
      n.state !== PeerState.LOOKING && n.leader === leaderId && (!serving || (n.peerEpoch ?? 0) <= epoch);
    // A leader can learn that it has won later than its followers do.
    if (from === leaderId && (isSameTerm || !serving)) this.#heard.set(from, this.#beat);
    if (isSameTerm && n.extension?.suspects !== true) this.#suspicions.delete(from);
    else if (this.#ctx.config.quorum.isVoter(from)) this.#suspicions.set(from, this.#beat);
    this.#leaveWithQuorum(learner);
  }

  #leaveWithQuorum({ leaderId }: Learner): void {
    if (!this.#suspects) return;
    const { quorum, id } = this.#ctx.config;
    const isRecent = (server: number): boolean =>
      this.#beat - (this.#suspicions.get(server) ?? Number.NEGATIVE_INFINITY) <= SUSPICION_BEATS;
    const suspecting = quorum.ids.filter(isRecent).reduce((set, server) => set | quorum.bit(server), quorum.bit(id));
    if (!quorum.isQuorum(suspecting)) return;
    if (!isRecent(leaderId)) this.silentLeader = leaderId;
    this.#ctx.restartElection(
      `no message from the leader for ${this.#timeout} ms (leaderTimeout), as a quorum confirms`,
    );
  }
}
