import { existsSync, readdirSync } from 'node:fs';
import { type EnsembleNodeOptions, fileStorage, systemClock } from '../index.ts';
import { Disk } from '../io/storage/disk.ts';
import { refuseMarked } from '../nodejs/disk/storage-marker.ts';
import { DryRunFileSystem } from '../nodejs/zoo-cfg/dry-run.ts';
import { checkLogless } from '../operations/archive/completeness.ts';
import { findFiles, locateLog, marksReplacement } from '../operations/archive/data-files.ts';
import { READ_ATTEMPTS, runToCompletion } from '../operations/archive/run-steps.ts';
import type { Logger } from '../seams/logger.ts';
import type { Recovered, Storage } from '../seams/storage.ts';

/* Inspects the data of a server as its next start would, without writing. */

/** The storage of a server, whose changes never reach the disk. */
export async function dryRunStorage({ dataDir = '', dataLogDir = dataDir }: EnsembleNodeOptions): Promise<Storage> {
  refuseMarked(dataDir);
  const fs = new DryRunFileSystem();
  // A start would copy the log to a new dataLogDir, and this one would copy it to memory.
  const present = await runToCompletion(systemClock(), locateLog(new Disk(fs, false), dataDir, dataLogDir), undefined);
  return fileStorage({ dataDir, dataLogDir: present, fsync: false, fs });
}

/** Whether a server has locked the directory: it is running, or was killed. */
export const hasLockFile = (dataDir: string): boolean =>
  existsSync(dataDir) && readdirSync(dataDir).some((name) => name.startsWith('zab-ensemble.lock'));

/** Rejects if a start would refuse the data, or might start with part of it missing. */
export async function checkData(options: EnsembleNodeOptions, logger: Logger): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await checkOnce(options, attempt === 1 ? logger : () => {});
    } catch (error) {
      if (attempt === READ_ATTEMPTS || !hasLockFile(options.dataDir ?? '')) throw error;
    }
  }
}

async function checkOnce(options: EnsembleNodeOptions, logger: Logger): Promise<void> {
  const { dataDir = '', dataLogDir, standalone } = options;
  const { lastZxid, currentEpoch, logFiles } = await recover(await dryRunStorage(options), options.id, logger);
  const directory = `${dataDir}/version-2`;
  if (!existsSync(directory)) return;
  const marker = readdirSync(directory).find(marksReplacement);
  if (marker !== undefined)
    return logger('warn', `${directory}/${marker}: the history is being replaced, and the next start will resume that`);
  // A member that has never been part of a quorum has no log.
  if (logFiles !== 0 || (!standalone && currentEpoch === 0)) return;
  const parts = { fs: new DryRunFileSystem(), clock: systemClock() };
  const files = await runToCompletion(parts.clock, findFiles(dataDir, { dataLogDir, ...parts }), undefined);
  if (files.snapshots.length > 0) checkLogless(files, lastZxid);
  else if (currentEpoch > 0) throw new Error(`${dataDir} is at epoch ${currentEpoch} but has no log and no snapshot`);
}

/** Passes on the warnings of a dry run, as what a start would report. */
export const dryRunLogger =
  (logger: Logger): Logger =>
  (level, message, fields) => {
    if (level === 'warn' || level === 'error') logger(level, `a start would report: ${message}`, fields);
  };

async function recover(storage: Storage, serverId: number, logger: Logger): Promise<Recovered> {
  try {
    return await new Promise((resolve, reject) => {
      storage.open({ serverId, clock: systemClock(), logger: dryRunLogger(logger) }, (refusal) => {
        if (refusal !== null) return reject(refusal);
        storage.recover({ begin() {}, nodes() {}, end() {}, entry() {} }, (error, found) =>
          error === null ? resolve(found!) : reject(error),
        );
      });
    });
  } finally {
    await new Promise<void>((resolve) => storage.close(resolve));
  }
}
