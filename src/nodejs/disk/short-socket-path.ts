import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname } from 'node:path';
import { absolutePath } from './absolute-path.ts';

/** The longest path of a Unix socket: 104 bytes on macOS and 108 on Linux, with the final zero byte. */
const MAX_PATH_BYTES = 103;

const fits = (path: string): boolean => Buffer.byteLength(path) <= MAX_PATH_BYTES;

/**
 * Calls `use` with a path to the same Unix socket that is short enough to bind or connect to. Node.js would silently
 * truncate a longer one. Rejects if there is no such path.
 */
export async function withShortPath<T>(path: string, use: (shortPath: string) => Promise<T>): Promise<T> {
  if (fits(path)) return use(path);
  if (process.platform !== 'linux' || !existsSync('/proc/self/fd')) return throughLink(path, use);
  const directory = await fs.open(dirname(path));
  try {
    return await use(`/proc/self/fd/${directory.fd}/${basename(path)}`);
  } finally {
    await directory.close();
  }
}

/** Uses a temporary symbolic link to the socket's directory. */
async function throughLink<T>(path: string, use: (shortPath: string) => Promise<T>): Promise<T> {
  // The user's temporary directory can itself be too long.
  for (const parent of [tmpdir(), '/tmp']) {
    const link = `${parent}/zab${randomBytes(4).toString('hex')}`;
    const shortPath = `${link}/${basename(path)}`;
    if (!fits(shortPath)) continue;
    try {
      await fs.symlink(absolutePath(dirname(path)), link);
    } catch {
      continue;
    }
    try {
      return await use(shortPath);
    } finally {
      await fs.unlink(link).catch(() => {});
    }
  }
  throw new Error(`${path} is too long for a Unix socket, and no temporary directory is writable`);
}
