import { isAbsolute, resolve } from 'node:path';
import { ZabError } from '../../base/model/errors.ts';

/**
 * The path that leads to the same file after `process.chdir`. Outside of Windows `..` is left to the
 * system, because it may follow a symbolic link. The empty path stays invalid.
 */
export function absolutePath(path: string): string {
  if (path === '' || isAbsolute(path)) return path;
  return process.platform !== 'win32' && path.split('/').includes('..') ? `${process.cwd()}/${path}` : resolve(path);
}

/** A copy of `options` with absolute paths under these keys. Throws BAD_OPTIONS for an invalid path. */
export function withAbsolutePaths<T extends object>(options: T, ...keys: readonly (keyof T)[]): T {
  const copy = { ...options };
  for (const key of keys) {
    const path = copy[key];
    if (typeof path !== 'string') continue;
    if (path.includes('\0')) throw new ZabError('BAD_OPTIONS', `option ${String(key)}: must not contain a null byte`);
    copy[key] = absolutePath(path) as T[keyof T];
  }
  return copy;
}
