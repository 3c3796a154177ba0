import { aclTable } from './acl.ts';
import { type ChildView, credentials, fetchApi, type History, type HistoryEntry, type Znode } from './api.ts';
import { changeButtons } from './changes.ts';
import { credentialsForm } from './credentials.ts';
import { card, fill, h, table } from './dom.ts';
import { bestFormat, bytes, bytesOf, count, type DataFormat, shown, time } from './format.ts';
import { linkTo } from './links.ts';

/** Shows a znode with its children, its data and its history. */
export async function showTree(
  main: HTMLElement,
  signal: AbortSignal,
  path: string,
  at: number | undefined,
): Promise<void> {
  const left = h('div', { class: 'card' });
  const right = h('div', { class: 'stack' });
  const slider = h('div', { class: 'row' });
  fill(main, h('h1', {}, ...crumbs(path, at)), slider, h('div', { class: 'tree' }, left, right));
  const past = fillSlider(slider, path, at, signal);
  const znode = await fetchApi<Znode>('znode', { path, at }, signal);
  fillChildren(left, znode, at, signal);
  fill(right, ...changesOf(znode, signal), ...detailsOf(znode));
  const history = h('div');
  right.append(card('History', history));
  await Promise.all([past, fillHistory(history, path, signal)]);
}

function crumbs(path: string, at: number | undefined): (HTMLElement | string)[] {
  const names = path === '/' ? [] : path.slice(1).split('/');
  const links = names.map((name, i) => h('a', { href: linkTo(`/${names.slice(0, i + 1).join('/')}`, at) }, name));
  return [
    h('a', { href: linkTo('/', at), 'aria-label': 'root' }, '/'),
    ...links.flatMap((link, i) => (i === 0 ? [link] : ['/', link])),
  ];
}

// ---- history ----

/** A slider that selects a time between the oldest files and now. */
async function fillSlider(row: HTMLElement, path: string, at: number | undefined, signal: AbortSignal): Promise<void> {
  const { time: beginning } = await fetchApi<{ time: number | null }>('beginning', {}, signal).catch(() => ({
    time: null,
  }));
  if (beginning === null) return;
  const now = Date.now();
  const label = h('output', { for: 'time' }, at === undefined ? 'now' : time(at));
  const go = (to: number | undefined): void => {
    location.hash = linkTo(path, to);
  };
  const chosen = (event: Event): number => Number((event.target as HTMLInputElement).value);
  const input = h('input', {
    type: 'range',
    id: 'time',
    min: beginning,
    max: now,
    step: 1,
    value: at ?? now,
    oninput: (event) => fill(label, chosen(event) >= now ? 'now' : time(chosen(event))),
    onchange: (event) => go(chosen(event) >= now ? undefined : chosen(event)),
  });
  fill(
    row,
    h('label', { for: 'time' }, 'Point in time'),
    input,
    label,
    at !== undefined && h('button', { type: 'button', onclick: () => go(undefined) }, 'Back to now'),
  );
}

async function fillHistory(element: HTMLElement, path: string, signal: AbortSignal): Promise<void> {
  fill(element, h('p', { class: 'soft' }, 'reading the log …'));
  try {
    const { total, changes, isHidden } = await fetchApi<History>('history', { path }, signal);
    const rows = changes.map((change) => [
      h('a', { href: linkTo(path, change.time) }, time(change.time)),
      change.type,
      change.zxid,
      change.session ?? '',
      dataText(change),
    ]);
    const more = total > changes.length ? `The last ${changes.length} of ${count(total)} changes.` : '';
    if (rows.length === 0) return fill(element, isHidden ? 'hidden by its ACL' : 'no change since the oldest log');
    fill(
      element,
      table(['time', 'change', 'zxid', 'session', 'data'], rows),
      more,
      isHidden && ' An earlier ACL hides older changes.',
    );
  } catch (error) {
    if (!signal.aborted) fill(element, (error as Error).message);
  }
}

function dataText({ data }: HistoryEntry): string {
  if (data === null) return '';
  const raw = bytesOf(data);
  const text = bestFormat(raw) === 'hex' ? `${raw.length} bytes` : new TextDecoder().decode(raw);
  return text.length > 80 ? `${text.slice(0, 80)} …` : text;
}

// ---- the children ----

function aboutChild(child: ChildView): string {
  if (child.isHidden) return 'protected';
  if (child.children > 0) return `${count(child.children)} ›`;
  return child.isEphemeral ? 'ephemeral' : bytes(child.bytes);
}

function fillChildren(
  element: HTMLElement,
  { path, children = [], isHidden }: Znode,
  at: number | undefined,
  signal: AbortSignal,
): void {
  const list = h('ul', { class: 'list' });
  const showAll = (): void => {
    const prefix = path === '/' ? '/' : `${path}/`;
    const links = children.map((child) =>
      h(
        'li',
        {},
        h('a', { href: linkTo(prefix + child.name, at) }, child.name, h('span', { class: 'soft' }, aboutChild(child))),
      ),
    );
    fill(
      list,
      ...(links.length > 0 ? links : [h('li', { class: 'soft' }, isHidden ? 'hidden by its ACL' : 'no children')]),
    );
  };
  let searching = new AbortController();
  const search = async (text: string): Promise<void> => {
    searching.abort();
    searching = new AbortController();
    if (text === '') return showAll();
    const both = AbortSignal.any([signal, searching.signal]);
    const { found, isAll } = await fetchApi<{ found: string[]; isAll: boolean }>('search', { text, at }, both);
    const links = found.map((one) => h('li', {}, h('a', { href: linkTo(one, at) }, one)));
    fill(
      list,
      ...links,
      h('li', { class: 'soft' }, found.length === 0 ? 'nothing found' : isAll ? '' : `the first ${found.length}`),
    );
  };
  const input = h('input', {
    type: 'search',
    placeholder: 'Search all paths',
    'aria-label': 'Search all paths',
    oninput: (event) => void search((event.target as HTMLInputElement).value).catch(() => {}),
  });
  fill(element, input, list);
  showAll();
}

// ---- the znode ----

function detailsOf(znode: Znode): HTMLElement[] {
  if (!znode.exists) return [h('p', { class: 'error' }, 'This znode does not exist at that time.')];
  if (znode.stat === undefined) return [hiddenCard()];
  const stat = Object.entries(znode.stat).map(([name, value]) => [
    name,
    /^[cm]time$/.test(name) && value !== 0 ? time(Number(value)) : String(value ?? ''),
  ]);
  const about = h(
    'div',
    { class: 'grid' },
    card('Stat', table(['field', 'value'], stat)),
    card('ACL', aclTable(znode.acl ?? [])),
  );
  return [znode.isHidden ? hiddenCard() : dataCard(znode.data ?? null), about];
}

function dataCard(data: string | null): HTMLElement {
  if (data === null) return card('Data', h('p', { class: 'soft' }, 'none'));
  const raw = bytesOf(data);
  const text = h('pre', { tabindex: 0 });
  const forms: DataFormat[] = ['text', 'json', 'hex'];
  const buttons = forms.map((form) => h('button', { type: 'button', onclick: () => choose(form) }, form));
  const choose = (form: DataFormat): void => {
    fill(text, shown(raw, form));
    for (const [i, button] of buttons.entries()) button.setAttribute('aria-pressed', String(forms[i] === form));
  };
  choose(bestFormat(raw));
  return card(`Data, ${bytes(raw.length)}`, h('div', { class: 'row' }, ...buttons), text);
}

/** The edit buttons for a znode, and the form to switch credentials. */
function changesOf(znode: Znode, signal: AbortSignal): HTMLElement[] {
  if (znode.may === undefined) return [];
  const buttons = changeButtons(znode, signal);
  const none = buttons.length === 0 && h('span', { class: 'soft' }, 'These credentials permit no change here.');
  const who = h(
    'details',
    {},
    h('summary', {}, credentials.get() === '' ? 'Use credentials' : 'Use other credentials'),
    credentialsForm(),
  );
  return [h('div', { class: 'row', role: 'group', 'aria-label': 'Changes' }, ...buttons, none, !znode.isHidden && who)];
}

/** Prompts for credentials that can read the znode. */
function hiddenCard(): HTMLElement {
  return card('Data', h('p', {}, 'The ACL restricts who can read this znode.'), credentialsForm());
}
