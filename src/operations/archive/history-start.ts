import { ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { replay } from '../../io/storage/log-files.ts';
import type { Steps } from '../../io/storage/steps.ts';
import { payloadTime } from '../../io/wire/txnlog.ts';
import { type ArchiveOptions, findFiles, precedingZxid } from './data-files.ts';
import { runToCompletion } from './run-steps.ts';

/**
 * The time of the first transaction whose tree can be rebuilt from a data directory; undefined if it has no transaction
 * yet. On the leader's wall clock, in ms.
 */
export async function historyStartOf(dataDir: string, options: ArchiveOptions): Promise<number | undefined> {
  return runToCompletion(options.clock, read(dataDir, options), options.signal);
}

function* read(dataDir: string, options: ArchiveOptions): Steps<number | undefined> {
  const { disk, dirs, snapshots, logs } = yield* findFiles(dataDir, options);
  const isComplete = logs.length > 0 && zxidEquals(precedingZxid(logs[0].zxid), ZXID_NONE);
  const base = isComplete ? ZXID_NONE : snapshots.at(-1)?.zxid;
  if (base === undefined) return undefined;
  let time: number | undefined;
  yield* replay(disk, dirs, base, [], (_zxid, payload) => {
    time = payloadTime(payload);
    return false;
  });
  return time;
}
