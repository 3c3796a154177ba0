import type Long from 'long';
import type { SnapshotDigest, SnapshotSink, SnapshotSource, ZnodeRecord } from '../../../base/model/records.ts';
import { compareZxid } from '../../../base/model/zxid.ts';
import { octetsFromText } from '../../../base/util/bytes.ts';
import type { Disk } from '../../../io/storage/disk.ts';
import { identityIn } from '../../../io/storage/ensemble-files.ts';
import { IDENTITY_FILE, INSTANCE_FILE } from '../../../io/storage/layout.ts';
import type { Steps } from '../../../io/storage/steps.ts';
import { CONFIG_PATH, LAST_BACKUP_PATH } from '../../../tree/paths.ts';
import type { ZnodeTree } from '../../../tree/tree.ts';
import { restorePoint } from '../../../tree/tree-diff.ts';
import { parseIdentity } from '../../../zab/identity.ts';
import { backupName, type Origin, parseBackupName } from './backup-names.ts';

/*
 * A file can have any name, so a fleet's backup has a *label* that says whose it is: a comment in place of the
 * membership, with the name that an automatic backup would have. The digest does not cover that znode.
 */

const COMMENT = '# ';

/** The label for a state of `dataDir`. It is empty for a rehearsal, and for a server outside a fleet. */
export function* labelOf(disk: Disk, dataDir: string, zxid: Long, wall: number): Steps<string> {
  const record = yield* disk.readUtf8(`${dataDir}/${INSTANCE_FILE}`);
  const fleet = fleetIn(record ?? '');
  if (fleet === undefined) return '';
  const identity = parseIdentity(identityIn((yield* disk.readUtf8(`${dataDir}/version-2/${IDENTITY_FILE}`)) ?? ''));
  return identity === undefined ? '' : COMMENT + backupName(fleet, identity.id, zxid, wall);
}

/** A corrupt record must not prevent the backup of the data next to it. */
function fleetIn(record: string): string | undefined {
  try {
    const { name, isRehearsal } = JSON.parse(record.split('\n')[0]) as { name?: string; isRehearsal?: true };
    return isRehearsal ? undefined : name;
  } catch {
    return undefined;
  }
}

/** The snapshot of a live tree, with the label for the backup `name`. */
export function labelled(source: SnapshotSource, name: string): SnapshotSource {
  const data = octetsFromText(COMMENT + name);
  return {
    zxid: source.zxid,
    head: source.head,
    next: (limit) => source.next(limit).map((znode) => (znode.path === CONFIG_PATH ? { ...znode, data } : znode)),
    digest: () => source.digest(),
    close: () => source.close(),
  };
}

/** Whose state the tree of a backup has. Undefined if it names no fleet. */
export const originIn = (tree: ZnodeTree): Origin | undefined =>
  originOf(tree.getData(CONFIG_PATH)?.text(), tree.getData(LAST_BACKUP_PATH)?.text(), restorePoint(tree.table));

function originOf(config: string | undefined, lastBackup: string | undefined, lastRestore: Long): Origin | undefined {
  if (config?.startsWith(COMMENT)) return parseBackupName(config.slice(COMMENT.length))?.origin;
  // Release 0.5.0 wrote no label. Its last automatic backup is as good, unless the tree was restored since.
  const last = parseBackupName(lastBackup ?? '');
  return last !== undefined && compareZxid(last.zxid, lastRestore) >= 0 ? last.origin : undefined;
}

/** Checks that a backup is complete, and finds its label, without building a tree. */
export class LabelSink implements SnapshotSink {
  #config: ZnodeRecord | undefined;
  #lastBackup = '';

  begin(): void {}

  nodes(batch: readonly ZnodeRecord[]): void {
    for (const znode of batch) {
      if (znode.path === CONFIG_PATH) this.#config = znode;
      else if (znode.path === LAST_BACKUP_PATH) this.#lastBackup = znode.data ?? '';
    }
  }

  end(digest: SnapshotDigest | null): void {
    if (digest === null) throw new Error('it has no digest that proves it complete');
  }

  get origin(): Origin | undefined {
    return this.#config && originOf(this.#config.data ?? '', this.#lastBackup, this.#config.pzxid);
  }
}
