type Child = Node | string | number | null | undefined | false;

/** Creates an element. Keys that start with `on` are listeners, and the others are attributes. `false` omits one. */
export function h<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Readonly<Record<string, string | number | boolean | ((event: Event) => void) | undefined>> = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name.slice(2), value);
    else if (value !== undefined && value !== false) element.setAttribute(name, value === true ? '' : String(value));
  }
  fill(element, ...children);
  return element;
}

/** Replaces what is in an element. */
export function fill(element: Element, ...children: readonly Child[]): void {
  element.replaceChildren(
    ...children.filter((child) => child !== null && child !== undefined && child !== false).map(asNode),
  );
}

const asNode = (child: Node | string | number): Node | string => (child instanceof Node ? child : String(child));

export function table(heads: readonly string[], rows: readonly (readonly Child[])[]): HTMLElement {
  const head = h('tr', {}, ...heads.map((text) => h('th', { scope: 'col' }, text)));
  const body = rows.map((cells) => h('tr', {}, ...cells.map((cell, i) => h('td', { 'data-head': heads[i] }, cell))));
  return h('div', { class: 'table' }, h('table', {}, h('thead', {}, head), h('tbody', {}, ...body)));
}

export const card = (title: string, ...children: readonly Child[]): HTMLElement =>
  h('section', { class: 'card' }, h('h2', {}, title), ...children);

export const button = (text: string, onclick: () => void): HTMLButtonElement =>
  h('button', { type: 'button', onclick }, text);

export const soft = (text: string): HTMLElement => h('span', { class: 'soft' }, text);

export const note = (text: string): HTMLElement => h('p', { class: 'soft' }, text);
