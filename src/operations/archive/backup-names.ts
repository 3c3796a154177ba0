import type Long from 'long';
import { compareZxid, parseZxidHex, zxidHex } from '../../base/model/zxid.ts';
import { badArgument } from '../../client/session/arguments.ts';

/**
 * `backup` writes `snapshot.<zxid>`. A fleet writes `backup.<name>.<time>.<ensemble>.<zxid>`. One that an operator has
 * compressed still counts, so that its store does not look empty.
 */
const NAME =
  /^(?:snapshot|backup\.([\w.-]+)\.\d{8}T\d{6}Z\.([\da-f]{16}))\.([\da-f]{1,16})(?:\.(?:gz|snappy|zst|xz|bz2))?$/;

export interface BackupName {
  readonly name: string;
  readonly zxid: Long;
  /** `fleet` and `ensembleId` are set if a fleet has taken the backup by itself. */
  readonly fleet: string | undefined;
  readonly ensembleId: string | undefined;
}

export const backupName = (fleet: string, ensembleId: string, zxid: Long, wall: number): string =>
  `backup.${fleet}.${new Date(wall).toISOString().replace(/[-:]|\.\d+/g, '')}.${ensembleId}.${zxidHex(zxid)}`;

/**
 * The backups among `names`, newest first. Zxids order them: those of a restored fleet exceed those of its backup, and
 * those of a fleet that has started empty by mistake usually do not.
 */
export function backupsAmong(names: readonly string[]): BackupName[] {
  const found = names.flatMap((name) => {
    const [, fleet, ensembleId, hex = ''] = NAME.exec(name) ?? [];
    const zxid = parseZxidHex(hex);
    return zxid === undefined ? [] : { name, zxid, fleet, ensembleId };
  });
  return found.sort((a, b) => compareZxid(b.zxid, a.zxid) || (a.name < b.name ? 1 : -1));
}

/** Like {@link backupsAmong}, without the backups that fleets of other names have taken. */
export const backupsOf = (fleet: string, names: readonly string[]): BackupName[] =>
  backupsAmong(names).filter((backup) => (backup.fleet ?? fleet) === fleet);

/** The newest backup in `directory`, which has these entries. Throws BAD_ARGUMENTS if several fleets use it. */
export function newestIn(directory: string, names: readonly string[]): BackupName | undefined {
  const all = backupsAmong(names);
  const fleets = new Set(all.flatMap(({ fleet }) => fleet ?? []));
  if (fleets.size > 1)
    throw badArgument(`${directory} holds backups of the fleets ${[...fleets].join(' and ')}: specify the file itself`);
  return all[0];
}
