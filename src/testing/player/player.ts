import type { Browser, PageCanvas, PageElement, PageEvent } from './browser.ts';
import type { Field, Recording } from './recording.ts';
import type { Timeline } from './timeline.ts';
import type { TraceList } from './trace-list.ts';

/** The classes in the same page. */
export interface PlayerParts {
  readonly Timeline: typeof Timeline;
  readonly TraceList: typeof TraceList;
}

/** Steps through a run. Its source text is embedded in a page, so it must use nothing from outside the class. */
export class Player {
  readonly #browser: Browser;
  readonly #run: Recording;
  readonly #timeline: Timeline;
  readonly #list: TraceList;
  /** For each server and field, its values and the lines at which they were set. */
  readonly #states = new Map<string, { lines: number[]; values: string[] }>();
  #line: number;
  #playing: number | null = null;

  constructor(browser: Browser, run: Recording, parts: PlayerParts) {
    this.#browser = browser;
    this.#run = run;
    this.#line = run.story.length - 1;
    const pick = (line: number): void => this.#go(line);
    this.#timeline = new parts.Timeline(
      browser,
      run,
      this.#at('lanes') as PageCanvas,
      this.#at('map') as PageCanvas,
      pick,
    );
    this.#list = new parts.TraceList(browser.document, run, this.#at('story'), pick);
    for (const [line, , server, field, value] of run.changes) {
      const key = `${server} ${field}`;
      const state = this.#states.get(key) ?? { lines: [], values: [] };
      this.#states.set(key, state);
      state.lines.push(line);
      state.values.push(value);
    }
    this.#listen();
    this.#filter();
    this.#go(this.#line);
  }

  #at(id: string): PageElement {
    return this.#browser.document.getElementById(id);
  }

  #listen(): void {
    const actions: Readonly<Record<string, () => void>> = {
      first: () => this.#step(Number.NEGATIVE_INFINITY),
      back: () => this.#step(-1),
      play: () => this.#play(),
      next: () => this.#step(1),
      last: () => this.#step(Number.POSITIVE_INFINITY),
      closer: () => this.#timeline.zoom(0.5),
      wider: () => this.#timeline.zoom(2),
    };
    for (const [id, action] of Object.entries(actions)) this.#at(id).addEventListener('click', action);
    const keys: Readonly<Record<string, () => void>> = {
      ArrowLeft: actions.back,
      ArrowUp: actions.back,
      ArrowRight: actions.next,
      ArrowDown: actions.next,
      PageUp: () => this.#step(-20),
      PageDown: () => this.#step(20),
      Home: actions.first,
      End: actions.last,
      ' ': actions.play,
      '+': actions.closer,
      '-': actions.wider,
      '/': () => this.#at('search').focus(),
    };
    this.#browser.document.addEventListener('keydown', (event) => this.#press(event, keys));
    this.#at('search').addEventListener('input', () => this.#filter());
    this.#at('messages').addEventListener('change', () => this.#filter());
    this.#at('faults').addEventListener('click', ({ target }) => {
      const { line } = target.dataset;
      if (line !== undefined) this.#go(Number(line));
    });
    this.#browser.addEventListener('resize', () => this.#timeline.draw());
    this.#browser.matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#timeline.draw());
  }

  #press(event: PageEvent, keys: Readonly<Record<string, () => void>>): void {
    const { key, target } = event;
    const isField = target.tagName === 'INPUT' && target.id === 'search';
    // A focused button handles the space key itself.
    if (
      event.ctrlKey ||
      event.metaKey ||
      event.altKey ||
      (key === ' ' && target.tagName !== 'BODY' && target.id !== 'story')
    )
      return;
    if (isField && !['ArrowUp', 'ArrowDown', 'PageUp', 'PageDown'].includes(key)) return;
    const action = Object.hasOwn(keys, key) ? keys[key] : undefined;
    if (action === undefined) return;
    event.preventDefault();
    action();
  }

  /** Applies the search and filter fields. */
  #filter(): void {
    const wanted = this.#at('search').value.toLowerCase();
    const hasDetails = this.#at('messages').checked;
    const names = new Map(this.#run.lanes.map(({ id, name }) => [id, name]));
    const lines: number[] = [];
    this.#run.story.forEach(([, lane, isDetail, text], line) => {
      if (isDetail && !hasDetails) return;
      if (wanted === '' || `${names.get(lane)} ${text}`.toLowerCase().includes(wanted)) lines.push(line);
    });
    this.#list.list(lines);
    this.#list.show(this.#line);
    this.#at('found').textContent = `${lines.length.toLocaleString('en')} events`;
  }

  #step(by: number): void {
    this.#go(this.#list.step(by));
  }

  #play(): void {
    const button = this.#at('play');
    if (this.#playing !== null) {
      this.#browser.clearInterval(this.#playing);
      this.#playing = null;
    } else {
      this.#playing = this.#browser.setInterval(() => {
        const before = this.#line;
        this.#step(1);
        if (this.#line === before) this.#play();
      }, 200);
    }
    button.textContent = this.#playing === null ? 'Play' : 'Pause';
  }

  #go(line: number): void {
    this.#line = line;
    this.#timeline.show(line);
    this.#list.show(line);
    const [at, lane, , text] = this.#run.story[line];
    const name = this.#run.lanes.find(({ id }) => id === lane)?.name;
    this.#at('now').textContent = `${(at / 1000).toFixed(4)} s, ${name}: ${text}`;
    const rows = this.#run.lanes
      .filter(({ id }) => this.#states.has(`${id} role`))
      .map(({ id, name: server }) => this.#stateRow(id, server));
    this.#at('states').replaceChildren(...rows);
  }

  #stateRow(server: number, name: string): PageElement {
    const page = this.#browser.document;
    const row = page.createElement('tr');
    for (const text of [
      name,
      ...(['role', 'epoch', 'log', 'tree'] as const).map((field) => this.#stateOf(server, field)),
    ]) {
      const cell = page.createElement('td');
      cell.textContent = text;
      row.append(cell);
    }
    row.className = this.#stateOf(server, 'role');
    return row;
  }

  /** A server's state after the current event. */
  #stateOf(server: number, field: Field): string {
    const { lines, values } = this.#states.get(`${server} ${field}`) ?? { lines: [], values: [] };
    let [low, high] = [0, lines.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (lines[middle] <= this.#line + 1) low = middle + 1;
      else high = middle;
    }
    return values[low - 1] ?? '';
  }
}
