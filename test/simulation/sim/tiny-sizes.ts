import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import type { RunOptions } from '../../../src/testing/explore/run.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { drawChanges, drawDepositions, drawMix } from './fault-plans.ts';
import { proof } from './proof.ts';

type Thresholds = typeof THRESHOLDS;

const PRODUCTION: Readonly<Thresholds> = { ...THRESHOLDS };

/** Values that a simulated run reaches. */
const TINY: Record<keyof Thresholds, readonly number[]> = {
  closeSessionBytes: [0, 25, 100],
  largeTree: [1, 6, 15],
  indexPageEntries: [3, 8],
  spareSlabs: [0, 1],
  slabRecordBytes: [16, 100],
  queueSlack: [1, 4],
  cleanerSeen: [2, 5],
  cleanerDeleted: [1, 2],
  hostCrcBytes: [0, 100],
  snapshotSliceBytes: [1, 200],
  snapshotChunkBytes: [100, 1000],
  snapshotPull: [1, 3],
  snapshotSampleBytes: [100, 500],
  snapshotBatch: [1, 3],
  logFilesPerSnapshot: [1, 3],
  shrunkTreeBytes: [1, 1000],
  logTurnEntries: [1, 3],
  logBatchBytes: [200, 2000],
  logWriteBytes: [512, 2048],
  logZeroBytes: [256, 2048],
  logBookmarkBytes: [1, 500],
  fileReadBytes: [300, 2000],
  steadyMapKeys: [0],
  portBatchFlushes: [0, 2],
  portFeedWindow: [0, 500],
  portSmallDataBytes: [0, 8],
  checksumViewBytes: [0, 64],
  lastCounter: [5, 40, 150],
  commitLogBytes: [1, 1000],
  logSyncBytes: [1, 2000],
  logPieceBytes: [1, 500],
  syncSliceZnodes: [1, 3],
  syncSliceBytes: [1, 500],
  informPauseMs: [0, 10, 1000],
  informBatchBytes: [1, 1000],
  linkHighWater: [0, 500],
  packedBlockBytes: [1, 300],
  copyBlockBytes: [256, 1024],
  linkTurnBytes: [1, 500],
  linkWriteBytes: [200, 2000],
  linkFullChunk: [1, 100],
  linkPieceBytes: [17, 300],
  linkLatePieceBytes: [7, 100],
  linkKeptBytes: [0],
  backlogCheckBytes: [1, 2000],
  accountBytes: [30_000, 300_000],
  proposalWindowBytes: [2000, 5000],
  proposalTurnMs: [0],
  requestWindowBytes: [2000, 5000],
  requestWindowWrites: [4, 10],
  fairShareBytes: [512, 2000],
  writesBeforeSync: [0, 1],
  changeBufferBytes: [0, 2000],
  changeBatchBytes: [1, 500],
  changeTurnBytes: [0, 2000],
  changeProgressTxns: [1, 5],
  feedSliceZnodes: [1, 3],
  feedPieceBytes: [1, 300],
  feedHighWater: [0, 1000],
  feedHeldBytes: [0, 300],
  feedAckBytes: [0, 300],
  feedKeptBytes: [0],
  portKeptBytes: [0],
  portIdleBytes: [0, 5000],
  portHighWater: [1, 500],
  portPieceBytes: [30, 500],
  portBacklog: [500, 5000],
  portTotalBacklog: [100, 2000],
  portRequestBytes: [1, 2000],
  portTurnMs: [0],
  largeReadWeight: [0, 500],
  heavyReadWeight: [0, 500],
  queuedReadWeight: [0, 1000],
  unseenResultBytes: [0, 500],
  smallReadBytes: [0, 100],
  readTurnMs: [0],
  queuedListings: [1, 2],
  cachedListingChildren: [0, 2],
  listingCacheBytes: [600, 2000],
  heldHandshakes: [0, 1],
  setWatchesBytes: [1, 40],
  clientKeptBytes: [0],
  recipeSliceItems: [1, 3],
  recipeSlices: [1, 2],
  recipeBatchTime: [0],
};

/**
 * Tiny values of these rule out timely progress by design, so they end with the faults. They end an epoch or a
 * connection, make each slice of a tree wait for a round trip between threads, or allow only a few writes per sync
 * of the disks.
 */
const DISRUPTIVE = [
  'lastCounter',
  'accountBytes',
  'portBacklog',
  'portTotalBacklog',
  'feedHighWater',
  'proposalWindowBytes',
  'requestWindowBytes',
  'requestWindowWrites',
  'logBatchBytes',
] as const;

/** Tiny values for some of the thresholds: one that is always tiny could hide another. */
export function drawThresholds(chance: Chance): Partial<Thresholds> {
  const share = chance.pick([0.2, 0.5, 0.8]);
  return Object.fromEntries(
    Object.entries(TINY).flatMap(([name, values]) => {
      const own = chance.fork(name);
      return own.chance(share) ? [[name, own.pick(values)]] : [];
    }),
  );
}

/** Thresholds hold for the whole process, which therefore has one run at a time. */
export function resetThresholds(): void {
  Object.assign(THRESHOLDS, PRODUCTION);
}

/**
 * The run with other thresholds. They are set each time it starts, also when it is repeated. Those in `ending` end with
 * the faults.
 */
export function withThresholds(
  values: Partial<Thresholds>,
  run: RunOptions,
  ending: readonly (keyof Thresholds)[] = DISRUPTIVE,
): RunOptions {
  const { simulation = {} } = run;
  return {
    ...run,
    simulation: (seed) => {
      Object.assign(THRESHOLDS, PRODUCTION, values);
      return typeof simulation === 'function' ? simulation(seed) : simulation;
    },
    scenario: (sim, control) => {
      sim.note(`thresholds: ${JSON.stringify(values)}`);
      sim.clock.setTimer(control.duration, () => {
        for (const name of ending) THRESHOLDS[name] = PRODUCTION[name];
      });
      return run.scenario(sim, control);
    },
  };
}

/** A broad run with tiny thresholds, and with tiny values for the limits that are options. */
export function tinySizes(seed: number): RunOptions {
  const chance = new Chance(seed, 'tiny sizes');
  const faults = chance.pick([drawMix, drawMix, drawDepositions, drawChanges]);
  const ensemble = {
    reconfigEnabled: faults === drawChanges,
    maxLearnerBacklog: chance.pick([undefined, 20_000]),
    maxOutstanding: chance.pick([undefined, undefined, 5]),
    // No backlog overdraws the account before it exceeds two requests.
    maxRequestBytes: chance.fork('requests').pick([undefined, 8192]),
    snapSizeLimitInKb: chance.fork('snapshots').pick([undefined, 1, 8]),
  };
  const simulation = chance.chance(0.2) ? { threadLatency: [0.01, 5] as const } : {};
  // A value of 300 kB in tiny pieces would outlast every timeout.
  return withThresholds(
    drawThresholds(chance),
    proof(seed, { simulation, ensemble, faults, workload: { largeSize: 5000 } }),
  );
}
