import Long from 'long';
import type { ZnodeChange } from '../../api/changes.ts';
import type { Acl, SnapshotHead, ZnodeRecord } from '../../base/model/records.ts';
import { compareZxid, counterOf, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { badArgument, checkedPath } from '../../client/session/arguments.ts';
import { corrupt } from '../../io/storage/checksums.ts';
import type { SnapshotFile } from '../../io/storage/layout.ts';
import { describeFault, findFault, loadSnapshot } from '../../io/storage/snapshots.ts';
import type { Steps } from '../../io/storage/steps.ts';
import { decodeTxn } from '../../io/wire/txn.ts';
import { OPEN_ACL } from '../../tree/acl.ts';
import { OPEN_KEY } from '../../tree/acl-table.ts';
import { inner } from '../../tree/paths.ts';
import { readCommitted } from './committed.ts';
import { replayComplete } from './completeness.ts';
import { type ArchiveOptions, type DataFiles, findFiles, precedingZxid } from './data-files.ts';
import { PathSearch } from './path-search.ts';
import { streamResults } from './run-steps.ts';

export interface HistoryOptions extends ArchiveOptions {
  /** Includes all znodes below the path. @default false */
  readonly recursive?: boolean | undefined;
}

/**
 * Yields every change to a znode since the oldest log, in order. The files are only read, and in chunks, so a server
 * can be using them, and the history can be larger than memory.
 *
 * Throws BAD_ARGUMENTS for an invalid path and if `dataDir` is not a data directory. If the log is corrupt, it throws
 * after the last readable change. If the znode is older than the log, `onFirstAcl` receives its ACL in the oldest
 * snapshot.
 */
export async function* history(
  dataDir: string,
  path: string,
  options: HistoryOptions,
  onFirstAcl?: (acl: readonly Acl[]) => void,
): AsyncGenerator<ZnodeChange, void, undefined> {
  const found: ZnodeChange[] = [];
  yield* streamResults(read(dataDir, checkedPath(path), options, found, onFirstAcl), found, options.signal);
}

function* read(
  dataDir: string,
  path: string,
  options: HistoryOptions,
  found: ZnodeChange[],
  onFirstAcl?: (acl: readonly Acl[]) => void,
): Steps<void> {
  const { recursive = false } = options;
  const files = yield* findFiles(dataDir, options);
  const committed = yield* readCommitted(files);
  const search = new PathSearch(path, recursive, (change) => {
    found.push(committed.includes(change.zxid) ? change : { ...change, unconfirmed: true });
  });
  const { disk, logs } = files;
  let base = logs.length === 0 ? undefined : precedingZxid(logs[0].zxid);
  if (base === undefined || !zxidEquals(base, ZXID_NONE)) {
    const snapshot = yield* firstSnapshot(files, base);
    const isBeforeLog = (zxid: Long): boolean => base === undefined || compareZxid(zxid, base) <= 0;
    let acls: SnapshotHead['acls'] = [];
    const nodes = (batch: readonly ZnodeRecord[]): void => {
      for (const record of batch) {
        // The log records all later changes.
        if (isBeforeLog(record.mzxid)) search.record(record);
        if (record.path !== inner(path) || !isBeforeLog(record.czxid)) continue;
        const acl = record.aclKey === OPEN_KEY ? OPEN_ACL : acls.find(({ key }) => key === record.aclKey)?.acl;
        if (acl !== undefined) onFirstAcl?.(acl);
      }
    };
    yield* loadSnapshot(disk, snapshot, { begin: (_zxid, head) => void (acls = head.acls), nodes, end() {} });
    if (base === undefined || compareZxid(snapshot.zxid, base) < 0) base = snapshot.zxid;
  }
  yield* replayComplete(files, base, Long.MAX_UNSIGNED_VALUE, (payload) => {
    if (search.filter.mayConcern(payload)) search.txn(decodeTxn(payload));
  });
}

/** The oldest readable snapshot that the log continues. The log starts after `base`; undefined if there is no log. */
function* firstSnapshot({ disk, dirs, snapshots }: DataFiles, base: Long | undefined): Steps<SnapshotFile> {
  if (snapshots.length === 0 && base === undefined) throw badArgument(`${dirs.snapshots} holds no data yet`);
  const older = snapshots.find(({ zxid }) => base === undefined || compareZxid(zxid, base) <= 0);
  const isContinued = (file: SnapshotFile): boolean =>
    base === undefined
      ? file === older
      : compareZxid(file.zxid, base) >= 0 || (file === older && counterOf(base) === 0);
  let faults = '';
  for (const snapshot of snapshots.filter(isContinued).reverse()) {
    const fault = yield* findFault(disk, snapshot);
    if (fault === null) return snapshot;
    faults += `; ${describeFault(snapshot, fault)}`;
  }
  throw corrupt(`${dirs.snapshots}: no readable snapshot holds the state before the log${faults}`);
}
