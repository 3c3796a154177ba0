import type { RunOptions } from '../../../src/testing/explore/run.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { recipes } from '../serial/plan.ts';
import { divergedDisk, emptyDisk, emptyQuorum, flippedBit, foreignDisk, reusedAddress } from './accidents.ts';
import { backups } from './backups/plan.ts';
import { bursts } from './bursts.ts';
import { changeStreams } from './change-streams.ts';
import {
  busyCleaner,
  flappingClients,
  lateRequests,
  movingSessions,
  strandedServers,
  transparentFailovers,
  waitingClients,
} from './client-plans.ts';
import { dense, memberChurn } from './dense-plans.ts';
import { descriptorShortages } from './descriptor-plan.ts';
import { drawChanges, drawDepositions, drawLonely, drawReconnections } from './fault-plans.ts';
import { foundings } from './fleet/foundings.ts';
import { largeFleet } from './fleet/large.ts';
import { fleetLiveness } from './fleet/liveness.ts';
import { departures, fleet, operations } from './fleet/plan.ts';
import { formerLeaders } from './former-leaders.ts';
import { grayFailures, hungLeaders, partialPartitions, silentLeaders, slowEnsembles } from './gray-plans.ts';
import { liveness } from './liveness/plan.ts';
import { absentVoters, demotions, overtakenFollowers, skippedChanges, truncatedChanges } from './member-plans.ts';
import { type Plan, proof } from './proof.ts';
import {
  earlyChanges,
  earlyCommits,
  emptyEpoch,
  handOvers,
  isolatedLeaders,
  laggingVoters,
  longerHistory,
  lostPromises,
  truncations,
  weightedGroups,
  withdrawnAcks,
} from './protocol-plans.ts';
import { restores } from './restores.ts';
import { sizedDisks, smallAccounts } from './scarce-plans.ts';
import { bitRot, diskFailures, doubleCrashes, fuzzySnapshots, movingLogs, snapshotSyncs } from './storage-plans.ts';
import { resetThresholds, tinySizes } from './tiny-sizes.ts';
import { historyFetches, slowTransfers } from './transfer-plans.ts';
import { wrongClocks } from './wrong-clocks.ts';

/** The plans that get none of the general seeds, because they have their own. */
export const SEPARATE = {
  liveness,
  fleet,
  departures,
  backups,
  recipes,
  'fleet-liveness': fleetLiveness,
  'largest-fleet': largeFleet(200),
  'wrong-clocks': wrongClocks,
};

/** Every plan by its name, for `npm run sim -- --plan NAME` and for the `plan` of a mutant. */
export const PLANS = {
  random: (seed) => proof(seed),
  'empty-disk': emptyDisk,
  'empty-quorum': emptyQuorum,
  'flipped-bit': flippedBit,
  'foreign-disk': foreignDisk,
  'diverged-disk': divergedDisk,
  'reused-address': reusedAddress,
  dense,
  'member-churn': memberChurn,
  'overtaken-followers': overtakenFollowers,
  demotions,
  'skipped-changes': skippedChanges,
  'truncated-changes': truncatedChanges,
  'absent-voters': absentVoters,
  'tiny-sizes': tinySizes,
  'small-accounts': smallAccounts,
  'sized-disks': sizedDisks,
  'longer-history': longerHistory,
  'lost-promises': lostPromises,
  'empty-epoch': emptyEpoch,
  'early-commits': earlyCommits,
  'early-changes': earlyChanges,
  'withdrawn-acks': withdrawnAcks,
  'hand-overs': handOvers,
  'weighted-groups': weightedGroups,
  'isolated-leaders': isolatedLeaders,
  'former-leaders': formerLeaders,
  'lagging-voters': laggingVoters,
  'gray-failures': grayFailures,
  'hung-leaders': hungLeaders,
  'partial-partitions': partialPartitions,
  'slow-ensembles': slowEnsembles,
  'silent-leaders': silentLeaders,
  'slow-transfers': slowTransfers,
  'history-fetches': historyFetches,
  truncations,
  'fuzzy-snapshots': fuzzySnapshots,
  'snapshot-syncs': snapshotSyncs,
  'double-crashes': doubleCrashes,
  'disk-failures': diskFailures,
  'descriptor-shortages': descriptorShortages,
  'bit-rot': bitRot,
  'moving-logs': movingLogs,
  'flapping-clients': flappingClients,
  'stranded-servers': strandedServers,
  'moving-sessions': movingSessions,
  'late-requests': lateRequests,
  'waiting-clients': waitingClients,
  'transparent-failovers': transparentFailovers,
  'busy-cleaner': busyCleaner,
  members: (seed) => proof(seed, { ensemble: { reconfigEnabled: true }, faults: drawChanges }),
  depositions: (seed) => proof(seed, { faults: drawDepositions }),
  reconnections: (seed) => proof(seed, { faults: drawReconnections }),
  // Only the first leader has clients, and servers keep as little of the log in memory as they can.
  'lonely-leader': (seed) =>
    proof(seed, {
      ensemble: { commitLogCount: 1 },
      places: (sim) => [Math.max(...sim.participants)],
      faults: drawLonely,
    }),
  restores,
  'change-streams': changeStreams,
  bursts,
  foundings,
  operations,
  'link-order': (seed) => proof(seed, { linkOrder: true }),
  ...SEPARATE,
} satisfies Record<string, Plan>;

export type PlanName = keyof typeof PLANS;

const NAMES = Object.keys(PLANS) as PlanName[];
const MIXED = NAMES.filter((name) => !(name in SEPARATE));

/** Checks a name from the command line. */
export function planNamed(name: string): PlanName {
  if (!Object.hasOwn(PLANS, name)) throw new RangeError(`there is no plan '${name}', only ${NAMES.join(', ')}`);
  return name as PlanName;
}

/**
 * The plan of a seed in the general exploration. The broad plans get 70% of the seeds, and all but the separate
 * ones share the rest.
 */
export function planOf(seed: number): PlanName {
  const chance = new Chance(seed, 'which plan');
  const percent = chance.below(100);
  if (percent < 20) return 'random';
  if (percent < 25) return 'small-accounts';
  if (percent < 30) return 'sized-disks';
  if (percent < 50) return 'tiny-sizes';
  if (percent < 65) return 'members';
  return percent < 70 ? 'depositions' : chance.pick(MIXED);
}

/** The run of a seed. */
export function runOf(seed: number, plan: PlanName = planOf(seed)): RunOptions {
  resetThresholds();
  return PLANS[plan](seed);
}
