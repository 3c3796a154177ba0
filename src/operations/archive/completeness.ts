import type Long from 'long';
import { compareZxid, counterOf, formatZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { corrupt } from '../../io/storage/checksums.ts';
import { nameOf } from '../../io/storage/layout.ts';
import { replay } from '../../io/storage/log-files.ts';
import type { Steps } from '../../io/storage/steps.ts';
import { checkEnds } from '../../io/storage/watermark.ts';
import type { DataFiles } from './data-files.ts';

/**
 * Passes the transactions after `base` up to `limit` to `sink`. Throws a DataError if the other files show that some
 * are missing: the log itself does not reveal that it has lost its end, or the end of an epoch.
 */
export function* replayComplete(
  files: DataFiles,
  base: Long,
  limit: Long,
  sink: (payload: Uint8Array) => void,
): Steps<void> {
  const { disk, dirs, watermark } = files;
  const isLater = (zxid: Long): boolean => compareZxid(zxid, base) > 0;
  // ZooKeeper also names snapshots after the start of an epoch, which is not a transaction.
  const expected = files.snapshots.filter(({ zxid }) => isLater(zxid) && counterOf(zxid) > 0).reverse();
  const ends = watermark.marks.ends.filter(isLater);
  let last = base;
  /** The log continues with `next`, or ends. */
  const checkUpTo = (next: Long | undefined): void => {
    const isPassed = (zxid: Long): boolean =>
      compareZxid(zxid, last) > 0 && (next === undefined || compareZxid(zxid, next) < 0);
    const snapshot = expected.find(({ zxid }) => isPassed(zxid));
    if (snapshot !== undefined)
      throw corrupt(
        `${dirs.logs}: the log lacks the transactions between ${formatZxid(last)} and ${nameOf(snapshot.path)}`,
      );
    checkEnds(dirs, { ...watermark.marks, ends: ends.filter(isPassed) }, last, []);
  };
  let isReached = zxidEquals(base, limit);
  if (isReached) return;
  const { met } = yield* replay(disk, dirs, base, [base], (zxid, payload) => {
    if (zxid.high !== last.high) checkUpTo(zxid);
    const order = compareZxid(zxid, limit);
    if (order <= 0) sink(payload);
    last = zxid;
    isReached = order >= 0;
    return !isReached;
  });
  if (isReached) return;
  checkUpTo(undefined);
  const isInLog = isLater(last) || met[0] || (counterOf(base) === 0 && files.logs.length > 0);
  if (isInLog) return;
  checkLogless(files, base);
  if (base.isZero() && watermark.marks.currentEpoch === 0)
    throw corrupt(`${dirs.snapshots}: the server is empty and has not synchronised yet`);
}

/**
 * A history that ends with the snapshot `base` is complete only if the watermark says so. Its log might be elsewhere.
 */
export function checkLogless({ dirs, watermark }: DataFiles, base: Long): void {
  if (watermark.state === 'valid' && zxidEquals(watermark.marks.ends.at(-1) ?? ZXID_NONE, base)) return;
  throw corrupt(
    `${dirs.logs}: no transaction log continues the snapshot ${formatZxid(base)}, so later writes may be missing. If the log is elsewhere, set dataLogDir in a zoo.cfg`,
  );
}
