import type { Page, PageElement } from './browser.ts';
import type { Recording } from './recording.ts';

/**
 * The trace as a virtualized list: only the visible lines exist. Its source text is embedded in a page, so it must use
 * nothing from outside the class.
 */
export class TraceList {
  readonly #page: Page;
  readonly #run: Recording;
  readonly #box: PageElement;
  readonly #space: PageElement;
  readonly #names: ReadonlyMap<number, string>;
  /** The lines that are listed. */
  #lines: readonly number[] = [];
  #line = 0;
  readonly #height = 26;

  constructor(page: Page, run: Recording, box: PageElement, pick: (line: number) => void) {
    this.#page = page;
    this.#run = run;
    this.#box = box;
    this.#names = new Map(run.lanes.map(({ id, name }) => [id, id === 0 ? '' : name]));
    this.#space = page.createElement('div');
    this.#space.className = 'space';
    this.#space.setAttribute('role', 'presentation');
    box.append(this.#space);
    box.addEventListener('scroll', () => this.#draw());
    box.addEventListener('click', ({ target }) => {
      const line = target.closest('[data-line]')?.dataset.line;
      if (line !== undefined) pick(Number(line));
    });
  }

  list(lines: readonly number[]): void {
    this.#lines = lines;
    this.#space.style.height = `${lines.length * this.#height}px`;
    this.#draw();
  }

  /** Marks a line, and scrolls there if it is not in view. */
  show(line: number): void {
    this.#line = line;
    const top = this.placeOf(line) * this.#height;
    const { scrollTop, clientHeight } = this.#box;
    if (top < scrollTop || top + this.#height > scrollTop + clientHeight)
      this.#box.scrollTop = Math.max(0, top - clientHeight / 2);
    this.#draw();
  }

  /** The index of a line, or of the first one after it. */
  placeOf(line: number): number {
    let [low, high] = [0, this.#lines.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#lines[middle] < line) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The line `by` rows away, or the last one in that direction. */
  step(by: number): number {
    const place = this.placeOf(this.#line);
    const isListed = this.#lines[place] === this.#line;
    const next = place + by - (by > 0 && !isListed ? 1 : 0);
    return this.#lines[Math.min(Math.max(next, 0), this.#lines.length - 1)] ?? this.#line;
  }

  #draw(): void {
    const first = Math.max(0, Math.floor(this.#box.scrollTop / this.#height) - 5);
    const count = Math.ceil(this.#box.clientHeight / this.#height) + 10;
    this.#space.replaceChildren(
      ...this.#lines.slice(first, first + count).map((line, i) => this.#row(line, first + i)),
    );
    this.#box.setAttribute('aria-activedescendant', `line${this.#line}`);
  }

  #row(line: number, place: number): PageElement {
    const [at, lane, isDetail, text] = this.#run.story[line];
    const row = this.#page.createElement('div');
    row.id = `line${line}`;
    row.dataset.line = String(line);
    row.className = `row${isDetail ? ' detail' : ''}${text.startsWith('FAILED') ? ' bad' : ''}${line === this.#line ? ' now' : ''}`;
    row.style.top = `${place * this.#height}px`;
    row.setAttribute('role', 'option');
    row.setAttribute('aria-selected', String(line === this.#line));
    for (const part of [(at / 1000).toFixed(4), this.#names.get(lane) ?? String(lane), text]) {
      const cell = this.#page.createElement('span');
      cell.textContent = part;
      row.append(cell);
    }
    return row;
  }
}
