import { resolve } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { checkedCopy, refuseIneffective } from '../base/validation/rules.ts';
import {
  type FileStorageOptions as PortableFileOptions,
  fileStorage as portableFileStorage,
} from '../io/storage/file-storage.ts';
import type { Storage } from '../seams/storage.ts';
import { FILE_STORAGE_RULES } from '../server/options/tables.ts';
import { withAbsolutePaths } from './disk/absolute-path.ts';
import { nodeFileSystem, threadedFileSystem } from './disk/file-system.ts';
import { nodeGunzip } from './disk/gunzip.ts';
import { namedDirectories, recordingLocks } from './unused-directories.ts';

/** Options of {@link fileStorage}. */
export interface FileStorageOptions extends Omit<PortableFileOptions, 'fs' | 'gunzip'> {
  /**
   * The file system to use.
   *
   * @default the file system of Node.js
   */
  readonly fs?: PortableFileOptions['fs'] | undefined;
  /**
   * The mode of new files in the data directories, such as `0o640` for a backup agent in their group. New directories
   * get the matching mode. The umask does not apply. No effect on Windows.
   *
   * @default `0o600`; in a directory that already has data, the mode of its newest file
   */
  readonly fileMode?: number | undefined;
}

/**
 * Creates a storage backed by a ZooKeeper data directory, in a format that Apache ZooKeeper can open too. Only one
 * server at a time can have the directory open.
 */
export function fileStorage(options: FileStorageOptions): Storage {
  const storage = defaultStorage(options);
  for (const directory of [options.dataDir, options.dataLogDir])
    if (typeof directory === 'string') namedDirectories().add(resolve(directory));
  return storage;
}

/** The {@link fileStorage} of a node without the option `storage`, which no storage of the application can wrap. */
export function defaultStorage(options: FileStorageOptions): Storage {
  const { fs, fileMode, ...rest } = checkedCopy(options, FILE_STORAGE_RULES, ['dataDir']);
  if (fs !== undefined) {
    refuseIneffective(options, ['fileMode'], 'with the option fs, which creates the files');
    return portableFileStorage({ ...rest, fs: recordingLocks(fs), gunzip: nodeGunzip });
  }
  const settings = withAbsolutePaths(rest, 'dataDir', 'dataLogDir');
  const access = { roots: [settings.dataDir, settings.dataLogDir ?? settings.dataDir], fileMode };
  const real = getEnvironmentData(REPLICA_THREAD) === true ? threadedFileSystem(access) : nodeFileSystem(access);
  return portableFileStorage({ ...settings, fs: recordingLocks(real), gunzip: nodeGunzip });
}

const REPLICA_THREAD = 'zab-ensemble.replica-thread';

/**
 * Gives dedicated I/O threads to each {@link fileStorage} of this thread, including one that `thread.module` exports.
 */
export const markReplicaThread = (): void => setEnvironmentData(REPLICA_THREAD, true);
