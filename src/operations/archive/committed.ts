import type Long from 'long';
import {
  compareZxid,
  copyOfZxid,
  counterOf,
  epochOf,
  makeZxid,
  maxZxid,
  minZxid,
  ZXID_NONE,
} from '../../base/model/zxid.ts';
import { readLogFile } from '../../io/storage/log-files.ts';
import type { Steps } from '../../io/storage/steps.ts';
import type { DataFiles } from './data-files.ts';

/*
 * A server logs a transaction before it is committed, and the next leader can drop it. The files prove a commit in
 * these ways:
 *
 * - The watermark has the server's commit point, which lags by up to half a tick.
 * - A leader proposes only after a quorum has its whole history. A zxid of one epoch therefore commits what precedes it.
 * - Epoch 0 is that of a standalone Apache ZooKeeper, whose log is final.
 *
 * A snapshot proves nothing about its own epoch: a server that has just recovered includes the whole log in it.
 */

const END_OF_STANDALONE = makeZxid(0, 0xffffffff);

/** What is known to be committed in a data directory. Anything else may or may not be. */
export class Committed {
  readonly #upTo: Long;
  /**
   * Epochs whose log might end in dropped transactions. Apache ZooKeeper keeps its old log when it receives a snapshot
   * from the leader.
   */
  readonly #abandoned: ReadonlySet<number>;

  constructor(upTo: Long, abandoned: ReadonlySet<number>) {
    this.#upTo = upTo;
    this.#abandoned = abandoned;
  }

  includes(zxid: Long): boolean {
    return compareZxid(zxid, this.#upTo) <= 0 && !this.#abandoned.has(epochOf(zxid));
  }

  /** The position up to which a history that ends with `last` is committed; undefined if all of it is. */
  endBefore(last: Long): Long | undefined {
    if (this.includes(last)) return undefined;
    const end = minZxid(last, this.#upTo);
    return this.includes(end) ? copyOfZxid(end) : makeZxid(epochOf(end), 0);
  }
}

/**
 * Call this before reading the transactions: a running server can truncate its log and commit others in between, but
 * never drops what was committed.
 */
export function* readCommitted(files: DataFiles): Steps<Committed> {
  const { disk, logs, snapshots, applied = ZXID_NONE } = files;
  const { ends, committed, acceptedEpoch } = files.watermark.marks;
  let newest = [...ends, ...[...snapshots, ...logs].map(({ zxid }) => zxid)].reduce(maxZxid, ZXID_NONE);
  const abandoned = new Set<number>();
  const checkSuccessor = (last: Long, next: Long | undefined): void => {
    const isBetween = ({ zxid }: { readonly zxid: Long }): boolean =>
      epochOf(zxid) > epochOf(last) && (next === undefined || compareZxid(zxid, next) < 0);
    const hasGap = (next !== undefined && counterOf(next) > 1) || snapshots.some(isBetween);
    if (hasGap && epochOf(last) > 0) abandoned.add(epochOf(last));
  };
  for (const [i, file] of logs.entries()) {
    const next = logs.at(i + 1)?.zxid;
    // The log is continuous in the epochs that the watermark lists.
    if (ends.length > 0 && epochOf(file.zxid) >= epochOf(ends[0])) break;
    if (next !== undefined && epochOf(next) === epochOf(file.zxid)) continue;
    let last = file.zxid;
    yield* readLogFile(disk, file, Number.MAX_SAFE_INTEGER, (zxid) => {
      if (epochOf(zxid) > epochOf(last)) checkSuccessor(last, zxid);
      last = maxZxid(last, zxid);
      return true;
    });
    if (next === undefined || epochOf(next) > epochOf(last)) checkSuccessor(last, next);
    newest = maxZxid(newest, last);
  }
  // The result of a restore, in a directory that no server has used yet.
  const restored = acceptedEpoch === 0 && logs.length === 0 ? ends : [];
  const proofs = [committed, applied, makeZxid(epochOf(newest), 0), ...restored];
  return new Committed(proofs.reduce(maxZxid, END_OF_STANDALONE), abandoned);
}
