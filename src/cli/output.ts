import { printable, printableLines } from '../base/util/printable.ts';
import { Progress } from './progress.ts';
import { jsonText } from './shell/text.ts';

/** Where a command writes to. */
export interface Streams {
  readonly stdout: NodeJS.WritableStream & { readonly isTTY?: boolean };
  readonly stderr: NodeJS.WritableStream;
}

/** The buffered output of a command, with backpressure for a slow reader, and its messages on standard error. */
export class Output {
  readonly isJson: boolean;
  readonly #streams: Streams;
  readonly #progress: Progress;
  #text = '';
  /** With `--json`, standard error gets a single object. These are its notes so far. */
  #notes: string[] = [];

  constructor(streams: Streams, isJson: boolean) {
    this.#streams = streams;
    this.#progress = new Progress(streams.stderr);
    this.isJson = isJson;
  }

  /** Reports an error on standard error. */
  report(code: string, message: string): void {
    if (this.isJson) this.#writeObject({ error: code, message });
    else this.note(message);
  }

  /** Tells the user something that is not part of the result, on standard error. */
  note(message: string): void {
    this.#progress.end();
    if (this.isJson) this.#notes.push(message);
    else this.#streams.stderr.write(`zab-ensemble: ${printableLines(message)}\n`);
  }

  /** Shows how far long work has come, if standard error is a terminal. */
  progress(text: string): void {
    if (!this.isJson) this.#progress.update(text);
  }

  /** Erases the progress, and writes the pending notes. */
  end(): void {
    this.#progress.end();
    if (this.#notes.length > 0) this.#writeObject({});
  }

  /** Adds one line, with control characters escaped. */
  line(text: string): void {
    this.#text += `${printable(text)}\n`;
  }

  /** Resolves with false if the output cannot be written, for example because the reader has closed the pipe. */
  flush(): Promise<boolean> {
    const text = this.#text;
    this.#text = '';
    return text === '' ? Promise.resolve(true) : this.write(text);
  }

  /** Writes without buffering or escaping. Resolves like {@link flush}. */
  write(chunk: string | Uint8Array): Promise<boolean> {
    const { stdout } = this.#streams;
    if (stdout.isTTY) this.#progress.end();
    return new Promise((done) => stdout.write(chunk, (error) => done(!error)));
  }

  /** Flushes only if the buffer is large. */
  flushLater(): Promise<boolean> {
    return this.#text.length < 0x10000 ? Promise.resolve(true) : this.flush();
  }

  #writeObject(fields: object): void {
    const notes = this.#notes.length > 0 ? this.#notes : undefined;
    this.#notes = [];
    this.#streams.stderr.write(`${jsonText({ ...fields, notes })}\n`);
  }
}
