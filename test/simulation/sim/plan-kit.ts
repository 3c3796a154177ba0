import type { Fault } from '../../../src/testing/explore/faults.ts';
import type { RunControl } from '../../../src/testing/explore/run.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import type { Chance } from '../../../src/testing/time/chance.ts';
import type { Mix, WorkloadPlan } from '../workload/plan.ts';
import type { Stage } from './fault-plans.ts';
import { type Plan, proof, type Variation } from './proof.ts';

/** The tick of a narrow plan, ms. */
export const TICK = 100;

/**
 * A plan on three fast servers with busy clients, and with no faults but its own. It repeats one situation many times
 * in a short run.
 */
export const narrow =
  ({ simulation, ensemble, workload, ...rest }: Variation): Plan =>
  (seed) =>
    proof(seed, {
      simulation: {
        servers: 3,
        latency: [0.05, 2],
        diskLatency: [0.02, 3],
        snapshotPause: 0,
        threadLatency: undefined,
        ...simulation,
      },
      ensemble: { tickTime: TICK, syncLimit: 3, finalizeWait: 20, minSessionTimeout: 2 * TICK, ...ensemble },
      workload: { clientsPerServer: 2, pause: [0, TICK], large: 0, timeout: [10, 20], ...workload },
      ticks: 80,
      clients: 0,
      places: (sim) => sim.servers,
      faults: () => false,
      ...rest,
    });

const NO_CALLS: Mix = {
  register: 0,
  multi: 0,
  ephemeral: 0,
  sequential: 0,
  container: 0,
  ttl: 0,
  acl: 0,
  read: 0,
  syncedRead: 0,
  watch: 0,
  nodeSync: 0,
};

/** A workload of these calls alone. */
export const only = (mix: Partial<Mix>): Pick<WorkloadPlan, 'mix'> => ({ mix: { ...NO_CALLS, ...mix } });

/** Draws faults about every so many ticks. */
export const every =
  (ticks: number, draw: (at: number, chance: Chance, stage: Stage) => Fault[]) =>
  (chance: Chance, stage: Stage): Fault[] => {
    const period = ticks * stage.tickTime;
    const faults: Fault[] = [];
    for (let at = period; at < stage.duration; at += period)
      faults.push(...draw(at - chance.below(period >> 2), chance, stage));
    return faults;
  };

/** A script that repeats `round` while faults last, each time from an ensemble in which all servers serve. */
export const rounds =
  (round: (sim: Simulator, chance: Chance, leader: number, others: number[]) => Promise<void>) =>
  async (sim: Simulator, chance: Chance, { duration }: RunControl): Promise<void> => {
    for (const end = sim.now + duration; sim.now < end;) {
      await sim.advance(2 * sim.tickTime);
      await sim.settled(100 * sim.tickTime);
      const leader = sim.leader!;
      await round(sim, chance, leader, chance.shuffle(sim.servers.filter((id) => id !== leader)));
    }
  };

/** Lets a probe cause a fault: in an event of its own after `ms`, and only while faults last. */
export function trigger(sim: Simulator, { duration }: RunControl): (ms: number, fault: () => void) => void {
  const end = sim.now + duration;
  return (ms, fault) => {
    if (sim.now + ms < end) sim.clock.setTimer(ms, fault);
  };
}

/** Kills a server and starts it again at once. With `power` it loses all that was not synced. */
export function reboot(sim: Simulator, id: number, power = false): void {
  sim.crash(id, power ? { power, remains: 'nothing' } : {});
  sim.restart(id);
}
