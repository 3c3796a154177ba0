import { DataError } from '../../base/model/errors.ts';
import { epochOf, formatZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { isSolo } from '../../io/transport/solo.ts';
import type { Done, Recovered } from '../../seams/storage.ts';
import type { EnsembleConfig } from '../../zab/ensemble-config.ts';
import type { History } from '../../zab/history.ts';
import { type Identity, parseIdentity } from '../../zab/identity.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { ReplicaMetrics } from './replica-metrics.ts';
import type { ReplicaState } from './replica-state.ts';
import { clockEpoch, endsInRestore } from './restored-state.ts';
import type { SnapshotSchedule } from './snapshot-schedule.ts';
import { TreeRecovery } from './tree-recovery.ts';

/** The parts of a replica that are initialised from its store. */
export interface RecoveredParts {
  readonly ensemble: EnsembleConfig;
  readonly history: History;
  readonly identity: Identity;
  readonly state: ReplicaState;
  readonly schedule: SnapshotSchedule;
  readonly measures: ReplicaMetrics;
  /** Whether this server id is known never to have served. */
  readonly isNew: boolean;
}

/** Reads the open store into `parts`: at startup, and again after a quarantine. */
export function recoverStore(options: ResolvedOptions, parts: RecoveredParts, done: Done): void {
  const { storage, logger, id, autocreate } = options;
  const { history, identity, state, schedule, measures } = parts;
  const whenEmpty = parts.isNew ? 'vote' : autocreate ? 'new' : 'wait';
  const times = measures.start();
  history.reset(ZXID_NONE);
  const sink: TreeRecovery = new TreeRecovery(state, {
    begin: (zxid) => {
      times.begin();
      history.reset(zxid);
    },
    entry: (entry) => {
      times.entry();
      history.recovered(entry);
      schedule.logged(1, sink.tree);
    },
  });
  storage.recover(sink, (error, found) => {
    if (error !== null || found === undefined) return done(error ?? new Error('the storage returned no result'));
    times.end();
    history.acceptedEpoch = found.acceptedEpoch;
    history.currentEpoch = found.currentEpoch;
    history.knownCommitted = found.committed;
    history.loadedConfigs = sink.configs;
    // A restored directory gets a later epoch and an identity from its first leader.
    const isRestored =
      endsInRestore(sink.tree) && found.identity === undefined && found.currentEpoch === epochOf(found.lastZxid);
    history.emptyMode = isRestored ? 'restored' : (found.whenEmpty ?? whenEmpty);
    history.mismatchEpoch = undefined;
    identity.load(parseIdentity(found.identity));
    schedule.recovered(found.logFiles ?? 0);
    schedule.loaded(found, sink.hasSnapshot);
    state.incoming = sink.tree;
    if (endsInRestore(sink.tree)) history.heardEpoch = clockEpoch(options.clock.wall());
    logger('info', `recovered to ${formatZxid(found.lastZxid)}, epochs ${found.acceptedEpoch}/${found.currentEpoch}`, {
      server: id,
    });
    const hasFiles = sink.hasSnapshot || !found.lastZxid.isZero();
    const fault = missingVoters(options, parts.ensemble) ?? faultOf(found, hasFiles, parts);
    if (fault !== null || hasFiles) return done(fault);
    // ZooKeeper refuses a directory that has a log but no snapshot. So an empty store first gets a snapshot of the
    // empty tree, as in ZooKeeper.
    const source = state.openSnapshot();
    storage.saveSnapshot(source, schedule.recording(source, done));
  });
}

/** A server without ports for other servers would wait for ever for the voters that its directory names. */
function missingVoters({ id, transport }: ResolvedOptions, { quorum }: EnsembleConfig): DataError | null {
  if (!isSolo(transport) || quorum.isQuorum(quorum.bit(id))) return null;
  const problem = `the data directory belongs to an ensemble with the voters ${quorum.ids.join(', ')}, so it cannot run as a single server`;
  const advice =
    'Nothing was changed: set the option discover as before, or servers for static members. To keep the data and run alone, stop the other servers for good and run `npx zab-ensemble members DATA_DIR --force`';
  return new DataError('FOREIGN', `${problem}. ${advice}`);
}

function faultOf(
  { currentEpoch }: Recovered,
  hasFiles: boolean,
  { identity, ensemble }: RecoveredParts,
): DataError | null {
  const { committed, expected, isExpected } = identity;
  if (!isExpected) {
    const advice = 'Nothing was changed: check the options dataDir, ensembleId and join';
    return new DataError(
      'FOREIGN',
      `the data directory belongs to ensemble ${committed}, not to ensemble ${expected}. ${advice}`,
    );
  }
  if (expected !== undefined && ensemble.isAlone && identity.hasPeers) {
    const advice = 'Nothing was changed: list them in the servers option, or remove ensembleId to leave them';
    return new DataError('FOREIGN', `ensemble ${expected} has other members, but the options list none. ${advice}`);
  }
  if (hasFiles || currentEpoch === 0) return null;
  // Refuse to start: the epoch could win this empty server an election, and the other servers would then drop their
  // data too.
  return new DataError(
    'CORRUPT',
    `the data directory is at epoch ${currentEpoch} but has no log and no snapshot: its data has been lost`,
  );
}
