import { printable } from '../base/util/printable.ts';

/** How long work runs before its progress appears, and the time between two updates, in ms. */
const FIRST_DELAY = 500;
const INTERVAL = 100;

const ERASE_LINE = '\r\x1b[K';

/** One line of progress that is rewritten in place. Nothing is written unless the stream is a terminal. */
export class Progress {
  readonly #stream: NodeJS.WritableStream & { readonly isTTY?: boolean; readonly columns?: number };
  #text = '';
  #isShown = false;
  /** The earliest time of the next write, by `performance.now`. */
  #due = performance.now() + FIRST_DELAY;
  #timer: NodeJS.Timeout | undefined;

  constructor(stream: NodeJS.WritableStream) {
    this.#stream = stream;
  }

  update(text: string): void {
    if (this.#stream.isTTY !== true || process.env.TERM === 'dumb') return;
    this.#text = text;
    const wait = this.#due - performance.now();
    // Work that never yields to the event loop would starve the timer.
    if (wait <= 0) this.#show();
    else this.#timer ??= setTimeout(() => this.#show(), wait).unref();
  }

  /** Erases the line. Call it before any other output. A later `update` shows the line again after the first delay. */
  end(): void {
    this.#postpone(FIRST_DELAY);
    if (this.#isShown) this.#stream.write(ERASE_LINE);
    this.#isShown = false;
  }

  #show(): void {
    this.#postpone(INTERVAL);
    this.#isShown = true;
    this.#stream.write(ERASE_LINE + cut(printable(this.#text), (this.#stream.columns || 80) - 1));
  }

  #postpone(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#due = performance.now() + ms;
  }
}

/** The start of `text` that fits into `columns`. Any character from U+1100 on might be two columns wide. */
function cut(text: string, columns: number): string {
  let left = columns;
  let start = '';
  for (const character of text) {
    left -= character >= '\u1100' ? 2 : 1;
    if (left < 0) break;
    start += character;
  }
  return start;
}
