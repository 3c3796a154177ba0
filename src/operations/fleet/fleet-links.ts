import type Long from 'long';
import { ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { isSameData } from '../../base/util/same-data.ts';
import type { Random } from '../../seams/random.ts';
import {
  fleetMetrics,
  type Guidance,
  type Guided,
  type InstanceReport,
  NO_VERDICT,
  type Verdict,
} from '../../server/node/guidance.ts';
import { type Budget, lesserBudget, NO_BUDGET } from '../../server/replica/budget.ts';
import type { ExtensionMetrics } from '../../server/replica/hooks.ts';
import type { Carrier, ExtensionHost, LinkEnd, LinkExtension } from '../../server/replica/link-extension.ts';
import type { LinkRecord } from '../../server/replica/links.ts';
import { patienceOf } from '../../server/replica/pings.ts';
import { footprintOf } from '../../tree/footprint.ts';
import type { Guide } from '../../zab/context.ts';
import { configText, serversIn } from '../../zab/ensemble-config.ts';
import { type ElectionMessage, Packet } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Peer } from '../../zab/peer.ts';
import type { LearnerHandle } from '../../zab/roles/learner-handle.ts';
import { type Capacity, diskBudget, memoryBudget, shortOfSpace } from './capacities.ts';
import { FleetReports } from './fleet-reports.ts';
import { isReport, isVerdict, type ReportFields, type VerdictFields } from './ping-fields.ts';
import { addressedAuth, fleetSockets } from './sockets.ts';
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

/** The fleet's part of a link's record. */
class FleetLink {
  /** Numbers the links in the order of their first incoming pings. 0 before that ping. */
  connection = 0;
  /** What the other end was last told. A ping repeats nothing, because every sync causes one. */
  told?: readonly unknown[];
  /** At an observer: the last zxid that it acknowledged. */
  zxid: Long = ZXID_NONE;
  report?: LinkReport;
  joined?: Mark;
  /** At a leader: what the learner can hold. At a learner: the leader's budget. Undefined until it is reported. */
  budget?: Budget;
}

/**
 * What the instances of a fleet add to the pings of the quorum port (docs/internals/protocol/extension.md#fleets). A
 * learner *reports* its state in its replies. The leader combines the reports into a *survey* for its autopilot, and
 * returns the autopilot's *verdict* in its pings.
 *
 * All of this runs beside the replica and on the links that commit writes. If health were measured anywhere else, a
 * busy application would cost a healthy voter its vote, and a voter with a broken quorum link would keep it.
 */
export class FleetLinks implements LinkExtension, Guide, Guided, Surveyed {
  /** Set by {@link guide}, before the replica starts. */
  guidance!: Guidance;
  verdictChanged = (): void => {};
  /** See {@link Guided.verdict}. */
  verdict: Verdict = NO_VERDICT;
  /** The budget that the disks and the other voters impose. */
  #budget = NO_BUDGET;
  readonly #contacts: VoterContacts;
  readonly reports = new FleetReports();
  readonly #peer: Peer;
  readonly #host: ExtensionHost;
  readonly #random: Random;
  readonly #departed = new Set<number>();
  readonly #marks = new Marks();
  #connections = 0;
  #pauses = 0;
  /** The sequence number of the last disk write, and since when it has been the last. */
  #lastWrite = { seq: 0, since: 0 };
  /** The processes that this server has recently followed. A leader in a crash loop does not remember its past. */
  #leaders: { readonly id: number | undefined; readonly run: number; readonly at: number }[] = [];
  /** When the replica's timer last fired while it served, in ms of the host's clock. */
  #tickedAt = Number.POSITIVE_INFINITY;
  /** The link on which a leader has last pinged this server, and what it has said there. */
  #leader: LinkRecord | undefined;
  #heard = NO_VERDICT;

  constructor(host: ExtensionHost, random: Random) {
    this.#peer = host.peer;
    this.#host = host;
    this.#random = random;
    this.#contacts = new VoterContacts(host.peer);
  }

  guide(guidance: Guidance): void {
    this.#host.countForeign(guidance.foreignRefusals - (this.guidance?.foreignRefusals ?? 0));
    this.guidance = guidance;
    this.#host.setNew(guidance.isNew);
    this.#host.route({
      addresses: guidance.addresses,
      logins: addressedAuth(this.#peer.config.id, guidance, this.#random),
      secure: (sockets) => fleetSockets(sockets, guidance),
    });
    this.#learnConfig();
  }

  /** A server without a leader adopts the membership that discovery has found, because its own might be outdated. */
  #learnConfig(): void {
    const text = this.guidance.config;
    if (text !== undefined && this.#peer.kind === 'looking') this.#host.step((peer) => peer.learnConfig(text));
  }

  get patience(): number {
    return patienceOf(this.#peer);
  }

  get #isStalled(): boolean {
    return this.#peer.now - this.#host.writingSince() > this.patience;
  }

  /** A leader that shuts down first counts itself out of the failures that are tolerated. */
  get lostLeader(): number | undefined {
    const wasSound = 2 * (this.#heard.failuresTolerated + 1) >= this.#peer.config.quorum.ids.length;
    return wasSound ? this.#leaders.at(-1)?.id : undefined;
  }

  get #isLeader(): boolean {
    return this.#peer.kind === 'leading';
  }

  #stateOf(link: LinkToken): FleetLink | undefined {
    return this.#host.links.get(link)?.part(FleetLink);
  }

  isLeaving(id: number): boolean {
    return this.#reportOf(id)?.isLeaving === true;
  }

  #reportOf(id: number): InstanceReport | undefined {
    const learner = this.#peer.learners.values().find(({ serverId }) => serverId === id);
    return (learner && this.#stateOf(learner.link)?.report) ?? this.guidance.instances.find((one) => one.id === id);
  }

  // ---- LinkExtension ----

  /** An instance with a stored ensemble starts its replica although the discovery port has refused it. */
  refuses(id: number): boolean {
    return this.guidance.incompatible.includes(id);
  }

  sending(record: LinkRecord, ping: Carrier): ReportFields | VerdictFields | undefined {
    if (ping.type !== Packet.PING) return undefined;
    const { link } = record;
    const state = record.part(FleetLink);
    const isReply = ping.touches !== null;
    const { bytes: budget, limiter } = isReply ? this.#host.capacity() : this.#host.budget();
    const pauses = this.#pauses + Number(isReply && this.#hasWoken);
    const news = isReply
      ? [this.guidance, this.#contacts.unreached, pauses, this.#isStalled, budget, limiter?.by]
      : [this.verdict, budget, limiter?.id, limiter?.by];
    const report = isReply ? this.reports.toLeader() : this.reports.toLearner(link);
    if (report === undefined && state.told?.every((told, i) => told === news[i])) return undefined;
    state.told = news;
    const fields = isReply ? this.#ownReport(pauses) : this.#verdictFor(link);
    return { ...fields, ...(Number.isFinite(budget) && { budget, limiter }), ...report };
  }

  received(record: LinkRecord, ping: Carrier): void {
    if (ping.type !== Packet.PING) return;
    const state = record.part(FleetLink);
    state.connection ||= ++this.#connections;
    const { extension = {} } = ping;
    if (ping.touches !== null) {
      if ('leaving' in extension) this.#reported(record, extension);
    } else if ('run' in extension) this.#judged(record, extension);
    else this.#pinged(record);
  }

  #learnBudget(record: LinkRecord, { budget: bytes, limiter }: ReportFields | VerdictFields): void {
    const id = this.#peer.learners.get(record.link)?.serverId;
    const isLimited = bytes !== undefined && limiter !== undefined;
    record.part(FleetLink).budget = isLimited ? { bytes, limiter: { ...limiter, id: id ?? limiter.id } } : NO_BUDGET;
    this.#reviewBudget();
  }

  /** An observer has no say, so that one small instance cannot hold back the fleet. */
  #reviewBudget(): void {
    const { id, quorum } = this.#peer.config;
    const voters = this.#capacities.filter((instance) => quorum.isVoter(instance.id));
    const ofLeader = this.#isLeader ? undefined : this.#leader?.part(FleetLink).budget;
    this.#budget =
      ofLeader ?? lesserBudget(memoryBudget(voters.filter((voter) => voter.id !== id)), diskBudget(voters, quorum));
    this.#host.limitBudget(this.#budget, quorum.isVoter(id));
  }

  /** Of this server, and of the learners that have reported theirs. */
  get #capacities(): Capacity[] {
    const { learners, config } = this.#peer;
    const reported = [...learners.values()].flatMap(({ link, serverId }) => {
      const budget = this.#stateOf(link)?.budget;
      return budget === undefined ? [] : [{ id: serverId as number, budget }];
    });
    return [{ id: config.id, budget: this.#host.capacity() }, ...reported];
  }

  /** A voter's estimate of its capacity rises as the tree grows. Under a bulk load the last ones would be too old. */
  capacityMeasured(): void {
    const { published, clock } = this.#host;
    if (published.role === 'leading' && 2 * footprintOf(published.tree) > this.#budget.bytes)
      clock.defer(() => this.ping());
  }

  closed(link: LinkToken, by: LinkEnd): void {
    const { learners, leaderId, serving } = this.#peer;
    const ledToLeader = this.#leader?.link === link;
    const id = this.#isLeader ? learners.get(link)?.serverId : serving && ledToLeader ? leaderId : null;
    if (by === 'other end' && typeof id === 'number') this.#departed.add(id);
    if (ledToLeader) this.#leader = undefined;
    this.reports.forget(link);
    this.#reviewBudget();
  }

  election(from: number, message: ElectionMessage): void {
    this.#contacts.received(from, message);
  }

  metrics(): ExtensionMetrics {
    const { published, clock } = this.#host;
    const backedUpAt = this.guidance?.backedUpAt;
    return {
      ...(this.guidance && fleetMetrics(published.serving ? this.verdict : NO_VERDICT)),
      ...(backedUpAt !== undefined && { backupAge: Math.max(0, clock.wall() - backedUpAt) }),
    };
  }

  servingChanged(serving: boolean): void {
    this.#tickedAt = Number.POSITIVE_INFINITY;
    this.reports.withdraw();
    if (!serving) this.#setVerdict(NO_VERDICT);
    // Only the leader sees who returns.
    else if (!this.#isLeader) this.#departed.clear();
    this.#adoptVerdict();
  }

  tick(): void {
    this.#detectPause();
    this.#learnConfig();
  }

  /**
   * Whether a pause has ended that the next tick will count. A leader that depended on this server would step down during
   * one of `leaderTimeout`. Pings are answered before that tick, and a later report would look like a second failure.
   */
  get #hasWoken(): boolean {
    const { config, app } = this.#peer;
    const gap = this.#host.clock.now() - this.#tickedAt;
    return config.leaderTimeout > 0 && gap > config.leaderTimeout && gap > app.longestStall();
  }

  #detectPause(): void {
    if (!this.#peer.serving) return;
    const hasWoken = this.#hasWoken;
    this.#tickedAt = this.#host.clock.now();
    if (!hasWoken) return;
    this.#pauses++;
    this.reports.withdraw();
    this.#host.links.resumedAt = this.#host.now();
    this.#adoptVerdict();
  }

  maintain(): void {
    if (!this.#isLeader && this.#peer.serving) this.#contacts.probe(this.patience);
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

  #isAlive({ pingedAt = Number.NEGATIVE_INFINITY }: LinkRecord): boolean {
    return pingedAt > this.#host.links.resumedAt && this.#host.now() - pingedAt <= this.patience;
  }

  #setVerdict(verdict: Verdict): void {
    if (isSameData(verdict, this.verdict)) return;
    this.verdict = verdict;
    this.verdictChanged();
  }

  // ---- a learner ----

  #ownReport(pauses: number): ReportFields {
    const { spec, place, isLeaving = false } = this.#reportOf(this.#peer.config.id) ?? {};
    const entry = spec && configText([spec]).split('\n')[0];
    const leaderRestarts = Math.max(0, this.#leaders.filter(({ id }) => id === this.#peer.leaderId).length - 1);
    return {
      leaving: isLeaving,
      entry,
      place,
      unreached: this.#contacts.unreached,
      pauses,
      leaderRestarts,
      stalled: this.#isStalled,
    };
  }

  #judged(record: LinkRecord, verdict: object): void {
    if (!isVerdict(verdict)) return this.#host.reject(record.link, 'malformed verdict');
    const { config, leaderId, now } = this.#peer;
    const { run, failuresTolerated, released, concentrated: isConcentrated } = verdict;
    const others = this.#leaders.filter((leader) => leader.run !== run && now - leader.at < FAILURE_MEMORY);
    this.#leaders = [...others, { id: leaderId, run, at: now }];
    this.reports.fromLeader(verdict);
    this.#leader = record;
    this.#heard = { failuresTolerated, released: released ? [config.id] : [], isConcentrated };
    this.#pinged(record);
    this.#learnBudget(record, verdict);
  }

  #pinged(record: LinkRecord): void {
    const { kind, history, out } = this.#peer;
    if (this.#leader !== record) this.#heard = NO_VERDICT;
    this.#leader = record;
    this.#adoptVerdict();
    const state = record.part(FleetLink);
    // An observer whose disk hangs must not get a vote, so it shows what it has stored.
    if (kind !== 'observing' || zxidEquals(state.zxid, history.lastLogged)) return;
    state.zxid = history.lastLogged;
    out.sendDurable(record.link, { type: Packet.ACK, zxid: state.zxid });
  }

  // ---- the leader ----

  #verdictFor(link: LinkToken): VerdictFields {
    const { failuresTolerated, released, isConcentrated: concentrated } = this.verdict;
    const { learners, nonce: run } = this.#peer;
    return {
      run,
      failuresTolerated,
      concentrated,
      released: released.includes(learners.get(link)?.serverId as number),
    };
  }

  #reported(record: LinkRecord, report: object): void {
    const { link } = record;
    if (!isReport(report)) return this.#host.reject(link, 'malformed report');
    const { leaving: isLeaving, entry = '', place, unreached, pauses, leaderRestarts, stalled: isStalled } = report;
    this.reports.fromLearner(link, report);
    const sender = this.#peer.learners.get(link)?.serverId;
    const spec = serversIn(entry)?.find(({ id }) => id === sender);
    record.part(FleetLink).report = { spec, isLeaving, place, unreached, pauses, leaderRestarts, isStalled };
    this.#learnBudget(record, report);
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
      phase === 'active' && this.#host.links.get(link)?.pingedAt !== undefined ? [] : (serverId ?? []),
    );
    return {
      now,
      leaderId: config.id,
      progress: [own, ...others],
      departed: this.#departed,
      synchronising,
      shortOfSpace: shortOfSpace(this.#capacities, footprintOf(this.#host.published.tree), config.quorum.ids.length),
    };
  }

  #progressOf(learner: LearnerHandle, mark: Mark, horizon: number): Progress | undefined {
    const { link, phase, serverId, isParticipant: isFollower } = learner;
    if (phase !== 'active') return undefined;
    const record = this.#host.links.get(link);
    const id = serverId as number;
    if (record?.pingedAt === undefined)
      return {
        id,
        connection: -1,
        isFollower,
        isTimely: false,
        lateBecause: 'synchronising',
        heardAt: 0,
        behindSince: 0,
      };
    const state = record.part(FleetLink);
    const { connection, report } = state;
    state.joined ??= mark;
    const behindSince = this.#marks.exceededAt(learner.acked, state.joined, isFollower);
    return {
      id,
      connection,
      isFollower,
      isTimely: this.#isAlive(record) && behindSince >= horizon && report?.isStalled !== true,
      lateBecause: !this.#isAlive(record) ? 'down' : report?.isStalled ? 'hung disk' : 'lagging',
      heardAt: record.pingedAt,
      behindSince,
      report,
    };
  }
}
