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
   * @default nodeFileSystem()
   */
  readonly fs?: PortableFileOptions['fs'];
}

/**
 * Storage in a ZooKeeper data directory, which Apache ZooKeeper can open too. Only one server at a
 * time may have it open.
 */
export function fileStorage(options: FileStorageOptions): Storage {
  const { fs, ...rest } = checkedOptions(options, FILE_STORAGE_RULES, warnerOf(), ['dataDir']);
  if (fs !== undefined) return portableFileStorage({ ...rest, fs, gunzip: nodeGunzip });
  const real = getEnvironmentData(REPLICA_THREAD) === true ? threadedFileSystem() : nodeFileSystem();
  return portableFileStorage({ ...withAbsolutePaths(rest, 'dataDir', 'dataLogDir'), fs: real, gunzip: nodeGunzip });
}

const REPLICA_THREAD = 'zab-ensemble.replica-thread';

/**
 * Gives I/O threads of its own to each {@link fileStorage} of this thread, also to one that `thread.module` exports.
 */
export const markReplicaThread = (): void => setEnvironmentData(REPLICA_THREAD, true);
