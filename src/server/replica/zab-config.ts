import type { Guide, ZabConfig } from '../../zab/context.ts';
import type { EnsembleConfig } from '../../zab/ensemble-config.ts';
import { Identity, newEnsembleId } from '../../zab/identity.ts';
import type { Outbox } from '../../zab/outbox.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { clockEpoch } from './restored-state.ts';

export function identityOf({ storage, random, ensembleId }: ResolvedOptions, out: Outbox): Identity {
  return new Identity(out, storage.keepIdentity === undefined ? null : () => newEnsembleId(random), ensembleId);
}

/** The options that the protocol uses. */
export function zabConfigOf(
  options: ResolvedOptions,
  ensemble: EnsembleConfig,
  sliceBytes: number,
  guide?: Guide,
): ZabConfig {
  return {
    id: options.id,
    get quorum() {
      return ensemble.quorum;
    },
    get serverIds() {
      return ensemble.ids;
    },
    tickTime: options.tickTime,
    initTime: options.initTime,
    syncTime: options.syncTime,
    leaderTimeout: options.leaderTimeout,
    earlyCommit: options.earlyCommit,
    finalizeWait: options.finalizeWait,
    foundsUnanimously: options.autocreate === 'unanimous',
    sliceBytes,
    canHold: (bytes) => options.account.fits('learners', bytes),
    clockEpoch: () => clockEpoch(options.clock.wall()),
    ensemble,
    guide,
  };
}
