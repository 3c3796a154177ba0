import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileStorage, systemClock } from '../index.ts';
import { INSTANCE_FILE } from '../io/storage/layout.ts';
import { parseRecord } from '../operations/fleet/instance-file.ts';
import { forceMembers } from '../operations/zoo-cfg/forced-members.ts';
import { ConfigurationError, type ConfiguredServer } from './configured-server.ts';
import { dryRunLogger, dryRunStorage, hasLockFile } from './inspect.ts';

/** `members`: prints the membership of a stopped server, or replaces it by force. */
export async function members({ command, options, log }: ConfiguredServer): Promise<void> {
  const { file, members: ids = [], force } = command;
  const { dataDir = '', dataLogDir, fileMode } = options;
  try {
    const isAlone = ids.length === 0 && statSync(file).isDirectory();
    if (force && ids.length === 0 && !isAlone)
      throw new Error('--force requires the ids of the surviving members, such as 1,4');
    const storage = force ? fileStorage({ dataDir, dataLogDir, fileMode }) : await dryRunStorage(options);
    const recordFile = join(dataDir, INSTANCE_FILE);
    const isInstance = existsSync(recordFile);
    const server = {
      ...options,
      storage,
      clock: systemClock(),
      logger: force ? log : dryRunLogger(log),
      mightBeRunning: !force && hasLockFile(dataDir),
      isInstance,
      recordedConfig: isInstance ? parseRecord(readFileSync(recordFile, 'utf8'))?.ensemble?.config : undefined,
    };
    process.stdout.write(`${await forceMembers(server, isAlone ? 'alone' : ids, force)}\n`);
  } catch (error) {
    throw new ConfigurationError(`${file}: ${(error as Error).message}`);
  }
}
