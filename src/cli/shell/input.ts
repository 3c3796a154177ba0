import { createInterface, type Interface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { textOf } from './words.ts';

/** The lines of a script, without a byte-order mark. Unlike readline, it preserves bytes that are not UTF-8. */
export async function* scriptLines(input: Readable): AsyncGenerator<string> {
  const decoded = (line: string): string => textOf(Buffer.from(line, 'latin1')).replace(/^\ufeff/, '');
  let rest = '';
  let isAfterCr = false;
  for await (const chunk of input as AsyncIterable<Buffer>) {
    const text = chunk.toString('latin1');
    // A CRLF ends one line, also if its halves are in two chunks.
    const lines = (isAfterCr ? text.replace(/^\n/, '') : text).split(/\r\n?|\n/);
    isAfterCr = text.endsWith('\r');
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    yield* lines.map(decoded);
  }
  yield decoded(rest);
}

/** What a {@link Terminal} needs from the shell. */
export interface TerminalHost {
  prompt(): string;
  /** The completions, and the end of the line that they replace. */
  complete(line: string): Promise<[string[], string]>;
  /** Cancels the running command. */
  cancel(): void;
}

/** Line editing on a terminal. Ctrl-C cancels the running command, or clears the line, or else ends the input. */
export class Terminal {
  readonly #editor: Interface;
  readonly #host: TerminalHost;
  /** The lines that were entered while a command was running. */
  readonly #typedAhead: string[] = [];
  /** Set while the prompt is shown. */
  #wake: (() => void) | undefined;
  #isClosed = false;

  constructor(input: Readable, output: Writable, host: TerminalHost) {
    this.#host = host;
    this.#editor = createInterface({
      input,
      output,
      prompt: '',
      historySize: 1000,
      completer: (line: string, done: (error: null, result: [string[], string]) => void) => {
        host.complete(line).then((found) => done(null, found));
      },
    });
    this.#editor.on('line', (line) => {
      this.#typedAhead.push(line);
      this.#wake?.();
    });
    this.#editor.on('close', () => {
      this.#isClosed = true;
      this.#wake?.();
    });
    this.#editor.on('SIGINT', () => this.#interrupt());
  }

  async *lines(): AsyncGenerator<string> {
    for (;;) {
      if (this.#typedAhead.length === 0 && !this.#isClosed) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
          this.redraw();
        });
        this.#wake = undefined;
      }
      const line = this.#typedAhead.shift();
      if (line === undefined) return;
      yield line;
    }
  }

  /** Shows the prompt again after other output, unless a command is running. */
  redraw(): void {
    if (this.#wake === undefined || this.#isClosed) return;
    this.#editor.setPrompt(this.#host.prompt());
    this.#editor.prompt(true);
  }

  close(): void {
    this.#editor.close();
  }

  #interrupt(): void {
    const hasText = this.#editor.line !== '';
    if (hasText) for (const name of ['e', 'u']) this.#editor.write(null, { ctrl: true, name });
    this.#typedAhead.length = 0;
    if (this.#wake === undefined) this.#host.cancel();
    else if (!hasText) this.close();
  }
}
