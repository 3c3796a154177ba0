import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { acrossCopies } from '../base/util/across-copies.ts';
import { orElse } from '../base/util/exceptions.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { Transport } from '../seams/transport.ts';
import type { NodePlan } from '../server/options/plan.ts';
import type { ResolvedOptions } from '../server/options/resolve.ts';
import { realPath } from './claimed-directories.ts';
import { warnOfStorageMarker, writeStorageMarker } from './disk/storage-marker.ts';

/*
 * The option `storage` replaces the files in `dataDir`, unless it is or wraps a `fileStorage` of that directory. A
 * wrapper hides what it wraps, so the evidence is the directory's lock, once the storage is open.
 */

const HISTORY_FILE = /^(?:log|snapshot|install)\.[0-9a-f]+(?:\.gz|\.snappy)?$/;

/** The real paths of the directories that a `fileStorage` of this thread has open. */
const openDirectories = (): Set<string> => acrossCopies('open-directories', () => new Set<string>());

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

/**
 * The options for the replica of a plan, with which its start marks and warns of directories that `storage` does not
 * use. A replica that uses the files of a marked directory warns too.
 */
export function withDirectoryCheck({ options, resolved }: NodePlan): ResolvedOptions {
  const { storage, dataDir, dataLogDir, fileMode } = options;
  const { logger } = resolved;
  const warnIfStale = (): void =>
    warnOfStorageMarker(
      dataDir,
      'This node uses the files: if that is a mistake, set the option storage as before',
      logger,
    );
  if (storage === undefined) warnIfStale();
  if (storage === undefined || (dataDir ?? dataLogDir) === undefined) return resolved;
  // A replica opens its transport right after its recovery, even if it never finds a quorum.
  const open: Transport['open'] = (...args) => {
    if (dataDir !== undefined) {
      if (openDirectories().has(realPath(dataDir))) warnIfStale();
      else writeStorageMarker(dataDir, fileMode);
    }
    for (const [name, directory] of Object.entries({ dataDir, ...(dataLogDir !== dataDir && { dataLogDir }) })) {
      if (directory === undefined || openDirectories().has(realPath(directory))) continue;
      if (holdsHistory(directory))
        logger(
          'warn',
          `option ${name}: ${directory} holds a transaction log or snapshots, which this node does not read because storage is set. Those files lack every write made with storage. Once the storage has all the data that you need, move the folder version-2 away`,
        );
      else if (name === 'dataLogDir')
        logger('warn', 'option dataLogDir has no effect with the option storage: pass it to fileStorage');
    }
    resolved.transport.open(...args);
  };
  return { ...resolved, transport: Object.create(resolved.transport, { open: { value: open } }) };
}

const holdsHistory = (directory: string): boolean =>
  orElse(() => readdirSync(join(directory, 'version-2')).some((name) => HISTORY_FILE.test(name)), false);
