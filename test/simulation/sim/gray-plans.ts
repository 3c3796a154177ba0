import { Violation } from '../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { REACHABILITY_TIMEOUT } from '../../../src/zab/election/reachability.ts';
import { grayMinority, majorityCommits, slowDown } from './majority-commits.ts';
import { narrow, reboot, rounds, TICK } from './plan-kit.ts';
import type { Plan } from './proof.ts';

const LIMITS = { syncLimit: 3, initLimit: 10 };
const FEW_CALLS = { clientsPerServer: 1, pause: [TICK, 4 * TICK] } as const;

/** One server of three has a gray failure, and the others must commit. */
export const grayFailures: Plan = narrow({
  ensemble: LIMITS,
  workload: FEW_CALLS,
  script: rounds((sim, chance) => grayMinority(sim, chance, [chance.pick(sim.servers)], LIMITS)),
});

/** The leader's disk hangs and it reaches only one follower. It hears a quorum, and can commit nothing. */
export const hungLeaders: Plan = narrow({
  ensemble: LIMITS,
  workload: FEW_CALLS,
  ticks: 40,
  script: rounds(async (sim, _chance, leader, others) => {
    sim.disk(leader).hang();
    sim.partition([leader], [others[0]]);
    await majorityCommits(sim, others, 50 * TICK, `with the hung leader ${leader}`);
    sim.disk(leader).resume();
    sim.heal();
  }),
});

/**
 * The leader of five servers reaches one healthy follower, and at times a second one whose disk hangs. It keeps the
 * best vote, which that follower passes on to the servers that it does not reach.
 */
export const partialPartitions: Plan = narrow({
  simulation: { servers: 5 },
  ensemble: { ...LIMITS, election: 'fast' },
  workload: FEW_CALLS,
  ticks: 40,
  script: rounds(async (sim, chance, leader, [bridge, second, ...unreached]) => {
    const isHung = chance.chance(0.5);
    if (isHung) sim.disk(second).hang();
    else unreached.push(second);
    sim.partition([leader], unreached);
    // The leader commits what was in flight, and steps down.
    await sim.advance(2 * LIMITS.syncLimit * TICK);
    const despite = `with the leader ${leader} cut off from ${unreached}${isHung ? ` and ${second} hung` : ''}`;
    await majorityCommits(sim, [bridge, ...unreached], 2 * REACHABILITY_TIMEOUT + 3 * LIMITS.initLimit * TICK, despite);
    sim.disk(second).resume();
    sim.heal();
  }),
});

/** Every write of an epoch is overdue on every disk, but ends well within initLimit. */
export const slowEnsembles: Plan = narrow({
  ensemble: { syncLimit: 3, initLimit: 60 },
  workload: FEW_CALLS,
  ticks: 20,
  script: rounds(async (sim, _chance, leader) => {
    const ends = sim.servers.map((id) => slowDown(sim, id, 2.5 * TICK, 3 * TICK));
    reboot(sim, leader);
    await majorityCommits(sim, sim.servers, 200 * TICK, 'with all disks slow');
    for (const end of ends) end();
  }),
});

const LEADER_TIMEOUT = 3 * TICK;

/** NoNeedlessElection: nobody stops serving during `fault`, although it lasts longer than `leaderTimeout`. */
async function undisturbed(sim: Simulator, what: string, fault: () => void): Promise<void> {
  const stop = sim.always(`NoNeedlessElection (${what})`, () => sim.servers.every((id) => sim.node(id).serving));
  fault();
  await sim.advance(4 * LEADER_TIMEOUT);
  sim.heal();
  await sim.advance(LEADER_TIMEOUT);
  stop();
}

/**
 * With `leaderTimeout` far below a tick and `finalizeWait`: a silent leader is replaced before those, and nothing else
 * deposes one.
 */
export const silentLeaders: Plan = narrow({
  ensemble: { election: 'fast', leaderTimeout: LEADER_TIMEOUT, tickTime: 10 * TICK, finalizeWait: 10 * TICK },
  ticks: 15,
  workload: FEW_CALLS,
  script: rounds(async (sim, chance, leader, others) => {
    await sim.advance(LEADER_TIMEOUT);
    await undisturbed(sim, 'one follower is cut off', () =>
      sim.partition([leader], [others[0]], { oneWay: chance.chance(0.5) }),
    );
    await undisturbed(sim, 'all servers pause', () => {
      const ms = chance.pick([1.5, 1.5, 3]) * LEADER_TIMEOUT;
      for (const id of sim.servers) sim.pause(id, ms);
    });
    sim.partition([leader], others);
    await sim.advance(TICK);
    await majorityCommits(sim, others, 2 * LEADER_TIMEOUT, `with the silent leader ${leader}`);
    await sim.advance(LEADER_TIMEOUT / 2);
    if (sim.node(leader).serving)
      throw new Violation('LeaderStepsDown', `server ${leader} still leads without a quorum`);
    sim.heal();
  }),
});
