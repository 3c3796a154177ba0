import { formatZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { Disk } from '../../io/storage/disk.ts';
import { loadSnapshot } from '../../io/storage/snapshots.ts';
import { Cancelled, type Steps } from '../../io/storage/steps.ts';
import { compressionOf } from './data-files.ts';
import { backupsAmong, type StoredBackup } from './store/backup-names.ts';
import { LabelSink } from './store/label.ts';

/* A restore takes a directory only if that leaves no choice: the latest backup can be the one with the mistake. */

/** This also limits how many files are read for their label. */
const MAX_LISTED = 10;

interface DatedBackup extends StoredBackup {
  /** From the name, or else when the file was last modified. In ms. */
  readonly time: number | undefined;
}

/** The backup in `directory`, which has these entries. Throws BAD_ARGUMENTS, with a list, if there are several. */
export function* onlyBackupIn(
  disk: Disk,
  directory: string,
  names: readonly string[],
): Steps<StoredBackup | undefined> {
  const backups = backupsAmong(names);
  if (backups.length < 2) return backups[0];
  const dated: DatedBackup[] = [];
  for (const backup of backups)
    dated.push({ ...backup, time: backup.origin?.time ?? (yield* disk.mtime(`${directory}/${backup.name}`)) });
  dated.sort((a, b) => (b.time ?? 0) - (a.time ?? 0));
  const lines = [`${directory} holds ${backups.length} backups. Nothing was changed: specify the file itself`];
  for (const backup of dated.slice(0, MAX_LISTED)) {
    const { name, zxid, time } = backup;
    const written = time === undefined ? '' : `, written ${new Date(time).toISOString()}`;
    lines.push(`${name}: ${yield* ownerOf(disk, directory, backup)}${written}, zxid ${formatZxid(zxid)}`);
  }
  if (backups.length > MAX_LISTED) lines.push(`and ${backups.length - MAX_LISTED} older`);
  throw badArgument(lines.join('\n  '));
}

function* ownerOf(disk: Disk, directory: string, { name, origin }: StoredBackup): Steps<string> {
  if (origin !== undefined) return `fleet ${origin.fleet}`;
  const [path, sink] = [`${directory}/${name}`, new LabelSink()];
  try {
    yield* loadSnapshot(disk, { path, zxid: ZXID_NONE, compression: yield* compressionOf(disk, path) }, sink);
  } catch (error) {
    if (error instanceof Cancelled) throw error;
    return 'unreadable';
  }
  return sink.origin === undefined ? 'names no fleet' : `fleet ${sink.origin.fleet}`;
}
