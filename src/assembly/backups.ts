import { LogThrottle } from '../base/util/log-throttle.ts';
import { BackupJob } from '../operations/archive/store/backup-job.ts';
import { directoryStore } from '../operations/archive/store/directory-store.ts';
import { StoreClient } from '../operations/archive/store/store-client.ts';
import { StoreRestore } from '../operations/archive/store/store-restore.ts';
import { BackupRota } from '../operations/fleet/backup-rota.ts';
import type { InstanceHost } from '../operations/fleet/instance-host.ts';
import type { FileSystem } from '../seams/file-system.ts';
import type { ResolvedBackups } from '../server/options/backups.ts';
import type { AssembledNode } from './assemble.ts';

/** This many characters of a cause tell it from others. */
const KIND_LENGTH = 12;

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
  { to, ...settings }: ResolvedBackups,
  fleet: string,
  fs: FileSystem,
  host: Host,
): FleetBackups {
  const { dataDir, dataLogDir, clock, logger } = host;
  const store = typeof to === 'string' ? directoryStore(to, fs, clock) : to;
  const alarm = (text: string): void => logger('warn', text);
  const clientUntil = (signal: AbortSignal): StoreClient => new StoreClient(store, clock, logger, signal);
  const rota = settings.readOnly ? undefined : new BackupRota(clock.wall());
  const plan = { ...settings, fleet, dataDir };
  return {
    source: {
      restores: settings.restore,
      isReadOnly: settings.readOnly,
      rota,
      open: (signal) => new StoreRestore(clientUntil(signal), plan, { fs: host.fs, clock, dataLogDir, signal }, alarm),
    },
    start({ node, replica }) {
      if (rota === undefined)
        return alarm(`${fleet} takes no backups, because backups.readOnly marks it as a rehearsal`);
      const stopped = new AbortController();
      const { signal } = stopped;
      const throttle = new LogThrottle();
      void node.released.then(() => stopped.abort());
      new BackupJob(plan, {
        node,
        tree: () => replica.tree,
        store: clientUntil(signal),
        duty: rota,
        clock,
        logger,
        signal,
        alarm(problem, detail) {
          // Repetitions of one cause differ only in names and numbers.
          const kind = problem + detail.replace(/\S+/g, (word) => (/\d/.test(word) ? '' : word)).slice(0, KIND_LENGTH);
          if (!node.isStopping && throttle.admits(kind, clock.now())) alarm(`${problem}: ${detail}`);
        },
      }).start();
    },
  };
}
