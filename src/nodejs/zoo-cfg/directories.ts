import { access, constants, readdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';

const { R_OK, W_OK, X_OK } = constants;
/** The files that a server reads on start. It also appends to the newest log. */
const READ = /^(?:snapshot|log)\.[\da-f]+$|^(?:accepted|current)Epoch$/;

/**
 * Returns the reasons why the user of this process cannot use the data directories. It only checks permissions and
 * writes nothing. For a directory that does not exist yet, it checks the nearest existing parent.
 */
export async function findDirectoryProblems(directories: readonly string[]): Promise<string[]> {
  const problems: string[] = [];
  const check = async (path: string, mode: number): Promise<boolean> => {
    const reason = await accessProblem(path, mode);
    if (reason !== null) problems.push(`${path}: ${reason}`);
    return reason === null;
  };
  for (const directory of new Set(directories)) {
    // A set, because both can be the same directory.
    const existing = new Set([await nearest(directory), await nearest(join(directory, 'version-2'))]);
    for (const path of existing) {
      const found = await stat(path).catch(() => null);
      if (found !== null && !found.isDirectory()) problems.push(`${path}: is not a directory`);
      else if ((await check(path, R_OK | W_OK | X_OK)) && path.endsWith('version-2')) {
        const names = (await readdir(path)).filter((name) => READ.test(name));
        const newest = names.filter((name) => name.startsWith('log.')).reduce(later, '');
        for (const name of names) await check(join(path, name), name === newest ? R_OK | W_OK : R_OK);
      }
    }
  }
  return [...new Set(problems)];
}

/** Why this process could not create `file` or append to it. Empty if it can. */
export async function findFileProblems(file: string): Promise<string[]> {
  const reason = await accessProblem((await nearest(file)) === file ? file : dirname(file), W_OK);
  return reason === null ? [] : [`${file}: ${reason}`];
}

/** Of two names that end in a hexadecimal number, the one with the larger number. */
const later = (a: string, b: string): string => (a.length > b.length || (a.length === b.length && a > b) ? a : b);

/** The path itself, or its nearest parent that exists. */
async function nearest(path: string): Promise<string> {
  try {
    await stat(path);
    return path;
  } catch (error) {
    const above = dirname(path);
    const isMissing =
      (error as NodeJS.ErrnoException).code === 'ENOENT' || (error as NodeJS.ErrnoException).code === 'ENOTDIR';
    return isMissing && above !== path ? nearest(above) : path;
  }
}

async function accessProblem(path: string, mode: number): Promise<string | null> {
  try {
    await access(path, mode);
    return null;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const wanted = (mode & W_OK) === 0 ? 'read' : 'written';
    return code === 'EROFS' ? 'is on a read-only file system' : `cannot be ${wanted} by this user (${code})`;
  }
}
