import type { BackupStore } from '../../api/backups.ts';
import { ZXID_NONE } from '../../base/model/zxid.ts';
import { asError } from '../../base/util/assert.ts';
import type { Warn } from '../../base/validation/rules.ts';
import { until } from '../../io/async/waits.ts';
import { type Steps, step } from '../../io/storage/steps.ts';
import { SnapshotFileReader } from '../../io/wire/snapshot.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { backupIn, type ReadState } from './backup.ts';
import { backupsOf } from './backup-names.ts';
import type { ArchiveOptions } from './data-files.ts';
import { putState } from './restore.ts';
import { runToCompletion } from './run-steps.ts';
import { StateSink } from './state-sink.ts';

/** The content of a backup is at fault, and not its store. */
class BadBackup extends Error {}

/**
 * Restores the newest good backup of a store into an empty data directory. Only a backup that was read and is corrupt
 * makes way for an older one. Rejects if there is no good one, or if the store fails.
 */
export async function restoreNewest(
  store: BackupStore,
  fleet: string,
  dataDir: string,
  options: ArchiveOptions,
  alarm: Warn,
): Promise<void> {
  const { clock, signal } = options;
  const faults: string[] = [];
  for (const { name } of backupsOf(fleet, await until(signal, store.list()))) {
    // Nothing else refers to the tree, so its memory is free again when the written file is read back.
    const loaded: ZnodeTree[] = [];
    try {
      loaded.push(await until(signal, load(store, name)));
    } catch (error) {
      if (!(error instanceof BadBackup)) throw error;
      faults.push(`${name}: ${error.message}`);
      continue;
    }
    function* reading(): Steps<ReadState> {
      return yield* step<ReadState>((done) => clock.defer(() => done(null, { tree: loaded.pop() as ZnodeTree })));
    }
    await runToCompletion(clock, putState(name, reading(), dataDir, options), signal);
    const skipped = faults.length === 0 ? '' : `. Newer ones are corrupt: ${faults.join('; ')}`;
    return alarm(`no instance has data, so the fleet is founded from ${name}. Later writes are lost${skipped}`);
  }
  throw new Error(`none is usable, and the fleet starts empty only if they are removed: ${faults.join('; ')}`);
}

async function load(store: BackupStore, name: string): Promise<ZnodeTree> {
  const sink = new StateSink(true);
  const reader = new SnapshotFileReader(ZXID_NONE, sink);
  for await (const piece of await store.read(name)) judged(() => reader.push(piece));
  judged(() => reader.end());
  return judged(() => backupIn(sink, 'it'));
}

function judged<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new BadBackup(asError(error).message);
  }
}
