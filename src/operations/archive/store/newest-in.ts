import { badArgument } from '../../../client/session/arguments.ts';
import { silent } from '../../../client/session/listeners.ts';
import type { ArchiveOptions } from '../data-files.ts';
import { backupsAmong, type StoredBackup } from './backup-names.ts';
import { StoreCatalogue } from './catalogue.ts';
import { directoryStore } from './directory-store.ts';
import { chooseBackup } from './histories.ts';
import { StoreClient } from './store-client.ts';

/** The latest state in `directory`, which has these entries. Rejects with BAD_ARGUMENTS if that is not certain. */
export async function newestIn(
  directory: string,
  names: readonly string[],
  { fs, clock, signal }: ArchiveOptions,
): Promise<StoredBackup | undefined> {
  const all = backupsAmong(names);
  if (all.length < 2) return all[0];
  const onlyFleet = (backups: readonly StoredBackup[]): string | undefined => {
    const fleets = [...new Set(backups.flatMap(({ origin }) => origin?.fleet ?? []))];
    if (fleets.length < 2) return fleets[0];
    throw badArgument(`${directory} holds backups of the fleets ${fleets.join(' and ')}: specify the file itself`);
  };
  const store = new StoreClient(directoryStore(directory, fs, clock), clock, silent, signal);
  const { backups, heartbeats, faults } = await new StoreCatalogue(store, onlyFleet(all)).inventory(names);
  // The caller decompresses a compressed file, and reports a corrupt one.
  const unread = faults.has(all[0].name) ? [all[0]] : [];
  const { backup, doubt } = chooseBackup(onlyFleet(backups), { backups: [...unread, ...backups], heartbeats });
  if (doubt !== undefined) throw badArgument(`${directory}: ${doubt}: specify the file itself`);
  return backup;
}
