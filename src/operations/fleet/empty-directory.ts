import type { Disk } from '../../io/storage/disk.ts';
import { CONFIG_FILE, nameOf, snapshotAt, WATERMARK_FILE } from '../../io/storage/layout.ts';
import { markerPath, readMarker } from '../../io/storage/log-dir-marker.ts';
import type { Steps } from '../../io/storage/steps.ts';
import { serversIn } from '../../zab/ensemble-config.ts';
import type { EnsembleInfo } from './ballots.ts';
import { voterIds } from './policy.ts';
import { namesOf, restoredName } from './seed.ts';

/**
 * What the directory of an instance that has never served holds:
 * - `nothing`: no replica has started in it;
 * - `elsewhere`: nothing either, although a replica runs, which therefore has another storage and might have data;
 * - `empty`: the tree with which every replica starts;
 * - `promise`: that tree, and an epoch that it has accepted as a voter;
 * - `seed`: its own restore of the backup from which another instance has founded the ensemble;
 * - `data`: anything else, on which the ensemble might rely.
 */
export type Content = 'nothing' | 'elsewhere' | 'empty' | 'promise' | 'seed' | 'data';

const EMPTY_SNAPSHOT = 'snapshot.0';

/** A replica stores `currentEpoch` before it acknowledges a history, so that file always counts as data. */
export function* contentOf(disk: Disk, dataDir: string, id: number, ensemble: EnsembleInfo): Steps<Content> {
  const snapshots = `${dataDir}/version-2`;
  const isVoter = voterIds(serversIn(ensemble.config) ?? []).includes(id);
  const ignored = [WATERMARK_FILE, nameOf(markerPath(snapshots)), 'acceptedEpoch'];
  const marker = yield* readMarker(disk, snapshots);
  if (marker !== undefined && (yield* namesOf(disk, marker.dataLogDir)).length > 0) return 'data';
  const names = yield* namesOf(disk, dataDir);
  const [name, ...others] = names.filter((file) => !ignored.includes(file));
  if (name === undefined) return 'nothing';
  if (others.length > 0 || snapshotAt(name) === undefined) return 'data';
  // No quorum has counted the epoch that an instance without a vote has accepted.
  if (name === EMPTY_SNAPSHOT) return isVoter && names.includes('acceptedEpoch') ? 'promise' : 'empty';
  return !isVoter && (yield* restoredName(disk, `${snapshots}/${name}`)) === ensemble.seed ? 'seed' : 'data';
}

/**
 * Removes what a replica without data has written, and a seed unless `keepsSeed`. The watermark goes first, so that a
 * replica can start after a crash at any step.
 */
export function* clearReplica(disk: Disk, dataDir: string, keepsSeed: boolean): Steps<void> {
  const snapshots = `${dataDir}/version-2`;
  const isUnwanted = (name: string): boolean =>
    /^tmp\.|\.tmp$/.test(name) || (!keepsSeed && snapshotAt(name) !== undefined);
  const others = (yield* disk.namesIn(snapshots)).filter(isUnwanted);
  for (const name of [WATERMARK_FILE, 'acceptedEpoch', ...others]) yield* disk.remove(`${snapshots}/${name}`);
  yield* disk.remove(markerPath(snapshots));
  yield* disk.remove(`${dataDir}/${CONFIG_FILE}`);
}
