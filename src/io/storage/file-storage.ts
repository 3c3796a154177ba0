import { ZabError } from '../../base/model/errors.ts';
import type { FileSystem } from '../../seams/file-system.ts';
import type { NewGunzip } from '../../seams/gunzip.ts';
import type { DiskUsage, Storage } from '../../seams/storage.ts';
import { DataDirectory } from './data-directory.ts';
import { OpenableStorage } from './openable-storage.ts';

/** Options of {@link fileStorage}. */
export interface FileStorageOptions {
  /** The data directory, like ZooKeeper's `dataDir`: it holds `myid` and `version-2`. Created if it does not exist. */
  readonly dataDir: string;
  /**
   * The directory of the transaction log, like ZooKeeper's `dataLogDir`. Best placed on a dedicated device.
   * @default dataDir
   */
  readonly dataLogDir?: string | undefined;
  /**
   * The maximum number of bytes by which a log file is preallocated. 0 disables preallocation.
   * @default 67108864 (64 MiB, as in ZooKeeper)
   */
  readonly preAllocSize?: number | undefined;
  /**
   * A new log file is started when the current one reaches this many bytes.
   * @default 67108864
   */
  readonly logSizeLimit?: number | undefined;
  /**
   * If false, nothing is synced to disk, and "durable" only means handed to the operating system. The data survives a
   * process crash but not a machine crash, so an ensemble can lose acknowledged writes. For tests, and for data that
   * can be restored from elsewhere.
   * @default true
   */
  readonly fsync?: boolean | undefined;
  /** The file system that holds the directories. */
  readonly fs: FileSystem;
  /** Decompresses gzip snapshots. Without it, such a snapshot is skipped like a corrupt one. */
  readonly gunzip?: NewGunzip | undefined;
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
      throw new ZabError('BAD_OPTIONS', `fileStorage: ${name} must be a non-negative integer, not ${value}`);
  }
  if (dataDir === '' || dataLogDir === '')
    throw new ZabError('BAD_OPTIONS', 'fileStorage: dataDir and dataLogDir must not be empty');
  const settings = { dataDir, dataLogDir, preAllocSize, logSizeLimit, fsync, fs, gunzip };
  return new FileStorage(dataDir, (opened) => new DataDirectory(settings, opened));
}

class FileStorage extends OpenableStorage<DataDirectory> {
  get maxSnapSizeLimitInKb(): number | undefined {
    return this.store?.space.logLimitInKb;
  }

  get maxTreeBytes(): number | undefined {
    return this.store?.space.maxTreeBytes;
  }

  get freeBytes(): number | undefined {
    return this.store?.space.freeBytes;
  }

  usage(done: (error: Error | null, usage?: DiskUsage) => void): void {
    const store = this.opened(done);
    store?.calls.job({ name: 'usage', steps: () => store.usage(), done });
  }
}
