import { Fifo } from '../../base/util/fifo.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { Contact } from '../../client/session/contact.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Extension } from '../../zab/extension.ts';
import type { LearnerInfoMessage, PingMessage } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { Peer } from '../../zab/peer.ts';
import { isProgressPing } from '../../zab/sync/progress.ts';
import { FORMS } from '../options/forms.ts';
import { EnsembleTime } from './ensemble-time.ts';

/** How many ticks a ping or a write can stay unanswered. There are two pings per tick. */
const PATIENCE = 1.5;
/** A static member can have a short tick and a high `syncLimit`, so it waits at least this long, in ms. */
const STATIC_PATIENCE = 3000;

/** A user who raises `leaderTimeout` expects longer pauses of every instance. */
export const patienceOf = ({ config }: Peer): number =>
  PATIENCE * config.tickTime + Math.max(0, config.leaderTimeout - FORMS.fleet.defaults.leaderTimeout);

/** One end of a quorum link. Times are by the monotonic clock. */
class LinkState {
  /** When the last ping or reply arrived, by the protocol's time. */
  heardAt: number | undefined;
  /** At a leader: when the unanswered pings were sent, and when the last answered one was. */
  readonly unanswered = new Fifo<number>();
  confirmedAt = Number.NEGATIVE_INFINITY;
  /** When the leader last asked for the clock. At a learner: when that arrived, or when it introduced itself. */
  askedAt = Number.NEGATIVE_INFINITY;
  /** Whether that question is unanswered. */
  isAsked = false;
  /** At a leader: whether the next question should not wait. */
  isDue = false;
  /** At a learner: whether the leader asks at all. */
  wasAsked = false;
}

export interface PingsHost {
  /** The protocol's time. */
  now(): number;
  /** When the last pause of this process ended, by the protocol's time. */
  resumedAt(): number;
  /** Pings every learner, after this turn. */
  pingSoon(): void;
  warn(text: string): void;
}

/**
 * What every server learns from the pings of the quorum port: the ensemble's time, and how current its own tree is
 * (docs/internals/protocol/extension.md#time).
 */
export class Pings {
  readonly time: EnsembleTime;
  readonly contact: Contact;
  readonly #peer: Peer;
  readonly #clock: Clock;
  readonly #host: PingsHost;
  readonly #links = new Map<LinkToken, LinkState>();
  readonly #warnings = new LogThrottle();
  /** At a learner: the link to its leader. */
  #leader: LinkState | undefined;
  /** Becomes the contact's when the commits that preceded the ping have been applied. */
  #completeAt = Number.NEGATIVE_INFINITY;

  constructor(peer: Peer, clock: Clock, host: PingsHost) {
    this.#peer = peer;
    this.#clock = clock;
    this.#host = host;
    this.time = new EnsembleTime(
      clock,
      (id) => peer.config.quorum.isVoter(id),
      () => this.#askAgain(),
    );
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
    for (const state of this.#links.values()) state.isDue = true;
    this.#host.pingSoon();
  }

  #stateOf(link: LinkToken): LinkState {
    return getOrAdd(this.#links, link, () => new LinkState());
  }

  /** Returns the FOLLOWERINFO or OBSERVERINFO to send instead. */
  introducing(link: LinkToken, info: LearnerInfoMessage): LearnerInfoMessage {
    if (info.extension === undefined || info.extension.transfer === true) return info;
    this.#leader = this.#stateOf(link);
    this.#leader.askedAt = this.#clock.now();
    return extended(info, { clock: this.#clock.wall() });
  }

  /** So a leader knows the clocks of a quorum before its first transaction. */
  introduced({ serverId, extension }: LearnerInfoMessage): void {
    if (extension?.clock === undefined || !this.#peer.config.ensemble.ids.has(serverId)) return;
    this.#read(serverId, extension.clock, this.#clock.now() - this.#peer.config.tickTime);
  }

  /** Returns the ping to send instead. */
  sending(link: LinkToken, ping: PingMessage): PingMessage {
    if (isProgressPing(ping)) return ping;
    const state = this.#stateOf(link);
    if (ping.touches !== null) {
      if (!state.isAsked) return ping;
      state.isAsked = false;
      return extended(ping, { clock: this.#clock.wall() });
    }
    const now = this.#clock.now();
    state.unanswered.push(now);
    // Every sync causes a ping, and those need not pay for an extension.
    if (state.isAsked || (!state.isDue && now - state.askedAt < this.#peer.config.tickTime / 4)) return ping;
    if (this.#peer.learners.get(link)?.extension?.clock === undefined) return ping;
    state.isAsked = true;
    state.isDue = false;
    state.askedAt = now;
    const { staleness } = this.contact;
    return extended(ping, { time: this.time.now(), ...(Number.isFinite(staleness) && { age: Math.ceil(staleness) }) });
  }

  received(link: LinkToken, ping: PingMessage): void {
    if (isProgressPing(ping)) return;
    const state = this.#stateOf(link);
    state.heardAt = this.#peer.now;
    if (ping.touches === null) this.#pinged(state, ping.extension);
    else this.#answered(link, state, ping.extension);
  }

  #pinged(state: LinkState, { time, age = Number.POSITIVE_INFINITY }: Extension = {}): void {
    if (this.#isLeader) return;
    const now = this.#clock.now();
    this.#leader = state;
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

  #answered(link: LinkToken, state: LinkState, extension: Extension | undefined): void {
    state.confirmedAt = state.unanswered.shift() ?? state.confirmedAt;
    // No other leader was established before a quorum answered.
    if (
      state.confirmedAt > this.#completeAt &&
      this.#isQuorum((other) => other !== undefined && other.confirmedAt >= state.confirmedAt)
    )
      this.#completeAt = state.confirmedAt;
    const id = this.#peer.learners.get(link)?.serverId;
    if (extension?.clock === undefined || !state.isAsked || typeof id !== 'number') return;
    state.isAsked = false;
    this.#read(id, extension.clock, state.askedAt);
    for (const [server, ms] of this.time.skews(this.#peer.config.id)) {
      if (!this.#warnings.admits(String(server), this.#peer.now)) continue;
      const skew = `${Math.round(Math.abs(ms) / 100) / 10} s ${ms > 0 ? 'ahead of' : 'behind'} the ensemble's time`;
      this.#host.warn(`clock skew: the wall clock of server ${server} is ${skew}, the median of the voters' clocks`);
    }
  }

  #read(id: number, wall: number, since: number): void {
    this.time.read(id, wall, since);
    // Before it has a quorum, its own clock might win and replace the time of the last leader.
    if (this.#isLeader && this.#peer.serving) this.time.vote();
  }

  /** Whether this leader and the active learners that `counts` accepts are a quorum. */
  #isQuorum(counts: (state: LinkState | undefined) => boolean): boolean {
    const { quorum, id } = this.#peer.config;
    let voters = quorum.bit(id);
    for (const { link, phase, serverId } of this.#peer.learners.values())
      if (phase === 'active' && counts(this.#links.get(link))) voters |= quorum.bit(serverId as number);
    return quorum.isQuorum(voters);
  }

  forget(link: LinkToken): void {
    if (this.#links.get(link) === this.#leader) this.#leader = undefined;
    this.#links.delete(link);
  }

  /** The replica is about to serve, with the history of an established leader. */
  beginServing(): void {
    if (this.#isLeader) this.time.vote();
    else if (this.#leader !== undefined) this.#leader.heardAt = this.#peer.now;
    this.#completeAt = this.#isLeader ? this.#clock.now() : (this.#leader?.askedAt ?? this.#completeAt);
    this.publish();
  }

  /** Updates the contact. Must be called between steps, after a ping and when time has passed. */
  publish(): void {
    if (!this.#peer.serving) return;
    this.contact.confirm(this.#isAlone ? this.#clock.now() : this.#completeAt);
    this.contact.setCutOff(this.#isCutOff());
  }

  #isCutOff(): boolean {
    const patience = Math.max(patienceOf(this.#peer), this.#peer.isGuided ? 0 : STATIC_PATIENCE);
    const horizon = this.#host.now() - patience;
    if (!this.#isLeader) return (this.#leader?.heardAt ?? horizon) < horizon;
    // After a pause, a leader takes a while to step down although its followers have left.
    const resumedAt = this.#host.resumedAt();
    return !this.#isQuorum(
      (state) => state?.heardAt === undefined || (state.heardAt > resumedAt && state.heardAt >= horizon),
    );
  }
}

const extended = <M extends { readonly extension?: Extension }>(message: M, fields: Extension): M => ({
  ...message,
  extension: { ...message.extension, ...fields },
});
