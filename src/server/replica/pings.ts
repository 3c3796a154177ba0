import type Long from 'long';
import { compareZxid, counterOf } from '../../base/model/zxid.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { Contact } from '../../client/session/contact.ts';
import { deferOnce } from '../../io/async/defer-once.ts';
import type { Clock } from '../../seams/clock.ts';
import { lastTimeOf } from '../../tree/tree.ts';
import type { LearnerExtension, PingExtension } from '../../zab/extension.ts';
import { type LearnerInfoMessage, Packet, type PingMessage } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Peer } from '../../zab/peer.ts';
import { FORMS } from '../options/forms.ts';
import { EnsembleTime } from './ensemble-time.ts';
import type { Carrier, ExtensionHost, LinkExtension } from './link-extension.ts';
import type { LinkRecord } from './links.ts';

/** How many ticks a ping or a write can stay unanswered. There are two pings per tick. */
const PATIENCE = 1.5;
/** A static member can have a short tick and a high `syncLimit`, so it waits at least this long, in ms. */
const STATIC_PATIENCE = 3000;

/** A user who raises `leaderTimeout` expects longer pauses of every instance. */
export const patienceOf = ({ config }: Peer): number =>
  PATIENCE * config.tickTime + Math.max(0, config.leaderTimeout - FORMS.fleet.defaults.leaderTimeout);

/** The part of a link's record that times its pings. Times are by the monotonic clock. */
class PingTimes {
  /** At a leader: when the unanswered pings were sent, and the last answered one or the reply to the introduction. */
  readonly unanswered = new Fifo<number>();
  confirmedAt = Number.NEGATIVE_INFINITY;
  /** When the leader last asked for the clock. At a learner: when that arrived, or when it introduced itself. */
  askedAt = Number.NEGATIVE_INFINITY;
  /** Whether the last request for the clock is unanswered. */
  isAsked = false;
  /** At a leader: whether the next question should not wait. */
  isDue = false;
  /** At a learner: whether the leader asks at all. */
  wasAsked = false;
}

/**
 * What every server learns from the pings of the quorum port: the ensemble's time, and how current its own tree is
 * (docs/internals/protocol/extension.md#time).
 */
export class Pings implements LinkExtension {
  readonly time: EnsembleTime;
  readonly contact: Contact;
  readonly #peer: Peer;
  readonly #clock: Clock;
  readonly #host: ExtensionHost;
  readonly #hasSharedClock: boolean;
  /** Pings every learner, after this turn. */
  readonly #pingSoon: () => void;
  readonly #warnings = new LogThrottle();
  /** At a learner: the link to its leader. */
  #leader: LinkRecord | undefined;
  /** When this server last began to serve, by the protocol's time. The end of a synchronisation counts as a ping. */
  #servingSince = Number.NEGATIVE_INFINITY;
  /**
   * The tree has every write that was committed before this time. `publish` passes it to the contact once the commits
   * that preceded the ping have been applied.
   */
  #completeAt = Number.NEGATIVE_INFINITY;
  /**
   * At a leader: a ping that a quorum has answered, and the last proposal before it. It counts when that proposal is
   * committed here, because a follower might have committed it before the ping.
   */
  #confirmed: { readonly at: number; readonly zxid: Long } | undefined;

  constructor(host: ExtensionHost, hasSharedClock: boolean) {
    const { peer, clock } = host;
    this.#pingSoon = deferOnce(clock, () => host.step(() => peer.pingLearners()));
    this.#peer = peer;
    this.#clock = clock;
    this.#host = host;
    this.#hasSharedClock = hasSharedClock;
    this.time = new EnsembleTime(clock, {
      isVoter: (id) => peer.config.quorum.isVoter(id),
      stepped: () => this.#askAgain(),
      lastTime: () => lastTimeOf(host.published.tree),
      warn: (text) => host.warn(text),
    });
    this.contact = new Contact(clock, () => this.#isAlone);
  }

  get #isLeader(): boolean {
    return this.#peer.kind === 'leading';
  }

  get #isAlone(): boolean {
    const { quorum, id } = this.#peer.config;
    return this.#isLeader && this.#peer.serving && quorum.isQuorum(quorum.bit(id));
  }

  #askAgain(): void {
    for (const record of this.#host.links.values()) record.part(PingTimes).isDue = true;
    this.#pingSoon();
  }

  sending(record: LinkRecord, message: Carrier): PingExtension | LearnerExtension | undefined {
    return message.type === Packet.PING ? this.#pinging(record, message) : this.#introducing(record, message);
  }

  received(record: LinkRecord, message: Carrier): void {
    if (message.type !== Packet.PING) this.#introduced(record, message);
    else if (message.touches === null) this.#pinged(record, message.extension);
    else this.#answered(record, message);
  }

  closed(link: LinkToken): void {
    if (this.#leader?.link === link) this.#leader = undefined;
  }

  #introducing(record: LinkRecord, { extension }: LearnerInfoMessage): LearnerExtension | undefined {
    if (extension === undefined || extension.transfer === true) return undefined;
    this.#leader = record;
    record.part(PingTimes).askedAt = this.#clock.now();
    return { clock: this.#clock.wall() };
  }

  /** Reads a learner's clock at once, so that a leader knows the clocks of a quorum before its first transaction. */
  #introduced(record: LinkRecord, { serverId, extension }: LearnerInfoMessage): void {
    record.part(PingTimes).confirmedAt = this.#clock.now();
    if (extension?.clock === undefined || !this.#peer.config.ensemble.ids.has(serverId)) return;
    this.#read(serverId, extension.clock, this.#clock.now() - this.#peer.config.tickTime);
  }

  #pinging(record: LinkRecord, ping: PingMessage): PingExtension | undefined {
    const state = record.part(PingTimes);
    if (ping.touches !== null) {
      if (!state.isAsked) return undefined;
      state.isAsked = false;
      return { clock: this.#clock.wall() };
    }
    const now = this.#clock.now();
    state.unanswered.push(now);
    // Every sync causes a ping, and those need not pay for an extension.
    if (state.isAsked || (!state.isDue && now - state.askedAt < this.#peer.config.tickTime / 4)) return undefined;
    if (this.#peer.learners.get(record.link)?.extension?.clock === undefined) return undefined;
    state.isAsked = true;
    state.isDue = false;
    state.askedAt = now;
    const { staleness } = this.contact;
    return { time: this.time.now(), ...(Number.isFinite(staleness) && { age: Math.ceil(staleness) }) };
  }

  #pinged(record: LinkRecord, { time, age = Number.POSITIVE_INFINITY }: PingExtension = {}): void {
    if (this.#isLeader) return;
    const now = this.#clock.now();
    const state = record.part(PingTimes);
    this.#leader = record;
    if (time === undefined) {
      if (!state.wasAsked) this.#completeAt = now;
      return;
    }
    this.time.follow(time);
    // However long this ping has travelled, it was sent after the answer to the previous question.
    this.#completeAt = state.askedAt - age;
    state.askedAt = now;
    state.isAsked = state.wasAsked = true;
  }

  #answered(record: LinkRecord, { zxid, extension }: PingMessage): void {
    const state = record.part(PingTimes);
    state.confirmedAt = state.unanswered.shift() ?? state.confirmedAt;
    // No other leader was established before a quorum answered.
    this.#countConfirmed();
    if (
      state.confirmedAt > this.#completeAt &&
      this.#isQuorum((other) => other !== undefined && other.part(PingTimes).confirmedAt >= state.confirmedAt)
    )
      this.#confirmed ??= { at: state.confirmedAt, zxid };
    const id = this.#peer.learners.get(record.link)?.serverId;
    if (extension?.clock === undefined || !state.isAsked || typeof id !== 'number') return;
    state.isAsked = false;
    this.#read(id, extension.clock, state.askedAt);
    for (const [server, ms] of this.time.skews(this.#peer.config.id)) {
      if (!this.#warnings.admits(String(server), this.#peer.now)) continue;
      const skew = `${Math.round(Math.abs(ms) / 100) / 10} s ${ms > 0 ? 'ahead of' : 'behind'} the ensemble's time`;
      this.#host.warn(`clock skew: the wall clock of server ${server} is ${skew}, the median of the voters' clocks`);
    }
  }

  /** Whether {@link publish} must be called after commits too. */
  get awaitsCommit(): boolean {
    return this.#confirmed !== undefined;
  }

  #countConfirmed(): void {
    if (this.#confirmed === undefined) return;
    const { at, zxid } = this.#confirmed;
    if (counterOf(zxid) !== 0 && compareZxid(zxid, this.#peer.history.lastCommitted) > 0) return;
    this.#completeAt = Math.max(this.#completeAt, at);
    this.#confirmed = undefined;
  }

  #read(id: number, wall: number, since: number): void {
    // Old readings of a shared clock would outvote a test that has just set it.
    if (this.#hasSharedClock) return;
    this.time.read(id, wall, since);
    // Before a leader has a quorum, its own clock might win and replace the time of the last leader.
    if (this.#isLeader && this.#peer.serving) this.time.vote();
  }

  /** Whether this leader and the active learners that `counts` accepts are a quorum. */
  #isQuorum(counts: (record: LinkRecord | undefined) => boolean): boolean {
    const { quorum, id } = this.#peer.config;
    let voters = quorum.bit(id);
    for (const { link, phase, serverId } of this.#peer.learners.values())
      if (phase === 'active' && counts(this.#host.links.get(link))) voters |= quorum.bit(serverId as number);
    return quorum.isQuorum(voters);
  }

  /** The replica is about to serve, with the history of an established leader. */
  beginServing(): void {
    if (this.#isLeader) this.time.vote();
    this.#servingSince = this.#peer.now;
    this.#confirmed = undefined;
    // A leader can have paused, and been replaced, before it read the acknowledgements that establish it.
    const times = [...this.#host.links.values()].map((record) => record.part(PingTimes).confirmedAt);
    if (this.#isLeader) this.#completeAt = Math.min(this.#clock.now(), ...times.filter(Number.isFinite));
    else this.#completeAt = this.#leader?.part(PingTimes).askedAt ?? this.#completeAt;
    this.publish();
  }

  /** Updates the contact. Must be called between steps, after a ping and when time has passed. */
  publish(): void {
    if (!this.#peer.serving) return;
    this.#countConfirmed();
    this.contact.confirm(this.#isAlone ? this.#clock.now() : this.#completeAt);
    this.contact.setCutOff(this.#isCutOff());
  }

  #isCutOff(): boolean {
    const patience = Math.max(patienceOf(this.#peer), this.#peer.config.guide ? 0 : STATIC_PATIENCE);
    const horizon = this.#host.now() - patience;
    if (!this.#isLeader)
      return (
        this.#leader !== undefined &&
        Math.max(this.#leader.pingedAt ?? this.#servingSince, this.#servingSince) < horizon
      );
    // After a pause, a leader takes a while to step down although its followers have left.
    const { resumedAt } = this.#host.links;
    return !this.#isQuorum(
      (record) => record?.pingedAt === undefined || (record.pingedAt > resumedAt && record.pingedAt >= horizon),
    );
  }
}
