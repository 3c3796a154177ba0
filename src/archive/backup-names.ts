import type Long from 'long';
import { compareZxid, parseZxidHex, zxidHex } from '../model/zxid.ts';

/** `backup` writes `snapshot.<zxid>`. A fleet writes `backup.<time>.<ensemble>.<zxid>`. */
const NAME = /^(?:snapshot|backup\.\d{8}T\d{6}Z\.([\da-f]{16}))\.([\da-f]{1,16})$/;

export interface BackupName {
  readonly name: string;
  readonly zxid: Long;
  /** Set if a fleet has taken the backup by itself. */
  readonly ensembleId: string | undefined;
}

export const backupName = (ensembleId: string, zxid: Long, wall: number): string =>
  `backup.${new Date(wall).toISOString().replace(/[-:]|\.\d+/g, '')}.${ensembleId}.${zxidHex(zxid)}`;

/**
 * The backups among `names`, newest first. Zxids order them: those of a restored fleet exceed those of its backup, and
 * those of a fleet that has started empty by mistake usually do not.
 */
export function backupsAmong(names: readonly string[]): BackupName[] {
  const found = names.flatMap((name) => {
    const [, ensembleId, hex = ''] = NAME.exec(name) ?? [];
    const zxid = parseZxidHex(hex);
    return zxid === undefined ? [] : { name, zxid, ensembleId };
  });
  return found.sort((a, b) => compareZxid(b.zxid, a.zxid) || (a.name < b.name ? 1 : -1));
}
