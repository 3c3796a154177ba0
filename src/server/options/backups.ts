import type { BackupStore } from '../../api/backups.ts';
import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import { integerOption, optionError } from '../../base/validation/values.ts';
import { DEFAULTS } from './settings.ts';

/** The option `backups` of a fleet. */
export interface BackupSettings {
  readonly to: string | BackupStore;
  readonly every?: number;
  readonly keep?: number;
  readonly restore?: boolean;
  readonly readOnly?: boolean;
}

export interface ResolvedBackups extends Required<BackupSettings> {
  /** Whether the node has the option `storage`, into which no backup can be restored. */
  readonly hasStorage: boolean;
}

export function resolveBackups(
  { to, every, keep, restore, readOnly = false }: BackupSettings,
  { storage }: Pick<EnsembleNodeOptions, 'storage'> = {},
): ResolvedBackups {
  const hasStorage = storage !== undefined;
  if (hasStorage && (restore || readOnly))
    throw optionError(
      restore ? 'backups.restore' : 'backups.readOnly',
      'not available with storage, because a restore writes to dataDir',
    );
  if (readOnly && restore === false)
    throw optionError('backups.readOnly', 'requires backups.restore, or the store would be unused');
  if (typeof to === 'string' && /^\w{2,}:\/\//.test(to))
    throw optionError('backups.to', 'must be a directory or a store such as examples/s3-store.ts, not a URL');
  const schedule = {
    every: integerOption('backups.every', every ?? DEFAULTS.backups.every, 1000),
    keep: integerOption('backups.keep', keep ?? DEFAULTS.backups.keep, 1),
  };
  return { to, restore: restore ?? true, readOnly, hasStorage, ...schedule };
}
