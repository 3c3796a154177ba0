import type { ServerSpec } from '../../../../src/api/members.ts';
import { voterIds } from '../../../../src/operations/fleet/policy.ts';
import type { OwnRunOptions } from '../../../../src/testing/explore/run.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { AILMENTS, Ailments } from './ailments.ts';
import { Environment, serversOf } from './environment.ts';

/** What a fleet with default options must achieve, in ms. */
export const BOUNDS = {
  /** From the healing of a quorum, or from one more failure, to an acknowledged write. */
  write: 5000,
  /** Added to that if an instance of the quorum has to start first. */
  start: 2000,
  /** Added for each hung disk, because a server withdraws from elections only when a write is overdue. */
  hungDisk: 11_000,
  /** Added for a replica that shares a busy event loop, as a number of its turns: an election takes that many. */
  turns: 15,
  /** Until `failuresTolerated` reflects a failure, on every instance. */
  detection: 7000,
  /** From the first write until healthy instances have the votes. A spare that has failed often waits longest. */
  votes: 45_000,
  /** From the death of a voter's process to its replacement, if a leader and a stable spare exist. */
  replacement: 2000,
};
/** How long the leader must stay in office, in ms. */
const CALM = 5000;
/** How long a process must have run after a pause to report the present, in ms. */
const REACTION = 300;
const POLL = 100;

/**
 * Runs a fleet under random faults, heals one quorum, makes all other faults permanent, and requires progress, as in
 * TigerBeetle's "Simulation Testing For Liveness".
 */
export function fleetLiveness(seed: number): OwnRunOptions {
  const chance = new Chance(seed, 'size');
  const voters = chance.pick([3, 3, 3, 5]);
  const size = voters + chance.pick([0, 1, 2, 2]);
  const threadLatency = chance.chance(0.4) ? ([0.5, 0.5] as const) : undefined;
  const ensemble = { snapCount: 200, commitLogCount: 50 };
  return {
    simulation: { fleet: { voters }, servers: serversOf(seed, size), threadLatency, ensemble },
    faults: false,
    isUnsupervised: true,
    start: async () => {},
    scenario: (sim) => new Liveness(new Environment(sim)).run(),
  };
}

class Liveness {
  readonly #env: Environment;
  readonly #ailments: Ailments;
  readonly #chance: Chance;
  /** Each run has its own mix, so that rare combinations occur. */
  readonly #mix: typeof AILMENTS;
  /** When the latest acknowledged write was sent, in simulated ms. */
  #writtenAt = -1;
  readonly #acknowledged: string[] = [];
  #isOver = false;

  constructor(env: Environment) {
    this.#env = env;
    this.#ailments = new Ailments(env);
    this.#chance = env.sim.chance.fork('liveness');
    this.#mix = this.#chance.shuffle(AILMENTS).slice(0, this.#chance.between(1, 5));
  }

  async run(): Promise<Map<string, number>> {
    const { sim, fleet, instances } = this.#env;
    sim.network.backoff = true;
    await sim.start();
    await fleet.restored();
    this.#watch();
    this.#write();
    await this.#injectFaults();
    await this.#requireWrite(this.#healQuorum());
    await this.#requireHealthyVoters();
    await this.#requireCalm();
    await this.#failOnceMore();
    await this.#env.checkDurable(this.#writers, this.#acknowledged);
    this.#isOver = true;
    for (const instance of instances) this.#ailments.cure(instance);
    return this.#ailments.counts;
  }

  // ---- the phases ----

  async #injectFaults(): Promise<void> {
    const env = this.#env;
    const chance = this.#chance;
    for (let left = chance.between(1, 6); left > 0; left--) {
      const victim = (chance.chance(0.3) ? env.leader : undefined) ?? chance.pick(env.instances);
      this.#ailments.inflict(victim, chance.pick(this.#mix));
      await env.sim.kernel.sleep(chance.below(chance.pick([300, 2000, 6000])));
      if (chance.chance(0.2)) this.#ailments.cure(chance.pick(env.instances));
    }
  }

  /** Returns the time that the fleet gets for a write. */
  #healQuorum(): number {
    const env = this.#env;
    const chance = this.#chance;
    const ailments = this.#ailments;
    const core = this.#chooseCore();
    env.sim.kernel.note(0, `the core: servers ${core.map(({ machine }) => machine.id).join(', ')}`);
    // A fault that must not matter stays.
    for (const instance of core) if (ailments.harmOf(instance) !== 'none') ailments.cure(instance);
    for (const instance of env.instances) {
      if (!core.includes(instance) && ailments.of(instance) === undefined && chance.chance(0.7))
        ailments.inflict(instance, chance.pick(this.#mix));
    }
    const original = core.find((instance) => instance.isReady && ailments.of(instance) === undefined);
    if (original !== undefined && chance.chance(0.2)) ailments.clone(original);
    return this.#writeBound + (core.every(({ isReady }) => isReady) ? 0 : BOUNDS.start);
  }

  /** A majority of every membership that can still take effect, and most of the other instances. */
  #chooseCore(): SimInstance[] {
    const { instances, fleet } = this.#env;
    const possibleMemberships = fleet.memberships.possible;
    const shuffled = this.#chance.shuffle(instances);
    const core = new Set<SimInstance>();
    for (const servers of possibleMemberships) {
      const voters = shuffled.filter((instance) => isVoter(instance, servers));
      for (const instance of voters.slice(0, majorityOf(servers))) core.add(instance);
    }
    const spares = instances.filter((instance) => !possibleMemberships.some((servers) => isVoter(instance, servers)));
    return [...core, ...spares.filter(() => this.#chance.chance(0.7))];
  }

  async #requireWrite(bound: number): Promise<void> {
    const since = this.#env.sim.kernel.now;
    await this.#require('Writes', bound, () => (this.#writtenAt >= since ? null : 'no write is acknowledged'));
  }

  async #requireHealthyVoters(): Promise<void> {
    await this.#require('HealthyVoters', BOUNDS.votes, () => this.#misplacedVote);
  }

  /** Why the votes are not yet where they belong; null if they are. */
  get #misplacedVote(): string | null {
    const servers = this.#env.leader?.server?.members.servers;
    if (servers === undefined) return 'there is no leader';
    const voters = this.#env.instances.filter((instance) => isVoter(instance, servers));
    const spare = this.#healthy.find((instance) => !voters.includes(instance));
    // A voter with a partial fault can keep its vote while it follows the leader.
    const isUseful = (instance: SimInstance): boolean =>
      ['none', 'partial'].includes(this.#ailments.harmOf(instance)) && instance.server?.serving === true;
    const waiting = this.#healthy.find((instance) => voters.includes(instance) && !isUseful(instance));
    if (waiting !== undefined) return `the healthy voter on server ${waiting.id} does not serve`;
    if (spare === undefined) return null;
    const sick = voters.find((instance) => !isUseful(instance));
    if (sick === undefined && voters.length >= this.#env.fleet.settings.voters) return null;
    const holder = sick && `server ${sick.id} (${this.#ailments.of(sick)?.name}) has a vote`;
    return `${holder ?? 'a vote is missing'}, beside the healthy server ${spare.id}`;
  }

  /**
   * One change of the leader is allowed: one with a fault might only now have to give way. A leader in a crash loop
   * forces an election each time, as long as no spare can take its vote.
   */
  async #requireCalm(): Promise<void> {
    const env = this.#env;
    for (let changes = 0; ; changes++) {
      const { epoch, leader } = env;
      await env.sim.kernel.sleep(CALM);
      if (env.epoch === epoch || (leader !== undefined && this.#ailments.of(leader)?.name === 'crash loop')) break;
      if (changes > 0) throw new Violation('Calm', `the elections continue, now in epoch ${env.epoch}`);
      await this.#requireWrite(this.#writeBound);
    }
    await this.#requireWrite(this.#writeBound);
    await this.#requireHealthyVoters();
  }

  /** Kills a voter if the fleet claims to tolerate that, which it must do if all its voters are healthy. */
  async #failOnceMore(): Promise<void> {
    const env = this.#env;
    const votersNow = (): SimInstance[] =>
      env.instances.filter((instance) => isVoter(instance, env.leader?.server?.members.servers ?? []));
    const isClaimed = (): boolean => (env.leader?.server?.metrics().failuresTolerated ?? 0) > 0;
    if (votersNow().every((instance) => this.#ailments.harmOf(instance) === 'none'))
      await this.#require('Tolerant', BOUNDS.votes, () => (isClaimed() ? null : 'failuresTolerated is 0'));
    if (!isClaimed()) return;
    const voters = votersNow();
    const victim = this.#chance.pick(voters);
    const isSettled = voters.every((instance) => this.#ailments.harmOf(instance) === 'none');
    const hasSpare = this.#healthy.some((instance) => !voters.includes(instance) && this.#isStable(instance));
    const isFollower = victim !== env.leader;
    const how = this.#chance.pick(['crash', 'crash', 'power loss'] as const);
    this.#ailments.inflict(victim, how);
    const kept = (): string | null =>
      votersNow().includes(victim) || env.leader === undefined ? `server ${victim.id} has a vote` : null;
    if (isSettled && hasSpare && how === 'crash')
      await this.#require('Replaced', BOUNDS.replacement + (isFollower ? 0 : 1000), kept);
    await this.#requireWrite(this.#writeBound);
  }

  // ---- observations ----

  /** The instances that must serve. A leader with a quorum stays in office even if it does not reach all others. */
  get #healthy(): SimInstance[] {
    const { instances, leader } = this.#env;
    return instances.filter(
      (instance) => this.#ailments.harmOf(instance) === 'none' && !this.#ailments.severs(leader, instance),
    );
  }

  /** The healthy instances that serve, or else the leader. */
  get #writers(): SimInstance[] {
    const { leader } = this.#env;
    const serving = this.#healthy.filter(({ server }) => server?.serving);
    return this.#healthy.length > 0 || leader === undefined ? serving : [leader];
  }

  /** Whether an instance has served for some seconds, and has no history of interruptions. */
  #isStable({ id, server }: SimInstance): boolean {
    const { servingSince, interruptions } = this.#env.of({ id });
    return server?.serving === true && this.#env.sim.kernel.now - servingSince > CALM && interruptions < 2;
  }

  get #writeBound(): number {
    const ailments = this.#env.instances.flatMap((instance) => this.#ailments.of(instance) ?? []);
    const hung = ailments.filter(({ name }) => name === 'hung disk');
    const turn = Math.max(0, ...ailments.map(({ turn = 0 }) => turn));
    return BOUNDS.write + hung.length * BOUNDS.hungDisk + turn * BOUNDS.turns;
  }

  async #require(rule: string, bound: number, defect: () => string | null): Promise<void> {
    const { kernel } = this.#env.sim;
    for (const deadline = kernel.now + bound; defect() !== null; await kernel.sleep(POLL))
      if (kernel.now >= deadline) throw new Violation(rule, `after ${bound} ms, ${defect()}`);
  }

  /** Writes at one healthy instance after another, in the thread of its replica. */
  #write(count = 0): void {
    if (this.#isOver) return;
    const { kernel } = this.#env.sim;
    const serving = this.#writers;
    const [path, sentAt] = [`/w-${count}`, kernel.now];
    const written = (): void => {
      this.#acknowledged.push(path);
      this.#writtenAt = Math.max(this.#writtenAt, sentAt);
    };
    serving[count % serving.length]?.server?.session.create(path, 'x').then(written, () => {});
    kernel.after(400, null, 'write', () => this.#write(count + 1));
  }

  /** Checks the rules that hold at all times. */
  #watch(): void {
    const { instances } = this.#env;
    const { kernel } = this.#env.sim;
    const fail = (rule: string, text: string): void => kernel.fail(new Violation(rule, text));
    const isOverdue = (instance: SimInstance): boolean => {
      const ailment = this.#ailments.of(instance);
      // A hung disk shows only when something is written.
      const now = ailment?.name === 'hung disk' ? this.#writtenAt : kernel.now;
      return ailment?.harm === 'total' && now - ailment.since > BOUNDS.detection;
    };
    for (const instance of instances) {
      const { server, node, machine } = instance;
      if (!server?.serving || machine.pausedUntil + REACTION > kernel.now) continue;
      const { servers } = server.members;
      const sound = instances.filter((other) => isVoter(other, servers) && !isOverdue(other));
      const actual = Math.max(0, sound.length - majorityOf(servers));
      const nodes = this.#env.of(instance).application!.isBlocked || node === null ? [server] : [server, node];
      const claimed = Math.max(...nodes.map((one) => one.metrics().failuresTolerated));
      if (claimed > actual) fail('Honest', `server ${machine.id} tolerates ${claimed} failures, not ${actual}`);
      const moved = servers.find(({ id, host }) => instances.find((other) => other.id === id)?.address !== host);
      if (moved !== undefined) fail('OwnAddress', `server ${moved.id} is listed at ${moved.host}`);
    }
    kernel.after(5 * POLL, null, 'watch', () => this.#watch());
  }
}

const isVoter = ({ id }: SimInstance, servers: readonly ServerSpec[]): boolean => voterIds(servers).includes(id);

const majorityOf = (servers: readonly ServerSpec[]): number => Math.floor(voterIds(servers).length / 2) + 1;
