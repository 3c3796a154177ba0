import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { FILE_STORAGE_RULES } from '../node/option-tables.ts';
import type { Storage } from '../seams/storage.ts';
import { checkedOptions, warnerOf } from '../session/option-rules.ts';
import {
  type FileStorageOptions as PortableFileOptions,
  fileStorage as portableFileStorage,
} from '../storage/file-storage.ts';
import { withAbsolutePaths } from './disk/absolute-path.ts';
import { nodeFileSystem, threadedFileSystem } from './disk/file-system.ts';
import { nodeGunzip } from './disk/gunzip.ts';

/** Options of {@link fileStorage}. */
export interface FileStorageOptions extends Omit<PortableFileOptions, 'fs' | 'gunzip'> {
  /**
   * The file system to use.
   *
   * @default the file system of Node.js
   */
  readonly fs?: PortableFileOptions['fs'];
}

/**
 * Creates a storage backed by a ZooKeeper data directory, in a format that Apache ZooKeeper can open too. Only one
 * server at a time can have the directory open.
 */
export function fileStorage(options: FileStorageOptions): Storage {
  const { fs, ...rest } = checkedOptions(options, FILE_STORAGE_RULES, warnerOf(), ['dataDir']);
  if (fs !== undefined) return portableFileStorage({ ...rest, fs, gunzip: nodeGunzip });
  const real = getEnvironmentData(REPLICA_THREAD) === true ? threadedFileSystem() : nodeFileSystem();
  return portableFileStorage({ ...withAbsolutePaths(rest, 'dataDir', 'dataLogDir'), fs: real, gunzip: nodeGunzip });
}

const REPLICA_THREAD = 'zab-ensemble.replica-thread';

/**
 * Gives dedicated I/O threads to each {@link fileStorage} of this thread, including one that `thread.module` exports.
 */
export const markReplicaThread = (): void => setEnvironmentData(REPLICA_THREAD, true);
