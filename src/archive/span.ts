import { ZXID_NONE, zxidEquals } from '../model/zxid.ts';
import { replay } from '../storage/log-files.ts';
import type { Steps } from '../storage/steps.ts';
import { payloadTime } from '../wire/txnlog.ts';
import { type ArchiveOptions, before, findFiles } from './data-files.ts';
import { finished } from './reading.ts';

/**
 * The time of the first transaction whose tree can be rebuilt from a data directory; undefined if it has no transaction
 * yet. On the leader's wall clock, in ms.
 */
export async function beginningOf(dataDir: string, options: ArchiveOptions): Promise<number | undefined> {
  return finished(options.clock, read(dataDir, options), options.signal);
}

function* read(dataDir: string, options: ArchiveOptions): Steps<number | undefined> {
  const { disk, folders, snapshots, logs } = yield* findFiles(dataDir, options);
  const isWhole = logs.length > 0 && zxidEquals(before(logs[0].zxid), ZXID_NONE);
  const base = isWhole ? ZXID_NONE : snapshots.at(-1)?.zxid;
  if (base === undefined) return undefined;
  let time: number | undefined;
  yield* replay(disk, folders, base, [], (_zxid, payload) => {
    time = payloadTime(payload);
    return false;
  });
  return time;
}
