import { fileStorage, systemClock } from '../index.ts';
import { forceMembers } from '../zoo-cfg/forced-members.ts';
import { ConfigurationError, type ConfiguredServer } from './configured-server.ts';
import { dryRunLogger, dryRunStorage, hasLockFile } from './inspect.ts';

/** `members`: prints the membership of a stopped server, or replaces it by force. */
export async function members({ command, options, log }: ConfiguredServer): Promise<void> {
  const { file, members: ids = [], force } = command;
  const { dataDir = '', dataLogDir, fileMode } = options;
  try {
    const storage = force ? fileStorage({ dataDir, dataLogDir, fileMode }) : await dryRunStorage(options);
    const server = {
      ...options,
      storage,
      clock: systemClock(),
      logger: force ? log : dryRunLogger(log),
      mightBeRunning: !force && hasLockFile(dataDir),
    };
    process.stdout.write(`${await forceMembers(server, ids, force)}\n`);
  } catch (error) {
    throw new ConfigurationError(`${file}: ${(error as Error).message}`);
  }
}
