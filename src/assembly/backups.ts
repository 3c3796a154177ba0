import type { BackupStore } from '../api/backups.ts';
import { emitHostWarning } from '../base/util/host-warning.ts';
import { silent } from '../client/session/listeners.ts';
import type { Warn } from '../client/session/option-rules.ts';
import { integerOption } from '../client/session/options.ts';
import { backupsOf } from '../operations/archive/backup-names.ts';
import { directoryStore } from '../operations/archive/directory-store.ts';
import { takeBackups } from '../operations/archive/fleet-backups.ts';
import { restoreNewest } from '../operations/archive/store-restore.ts';
import type { InstanceHost } from '../operations/fleet/instance.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { AssembledNode } from './assemble.ts';

/** The option `backups` of a fleet. */
export interface BackupSettings {
  readonly to: string | BackupStore;
  readonly every?: number;
  readonly keep?: number;
  readonly restore?: boolean;
}

/** What the option adds to an instance: a source for its start, and a job for its node. */
export interface FleetBackups {
  readonly source: InstanceHost['backups'];
  start(assembled: AssembledNode): void;
}

type Host = Pick<InstanceHost, 'dataDir' | 'fs' | 'clock' | 'logger' | 'warn' | 'ensembleId'> & {
  readonly dataLogDir?: string;
};

/** `fleet` is its name, and `fs` has the directory that `to` names. Throws BAD_OPTIONS. */
export function fleetBackups(
  { to, restore, ...settings }: BackupSettings,
  fleet: string,
  fs: FileSystem,
  host: Host,
): FleetBackups {
  const { dataDir, dataLogDir, clock, logger } = host;
  const every = integerOption('backups.every', settings.every ?? 3_600_000, 1000);
  const keep = integerOption('backups.keep', settings.keep ?? 24, 1);
  const store = typeof to === 'string' ? directoryStore(to, fs, clock) : to;
  const alarm: Warn = (text) => (logger === undefined ? emitHostWarning(text) : logger('warn', text));
  if (restore && host.ensembleId !== undefined)
    host.warn('option backups.restore has no effect with ensembleId, which forbids founding an ensemble');
  const source: InstanceHost['backups'] = {
    newest: async () => backupsOf(fleet, await store.list())[0]?.name,
    restore: (signal) => restoreNewest(store, fleet, dataDir, { fs: host.fs, clock, dataLogDir, signal }, alarm),
  };
  return {
    source: restore ? source : undefined,
    start: ({ node, replica }) =>
      void takeBackups(
        { store, fleet, every, keep },
        { node, tree: () => replica.tree, clock, logger: logger ?? silent, alarm },
      ),
  };
}
