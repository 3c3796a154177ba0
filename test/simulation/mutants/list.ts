import type { Mutant } from './mutant.ts';
import { accidentMutants } from './of-accidents.ts';
import { backpressureMutants } from './of-backpressure.ts';
import { backupMutants } from './of-backups.ts';
import { changeStreamMutants } from './of-change-streams.ts';
import { fleetMutants } from './of-fleets.ts';
import { memberMutants } from './of-members.ts';
import { partitionMutants } from './of-partitions.ts';
import { portMutants } from './of-port.ts';
import { protocolMutants } from './of-protocol.ts';
import { recipeMutants } from './of-recipes.ts';
import { restoreMutants } from './of-restores.ts';
import { sessionMutants } from './of-sessions.ts';
import { storageMutants } from './of-storage.ts';
import { synchronisationMutants } from './of-synchronisation.ts';
import { timeMutants } from './of-time.ts';
import { transferMutants } from './of-transfers.ts';
import { transportMutants } from './of-transport.ts';
import { treeMutants } from './of-tree.ts';

/** Every mutant. Those that need the most seeds come first, so that none is left running alone at the end. */
export const mutants: readonly Mutant[] = [
  ...protocolMutants,
  ...partitionMutants,
  ...synchronisationMutants,
  ...transferMutants,
  ...memberMutants,
  ...accidentMutants,
  ...sessionMutants,
  ...portMutants,
  ...backpressureMutants,
  ...treeMutants,
  ...storageMutants,
  ...transportMutants,
  ...restoreMutants,
  ...changeStreamMutants,
  ...timeMutants,
  ...backupMutants,
  ...fleetMutants,
  ...recipeMutants,
].sort((a, b) => b.seeds - a.seeds);
