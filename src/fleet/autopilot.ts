import type Long from 'long';
import type { ServerSpec } from '../api/members.ts';
import type { EnsembleNode } from '../api/node.ts';
import { compareZxid, ZXID_NONE } from '../model/zxid.ts';
import type { Guided } from '../replica/guidance.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
import { asError } from '../util/assert.ts';
import { LogThrottle } from '../util/log-throttle.ts';
import type { ResolvedFleet } from './options.ts';
import type { Peers } from './peers.ts';
import {
  type Change,
  type CopyHealth,
  type FleetView,
  failuresTolerated,
  isHandoverPending,
  nextChange,
  voterIds,
} from './policy.ts';
import { specOf } from './status.ts';
import { Wakeup } from './wakeup.ts';

/** How often the leader looks at its learners, in ms. */
const PERIOD = 100;
/** The delay after a reconfiguration has failed, in ms. */
const RETRY_DELAY = 200;

export interface AutopilotHost {
  readonly fleet: ResolvedFleet;
  readonly node: EnsembleNode;
  readonly replica: Guided;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The leader's own entry, and whether it is shutting down. */
  self(): { readonly spec: ServerSpec | undefined; readonly isLeaving: boolean };
  /** `failuresTolerated` has changed. */
  changed(): void;
}

/** Observes the learners during one term of a leader, and carries out the changes of the policy, one at a time. */
export class Autopilot {
  failuresTolerated = 0;
  readonly #host: AutopilotHost;
  readonly #wakeup: Wakeup;
  readonly #stop = new AbortController();
  readonly #throttle = new LogThrottle();
  /** Whether each copy is up, and since when, in monotonic ms. */
  readonly #states = new Map<number, { readonly isUp: boolean; readonly since: number }>();
  /** When the next change can start; Infinity while one is in flight. */
  #changeAt = 0;
  /** The version of the last change. The node can report its membership slightly later than its result. */
  #version: Long = ZXID_NONE;
  /** The voters of the last change; empty if it did not alter them. */
  #nextVoters: readonly number[] = [];

  constructor(host: AutopilotHost) {
    this.#host = host;
    this.#wakeup = new Wakeup(host.clock);
    this.failuresTolerated = failuresTolerated(this.#view());
    void this.#run();
  }

  /** The copies that must not stop yet, because they might be about to lose their vote or to get one. */
  get needed(): readonly number[] {
    const isChanging = this.#changeAt === Number.POSITIVE_INFINITY || this.#isBehind;
    const next = isChanging ? this.#nextVoters : [];
    if (next.length === 0 && !isHandoverPending(this.#view())) return [];
    return [...voterIds(this.#host.node.members.servers), ...next];
  }

  get #isBehind(): boolean {
    return compareZxid(this.#host.node.members.version, this.#version) < 0;
  }

  stop(): void {
    this.#stop.abort();
    this.#wakeup.notify();
  }

  async #run(): Promise<void> {
    for (await this.#wakeup.wait(0); !this.#stop.signal.aborted; await this.#wakeup.wait(PERIOD)) {
      const view = this.#view();
      const change = this.#host.clock.now() < this.#changeAt || this.#isBehind ? null : nextChange(view);
      if (change !== null) void this.#apply(change);
      const before = this.failuresTolerated;
      this.failuresTolerated = failuresTolerated(view);
      if (this.failuresTolerated !== before) this.#host.changed();
    }
  }

  /** The change is conditional on the membership from which it was computed, and is abandoned when the term ends. */
  async #apply({ servers, reason }: Change): Promise<void> {
    const { node, clock, logger } = this.#host;
    const { signal } = this.#stop;
    const { version, servers: before } = node.members;
    const [voters, current] = [voterIds(servers), voterIds(before)];
    this.#changeAt = Number.POSITIVE_INFINITY;
    this.#nextVoters = voters.join() === current.join() ? [] : voters;
    try {
      const added = voters.find((id) => !current.includes(id));
      if (this.#nextVoters.length > 0) await this.#confirm(voters, added);
      logger('info', `autopilot: ${reason}`, { server: node.id });
      this.#version = (await node.reconfigure({ servers }, { version, signal })).version;
      this.#changeAt = 0;
      this.#wakeup.notify();
    } catch (error) {
      this.#changeAt = clock.now() + RETRY_DELAY;
      const { message } = asError(error);
      if (!signal.aborted && this.#throttle.admits(message, clock.now()))
        logger('warn', `autopilot: ${reason} failed, and will be retried: ${message}`, { server: node.id });
    }
  }

  /**
   * Rejects unless a majority of `voters` responds, and a new voter is staying. A dead machine looks healthy for some
   * seconds, and a logged reconfiguration whose voters lack a quorum blocks the ensemble until they return.
   */
  async #confirm(voters: readonly number[], added: number | undefined): Promise<void> {
    const { peers } = this.#host;
    const [hasMajority, status] = await Promise.all([peers.reachesMajority(voters), peers.query(added)]);
    if (!hasMajority) throw new Error('most of the new voters do not respond');
    if (added === undefined || (status !== undefined && !status.isLeaving)) return;
    // It has to prove stable again, so the next attempt prefers another spare.
    this.#states.delete(added);
    throw new Error(`server ${added} does not respond, or is shutting down`);
  }

  #view(): FleetView {
    const { fleet, node, replica, peers, clock } = this.#host;
    const { servers: members } = node.members;
    const learners = new Map(replica.healthyLearners.map((learner) => [learner.id, learner]));
    const now = clock.now();
    const copies: CopyHealth[] = [{ id: node.id, isUp: true, duration: 0, isFollower: true, ...this.#host.self() }];
    for (const id of new Set([...members.map((server) => server.id), ...learners.keys(), ...this.#states.keys()])) {
      if (id === node.id) continue;
      const isUp = learners.has(id);
      const before = this.#states.get(id);
      const state = before?.isUp === isUp ? before : { isUp, since: now };
      const duration = now - state.since;
      if (isUp || duration < fleet.replaceAfter || members.some((server) => server.id === id))
        this.#states.set(id, state);
      else this.#states.delete(id);
      const peer = peers.get(id);
      copies.push({
        id,
        isUp,
        duration,
        isFollower: learners.get(id)?.isFollower === true,
        isLeaving: peer?.status.isLeaving === true,
        spec: peer && specOf(id, peer.address, peer.status.client),
      });
    }
    const { voters, replaceAfter, stableAfter } = fleet;
    return { leaderId: node.id, members, copies, voters, replaceAfter, stableAfter };
  }
}
