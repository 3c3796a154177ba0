import type Long from 'long';
import { compareZxid, parseZxidHex, zxidHex } from '../../../base/model/zxid.ts';

/**
 * `backup` writes `snapshot.<zxid>`. A fleet writes `backup.<name>.<time>.<ensemble>.<zxid>`. One that an operator has
 * compressed still counts, so that its store does not look empty.
 */
const NAME =
  /^(?:snapshot|backup\.([\w.-]+)\.(\d{8}T\d{6}Z)\.([\da-f]{16}))\.([\da-f]{1,16})(?:\.(?:gz|snappy|zst|xz|bz2))?$/;

/** Whose state a backup has. */
export interface Origin {
  readonly fleet: string;
  readonly ensembleId: string;
  /** A wall-clock time at which that ensemble was running, in ms, rounded down to a second. */
  readonly time: number;
}

export interface StoredBackup {
  readonly name: string;
  readonly zxid: Long;
  /** The name shows it only if a fleet has taken the backup by itself. */
  readonly origin: Origin | undefined;
}

export const backupName = (fleet: string, ensembleId: string, zxid: Long, wall: number): string =>
  `backup.${fleet}.${new Date(wall).toISOString().replace(/[-:]|\.\d+/g, '')}.${ensembleId}.${zxidHex(zxid)}`;

/** Undefined if this is not the name of a backup. */
export function parseBackupName(name: string): StoredBackup | undefined {
  const [, fleet, stamp, ensembleId, hex = ''] = NAME.exec(name) ?? [];
  const zxid = parseZxidHex(hex);
  if (zxid === undefined) return undefined;
  if (fleet === undefined) return { name, zxid, origin: undefined };
  const time = Date.parse(stamp.replace(/(....)(..)(..T..)(..)/, '$1-$2-$3:$4:')) || 0;
  return { name, zxid, origin: { fleet, ensembleId, time } };
}

/** The backups among `names`, by descending zxid. That is newest first only within one history. */
export const backupsAmong = (names: Iterable<string>): StoredBackup[] =>
  [...new Set(names)]
    .flatMap((name) => parseBackupName(name) ?? [])
    .sort((a, b) => compareZxid(b.zxid, a.zxid) || (a.name < b.name ? 1 : -1));
