import type { ChildView, SearchView, Znode } from '../page-views.ts';
import { fetchApi } from './api.ts';
import { fill, h, soft } from './dom.ts';
import { bytes, count } from './format.ts';
import { atParameter, linkTo, type Moment } from './links.ts';

/** The children of a znode, one page at a time, or the results of a search. */
export class ChildList {
  readonly #list = h('ul', { class: 'list' });
  readonly #pager = h('div', { class: 'pager' });
  readonly #text = h('input', {
    type: 'search',
    placeholder: 'Search all paths',
    'aria-label': 'Search all paths',
    oninput: () => this.#update(),
  });
  readonly element = h('div', { class: 'card' }, this.#text, this.#pager, this.#list);
  readonly #at: Moment | undefined;
  readonly #signal: AbortSignal;
  #znode: Znode = { path: '/', exists: false };
  #loading = new AbortController();

  constructor(at: Moment | undefined, signal: AbortSignal) {
    this.#at = at;
    this.#signal = signal;
  }

  /** The index of the first child on the current page. */
  get from(): number | undefined {
    return this.#znode.page?.from;
  }

  /** Shows the children of the znode, or repeats the search if there is one. */
  show(znode: Znode): void {
    this.#znode = znode;
    this.#update();
  }

  #showPage(): void {
    const { path, exists, isHidden, children = [], page } = this.#znode;
    const prefix = path === '/' ? '/' : `${path}/`;
    const rows = children.map((child) => this.#row(prefix + child.name, child.name, aboutChild(child)));
    const reason = !exists ? 'no such znode' : isHidden ? 'children hidden by its ACL' : 'no children';
    fill(this.#list, ...rows, rows.length === 0 && remark(reason));
    this.#list.scrollTop = 0;
    if (page === undefined || page.total === children.length)
      return fill(this.#pager, rows.length > 1 && status(`${count(rows.length)} children`));
    const { from, size, total } = page;
    const end = from + children.length;
    const button = (label: string, symbol: string, to: number, disabled: boolean): HTMLElement =>
      h('button', { type: 'button', 'aria-label': label, disabled, onclick: () => this.#turnTo(to, label) }, symbol);
    fill(
      this.#pager,
      button('First page', '«', 0, from === 0),
      button('Previous page', '‹', Math.max(0, from - size), from === 0),
      status(`${count(from + 1)}–${count(end)} of ${count(total)}`),
      button('Next page', '›', end, end === total),
      button('Last page', '»', Math.floor((total - 1) / size) * size, end === total),
    );
  }

  /** The new button with the same `label` gets the focus. */
  #turnTo(from: number, label: string): void {
    void this.#load<Znode>('znode', { path: this.#znode.path, from }, (znode) => {
      this.#znode = znode;
      this.#showPage();
      this.#pager.querySelector<HTMLElement>(`[aria-label="${label}"]`)?.focus();
    });
  }

  #update(): void {
    const text = this.#text.value;
    this.#loading.abort();
    if (text === '') return this.#showPage();
    fill(this.#pager);
    fill(this.#list, remark('searching …'));
    void this.#load<SearchView>('search', { text }, ({ found, total }) => {
      const part = total > found.length ? `the first ${found.length} of ` : '';
      fill(this.#pager, total > 1 && status(`${part}${count(total)} matches`));
      fill(
        this.#list,
        ...found.map((path) => this.#row(path, path)),
        total === 0 && remark('no match among the paths that these credentials can list'),
      );
    });
  }

  /** Cancels the previous request. A failure takes the place of the list. */
  async #load<T>(name: string, query: Record<string, string | number>, show: (response: T) => void): Promise<void> {
    this.#loading.abort();
    this.#loading = new AbortController();
    const signal = AbortSignal.any([this.#signal, this.#loading.signal]);
    try {
      show(await fetchApi<T>(name, { ...query, at: atParameter(this.#at) }, signal));
    } catch (error) {
      if (!signal.aborted) fill(this.#list, h('li', { class: 'bad' }, (error as Error).message));
    }
  }

  #row(path: string, text: string, about?: string): HTMLElement {
    const details = about !== undefined && soft(about);
    return h('li', {}, h('a', { href: linkTo(path, this.#at) }, h('span', {}, text), details));
  }
}

const status = (text: string): HTMLElement => h('span', { role: 'status' }, text);

const remark = (text: string): HTMLElement => h('li', { class: 'soft' }, text);

function aboutChild(child: ChildView): string {
  if (child.isHidden) return 'protected';
  if (child.children > 0) return `${count(child.children)} ›`;
  return child.isEphemeral ? 'ephemeral' : bytes(child.bytes);
}
