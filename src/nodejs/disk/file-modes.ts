import type { Stats } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import type { FileCalls } from './file-calls.ts';

/** The mode of a new file, unless an option or the files next to it give another. */
export const PRIVATE_FILE = 0o600;

/** Where a file system creates files, and who can read them. */
export interface FileAccess {
  /** The data directories, or the directory of a backup. Their parents hold no data, so the umask decides on those. */
  readonly roots?: readonly string[];
  /** The mode of every new file, whatever the umask. */
  readonly fileMode?: number;
}

/** What a server keeps in `version-2`. */
const SERVER_FILE = /^(?:(?:log|snapshot)\.([\da-f]+)(?:\.\w+)?|(?:accepted|current)Epoch|zab-ensemble\..*)$/;

/** Windows has ACLs instead, which a new file inherits from its directory. */
const hasModes = (): boolean => process.platform !== 'win32';

/** Whoever can read the files can also enter their directory. */
const directoryMode = (fileMode: number): number => fileMode | ((fileMode & 0o444) >> 2);

/** Deno reports success as undefined. */
const resultOf = <T>(call: (done: (error: Error | null, value?: T) => void) => void): Promise<T | undefined> =>
  new Promise((resolve, reject) => call((error, value) => (error ? reject(error) : resolve(value))));

const statOf = (calls: FileCalls, path: string): Promise<Ownership | undefined> =>
  resultOf<Ownership>((done) => calls.stat(path, done)).catch(() => undefined);

/** Some file systems have no modes and refuse this. The file then has at most the permissions that it was to get. */
const tryChmod = (calls: FileCalls, path: string, mode: number): Promise<unknown> =>
  resultOf((done) => calls.chmod(path, mode, done)).catch(() => {});

export type Ownership = Pick<Stats, 'mode' | 'uid' | 'gid'>;

/**
 * Gives a new file the mode and group of the one whose place it takes. Another user's file is no model, because that
 * user could have planted it to read its successor.
 */
export async function inheritAccess(calls: FileCalls, path: string, model: Ownership | undefined): Promise<void> {
  const own = model && hasModes() ? await statOf(calls, path) : undefined;
  if (model === undefined || own?.uid !== model.uid) return;
  let mode = (model.mode & 0o666) | PRIVATE_FILE;
  if (own.gid !== model.gid) {
    // A different group gets only the permissions that all other users had.
    await resultOf((done) => calls.chown(path, own.uid, model.gid, done)).catch(() => {
      mode &= 0o606 | ((mode & 0o6) << 3);
    });
  }
  if (mode !== (own.mode & 0o777)) await tryChmod(calls, path, mode);
}

/**
 * Decides the modes of new files and directories. Without `fileMode` they are private, except in a data directory that
 * already has data: there they follow its newest file, so that whoever reads the directory can continue to. The mode of
 * the directory itself says nothing, because an empty volume is usually open to all.
 */
export class FileModes {
  readonly #calls: () => FileCalls;
  readonly #roots: readonly string[];
  readonly #fileMode: number | undefined;

  constructor(calls: () => FileCalls, { roots = [], fileMode }: FileAccess) {
    this.#calls = calls;
    // The innermost first, because one can contain the other.
    this.#roots = roots.map((root) => resolve(root)).sort((a, b) => b.length - a.length);
    this.#fileMode = fileMode;
  }

  /** The mode to create a file with. Rejects if the directory cannot be listed, such as for lack of descriptors. */
  async modeOf(path: string): Promise<number> {
    const root = this.#rootOf(path);
    if (this.#fileMode !== undefined || root === undefined || !hasModes()) return this.#fileMode ?? PRIVATE_FILE;
    const directory = join(root, 'version-2');
    const names = await resultOf<string[]>((done) => this.#calls().readdir(directory, done)).catch((error) => {
      if (error.code !== 'ENOENT' && error.code !== 'ENOTDIR') throw error;
    });
    for (const name of newestFirst(names ?? [])) {
      const found = await statOf(this.#calls(), join(directory, name));
      if (found !== undefined && (found.mode & 0o170000) === 0o100000) return (found.mode & 0o666) | PRIVATE_FILE;
    }
    return PRIVATE_FILE;
  }

  /** Restores what the umask took from `fileMode` when a file was created. */
  async created(path: string): Promise<void> {
    if (this.#fileMode !== undefined && hasModes()) await tryChmod(this.#calls(), path, this.#fileMode);
  }

  /** Prepares the file `from` for replacing `to`, if that exists. */
  async replacing(from: string, to: string): Promise<void> {
    if (this.#fileMode !== undefined || !hasModes()) return;
    await inheritAccess(this.#calls(), from, await statOf(this.#calls(), to));
  }

  /** Creates a directory and its parents. Calls `made` with the first directory that each step has created. */
  async mkdir(path: string, made: (first: string) => void): Promise<void> {
    const calls = this.#calls();
    const create = async (directory: string, mode: number): Promise<string | undefined> => {
      const first = await resultOf<string>((done) => calls.mkdir(directory, { recursive: true, mode }, done));
      if (first !== undefined) made(first);
      return first;
    };
    const root = this.#rootOf(path);
    const isMissing = root !== undefined && (await statOf(calls, path)) === undefined;
    const mode = directoryMode(isMissing ? await this.modeOf(path) : (this.#fileMode ?? PRIVATE_FILE));
    // The path as it is written, because `..` can follow a symbolic link.
    const levels = [path];
    while (isMissing && dirname(levels[0]) !== levels[0] && this.#rootOf(dirname(levels[0])) !== undefined)
      levels.unshift(dirname(levels[0]));
    // A directory that exists needs no parent, which the permission model might hide.
    while (isMissing && levels.length > 1 && (await statOf(calls, levels[0])) !== undefined) levels.shift();
    if (isMissing && (await statOf(calls, dirname(levels[0]))) === undefined) await create(dirname(levels[0]), 0o777);
    for (const level of levels) {
      if ((await create(level, mode)) === undefined || this.#fileMode === undefined || !hasModes()) continue;
      // The set-group-ID bit passes the group of a volume on to new files.
      const found = await statOf(calls, level);
      if (found !== undefined && (found.mode & 0o777) !== mode)
        await tryChmod(calls, level, mode | (found.mode & 0o2000));
    }
  }

  #rootOf(path: string): string | undefined {
    const full = resolve(path) + sep;
    return this.#roots.find((root) => full.startsWith(root.endsWith(sep) ? root : root + sep));
  }
}

/** The server's files among `names`: logs and snapshots by descending zxid, then the others. */
function newestFirst(names: readonly string[]): string[] {
  const files = names.flatMap((name) => {
    const [match, zxid = ''] = SERVER_FILE.exec(name) ?? [];
    return match === undefined ? [] : [{ name, order: zxid.padStart(16, '0') }];
  });
  return files.sort((a, b) => Number(a.order < b.order) - Number(a.order > b.order)).map(({ name }) => name);
}
