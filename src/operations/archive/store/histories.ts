import { epochOf } from '../../../base/model/zxid.ts';
import { SKIPPED_EPOCHS, timeOfEpoch } from '../../../server/replica/restored-state.ts';
import { FORCED_EPOCHS } from '../../../zab/identity.ts';
import type { StoredBackup } from './backup-names.ts';
import type { Heartbeat } from './heartbeat.ts';

/* Which backup has a fleet's latest state (docs/internals/protocol/backups.md#choosing-a-history). */

const MAX_LISTED = 10;

/** What a store holds. */
export interface StoreContents {
  /** By descending zxid. Those made by hand have the origin that their label names. */
  readonly backups: readonly StoredBackup[];
  /** Those of the fleet's name. */
  readonly heartbeats: readonly Heartbeat[];
}

export interface BackupChoice {
  /** Undefined if the store has no backup that could be the fleet's. */
  readonly backup?: StoredBackup;
  /** Set if `backup` is only one of the candidates. It is a clause that lists them. */
  readonly doubt?: string;
}

/** What the store shows of one ensemble. Times are wall-clock ms. */
interface History {
  readonly newest: StoredBackup;
  readonly firstSeen: number;
  readonly lastSeen: number;
}

export function chooseBackup(fleet: string, contents: StoreContents): BackupChoice {
  const { backups } = contents;
  const backup = backups.find(({ origin }) => origin === undefined || origin.fleet === fleet);
  if (backup === undefined) return {};
  const histories = historiesOf(fleet, contents);
  if (backup.origin === undefined) {
    if (backups.every(({ origin }) => origin === undefined)) return { backup };
    return { backup, doubt: doubtAbout([`${backup.name} (names no fleet)`, ...histories.map(describe)]) };
  }
  const [latest, ...others] = histories;
  const rivals = others.filter((other) => !succeeds(latest, other));
  return rivals.length === 0 ? { backup } : { backup, doubt: doubtAbout([latest, ...rivals].map(describe)) };
}

/** By descending zxid. */
function historiesOf(fleet: string, { backups, heartbeats }: StoreContents): History[] {
  const histories = new Map<string, History>();
  for (const backup of backups) {
    const { origin } = backup;
    if (origin === undefined || origin.fleet !== fleet) continue;
    const { ensembleId, time } = origin;
    const { newest, firstSeen, lastSeen } = histories.get(ensembleId) ?? {
      newest: backup,
      firstSeen: time,
      lastSeen: heartbeats.find((beat) => beat.ensembleId === ensembleId)?.time ?? time,
    };
    histories.set(ensembleId, { newest, firstSeen: Math.min(firstSeen, time), lastSeen: Math.max(lastSeen, time) });
  }
  return [...histories.values()];
}

/** Whether `later` began with a restore or a forced membership, after the last sign of `earlier`. */
function succeeds(later: History, earlier: History): boolean {
  if (later.firstSeen <= earlier.lastSeen) return false;
  const epoch = epochOf(later.newest.zxid);
  const skipped = epoch - epochOf(earlier.newest.zxid);
  const restoredAt = timeOfEpoch(epoch);
  if (restoredAt === undefined) return skipped >= FORCED_EPOCHS;
  // The time of a restore remains known when the first backups have been pruned. A forced membership inherits it.
  return restoredAt > earlier.lastSeen || (skipped >= FORCED_EPOCHS && skipped < SKIPPED_EPOCHS);
}

const describe = ({ newest, lastSeen }: History): string =>
  `${newest.name} (ensemble ${newest.origin?.ensembleId}, last seen at ${new Date(lastSeen).toISOString()})`;

function doubtAbout(candidates: readonly string[]): string {
  const more = candidates.length > MAX_LISTED ? ` and ${candidates.length - MAX_LISTED} more` : '';
  const question = candidates.length > 1 ? 'which' : 'whether that';
  return `the store has ${candidates.slice(0, MAX_LISTED).join(' and ')}${more}, and does not show ${question} is the fleet's latest state`;
}
