import type { Writable } from 'node:stream';
import { printableLines } from '../../base/util/printable.ts';
import { TlsError, type WatchEvent, ZabError } from '../../index.ts';
import { Progress } from '../progress.ts';
import { errorText, jsonText } from './text.ts';

/** The result of a command. */
export interface CommandResult {
  /** Bytes for standard output, before the lines. */
  readonly data?: Uint8Array;
  /** The lines for standard output. */
  readonly lines?: readonly string[];
  /** An additional message for standard error. */
  readonly note?: string;
  /** The result for `--json`. */
  readonly value: unknown;
}

export type OutputStream = Writable & { readonly isTTY?: boolean };

const EVENTS: Readonly<Record<WatchEvent['type'], string>> = {
  created: 'NodeCreated',
  deleted: 'NodeDeleted',
  dataChanged: 'NodeDataChanged',
  childrenChanged: 'NodeChildrenChanged',
  overflow: 'EventsMissed',
};

/** Everything that the shell prints, as text or as JSON. */
export class Output {
  readonly isJson: boolean;
  readonly progress: Progress;
  /** Whether a write to standard output has failed. */
  isBroken = false;
  readonly #stdout: OutputStream;
  readonly #stderr: OutputStream;

  constructor(stdout: OutputStream, stderr: OutputStream, isJson: boolean) {
    this.#stdout = stdout;
    this.#stderr = stderr;
    this.isJson = isJson;
    this.progress = new Progress(stderr);
  }

  get isTerminal(): boolean {
    return this.#stdout.isTTY === true;
  }

  /** Resolves when the result was written, or has failed to be. */
  async result({ data, lines = [], note, value }: CommandResult): Promise<void> {
    if (this.isJson) return this.lines([jsonText(value)]);
    await this.lines(lines, data);
    if (note !== undefined) this.#tell(note);
  }

  async lines(lines: readonly string[], before: Uint8Array = Buffer.alloc(0)): Promise<void> {
    const bytes = Buffer.concat([before, Buffer.from(lines.map((line) => `${line}\n`).join(''))]);
    if (bytes.length > 0) await this.#write(bytes);
  }

  event({ type, path }: WatchEvent): void {
    const text = `\nWATCHER::\n\nWatchedEvent state:SyncConnected type:${EVENTS[type]} path:${path}`;
    void this.lines([this.isJson ? jsonText({ event: type, path }) : text]);
  }

  readonly warn = (text: string): void => this.#tell(this.isJson ? jsonText({ warning: text }) : `Warning: ${text}`);

  /** `outcome` says what became of the command's writes. `line` is the line at which a script stops. */
  error(error: unknown, outcome?: string, line?: number): void {
    const errors: unknown[] = error instanceof AggregateError ? error.errors : [error];
    const [first] = errors;
    const code = first instanceof TlsError ? first.fault : first instanceof ZabError ? first.code : 'USAGE';
    const message = [...errors.map(errorText), ...(outcome === undefined ? [] : [`Incomplete: ${outcome}`])].join('\n');
    const stop = `\nThe script has stopped at line ${line}. --continue-on-error runs the lines after a failure.`;
    this.#tell(this.isJson ? jsonText({ error: code, message, line }) : message + (line === undefined ? '' : stop));
  }

  /** A terminal would interpret control characters, so they are escaped. A pipe gets the data unchanged. */
  #write(chunk: Buffer): Promise<void> {
    if (this.isTerminal) this.progress.end();
    return new Promise((resolve) => {
      this.#stdout.write(this.isTerminal ? printableLines(chunk.toString()) : chunk, (error) => {
        if (error) this.isBroken = true;
        resolve();
      });
    });
  }

  #tell(text: string): void {
    this.progress.end();
    this.#stderr.write(`${this.#stderr.isTTY ? printableLines(text) : text}\n`);
  }
}
