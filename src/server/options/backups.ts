import type { BackupStore } from '../../api/backups.ts';
import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import { integerOption, optionError } from '../../base/validation/values.ts';
import type { Logger } from '../../seams/logger.ts';
import { DEFAULTS } from './settings.ts';

/** The option `backups` of a fleet. */
export interface BackupSettings {
  readonly to: string | BackupStore;
  readonly every?: number;
  readonly keep?: number;
  readonly restore?: boolean;
  readonly readOnly?: boolean;
}

export type ResolvedBackups = Required<BackupSettings>;

export function resolveBackups(
  { to, every, keep, restore = false, readOnly = false }: BackupSettings,
  { storage, ensembleId }: Pick<EnsembleNodeOptions, 'storage' | 'ensembleId'>,
  logger: Logger,
): ResolvedBackups {
  if (restore && storage !== undefined)
    throw optionError('backups.restore', 'not available with storage, because it writes to dataDir');
  if (readOnly && !restore)
    throw optionError('backups.readOnly', 'requires backups.restore, or the store would be unused');
  if (typeof to === 'string' && /^\w{2,}:\/\//.test(to))
    throw optionError('backups.to', 'must be a directory or a store such as examples/s3-store.ts, not a URL');
  const schedule = {
    every: integerOption('backups.every', every ?? DEFAULTS.backups.every, 1000),
    keep: integerOption('backups.keep', keep ?? DEFAULTS.backups.keep, 1),
  };
  // The pair is no mistake, because an operator removes the id to let a fleet restore.
  if (restore && ensembleId !== undefined)
    logger('warn', 'option backups.restore has no effect with ensembleId, which forbids founding an ensemble');
  return { to, restore, readOnly, ...schedule };
}
