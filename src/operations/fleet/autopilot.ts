import type { EnsembleNode } from '../../api/node.ts';
import { asError } from '../../base/util/exceptions.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { memoizeLast } from '../../base/util/memoize-last.ts';
import { isSameData } from '../../base/util/same-data.ts';
import { Wakeup } from '../../io/async/wakeup.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import { formatAddress } from '../../server/membership/instance-address.ts';
import type { Verdict } from '../../server/node/guidance.ts';
import { byAutopilot } from '../../server/node/reconfiguration.ts';
import { diagnose } from './diagnosis.ts';
import { type Concentration, Domains } from './domains.ts';
import { HealthHistory } from './health.ts';
import {
  type Change,
  coarsened,
  type FleetView,
  failuresTolerated,
  MIN_VOTERS,
  nextChange,
  voterIds,
} from './policy.ts';
import { Releases } from './releases.ts';
import { addressOf } from './status.ts';
import type { Surveyed } from './survey.ts';

/** How often the leader looks at its learners, and how often while a change waits for them, in ms. */
const PERIOD = 100;
const CONFIRM_PERIOD = 10;
/** The delay after a reconfiguration has failed, in ms. */
const RETRY_DELAY = 200;
/** How long one domain can have a majority without a warning, in ms. The restart of an instance can cause that. */
const SPREAD_TIME = 60_000;
/** The largest fleet that is supported (docs/operations/fleet.md#run-many-instances). */
const LARGEST_FLEET = 200;

export interface AutopilotHost {
  /** The node in the replica's thread. */
  readonly node: EnsembleNode;
  readonly replica: Surveyed;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** What the policy makes of a view. */
interface Assessment {
  readonly needsChange: boolean;
  readonly failuresTolerated: number;
  readonly concentration: Concentration | undefined;
}

const assess = (view: FleetView): Assessment => ({
  needsChange: nextChange(view) !== null,
  failuresTolerated: failuresTolerated(view),
  concentration: new Domains(view.instances).concentration(voterIds(view.members)),
});

/** Observes the learners during one term of a leader, and carries out the changes of the policy, one at a time. */
export class Autopilot {
  readonly #host: AutopilotHost;
  readonly #wakeup: Wakeup;
  readonly #stop = new AbortController();
  readonly #throttle = new LogThrottle();
  readonly #history = new HealthHistory();
  readonly #releases = new Releases();
  readonly #assess = memoizeLast(assess);
  /** When the next change can start; Infinity while one is in flight. */
  #changeAt = 0;
  /** The voters of the change in flight; empty if it does not alter them. */
  #nextVoters: readonly number[] = [];
  /** The verdict, the shutdowns and the connections that were last pinged with it. */
  #announced: unknown;
  /** The instances that were up and have announced no shutdown, each with whether it was a follower. */
  readonly #running = new Map<number, boolean>();
  #isOversized = false;
  #shortOfSpace: readonly number[] = [];
  #riskySince: number | undefined;
  #completedChanges = 0;

  constructor(host: AutopilotHost) {
    this.#host = host;
    if (host.replica.lostLeader !== undefined) this.#running.set(host.replica.lostLeader, true);
    this.#wakeup = new Wakeup(host.clock);
    void this.#run();
  }

  stop(): void {
    this.#stop.abort();
    this.#wakeup.notify();
  }

  async #run(): Promise<void> {
    const { node, replica, clock } = this.#host;
    for (await this.#wakeup.wait(0); !this.#stop.signal.aborted; await this.#wakeup.wait(PERIOD)) {
      const survey = replica.survey();
      const { guidance } = replica;
      const members = node.members.servers;
      const instances = this.#history.update(survey, members, guidance);
      const { voters, replaceAfter, stableAfter } = guidance.autopilot;
      const view: FleetView = { voters, replaceAfter, stableAfter, leaderId: node.id, members, instances };
      this.#checkFailures(view);
      this.#checkSize(survey.progress.length);
      this.#checkSpace(instances.flatMap(({ id, isShortOfSpace }) => (isShortOfSpace ? id : [])));
      const assessment = this.#assess(coarsened(view));
      // The exact durations rank the spares, and appear in the reason.
      const change = assessment.needsChange && clock.now() >= this.#changeAt ? nextChange(view) : null;
      if (change !== null) void this.#apply(change);
      const released = this.#releases.update(view, survey, guidance, this.#nextVoters);
      const verdict = {
        failuresTolerated: assessment.failuresTolerated,
        released,
        ...this.#concentration(assessment.concentration, view, survey.now),
      };
      replica.publish(verdict);
      replica.reports.publish(() => diagnose(view, survey, guidance));
      const before = this.#announced;
      const links = survey.progress.map(({ id, connection }) => [id, connection < 0]);
      this.#announced = [verdict, this.#releases.leaving, links];
      if (!isSameData(this.#announced, before)) replica.ping();
    }
  }

  /** Only the leader can tell a failure from a shutdown, or from the reconnection of an instance with a new role. */
  #checkFailures({ instances, members, stableAfter }: FleetView): void {
    const { node, clock, logger } = this.#host;
    for (const { id, isUp, isFollower, isLeaving, isSynchronising, duration, spec } of instances) {
      if (isUp && !isLeaving) this.#running.set(id, isFollower);
      if (!isLeaving && (isUp || isSynchronising || duration < stableAfter)) continue;
      const hasFailed = !isLeaving && this.#running.get(id) === voterIds(members).includes(id);
      this.#running.delete(id);
      if (!hasFailed || !this.#throttle.admits(`down ${id}`, clock.now())) continue;
      const name = `server ${id}${spec === undefined ? '' : ` at ${formatAddress(addressOf(spec))}`}`;
      logger('warn', `autopilot: ${name} is down or late, and has announced no shutdown`, { server: node.id });
    }
  }

  /** Further instances are still admitted, because refusing them would halt a rollout that adds before it removes. */
  #checkSize(size: number): void {
    const { node, logger } = this.#host;
    const wasOversized = this.#isOversized;
    this.#isOversized = size > LARGEST_FLEET;
    if (wasOversized || !this.#isOversized) return;
    const text = `the fleet has ${size} instances, but at most ${LARGEST_FLEET} are supported: let the others connect as clients`;
    logger('warn', `autopilot: ${text}`, { server: node.id });
  }

  /** The budget does not protect such an instance, so it can run out of space. */
  #checkSpace(short: readonly number[]): void {
    const { node, clock, logger } = this.#host;
    for (const id of short) {
      if (this.#shortOfSpace.includes(id) || !this.#throttle.admits(`space ${id}`, clock.now())) continue;
      const text = `server ${id} is short of disk space, and stops if its volume fills up`;
      logger('warn', `autopilot: ${text}. Enlarge the volume or remove other files from it`, { server: node.id });
    }
    this.#shortOfSpace = short;
  }

  /**
   * Reports whether one machine or zone has a majority of the votes. It adds a warning only if that lasts while other
   * instances run elsewhere, because a fleet that runs entirely in one place cannot spread its votes.
   */
  #concentration(
    found: Concentration | undefined,
    { members }: FleetView,
    now: number,
  ): Pick<Verdict, 'isConcentrated' | 'warning'> {
    const isRisky = found?.hasOutsiders === true && voterIds(members).length >= MIN_VOTERS;
    this.#riskySince = isRisky ? (this.#riskySince ?? now) : undefined;
    if (!isRisky || now - this.#riskySince! < SPREAD_TIME) return { isConcentrated: found !== undefined };
    const advice = `Run healthy instances in at least three ${found.kind}s, enough in each for its share of the votes`;
    return {
      isConcentrated: true,
      warning: `${found.name} has a majority of the votes, so its loss would stop the whole fleet. ${advice}`,
    };
  }

  /** The change is conditional on the membership from which it was computed, and is abandoned when the term ends. */
  async #apply({ servers, reason }: Change): Promise<void> {
    const { node, clock, logger } = this.#host;
    const { signal } = this.#stop;
    const { version, servers: before } = node.members;
    const [voters, current] = [voterIds(servers), voterIds(before)];
    const removed = before.find(({ id }) => !servers.some((server) => server.id === id));
    const decision = removed ? `${reason} (${removed.id} was at ${formatAddress(addressOf(removed))})` : reason;
    this.#changeAt = Number.POSITIVE_INFINITY;
    this.#nextVoters = voters.join() === current.join() ? [] : voters;
    try {
      const added = voters.find((id) => !current.includes(id));
      if (this.#nextVoters.length > 0) await this.#confirm(voters, added);
      logger('info', `autopilot: ${decision}`, { server: node.id });
      // The reconfiguration begins with a sync, whose pings carry the decision even if it ends this term.
      this.#record(decision);
      await node.reconfigure({ servers }, byAutopilot({ version, signal }));
      this.#completedChanges++;
      this.#changeAt = 0;
      this.#wakeup.notify();
    } catch (error) {
      this.#changeAt = clock.now() + RETRY_DELAY;
      const { message } = asError(error);
      if (signal.aborted) return;
      this.#record(decision, message);
      // Instances that shut down together can end each other's replacement.
      const level = this.#releases.leaving.length > 0 ? 'info' : 'warn';
      if (this.#throttle.admits(message, clock.now()))
        logger(level, `autopilot: ${reason} failed, and will be retried: ${message}`, { server: node.id });
    } finally {
      this.#nextVoters = [];
    }
  }

  #record(text: string, failure?: string): void {
    const { node, replica, clock } = this.#host;
    const { epoch, id: leaderId } = node;
    replica.reports.record({ epoch, step: this.#completedChanges, leaderId, time: clock.wall(), text, failure });
  }

  /**
   * Rejects unless a new write is stored by a majority of `voters` and by the one that is added. A dead machine or a
   * hung disk looks healthy for some seconds, and a logged reconfiguration whose voters lack a quorum blocks the
   * ensemble until they return.
   */
  async #confirm(voters: readonly number[], added: number | undefined): Promise<void> {
    const { node, replica, clock } = this.#host;
    const { signal } = this.#stop;
    const session = await node.openSession({ signal, transparentFailover: false });
    session.close().catch(() => session.detach().catch(() => {}));
    const writtenAt = replica.survey().now;
    replica.ping();
    for (const pause = new Wakeup(clock); ; await pause.wait(CONFIRM_PERIOD)) {
      signal.throwIfAborted();
      const timely = replica.survey().progress.filter(({ id, isTimely }) => isTimely && voters.includes(id));
      const isMajority = (some: typeof timely): boolean =>
        some.filter(({ isFollower }) => isFollower).length > voters.length / 2;
      const hasAdded = (some: typeof timely): boolean =>
        added === undefined || some.some(({ id, report }) => id === added && report?.isLeaving !== true);
      if (!isMajority(timely)) throw new Error('most of the new voters do not acknowledge writes');
      if (!hasAdded(timely)) throw new Error(`server ${added} does not acknowledge writes, or is shutting down`);
      const stored = timely.filter(({ behindSince }) => behindSince > writtenAt);
      if (isMajority(stored) && hasAdded(stored)) return;
    }
  }
}
