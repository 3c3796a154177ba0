import { emitHostWarning } from '../base/util/host-warning.ts';
import type { Warn } from '../base/validation/rules.ts';
import { silent } from '../client/session/listeners.ts';
import { backupsOf } from '../operations/archive/backup-names.ts';
import { directoryStore } from '../operations/archive/directory-store.ts';
import { takeBackups } from '../operations/archive/fleet-backups.ts';
import { restoreNewest } from '../operations/archive/store-restore.ts';
import type { InstanceHost } from '../operations/fleet/instance.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { ResolvedBackups } from '../server/options/backups.ts';
import type { AssembledNode } from './assemble.ts';

/** What the option `backups` adds to an instance: a source for its start, and a job for its node. */
export interface FleetBackups {
  readonly source: InstanceHost['backups'];
  start(assembled: AssembledNode): void;
}

type Host = Pick<InstanceHost, 'dataDir' | 'fs' | 'clock' | 'logger'> & {
  readonly dataLogDir?: string;
};

/** `fleet` is the name of the fleet, and `fs` has the directory that `to` names. */
export function fleetBackups(
  { to, restore, every, keep }: ResolvedBackups,
  fleet: string,
  fs: FileSystem,
  host: Host,
): FleetBackups {
  const { dataDir, dataLogDir, clock, logger } = host;
  const store = typeof to === 'string' ? directoryStore(to, fs, clock) : to;
  const alarm: Warn = (text) => (logger === undefined ? emitHostWarning(text) : logger('warn', text));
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
