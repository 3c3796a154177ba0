import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { currentScope, type Scope } from './scope.ts';

export interface DirectoryOptions {
  /** The directory is created in this one. The default is the system's temporary directory. */
  readonly parent?: string;
  /** This scope owns the directory instead of the current one. With null, only {@link removeDirectory} removes it. */
  readonly scope?: Scope | null;
}

/**
 * Creates the empty directory `zab-<name>-<random>` with mode 0700, and returns its path. The directory is removed when
 * the test, file or program ends (scope.ts). Keep `name` short: the path of a Unix socket has about 100 bytes at most.
 */
export function temporaryDirectory(name: string, options: DirectoryOptions = {}): string {
  const { parent = tmpdir(), scope = currentScope() } = options;
  const path = mkdtempSync(join(parent, `zab-${name}-`));
  scope?.own('directory', () => removeDirectory(path));
  return path;
}

/** Removes a temporary directory before its scope ends, as a long program must that would otherwise fill the disk. */
export function removeDirectory(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 5 });
}
