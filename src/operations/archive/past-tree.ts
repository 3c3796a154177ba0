import Long from 'long';
import type { CreateOptions } from '../../api/operations.ts';
import type { SnapshotSink } from '../../base/model/records.ts';
import { compareZxid, formatZxid, type LongInput, maxZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { isError } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument, checkedLong, checkedPath } from '../../client/session/arguments.ts';
import { TreeView } from '../../client/session/local-tree.ts';
import { corrupt } from '../../io/storage/checksums.ts';
import { DiskError } from '../../io/storage/disk.ts';
import type { SnapshotFile } from '../../io/storage/layout.ts';
import { firstRecord, replay } from '../../io/storage/log-files.ts';
import { loadSnapshot } from '../../io/storage/snapshots.ts';
import { Cancelled, type Steps } from '../../io/storage/steps.ts';
import { SnapshotError } from '../../io/wire/snapshot.ts';
import { decodeTxn } from '../../io/wire/txn.ts';
import { payloadTime } from '../../io/wire/txnlog.ts';
import { modeOf } from '../../tree/create-mode.ts';
import { CONFIG_PATH, inner } from '../../tree/paths.ts';
import { ZnodeTree } from '../../tree/tree.ts';
import { TreeLoader } from '../../tree/tree-loader.ts';
import { readCommitted } from './committed.ts';
import { replayComplete } from './completeness.ts';
import { type ArchiveOptions, type DataFiles, findFiles, precedingZxid } from './data-files.ts';
import { runToCompletion } from './run-steps.ts';

/** A point in time in the history: after a transaction, or at a time on the leader's clock. */
export type Moment = { readonly zxid: LongInput } | { readonly time: Date | number };

/** A read-only, point-in-time view of the tree. It never changes. */
export class PastTree extends TreeView {
  /**
   * Why the tree is older than requested: the files are corrupt, or transactions are missing. Undefined if the tree is
   * the requested one.
   */
  readonly damage: string | undefined;
  /**
   * Whether the tree includes transactions that the files do not show to be committed. They might have been
   * acknowledged a moment ago, or dropped by the next leader.
   */
  readonly unconfirmed: boolean;
  /** If the tree is {@link unconfirmed}, the zxid after which those transactions begin. */
  readonly unconfirmedAfter: Long | undefined;
  readonly #tree: ZnodeTree;

  constructor(tree: ZnodeTree, damage: string | undefined, unconfirmedAfter?: Long) {
    super({ tree });
    this.damage = damage;
    this.unconfirmed = unconfirmedAfter !== undefined;
    this.unconfirmedAfter = unconfirmedAfter;
    this.#tree = tree;
  }

  /**
   * Returns the `mode` and `ttl` with which a znode was created, or undefined if it does not exist. The mode is never a
   * sequential one, because that is not stored.
   */
  getMode(path: string): Pick<CreateOptions, 'mode' | 'ttl'> | undefined {
    const { table } = this.#tree;
    const slot = table.find(inner(checkedPath(path)));
    return slot === 0 ? undefined : modeOf(table.words(slot));
  }
}

/**
 * Reads the tree as it was after the transaction `zxid`, or at `time`, that is, before the first transaction with a
 * later timestamp. A moment after the end of the log gives the latest tree. The files are only read, so a server can be
 * using them.
 *
 * Rejects with BAD_ARGUMENTS if the files start later, or if `dataDir` is not a data directory.
 */
export async function openAt(dataDir: string, moment: Moment, options: ArchiveOptions): Promise<PastTree> {
  return runToCompletion(options.clock, read(dataDir, copyOfMoment(moment), options), options.signal);
}

/** A validated copy, because the moment is used only after the files have been listed. */
export function copyOfMoment(moment: Moment): Moment {
  if (typeof moment !== 'object' || moment === null)
    throw badArgument(`the moment must be { zxid } or { time }, not ${show(moment)}`);
  return 'zxid' in moment ? { zxid: checkedLong('the zxid', moment.zxid) } : { time: checkedTime(moment.time) };
}

function* read(dataDir: string, moment: Moment, options: ArchiveOptions): Steps<PastTree> {
  const { tree, damage, unconfirmedAfter } = yield* readPast(yield* findFiles(dataDir, options), moment, false);
  return new PastTree(tree, damage, unconfirmedAfter);
}

/** A past tree, with the fields of {@link PastTree}. */
export interface PastState {
  readonly tree: ZnodeTree;
  readonly damage: string | undefined;
  readonly unconfirmedAfter: Long | undefined;
  /** The time of the last transaction, if it was replayed. */
  readonly time: Date | undefined;
}

/** Reads the tree at a point in time. With `digest`, it verifies the digests in the files. */
export function* readPast(files: DataFiles, moment: Moment, digest: boolean): Steps<PastState> {
  const committed = yield* readCommitted(files);
  const { limit, precedesLog } =
    'zxid' in moment
      ? { limit: checkedLong('the zxid', moment.zxid), precedesLog: false }
      : yield* lastAt(files, checkedTime(moment.time));
  const faults: string[] = [];
  let start: BaseSnapshot | null = null;
  for (const snapshot of files.snapshots) {
    if (compareZxid(snapshot.zxid, limit) <= 0) start ??= yield* load(files, snapshot, limit, digest, faults);
  }
  const [first] = files.logs;
  if (start === null && (first === undefined || !zxidEquals(precedingZxid(first.zxid), ZXID_NONE))) {
    const directory = files.dirs.snapshots;
    if (faults.length > 0) throw corrupt(`no snapshot can be read: ${faults.join('; ')}`);
    if (first === undefined && files.snapshots.length === 0) throw badArgument(`${directory} holds no data yet`);
    throw badArgument(`the files in ${directory} do not go back to ${formatZxid(limit)}`);
  }
  // A snapshot has no timestamp. It might have come from a restore or from the leader after the requested time.
  if (precedesLog && start !== null && !start.tree.lastZxid.isZero()) {
    throw badArgument(
      `the files in ${files.dirs.snapshots} do not go back to that time: their history starts with the snapshot ${formatZxid(start.tree.lastZxid)}`,
    );
  }
  start ??= { tree: new ZnodeTree({ digest }), reach: ZXID_NONE };
  const last = { time: 0 };
  const corruption = yield* untilCorruption(complete(files, start, limit, last));
  const damage = corruption === undefined ? undefined : [corruption, ...faults].join('; ');
  const time = last.time === 0 ? undefined : new Date(last.time);
  return { tree: start.tree, damage, time, unconfirmedAfter: committed.endBefore(start.tree.lastZxid) };
}

/** The tree of a fuzzy snapshot, and the last transaction that it partly contains. */
interface BaseSnapshot {
  readonly tree: ZnodeTree;
  readonly reach: Long;
}

function checkedTime(time: Date | number): number {
  const ms = Number(time);
  if (!Number.isNaN(ms)) return ms;
  throw badArgument(`the time must be a Date or a number of ms since 1970, not ${show(time)}`);
}

interface TimeInLog {
  /** The last transaction before the first one that is later than the time. */
  readonly limit: Long;
  /** Whether even the first transaction of the log is later, or without one, the file of the newest snapshot. */
  readonly precedesLog: boolean;
}

function* lastAt({ disk, dirs, logs, snapshots }: DataFiles, time: number): Steps<TimeInLog> {
  let begin = 0;
  for (let i = logs.length - 1; i > 0 && begin === 0; i--) {
    const first = yield* firstRecord(disk, logs[i]);
    if (first !== undefined && payloadTime(first.payload) <= time) begin = i;
  }
  let position: TimeInLog = { limit: Long.MAX_UNSIGNED_VALUE, precedesLog: false };
  let isFirst = true;
  const look = replay(
    disk,
    dirs,
    logs.length === 0 ? ZXID_NONE : precedingZxid(logs[begin].zxid),
    [],
    (zxid, payload) => {
      const isLater = payloadTime(payload) > time;
      if (isLater) position = { limit: precedingZxid(zxid), precedesLog: isFirst };
      isFirst = false;
      return !isLater;
    },
  );
  // Corruption is reported when the tree is built.
  const isEmpty = (yield* untilCorruption(look)) === undefined && isFirst;
  const written = isEmpty && snapshots.length > 0 ? yield* disk.mtime(snapshots[0].path) : undefined;
  return written === undefined ? position : { ...position, precedesLog: time < Math.floor(written) };
}

/** Runs steps that read the log. Returns the corruption at which they had to stop, if any. */
function* untilCorruption(steps: Steps<unknown>): Steps<string | undefined> {
  try {
    yield* steps;
    return undefined;
  } catch (error) {
    if (!isCorruption(error)) throw error;
    return error.message;
  }
}

/** Anything else is an I/O failure. */
const isCorruption = (error: unknown): error is Error =>
  isError(error) && !(error instanceof DiskError) && !(error instanceof Cancelled);

/**
 * Loads a snapshot. Returns null if it is corrupt, or partly contains transactions after `limit`, which were applied
 * while it was written. Corruption is added to `faults`.
 */
function* load(
  { disk }: DataFiles,
  snapshot: SnapshotFile,
  limit: Long,
  digest: boolean,
  faults: string[],
): Steps<BaseSnapshot | null> {
  const loader = new TreeLoader({ digest });
  let reach = snapshot.zxid;
  const refuseLater = (zxid: Long): void => {
    reach = maxZxid(reach, zxid);
    if (compareZxid(zxid, limit) > 0) throw new SnapshotError(`it contains parts of ${formatZxid(zxid)}`, false);
  };
  const sink: SnapshotSink = {
    begin: (zxid, head) => loader.begin(zxid, head),
    nodes: (batch) => {
      for (const { path, mzxid, pzxid } of batch) {
        // Skip the configuration znode: its mzxid is the configuration version, which need not be a transaction.
        if (path === CONFIG_PATH) continue;
        refuseLater(mzxid);
        refuseLater(pzxid);
      }
      loader.nodes(batch);
    },
    // This block names the last transaction before the end of the snapshot.
    end: (digest) => {
      if (digest !== null) refuseLater(digest.zxid);
      loader.end(digest);
    },
  };
  try {
    yield* loadSnapshot(disk, snapshot, sink);
    return { tree: loader.tree!, reach };
  } catch (error) {
    if (!isCorruption(error)) throw error;
    if (compareZxid(reach, limit) <= 0) faults.push(`${snapshot.path}: ${error.message}`);
    return null;
  }
}

/** Applies the log's transactions up to `limit`, and notes the time of the last. */
function* complete(files: DataFiles, { tree, reach }: BaseSnapshot, limit: Long, last: { time: number }): Steps<void> {
  yield* replayComplete(files, tree.lastZxid, limit, (payload) => {
    last.time = payloadTime(payload);
    return tree.apply(decodeTxn(payload), false);
  });
  if (compareZxid(tree.lastZxid, reach) < 0) {
    throw corrupt(
      `${files.dirs.logs}: the log ends at ${formatZxid(tree.lastZxid)}, but the snapshot contains parts of ${formatZxid(reach)}`,
    );
  }
}
