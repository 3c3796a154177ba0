import type Long from 'long';
import type { SnapshotDigest, SnapshotHead, ZnodeRecord } from '../../base/model/records.ts';
import { compareZxid, formatZxid } from '../../base/model/zxid.ts';
import { octetsFromBytes, octetsToText } from '../../base/util/bytes.ts';
import { asError } from '../../base/util/exceptions.ts';
import { fileStorage } from '../../io/storage/file-storage.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Recovered, RecoverySink, Storage } from '../../seams/storage.ts';
import { txnOf } from '../../server/replica/replica-state.ts';
import { ZnodeTree } from '../../tree/tree.ts';
import { TreeLoader } from '../../tree/tree-loader.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { type DiskHost, type DiskImage, SimDisk } from '../disk/disk.ts';
import { Chance } from '../time/chance.ts';
import { Trace } from '../time/trace.ts';

/** Where the server's files are on the disk, and how its tree is built. */
export interface RecoveryOptions {
  /** @default the directory of `myid`, or `/data` if there is no such file */
  readonly dataDir?: string;
  /** @default dataDir */
  readonly dataLogDir?: string;
  /** Whether the trees have digests. @default false */
  readonly digest?: boolean;
}

/** The result of a successful restart. */
export interface RecoveredDisk {
  readonly error: null;
  readonly found: Recovered;
  /** Every entry after the snapshot, in order. */
  readonly entries: readonly LogEntry[];
  /**
   * The tree after the last entry. A serving node also has the ensemble's configuration in
   * `/zookeeper/config`, which is not stored.
   */
  readonly tree: ZnodeTree;
  /**
   * The tree after the entry `zxid`. Throws a RangeError if `zxid` is not between the snapshot and
   * the last entry. A snapshot is fuzzy: if transactions were applied while it was written, the
   * tree is exact only after the last of them.
   */
  treeAt(zxid: Long): ZnodeTree;
}

/** The result if a restart would fail. */
export interface FailedRecovery {
  readonly error: Error;
}

/**
 * What a server would recover if it started with this disk. The real file storage synchronously reads a copy of the
 * image, on its own clock. This neither changes the simulation nor consumes its random numbers.
 */
export function recoverFrom(image: DiskImage, options: RecoveryOptions = {}): RecoveredDisk | FailedRecovery {
  const loop = new Loop();
  const disk = new SimDisk(loop, new Chance(0, 'recovery'), image);
  disk.latency = { cached: [0, 0], durable: [0, 0] };
  const id = [...image.files.keys()].sort().find((path) => path.endsWith('/myid'));
  const { dataDir = id?.slice(0, id.lastIndexOf('/')) ?? '/data', dataLogDir = dataDir, digest = false } = options;
  const stored = disk.get(`${dataDir}/myid`);
  const serverId = stored === undefined ? 1 : Number(octetsToText(octetsFromBytes(stored)));
  const storage = fileStorage({ dataDir, dataLogDir, fs: disk });
  let outcome: RecoveredDisk | FailedRecovery = { error: new Error('the recovery never completed') };
  storage.open({ serverId, clock: loop.clock, logger: () => {} }, (error) => {
    if (error !== null) outcome = { error };
    else recoverStorage(storage, digest, (recovered) => void (outcome = recovered));
  });
  loop.run();
  close(storage, loop);
  return outcome;
}

/** Reads the history of an open storage. */
export function recoverStorage(
  storage: Storage,
  digest: boolean,
  done: (recovered: RecoveredDisk | FailedRecovery) => void,
): void {
  const history = new RecoveryCopy();
  storage.recover(history, (error, found) => {
    if (error !== null || found === undefined) done({ error: error ?? new Error('the recovery returned no result') });
    else done(rebuild(history, found, digest));
  });
}

function rebuild(history: RecoveryCopy, found: Recovered, digest: boolean): RecoveredDisk | FailedRecovery {
  const treeAt = (zxid: Long): ZnodeTree => history.treeAt(zxid, found, digest);
  try {
    return { error: null, found, entries: history.entries, tree: treeAt(found.lastZxid), treeAt };
  } catch (thrown) {
    return { error: asError(thrown) };
  }
}

function close(storage: Storage, loop: Loop): void {
  storage.close(() => {});
  loop.run();
}

/** A machine on which every step runs immediately and time does not advance. */
class Loop implements DiskHost {
  readonly id = 0;
  readonly up = true;
  readonly life = 0;
  readonly kernel = { now: 0, trace: new Trace(0), note(): void {} };
  #queue: (() => void)[] = [];

  readonly clock: Clock = {
    now: () => 0,
    wall: () => 0,
    setTimer: (_ms, fn) => void this.#queue.push(fn),
    clearTimer: () => {},
    defer: (fn) => void this.#queue.push(fn),
  };

  after(_ms: number, _kind: string, run: () => void): void {
    this.#queue.push(run);
  }

  run(): void {
    while (this.#queue.length > 0) {
      const batch = this.#queue;
      this.#queue = [];
      for (const fn of batch) fn();
    }
  }
}

/** Keeps what a recovery delivers, to build trees from it. */
class RecoveryCopy implements RecoverySink {
  entries: LogEntry[] = [];
  #snapshot: {
    zxid: Long;
    head: SnapshotHead;
    batches: (readonly ZnodeRecord[])[];
    digest: SnapshotDigest | null;
  } | null = null;

  begin(zxid: Long, head: SnapshotHead): void {
    this.#snapshot = { zxid, head, batches: [], digest: null };
    this.entries = [];
  }

  nodes(batch: readonly ZnodeRecord[]): void {
    this.#snapshot?.batches.push([...batch]);
  }

  end(digest: SnapshotDigest | null): void {
    if (this.#snapshot !== null) this.#snapshot.digest = digest;
  }

  entry(entry: LogEntry): void {
    this.entries.push(entry);
  }

  /** Builds the tree as the replica does at its start (src/server/replica/tree-recovery.ts). */
  treeAt(zxid: Long, { snapshotZxid, lastZxid }: Recovered, digest: boolean): ZnodeTree {
    if (compareZxid(zxid, snapshotZxid) < 0 || compareZxid(zxid, lastZxid) > 0)
      throw new RangeError(
        `${formatZxid(zxid)} is not between ${formatZxid(snapshotZxid)} and ${formatZxid(lastZxid)}`,
      );
    const tree = this.#base(digest);
    for (const entry of this.entries) if (compareZxid(entry.zxid, zxid) <= 0) tree.apply(txnOf(entry), false);
    return tree;
  }

  #base(digest: boolean): ZnodeTree {
    const snapshot = this.#snapshot;
    if (snapshot === null) return new ZnodeTree({ digest });
    const loader = new TreeLoader({ digest });
    loader.begin(snapshot.zxid, snapshot.head);
    for (const batch of snapshot.batches) loader.nodes(batch);
    loader.end(snapshot.digest);
    if (loader.tree === null) throw new Error('a snapshot has ended without a tree');
    return loader.tree;
  }
}
