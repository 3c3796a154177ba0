import type Long from 'long';
import { ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { configText, serversIn } from '../../zab/ensemble-config.ts';
import type { Extension } from '../../zab/extension.ts';
import { Packet, type PingMessage } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Peer } from '../../zab/peer.ts';
import type { LearnerHandle } from '../../zab/roles/learner-handle.ts';
import { isProgressPing } from '../../zab/sync/progress.ts';
import { FleetReports } from './fleet-reports.ts';
import { type Guidance, type InstanceReport, NO_VERDICT, type Verdict } from './guidance.ts';
import { patienceOf } from './pings.ts';
import {
  FAILURE_MEMORY,
  type LinkReport,
  type Mark,
  Marks,
  type Progress,
  type Survey,
  type Surveyed,
} from './survey.ts';
import { VoterContacts } from './voter-contacts.ts';

export interface FleetLinksHost {
  /** The protocol's time. */
  now(): number;
  /** When the oldest write began that this server's disk has not completed; Infinity if there is none. */
  writingSince(): number;
  /** The size of the tree that this instance can hold, in bytes; Infinity if it sets no limit. */
  capacity(): number;
  verdictChanged(): void;
  /** Runs a step of the protocol. */
  step(input: (peer: Peer) => void): void;
}

/** One end of a quorum link, from its first incoming ping. */
interface LinkState {
  readonly connection: number;
  pingedAt: number;
  /** At a leader: the zxid of the last ping that was answered. At an observer: the last zxid that it acknowledged. */
  zxid: Long;
  report?: LinkReport;
  joined?: Mark;
  /** At a leader: what the learner can hold. At a learner: the leader's budget. */
  budget?: number;
}

/**
 * What the instances of a fleet add to the pings of the quorum port (docs/internals/protocol/extension.md#fleets). It
 * involves only the replicas, so no application can delay it.
 */
export class FleetLinks implements Surveyed {
  guidance: Guidance;
  /** See {@link Guided.verdict}. */
  verdict: Verdict | null = NO_VERDICT;
  /** The memory budget that the other voters impose, in bytes. */
  budget = Number.POSITIVE_INFINITY;
  readonly contacts: VoterContacts;
  readonly reports = new FleetReports();
  readonly #peer: Peer;
  readonly #host: FleetLinksHost;
  readonly #links = new Map<LinkToken, LinkState>();
  /** What each link was last told. A ping repeats nothing, because every sync causes one. */
  readonly #told = new Map<LinkToken, readonly unknown[]>();
  readonly #departed = new Set<number>();
  readonly #marks = new Marks();
  #connections = 0;
  #pauses = 0;
  /** The sequence number of the last disk write, and since when it has been the last. */
  #lastWrite = { seq: 0, since: 0 };
  /** When the last pause ended. What was heard before it can be arbitrarily old. */
  #resumedAt = Number.NEGATIVE_INFINITY;
  /** The processes that this server has recently followed. A leader in a crash loop does not remember its past. */
  #leaders: { readonly id: number | undefined; readonly run: number; readonly at: number }[] = [];
  /** When the replica's timer last fired while it served, in ms of the host's clock. */
  #tickedAt = Number.POSITIVE_INFINITY;
  /** The link on which a leader has last pinged this server, and what it has said there. */
  #leader: LinkState | undefined;
  #heard: Verdict | null = null;

  constructor(peer: Peer, guidance: Guidance, host: FleetLinksHost) {
    this.#peer = peer;
    this.guidance = guidance;
    this.#host = host;
    this.contacts = new VoterContacts(peer);
  }

  get patience(): number {
    return patienceOf(this.#peer);
  }

  get resumedAt(): number {
    return this.#resumedAt;
  }

  get #isStalled(): boolean {
    return this.#peer.now - this.#host.writingSince() > this.patience;
  }

  get #isLeader(): boolean {
    return this.#peer.kind === 'leading';
  }

  /** Whether an instance is known to be shutting down. */
  readonly isLeaving = (id: number): boolean => this.#reportOf(id)?.isLeaving === true;

  #reportOf(id: number): InstanceReport | undefined {
    const learner = [...this.#peer.learners.values()].find(({ serverId }) => serverId === id);
    return (learner && this.#links.get(learner.link)?.report) ?? this.guidance.instances.find((one) => one.id === id);
  }

  // ---- events of the replica ----

  /** Returns the ping to send instead. */
  sending(link: LinkToken, ping: PingMessage): PingMessage {
    if (isProgressPing(ping)) return ping;
    const isReply = ping.touches !== null;
    const budget = Math.min(this.#host.capacity(), isReply ? Number.POSITIVE_INFINITY : this.budget);
    const news = isReply
      ? [this.guidance, this.contacts.unreached, this.#pauses, this.#isStalled, budget]
      : [this.verdict, budget];
    const report = isReply ? this.reports.toLeader() : this.reports.toLearner(link);
    if (report === undefined && this.#told.get(link)?.every((told, i) => told === news[i])) return ping;
    this.#told.set(link, news);
    const state = isReply ? this.#ownReport() : this.#verdictFor(link);
    return {
      ...ping,
      extension: { ...ping.extension, ...state, ...(Number.isFinite(budget) && { budget }), ...report },
    };
  }

  received(link: LinkToken, ping: PingMessage): void {
    if (isProgressPing(ping)) return;
    const { now } = this.#peer;
    let state = this.#links.get(link);
    if (state === undefined) {
      state = { connection: ++this.#connections, pingedAt: now, zxid: ZXID_NONE };
      this.#links.set(link, state);
    }
    state.pingedAt = now;
    if (ping.touches === null && ping.extension !== undefined) this.reports.fromLeader(ping.extension);
    if (ping.touches === null) this.#pinged(link, state, ping.extension);
    else this.#answered(link, state, ping);
    // A ping that has one of these fields has all that apply.
    if ((ping.extension?.run ?? ping.extension?.leaving) === undefined) return;
    state.budget = ping.extension?.budget;
    this.#reviewBudget();
  }

  /** An observer has no say, so that one small instance cannot hold back the fleet. */
  #reviewBudget(): void {
    const { learners, config } = this.#peer;
    const voters = [...learners.values()].filter(({ serverId }) => config.quorum.isVoter(serverId as number));
    const states = this.#isLeader ? voters.map(({ link }) => this.#links.get(link)) : [this.#leader];
    this.budget = Math.min(...states.map((state) => state?.budget ?? Number.POSITIVE_INFINITY));
  }

  /** The other end has closed a link. Must be called before the protocol is told. */
  closedByPeer(link: LinkToken): void {
    const { learners, leaderId, serving } = this.#peer;
    const id = this.#isLeader
      ? learners.get(link)?.serverId
      : serving && this.#leader !== undefined && this.#links.get(link) === this.#leader
        ? leaderId
        : null;
    if (typeof id === 'number') this.#departed.add(id);
  }

  forget(link: LinkToken): void {
    if (this.#links.get(link) === this.#leader) this.#leader = undefined;
    this.#links.delete(link);
    this.#told.delete(link);
    this.reports.forget(link);
    this.#reviewBudget();
  }

  servingChanged(serving: boolean): void {
    this.#tickedAt = Number.POSITIVE_INFINITY;
    this.reports.withdraw();
    if (!serving) this.#setVerdict(NO_VERDICT);
    // Only the leader sees who returns.
    else if (!this.#isLeader) this.#departed.clear();
    this.#adoptVerdict();
  }

  /**
   * The replica's timer has fired, as it does for each heartbeat. A leader that depended on this server would step down
   * during a pause of `leaderTimeout`.
   */
  ticked(clockTime: number): void {
    const { config, serving, app } = this.#peer;
    if (config.leaderTimeout === 0 || !serving) return;
    const gap = clockTime - this.#tickedAt;
    this.#tickedAt = clockTime;
    if (gap <= config.leaderTimeout || gap <= app.longestStall()) return;
    this.#pauses++;
    this.reports.withdraw();
    this.#resumedAt = this.#host.now();
    this.#adoptVerdict();
  }

  /** Must be called twice per tick. */
  check(): void {
    if (!this.#isLeader && this.#peer.serving) this.contacts.probe(this.patience);
    this.#probeDisk();
    this.#reviewBudget();
    this.#adoptVerdict();
  }

  /** A hung disk shows only in a write, so an idle voter stores its epoch again. That adds nothing to the history. */
  #probeDisk(): void {
    const { config, history, out, now, serving, isDurable } = this.#peer;
    if (out.seq !== this.#lastWrite.seq) this.#lastWrite = { seq: out.seq, since: now };
    if (!serving || !isDurable || !config.quorum.isVoter(config.id) || now - this.#lastWrite.since < config.tickTime)
      return;
    out.setAcceptedEpoch(history.acceptedEpoch);
    this.#lastWrite = { seq: out.seq, since: now };
  }

  /** A learner that does not hear from its leader cannot vouch for the fleet. */
  #adoptVerdict(): void {
    if (this.#isLeader || !this.#peer.serving) return;
    this.#setVerdict(this.#leader !== undefined && this.#isAlive(this.#leader) ? this.#heard : NO_VERDICT);
  }

  #isAlive({ pingedAt }: LinkState): boolean {
    return pingedAt > this.#resumedAt && this.#host.now() - pingedAt <= this.patience;
  }

  #setVerdict(verdict: Verdict | null): void {
    if (verdict === this.verdict || JSON.stringify(verdict) === JSON.stringify(this.verdict)) return;
    this.verdict = verdict;
    this.#host.verdictChanged();
  }

  // ---- a learner ----

  #ownReport(): Extension {
    const { spec, place, isLeaving = false } = this.#reportOf(this.#peer.config.id) ?? {};
    const entry = spec && configText([spec]).split('\n')[0];
    const leaderRestarts = Math.max(0, this.#leaders.filter(({ id }) => id === this.#peer.leaderId).length - 1);
    return {
      leaving: isLeaving,
      entry,
      place,
      unreached: this.contacts.unreached,
      pauses: this.#pauses,
      leaderRestarts,
      stalled: this.#isStalled,
    };
  }

  #pinged(link: LinkToken, state: LinkState, { failuresTolerated, released, concentrated, run }: Extension = {}): void {
    const { kind, config, history, out, leaderId, now } = this.#peer;
    if (run !== undefined) {
      const others = this.#leaders.filter((leader) => leader.run !== run && now - leader.at < FAILURE_MEMORY);
      this.#leaders = [...others, { id: leaderId, run, at: now }];
    }
    if (this.#leader !== state) this.#heard = null;
    this.#leader = state;
    if (failuresTolerated !== undefined)
      this.#heard = { failuresTolerated, released: released ? [config.id] : [], isConcentrated: concentrated };
    this.#adoptVerdict();
    // An observer whose disk hangs must not get a vote, so it shows what it has stored.
    if (kind !== 'observing' || this.#heard === null || zxidEquals(state.zxid, history.lastLogged)) return;
    state.zxid = history.lastLogged;
    out.sendDurable(link, { type: Packet.ACK, zxid: state.zxid });
  }

  // ---- the leader ----

  #verdictFor(link: LinkToken): Extension {
    const { failuresTolerated, released, isConcentrated: concentrated } = this.verdict ?? NO_VERDICT;
    const { learners, nonce: run } = this.#peer;
    return {
      run,
      failuresTolerated,
      concentrated,
      released: released.includes(learners.get(link)?.serverId as number),
    };
  }

  #answered(link: LinkToken, state: LinkState, { zxid, extension }: PingMessage): void {
    state.zxid = zxid;
    if (extension?.leaving === undefined) return;
    this.reports.fromLearner(link, extension);
    const sender = this.#peer.learners.get(link)?.serverId;
    const spec = serversIn(extension.entry ?? '')?.find(({ id }) => id === sender);
    const {
      leaving: isLeaving,
      unreached = [],
      pauses = 0,
      leaderRestarts = 0,
      stalled: isStalled = false,
    } = extension;
    state.report = { spec, isLeaving, place: extension.place, unreached, pauses, leaderRestarts, isStalled };
  }

  publish(verdict: Verdict): void {
    if (this.#isLeader && this.#peer.serving) this.#setVerdict(verdict);
  }

  ping(): void {
    this.#host.step((peer) => peer.pingLearners());
  }

  survey(): Survey {
    const { learners, history, config } = this.#peer;
    const now = this.#host.now();
    const horizon = now - this.patience;
    const mark = this.#marks.add(history, now, horizon);
    const behindSince = this.#host.writingSince();
    const own: Progress = {
      id: config.id,
      connection: 0,
      isFollower: true,
      isTimely: behindSince >= horizon,
      lateBecause: 'hung disk',
      heardAt: Number.POSITIVE_INFINITY,
      behindSince,
    };
    const others = [...learners.values()].flatMap((learner) => this.#progressOf(learner, mark, horizon) ?? []);
    for (const { serverId } of learners.values()) this.#departed.delete(serverId as number);
    for (const id of this.#departed) if (!config.ensemble.ids.has(id)) this.#departed.delete(id);
    const synchronising = [...learners.values()].flatMap(({ phase, link, serverId }) =>
      phase === 'active' && this.#links.has(link) ? [] : (serverId ?? []),
    );
    return { now, leaderId: config.id, progress: [own, ...others], departed: this.#departed, synchronising };
  }

  #progressOf(learner: LearnerHandle, mark: Mark, horizon: number): Progress | undefined {
    const { link, phase, serverId, isParticipant: isFollower } = learner;
    if (phase !== 'active') return undefined;
    const state = this.#links.get(link);
    const id = serverId as number;
    if (state === undefined)
      return {
        id,
        connection: -1,
        isFollower,
        isTimely: false,
        lateBecause: 'synchronising',
        heardAt: 0,
        behindSince: 0,
      };
    const { connection, report } = state;
    state.joined ??= mark;
    // An observer of release 0.3.0 acknowledges only pings.
    const acked = isFollower || report !== undefined ? learner.acked : state.zxid;
    const behindSince = this.#marks.exceededAt(acked, state.joined, isFollower);
    return {
      id,
      connection,
      isFollower,
      isTimely: this.#isAlive(state) && behindSince >= horizon && report?.isStalled !== true,
      lateBecause: !this.#isAlive(state) ? 'down' : report?.isStalled ? 'hung disk' : 'lagging',
      heardAt: state.pingedAt,
      behindSince,
      report,
    };
  }
}
