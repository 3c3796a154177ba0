import { ZabError } from '../model/errors.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { NewGunzip } from '../seams/gunzip.ts';
import type { DiskUsage, Storage } from '../seams/storage.ts';
import { DataDirectory } from './data-directory.ts';
import { OpenableStorage } from './openable-storage.ts';

/** Options of {@link fileStorage}. */
export interface FileStorageOptions {
  /**
   * The data directory, as ZooKeeper's `dataDir`: holds `myid` and `version-2`. Created if it does
   * not exist.
   */
  readonly dataDir: string;
  /**
   * The folder of the transaction log, as ZooKeeper's `dataLogDir`. Best on a device of its own.
   * @default dataDir
   */
  readonly dataLogDir?: string;
  /**
   * How far a log file is extended with zeros ahead of the writes, bytes at most. 0 turns this off.
   * @default 67108864 (64 MiB, as ZooKeeper)
   */
  readonly preAllocSize?: number;
  /**
   * A new log file is started when the current one has this many bytes.
   * @default 67108864
   */
  readonly logSizeLimit?: number;
  /**
   * False: nothing is synced to disk, and "durable" only means handed to the operating system. The
   * data survives a crash of the process but not of the machine, so an ensemble may lose
   * acknowledged writes. For tests and for data that can be restored from elsewhere.
   * @default true
   */
  readonly fsync?: boolean;
  /** The file system that holds the folders. */
  readonly fs: FileSystem;
  /**
   * Decompresses snapshots in gzip format. Without it such a snapshot is skipped like a damaged
   * one.
   */
  readonly gunzip?: NewGunzip;
}

/**
 * Storage in a ZooKeeper data directory, which Apache ZooKeeper can open too
 * (docs/internals/protocol/files.md#transaction-log, docs/internals/protocol/files.md#snapshots). Only one server at a
 * time can open a directory.
 */
export function fileStorage(options: FileStorageOptions): Storage {
  const {
    dataDir,
    dataLogDir = dataDir,
    preAllocSize = 0x4000000,
    logSizeLimit = 0x4000000,
    fsync = true,
    fs,
    gunzip,
  } = options;
  for (const [name, value] of Object.entries({ preAllocSize, logSizeLimit })) {
    if (!Number.isSafeInteger(value) || value < 0)
      throw new ZabError('BAD_OPTIONS', `fileStorage: ${name} must be a whole number of bytes, not ${value}`);
  }
  if (dataDir === '' || dataLogDir === '')
    throw new ZabError('BAD_OPTIONS', 'fileStorage: the name of a data directory is empty');
  const settings = { dataDir, dataLogDir, preAllocSize, logSizeLimit, fsync, fs, gunzip };
  return new FileStorage(dataDir, (opened) => new DataDirectory(settings, opened));
}

class FileStorage extends OpenableStorage<DataDirectory> {
  usage(done: (error: Error | null, usage?: DiskUsage) => void): void {
    const store = this.opened(done);
    store?.calls.job({ name: 'usage', steps: () => store.usage(), done });
  }
}
