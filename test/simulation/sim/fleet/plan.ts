import {
  drawFaults,
  FAULT_KINDS,
  type Fault,
  FLEET_KINDS,
  STATIC_KINDS,
} from '../../../../src/testing/explore/faults.ts';
import type { OwnRunOptions } from '../../../../src/testing/explore/run.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { Streams } from '../change-streams.ts';
import { finishWorkload, startWorkload } from '../proof.ts';
import { Environment, serversOf } from './environment.ts';
import { Rollout } from './rollout.ts';
import { Shop } from './shop.ts';
import { staleDns } from './stale-dns.ts';

const ACCIDENTS = [...FAULT_KINDS, 'hungDisk' as const].filter((kind) => !STATIC_KINDS.includes(kind));
const LARGEST = 12;

/**
 * A fleet of 1 to 9 instances with an application, the workload and change streams. Operators and accidents hit it, in
 * half of the runs from before its founding. Afterwards it must become healthy.
 */
export function fleet(seed: number): OwnRunOptions {
  const chance = new Chance(seed, 'fleet');
  const size = chance.pick([1, 2, 3, 3, 3, 3, 3, 4, 4, 4, 5, 5, 6, 7, 9]);
  const voters = chance.pick([1, 2, 3, 3, 3, 3, 3, 5, 5].filter((count) => count <= size));
  const servers = serversOf(seed, size);
  const duration = chance.pick([10_000, 15_000, 20_000, 40_000]);
  // Short ticks let more sessions expire.
  const tickTime = chance.pick([2000, 500, 500, 500]);
  const threadLatency = chance.chance(0.2) ? ([0.01, chance.pick([0.5, 5])] as const) : undefined;
  const [isCold, hasStaleDns, hasRollout, isAtLimit] = [0.5, 0.6, 0.25, 0.1].map((p) => chance.chance(p));
  const ids = servers.map(({ id }) => id);
  const lateStarts = ids.map((id): Fault => ({ at: 0, kind: 'crash', servers: [id], ms: drawDelay(chance) }));
  const simulation = {
    fleet: { voters },
    servers,
    threadLatency,
    latency: [0.05, chance.pick([0.5, 2, 10])] as const,
    diskLatency: [0.02, chance.pick([1, 5, 20])] as const,
    syncPause: chance.pick([0, 0, 2]),
    ensemble: {
      tickTime,
      snapCount: chance.pick([50, 200, 100_000]),
      commitLogCount: chance.pick([5, 50, 500]),
      maxOutstanding: isAtLimit ? 5 : undefined,
    },
  };
  const faults = [...(isCold ? lateStarts : []), ...drawMix(chance, ids, duration)];
  const clocksJump = faults.some(({ kind, amount }) => kind === 'clockJump' && Math.abs(amount!) > 30_000);
  let env: Environment;
  let rollout: Rollout | undefined;
  return {
    simulation,
    duration,
    faults,
    start: async (sim) => {
      env = new Environment(sim);
      env.fleet.surroundings.nextId = () => (sim.servers.length < LARGEST ? env.nextId : null);
      rollout = hasRollout ? new Rollout(env) : undefined;
      sim.network.backoff = sim.chance.chance(0.3);
      if (sim.chance.chance(0.3)) sim.client();
      for (const id of sim.servers) sim.restart(id);
      if (!isCold) await sim.settled();
    },
    scenario: async (sim, control) => {
      if (hasStaleDns) staleDns(env, sim.chance.fork('dns'), duration);
      const plan = { clientsPerServer: 1, largeSize: 5000, oneName: 1, oneServer: 0 };
      const workload = startWorkload(sim, duration, { workload: plan, places: () => sim.servers, calls: 300 });
      const streams = sim.chance.chance(0.3) ? new Streams(sim) : undefined;
      const shop = new Shop(sim, clocksJump);
      const [rounds = []] = await Promise.all([rollout?.run(duration), sim.advance(duration)]);
      control.calm();
      await sim.advance(Math.max(0, ...sim.servers.map((id) => sim.machine(id).pausedUntil - sim.now)));
      await env.fleet.restored();
      return new Map([
        ...(await shop.finish()),
        ...(await finishWorkload(sim, workload, { simulation }, 60_000)),
        ...((await streams?.finish()) ?? []),
        ...rounds,
        ['reconfigurations', env.fleet.memberships.proposals.length],
      ]);
    },
  };
}

/** An idle fleet with spares, which only operators disturb. The run ends with the check that it has become healthy. */
export const operations = (seed: number): OwnRunOptions => ({
  simulation: { fleet: true, servers: serversOf(seed, 4 + (seed % 2)) },
  duration: 8000,
  faults: { kinds: [...FLEET_KINDS, 'lostDisk', 'lostDisk', 'newAddress'], density: 6, longest: 500 },
  start: (sim) => new Environment(sim).sim.start(),
  scenario: (sim, { duration }) => sim.advance(duration),
});

/** An idle fleet in which two instances shut down together and lose their disks, beside a pause or the loss of a machine. */
export function departures(seed: number): OwnRunOptions {
  const chance = new Chance(seed, 'departures');
  const servers = serversOf(seed, chance.between(3, 6));
  const [first, second, ...others] = chance.shuffle(servers.map(({ id }) => id));
  const at = (): number => chance.between(1500, 3000);
  const faults: Fault[] = [
    ...[first, second].map(
      (id): Fault => ({ at: at(), kind: 'lostDisk', how: 'shutdown', servers: [id], ms: chance.below(6000) }),
    ),
    ...others
      .filter(() => chance.chance(0.5))
      .map(
        (id): Fault => ({
          at: at(),
          kind: chance.pick(['pause', 'crash'] as const),
          servers: [id],
          ms: chance.below(7000),
        }),
      ),
    { at: chance.pick([500, 2500, 8000]), kind: 'machineLoss', how: 'permanent', servers: [others[0]], ms: 500 },
  ];
  return {
    ...operations(seed),
    simulation: { fleet: true, servers },
    duration: 9000,
    faults: faults.sort((a, b) => a.at - b.at),
  };
}

const drawDelay = (chance: Chance): number => chance.below(chance.pick([10, 1000, 10_000]));

/** Each run has its own mix, so that frequent outages do not crowd out the faults that need a serving fleet. */
function drawMix(chance: Chance, servers: readonly number[], duration: number): Fault[] {
  const some = <T>(kinds: readonly T[]): T[] => chance.shuffle(kinds).slice(0, chance.between(2, kinds.length));
  const operations = {
    kinds: some([...FLEET_KINDS, 'deploy' as const]),
    density: chance.pick([1, 2, 5]),
    longest: 10_000,
  };
  const accidents = {
    kinds: chance.chance(0.4) ? (['crash', 'powerLoss', 'partition', 'isolate', 'pause'] as const) : some(ACCIDENTS),
    density: chance.pick([1, 4, 12]),
    longest: chance.pick([4000, 15_000, 40_000]),
  };
  return [operations, accidents]
    .flatMap((mix) => drawFaults(chance, servers, duration, mix, 1))
    .sort((a, b) => a.at - b.at);
}
