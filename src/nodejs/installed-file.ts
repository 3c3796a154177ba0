import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { libraryPath } from './package-files.ts';

/**
 * The path of a file in `dist`. Undefined if the library runs without that file: from source, inside a bundle, or in a
 * deployment that has only the imported modules.
 */
export function installedFile(name: string): string | undefined {
  if (libraryPath === undefined) return undefined;
  const path = join(dirname(libraryPath), name);
  return existsSync(path) ? path : undefined;
}
