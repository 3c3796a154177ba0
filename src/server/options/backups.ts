import type { BackupStore } from '../../api/backups.ts';
import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Warn } from '../../base/validation/rules.ts';
import { integerOption } from '../../base/validation/values.ts';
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
  warn: Warn,
): ResolvedBackups {
  if (restore && storage !== undefined)
    throw new ZabError(
      'BAD_OPTIONS',
      'option backups.restore: not available with storage, because it writes to dataDir',
    );
  if (readOnly && !restore)
    throw new ZabError(
      'BAD_OPTIONS',
      'option backups.readOnly: requires backups.restore, or the store would be unused',
    );
  if (typeof to === 'string' && /^\w{2,}:\/\//.test(to))
    warn('option backups.to is a URL, but is used as the path of a directory. For a bucket, see examples/s3-store.ts');
  const schedule = {
    every: integerOption('backups.every', every ?? DEFAULTS.backups.every, 1000),
    keep: integerOption('backups.keep', keep ?? DEFAULTS.backups.keep, 1),
  };
  if (restore && ensembleId !== undefined)
    warn('option backups.restore has no effect with ensembleId, which forbids founding an ensemble');
  return { to, restore, readOnly, ...schedule };
}
