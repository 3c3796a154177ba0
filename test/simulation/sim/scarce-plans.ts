import { drawFaults } from '../../../src/testing/explore/faults.ts';
import type { OwnRunOptions, RunControl } from '../../../src/testing/explore/run.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { drawMix } from './fault-plans.ts';
import { every, trigger } from './plan-kit.ts';
import { type Plan, proof, type Variation } from './proof.ts';
import { withThresholds } from './tiny-sizes.ts';
import { SimVolume } from './volume.ts';

/* Broad runs in which memory or disk space is short. A value of 1 KB stands for one of 100 KB. */

/**
 * The sizes that an account is compared with, at that scale. With any one at its real value, no backlog is too large.
 */
export const SCALED = {
  proposalWindowBytes: 5000,
  linkHighWater: 2000,
  backlogCheckBytes: 1000,
  logPieceBytes: 2000,
} as const;
export const SCALED_REQUEST_BYTES = 8192;

const BUSY: Variation['workload'] = { size: 1000, largeSize: 3000 };

/** The usual faults, and members that fall behind: paused, or with a slow disk. */
const withLaggards: Variation['faults'] = (chance, stage) => [
  ...drawFaults(chance, stage.servers, stage.duration, drawMix(chance, stage) || { density: 0 }),
  ...every(15, (at, own, { servers, tickTime }) => {
    const fault = { at, servers: [own.pick(servers)], ms: own.between(1, 10) * tickTime };
    return [own.chance(0.7) ? { ...fault, kind: 'slowDisk', amount: tickTime } : { ...fault, kind: 'pause' }];
  })(chance.fork('laggards'), stage),
];

/** Every buffer has a share of a few values, so that backlogs overdraw the account. */
export const smallAccounts: Plan = (seed) => {
  const accountBytes = new Chance(seed, 'account').pick([30_000, 100_000, 300_000]);
  const ensemble = { maxRequestBytes: SCALED_REQUEST_BYTES };
  return withThresholds({ ...SCALED, accountBytes }, proof(seed, { ensemble, faults: withLaggards, workload: BUSY }));
};

/**
 * Every disk has a size, and other programs take and release its space while the faults last. Servers then purge early,
 * hold writes, replace a backlog with a snapshot, and stop when the volume is full.
 */
export function sizedDisks(seed: number): OwnRunOptions {
  const volumes = new Map<number, SimVolume>();
  let replacedBacklogs = 0;
  const ensemble = { snapCount: new Chance(seed, 'snapshots').between(5, 40) };
  const run = withThresholds(
    { logBatchBytes: new Chance(seed, 'batches').pick([500, 3000]) },
    proof(seed, {
      ensemble,
      faults: withLaggards,
      workload: BUSY,
      script: crowd,
    }),
  );

  async function crowd(sim: Simulator, chance: Chance, control: RunControl): Promise<void> {
    const after = trigger(sim, control);
    for (const end = sim.now + control.duration; sim.now < end;) {
      const id = chance.pick(sim.servers);
      const volume = volumes.get(id)!;
      volume.foreign = 0;
      volume.foreign = Math.max(0, volume.free - chance.pick([0, 0, 3000, 30_000, volume.total]));
      // The log lags behind what the others commit, while snapshots can be written.
      if (chance.chance(0.5)) volume.disk.hang(/log\./);
      await sim.advance(chance.between(1, 4) * sim.tickTime);
      volume.disk.resume();
      if (chance.chance(0.3)) after(chance.below(100), () => sim.crash(id, { power: true }));
    }
    // Static members have no budget, so their tree can have outgrown the volume.
    for (const volume of volumes.values()) Object.assign(volume, { foreign: 0, total: 2 ** 30 });
  }

  return {
    ...run,
    start: (sim) => {
      const chance = new Chance(seed, 'volumes');
      replacedBacklogs = 0;
      for (const id of sim.servers) {
        const volume = new SimVolume(sim.disk(id), chance.pick([2 ** 19, 2 ** 21, 2 ** 24]));
        volume.reserved = chance.pick([0, 2 ** 20, 2 ** 20]);
        volumes.set(id, volume);
        // A server that serves installs no snapshot of a leader.
        sim.disk(id).onStep((line) => {
          if (/^rename \S*tmp\.\S* \S*install\./.test(line) && sim.node(id).serving) replacedBacklogs++;
        });
      }
      return sim.start();
    },
    scenario: async (sim, control) => {
      const counts = (await run.scenario(sim, control)) as Map<string, number>;
      return counts.set('snapshots that replaced a backlog', replacedBacklogs);
    },
  };
}
