import { drawFaults, FAULT_KINDS } from '../../../../src/testing/explore/faults.ts';
import { together } from '../../../../src/testing/explore/finale.ts';
import type { RunControl } from '../../../../src/testing/explore/run.ts';
import { Violation } from '../../../../src/testing/probes/probe.ts';
import type { SharedOptions } from '../../../../src/testing/simulation-options.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import type { Plan } from '../proof.ts';
import { SCALED_REQUEST_BYTES } from '../scarce-plans.ts';
import { LastingFaults } from './lasting-faults.ts';
import { returnUnderWrites } from './return.ts';
import { SITUATIONS, type Situation } from './situations.ts';
import { Writers } from './writers.ts';

/** With `leaderTimeout`: the time until every server writes after all faults have ended, ms. */
const AFTER_HEAL = 3000;
/** With `leaderTimeout`: the time until a server of the core writes while faults last, ms. */
const DESPITE_FAULTS = 5000;
/** The longest that a write may take once a leader is established, ms. */
const STEADY = 1000;

const [SYNC_LIMIT, INIT_LIMIT] = [5, 10];

/** Disks keep their data, because a server that has lost some cannot be part of every quorum. */
const KINDS = FAULT_KINDS.filter((kind) => kind !== 'lyingDisk' && kind !== 'bitRot');

/**
 * The liveness mode. After random faults, or from a calm ensemble, a core of servers is healed and all other faults
 * become permanent. Cuts drop packets. The seed's last digit selects the situation.
 *
 * - WritesResume: a server of the core has a write acknowledged within the bound. After a full heal, every server has.
 * - LeaderStays, WritesContinue: once the bound has passed, no epoch begins and no write is slow. A server in a crash
 *   loop can be part of the leader's quorum, so then writes only have to resume within the bound each time.
 * - MemberRejoins: after the faults, one member misses some writes and returns while they continue.
 */
export const liveness: Plan = (seed) => {
  const situation = SITUATIONS[seed % SITUATIONS.length];
  const chance = new Chance(seed, 'liveness');
  const [servers, observers] = [chance.pick(situation.voters), chance.pick([0, 0, 0, 1])];
  const ensemble = drawTiming(chance, situation);
  const duration = chance.pick([0, 0, 2000, 5000]);
  const ids = Array.from({ length: servers + observers }, (_, i) => i + 1);
  return {
    simulation: {
      servers,
      observers,
      latency: [0.05, chance.pick([0.5, 2, 10, 50])],
      diskLatency: [0.02, chance.pick([1, 5, 20])],
      ensemble: {
        ...ensemble,
        election: 'fast',
        maxRequestBytes: SCALED_REQUEST_BYTES,
        reconfigEnabled: chance.chance(0.5),
        snapCount: chance.pick([10, 1000]),
        commitLogCount: chance.pick([2, 500]),
      },
    },
    duration,
    faults: drawFaults(chance, ids, duration, { kinds: KINDS, density: 15, longest: 5000 }),
    setup: async (sim) => {
      sim.network.backoff = true;
    },
    scenario: (sim, control) => run(sim, control, situation, ensemble),
  };
};

/** Mostly a fleet's timing. Where the bound is counted in ticks they are short, which keeps the run short. */
function drawTiming(chance: Chance, { hangs = false }: Situation): SharedOptions {
  const leaderTimeout = chance.chance(0.1) ? 0 : chance.pick([1000, 600]);
  const tickTime = hangs || leaderTimeout === 0 ? 200 : 2000;
  return { leaderTimeout, tickTime, syncLimit: SYNC_LIMIT, initLimit: INIT_LIMIT };
}

/**
 * Without `leaderTimeout` a silent leader is noticed only after `syncLimit`, and so is a hung disk. Each server outside
 * a quorum may then win one election in vain, which costs `initLimit`. The election itself gets the usual bound.
 */
function boundOf(sim: Simulator, situation: Situation, { leaderTimeout }: SharedOptions): number {
  const usual = situation.isHealed ? AFTER_HEAL : DESPITE_FAULTS;
  if (leaderTimeout !== 0 && !situation.hangs) return usual;
  const inVain = situation.isHealed ? 1 : sim.participants.length - quorumOf(sim);
  return usual + (SYNC_LIMIT + inVain * INIT_LIMIT) * sim.tickTime;
}

const quorumOf = (sim: Simulator): number => (sim.participants.length >> 1) + 1;

async function run(
  sim: Simulator,
  control: RunControl,
  situation: Situation,
  timing: SharedOptions,
): Promise<Map<string, number>> {
  const chance = new Chance(sim.seed, 'situation');
  const writers = new Writers(sim);
  const starting = startingServers(sim);
  await writers.succeed('some', sim.servers, STEADY);
  for (const end = sim.now + Math.max(control.duration, chance.below(1500)); sim.now < end;) {
    writers.offer(chance.pick(sim.servers));
    await sim.advance(chance.between(1, 600));
  }
  // These writes are under way when the faults begin, so the logs differ.
  for (const id of sim.servers) if (chance.chance(0.3)) writers.offer(id);
  await sim.advance(chance.below(5));

  const leader = sim.leader ?? chance.pick(sim.participants);
  const others = chance.shuffle(sim.participants.filter((id) => id !== leader));
  const faults = new LastingFaults(sim, chance);
  const core = await situation.arrange({ sim, chance, faults, writers, leader, others, quorum: quorumOf(sim) });
  faults.begin(control.calmExcept);
  const story = `${situation.name}, leaderTimeout ${timing.leaderTimeout}, leader ${leader}, core ${core} (${faults})`;
  sim.note(`from now on: ${story}`);
  const violation = (rule: string, what: string): Violation =>
    new Violation(rule, `${what}; ${story}; ${sim.states()}`);

  // The leader may log this write and never commit it.
  writers.offer(leader);

  // The clock starts when the processes of the core run.
  await sim.advance(Math.max(0, ...core.map((id) => sim.machine(id).pausedUntil - sim.now)));
  await sim.until(() => core.every((id) => sim.isUp(id) && !starting.has(id)));
  const [began, bound] = [sim.now, boundOf(sim, situation, timing)];
  if (!(await writers.succeed(situation.isHealed ? 'every' : 'some', core, bound)))
    throw violation(
      'WritesResume',
      `${situation.isHealed ? 'not every server writes' : 'no write'} within ${bound} ms`,
    );
  const took = sim.now - began;

  const isRestless = faults.has('crash loop');
  const keepWriting = async (until: number, within: number): Promise<void> => {
    while (sim.now < until) {
      await sim.advance(chance.between(500, 2500));
      if (!(await writers.succeed('some', core, within)))
        throw violation(
          'WritesContinue',
          `no write for ${within} ms, ${Math.round(sim.now - began)} ms into the faults`,
        );
    }
  };
  await sim.advance(Math.max(0, began + bound - sim.now));
  const epoch = latestEpoch(sim);
  // The longest watch outlasts `initLimit`.
  await keepWriting(sim.now + chance.pick([3000, 3000, 7000, 7000, 22_000]), isRestless ? bound : STEADY);
  if (!isRestless && latestEpoch(sim) > epoch)
    throw violation('LeaderStays', `epoch ${latestEpoch(sim)} began more than ${bound} ms into the faults`);

  faults.end();
  control.calm();
  await sim.until(() => together(sim), 200_000);
  const attempts = await returnUnderWrites(sim, control, chance.fork('return'));
  await sim.until(() => together(sim), 200_000);
  writers.checkAt(sim.leader!);
  return new Map([
    [`${situation.name}: writes within ${Math.max(1, Math.ceil(took / 1000))} s`, 1],
    [`a member rejoins under writes at attempt ${attempts}`, 1],
  ]);
}

/** The servers whose processes have not read their disks yet. The set stays up to date. */
function startingServers(sim: Simulator): ReadonlySet<number> {
  const starting = new Set<number>();
  sim.addProbe({
    booted: (id) => void starting.add(id),
    stopping: (id) => void starting.add(id),
    recovered: (id) => void starting.delete(id),
  });
  return starting;
}

const latestEpoch = (sim: Simulator): number =>
  Math.max(...sim.servers.filter((id) => sim.isUp(id)).map((id) => sim.node(id).epoch));
