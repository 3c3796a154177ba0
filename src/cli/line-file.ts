import { appendFile, appendFileSync } from 'node:fs';

/** The maximum number of characters buffered for a slow disk. Further lines are dropped and counted. */
const MAX_WAITING = 16 << 20;

/**
 * Appends lines to a file in order. The file is reopened for each write, so it can be rotated at any time. The
 * constructor throws if it is not writable, and `failed` receives later errors.
 */
export class LineFile {
  readonly #path: string;
  readonly #failed: (error: Error) => void;
  #waiting = '';
  #dropped = 0;
  #isWriting = false;

  constructor(path: string, failed: (error: Error) => void) {
    appendFileSync(path, '');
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
    appendFile(this.#path, lines, (error) => {
      this.#isWriting = false;
      if (error !== null) this.#failed(error);
      if (this.#dropped > 0)
        this.#failed(new Error(`${this.#dropped} lines were dropped because the disk is too slow`));
      this.#dropped = 0;
      if (this.#waiting !== '') this.#write();
    });
  }
}
