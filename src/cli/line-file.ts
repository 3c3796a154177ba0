import * as fs from 'node:fs';
import { open } from 'node:fs/promises';
import { FileModes, inheritAccess, type Ownership, PRIVATE_FILE } from '../nodejs/disk/file-modes.ts';

/** The maximum number of characters buffered for a slow disk. Further lines are dropped and counted. */
const MAX_WAITING = 16 << 20;

/**
 * Appends lines to a file in order. The file is reopened for each write, so it can be rotated at any time. The
 * constructor throws if it is not writable, and `failed` receives later errors. A new file gets `fileMode`. Without
 * that, it gets the mode of the file that was rotated away, or else is private.
 */
export class LineFile {
  readonly #path: string;
  readonly #failed: (error: Error) => void;
  readonly #fileMode: number | undefined;
  /** The file that was last written. */
  #last: Ownership;
  #waiting = '';
  #dropped = 0;
  #isWriting = false;

  constructor(path: string, failed: (error: Error) => void, fileMode?: number) {
    const isNew = !fs.existsSync(path);
    fs.appendFileSync(path, '', { mode: fileMode ?? PRIVATE_FILE });
    if (isNew) void new FileModes(() => fs, { fileMode }).created(path);
    this.#last = fs.statSync(path);
    this.#fileMode = fileMode;
    this.#path = path;
    this.#failed = failed;
  }

  add(line: string): void {
    if (this.#waiting.length >= MAX_WAITING) this.#dropped++;
    else this.#waiting += `${line}\n`;
    if (!this.#isWriting) this.#write();
  }

  #write(): void {
    const lines = this.#waiting;
    this.#waiting = '';
    this.#isWriting = true;
    const written = (error: Error | null): void => {
      this.#isWriting = false;
      if (error !== null) this.#failed(error);
      if (this.#dropped > 0)
        this.#failed(new Error(`${this.#dropped} lines were dropped because the disk is too slow`));
      this.#dropped = 0;
      if (this.#waiting !== '') this.#write();
    };
    this.#append(lines).then(() => written(null), written);
  }

  async #append(lines: string): Promise<void> {
    const path = this.#path;
    const fileMode = this.#fileMode;
    const existing = await open(path, fs.constants.O_WRONLY | fs.constants.O_APPEND).catch((error) => {
      if (error.code !== 'ENOENT') throw error;
    });
    const file = existing ?? (await open(path, 'a', fileMode ?? PRIVATE_FILE));
    try {
      if (existing === undefined) {
        await (fileMode === undefined
          ? inheritAccess(fs, path, this.#last)
          : new FileModes(() => fs, { fileMode }).created(path));
      }
      this.#last = await file.stat();
      await file.appendFile(lines);
    } finally {
      await file.close();
    }
  }
}
