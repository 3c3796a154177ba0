import type { ServerSpec } from '../../../src/api/members.ts';
import type { EnsembleNode } from '../../../src/api/node.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { narrow, only, reboot, rounds, TICK } from './plan-kit.ts';
import type { Plan, Variation } from './proof.ts';

/* Changes of the members at moments that drawn faults seldom meet. */

type Round = Parameters<typeof rounds>[0];

const votersOf = ({ members }: EnsembleNode): number[] =>
  members.servers.filter(({ role }) => role !== 'observer').map(({ id }) => id);

/** Asks the leader for these members, and waits for its answer, which may be a refusal. */
async function change(sim: Simulator, voters: readonly number[], observers: readonly number[] = []): Promise<void> {
  await sim.until(() => sim.leader !== undefined, 100 * TICK);
  const roleOf = (id: number): ServerSpec['role'] => (observers.includes(id) ? 'observer' : 'participant');
  const servers = sim.specs
    .filter(({ id }) => [...voters, ...observers].includes(id))
    .map((spec) => ({ ...spec, role: roleOf(spec.id) }));
  let isAnswered = false;
  const answered = (): void => {
    isAnswered = true;
  };
  sim.node(sim.leader!).reconfigure({ servers }).then(answered, answered);
  await sim.until(() => isAnswered, 100 * TICK);
}

/** Repeats `round`, and makes all servers voters again after each. */
const changes = (round: Round, { simulation, ensemble }: Variation = {}): Plan =>
  narrow({
    simulation,
    ensemble: { reconfigEnabled: true, ...ensemble },
    workload: { ...only({ register: 1 }), clientsPerServer: 1 },
    ticks: 50,
    script: rounds(async (sim, chance, leader, others) => {
      await round(sim, chance, leader, others);
      await sim.advance(2 * TICK);
      await sim.settled(100 * TICK);
      // A server gets its vote back only after it has been removed, unless the others suffice.
      await change(sim, votersOf(sim.node(sim.leader!)));
      await sim.advance(2 * TICK);
      await sim.settled(100 * TICK);
      const node = sim.node(sim.leader!);
      const release = sim.always('GrowthKeepsTheLeader', () => node.role === 'leading');
      await change(sim, sim.servers);
      release();
    }),
  });

/** A follower hears of a change in the vote of a restarted server, before its leader has told it. */
export const overtakenFollowers: Plan = changes(
  async (sim, chance, leader, [late, restarted, ...rest]) => {
    const node = sim.node(late);
    const before = votersOf(node).join();
    // The round is shorter than syncLimit, and nothing else ends the role: this plan has no leaderTimeout.
    const release = sim.always('RoleKeepsItsVoters', () => node.serving && votersOf(node).join() === before);
    sim.partition([leader], [late], { oneWay: true });
    const demoted = chance.pick([late, late, rest[0]]);
    const voters = sim.servers.filter((id) => id !== demoted);
    await change(sim, voters, [demoted]);
    await sim.advance(TICK);
    reboot(sim, restarted);
    await sim.advance(3 * TICK);
    release();
    sim.heal();
  },
  { simulation: { servers: 5 }, ensemble: { syncLimit: 10, leaderTimeout: 0 } },
);

/** The leader leaves in the change that makes another voter an observer. */
export const demotions: Plan = changes(async (sim, _chance, _leader, [voter, observer]) => {
  const release = sim.always('NoObserverLeads', () => sim.node(observer).role !== 'leading');
  await change(sim, [voter], [observer]);
  await sim.advance(2 * TICK);
  release();
});

/** A change is asked for whose quorum needs a server that is down. The others must go on without it. */
export const absentVoters: Plan = changes(async (sim, chance, leader, [absent, other]) => {
  sim.partition([absent], [leader, other]);
  await sim.until(() => !sim.node(absent).serving, 100 * TICK);
  await sim.advance(2 * TICK);
  await change(sim, chance.pick([[absent], [absent, leader], [absent, other]]));
  sim.heal();
});

/** A voter logs two changes in a synchronisation that never ends, and then has only its own history to go by. */
export const skippedChanges: Plan = changes(
  async (sim, chance, leader, [late, other]) => {
    let resume: (() => void) | undefined;
    sim.filterSends((from, to, { type }, send) => {
      if (from !== late || type !== Packet.ACKEPOCH) return to !== late || type !== Packet.UPTODATE;
      resume = send;
      return false;
    });
    reboot(sim, late);
    await sim.until(() => resume !== undefined, 100 * TICK);
    await change(sim, [leader, other]);
    const first = sim.node(leader).members.version;
    await change(sim, sim.servers);
    const second = sim.node(leader).members.version;
    resume!();
    await sim.until(() => sim.durable.of(late).gte(second), 100 * TICK);
    sim.isolate(late);
    sim.filterSends(null);
    if (chance.chance(0.5)) reboot(sim, late);
    await sim.advance(15 * TICK);
    if (sim.node(late).members.version.lt(first))
      throw new Violation('NoSkippedMembership', `server ${late} has logged two changes, and adopted neither`);
    sim.heal();
  },
  // A snapshot would have only the second change.
  { ensemble: { initLimit: 10, commitLogCount: 10_000, snapCount: 100_000 } },
);

/** A restarted leader has to truncate a change that only it has logged. It then stands for election with that history. */
export const truncatedChanges: Plan = narrow({
  ensemble: { reconfigEnabled: true, skipAcl: true, commitLogCount: 500 },
  places: () => [],
  script: rounds(async (sim, _chance, leader, others) => {
    const session = await sim.openSession(leader);
    await sim.advance(TICK);
    sim.filterSends((_from, _to, { type }) => type !== Packet.PROPOSAL);
    session.reconfigure({ remove: [others[0]] }).catch(() => {});
    await sim.advance(TICK);
    sim.crash(leader);
    sim.filterSends(null);
    await sim.settled(100 * TICK);
    await sim.start();
    sim.crash(sim.leader!);
    await sim.settled(100 * TICK);
    if (votersOf(sim.node(leader)).length < sim.servers.length)
      throw new Violation('TruncationIsFinal', `server ${leader} has activated a change that is in no log`);
    await sim.start();
  }),
});
