import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { EnsembleNodeOptions } from '../api/ensemble-node-options.ts';
import { DataError } from '../base/model/errors.ts';
import { acrossCopies } from '../base/util/across-copies.ts';
import { asError, orElse } from '../base/util/exceptions.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { Storage } from '../seams/storage.ts';
import type { NodePlan } from '../server/options/plan.ts';
import { realPath } from './claimed-directories.ts';
import { HOW_TO_MOVE, hasStorageMarker, refuseMarked, writeStorageMarker } from './disk/storage-marker.ts';

/*
 * The option `storage` replaces the files in `dataDir`, unless it is or wraps a `fileStorage` of that directory. A node
 * refuses to start if it would ignore data there, or use files that a storage has replaced. A wrapper hides what it
 * wraps, so the evidence is the directory's lock, once the storage is open.
 */

type Directories = Pick<EnsembleNodeOptions, 'storage' | 'dataDir' | 'dataLogDir'>;

const HISTORY_FILE = /^(?:(?:log|snapshot|install)\.[0-9a-f]+(?:\.gz|\.snappy)?|zab-ensemble\.restoring)$/;

/** The real paths of the directories that a `fileStorage` of this thread has open. */
const openDirectories = (): Set<string> => acrossCopies('open-directories', () => new Set<string>());

/** The directories for which the application has created a `fileStorage` in this thread. */
export const namedDirectories = (): Set<string> => acrossCopies('named-directories', () => new Set<string>());

/** A file system that records which directories it has locked. */
export function recordingLocks(fs: FileSystem): FileSystem {
  const lock: FileSystem['lock'] = (path, done, notes) => {
    const locked: typeof done = (error, unlock) => {
      if (error !== null) return done(error);
      const directory = realPath(dirname(path));
      openDirectories().add(directory);
      done(null, (released) => {
        openDirectories().delete(directory);
        unlock!(released);
      });
    };
    fs.lock(path, locked, notes);
  };
  return Object.create(fs, { lock: { value: lock } });
}

/** Opens the storage of a plan. It fails with FOREIGN if the directories do not fit, and marks an unused `dataDir`. */
export function checkedOpen({ options, resolved }: NodePlan): Storage['open'] {
  const { storage, dataDir, dataLogDir, fileMode } = options;
  const isOpen = (directory: string): boolean => openDirectories().has(realPath(directory));
  const opened = (): void => {
    refuseMisfit(options, isOpen);
    if (dataDir !== undefined && !isOpen(dataDir)) writeStorageMarker(dataDir, fileMode);
    if (dataLogDir !== undefined && dataLogDir !== dataDir && !isOpen(dataLogDir))
      resolved.logger('warn', 'option dataLogDir has no effect with the option storage: pass it to fileStorage');
  };
  return (given, done) => {
    if (storage !== undefined)
      return resolved.storage.open(given, (error, config) => done(error ?? thrownBy(opened), config));
    const refusal = thrownBy(() => refuseMisfit(options, () => true));
    if (refusal === null) resolved.storage.open(given, done);
    else given.clock.defer(() => done(refusal));
  };
}

/**
 * Throws FOREIGN if the directories do not fit an instance that has no ensemble yet. Its storage cannot be opened,
 * because that would record an id which is not final. So any `fileStorage` of a directory counts as the one in use.
 */
export function checkBeforeFounding(options: Directories): void {
  const isNamed = (directory: string): boolean =>
    [...namedDirectories()].some((named) => realPath(named) === realPath(directory));
  refuseMisfit(options, (directory) => options.storage === undefined || isNamed(directory));
}

/** Whether the directories fit every storage, so that no check is needed. */
export const areBlank = ({ dataDir, dataLogDir }: Directories): boolean =>
  [dataDir, dataLogDir].every((path) => path === undefined || !(holdsHistory(path) || hasStorageMarker(path)));

function refuseMisfit({ dataDir, dataLogDir }: Directories, isUsed: (directory: string) => boolean): void {
  if (dataDir !== undefined && isUsed(dataDir)) refuseMarked(dataDir);
  for (const [name, directory] of Object.entries({ dataDir, dataLogDir })) {
    if (directory === undefined || isUsed(directory) || !holdsHistory(directory)) continue;
    const problem = `option ${name}: ${directory} holds a transaction log or snapshots, which the option storage does not use`;
    const advice = `remove the option storage to keep that data. If the storage or the other members have all the data, move ${join(directory, 'version-2')} away`;
    throw new DataError('FOREIGN', `${problem}. Nothing was changed: ${advice} (${HOW_TO_MOVE})`);
  }
}

function thrownBy(check: () => void): Error | null {
  try {
    check();
    return null;
  } catch (error) {
    return asError(error);
  }
}

const holdsHistory = (directory: string): boolean =>
  orElse(() => readdirSync(join(directory, 'version-2')).some((name) => HISTORY_FILE.test(name)), false);
