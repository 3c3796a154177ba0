import type { Znode } from '../page-views.ts';
import { aclTable } from './acl.ts';
import { AccessDeniedError, credentials, fetchApi, UnreachableError } from './api.ts';
import { changeButtons } from './changes.ts';
import { ChildList } from './children.ts';
import { credentialsForm } from './credentials.ts';
import { button, card, fill, h, note, soft, table } from './dom.ts';
import { bestFormat, bytes, bytesOf, count, counted, type DataFormat, shown, time } from './format.ts';
import { atParameter, linkTo, type Moment } from './links.ts';
import { fillHistory, fillSlider } from './past.ts';
import { refresher } from './refresh.ts';

/** Shows a znode with its children, its data and its history. */
export async function showTree(
  main: HTMLElement,
  signal: AbortSignal,
  path: string,
  at: Moment | undefined,
): Promise<void> {
  const slider = h('div', { class: 'row' });
  const body = h('div', {}, note(at === undefined ? 'loading …' : 'rebuilding the tree …'));
  const list = new ChildList(at, signal);
  const { load, controls } = refresher(signal, async (loading) => {
    void fillSlider(slider, path, at, loading);
    const znode = await fetchApi<Znode>('znode', { path, from: list.from, at: atParameter(at) }, loading);
    loading.throwIfAborted();
    const history = h('div', { class: 'history' });
    const details = [...changesOf(znode, signal), ...detailsOf(znode, at), card('History', history)];
    list.show(znode);
    fill(
      body,
      znode.damagedAfter !== undefined &&
        problem(`The files are damaged. This is the tree after ${znode.damagedAfter}, which is older than requested.`),
      znode.unconfirmedAfter !== undefined &&
        problem(`This tree includes transactions after ${znode.unconfirmedAfter} that are not known to be committed.`),
      h('div', { class: 'tree' }, list.element, h('div', { class: 'stack' }, ...details)),
    );
    void fillHistory(history, path, loading);
  });
  fill(main, h('h1', {}, ...crumbs(path, at)), h('div', { class: 'row' }, ...controls), slider, body);
  try {
    await load();
  } catch (error) {
    if (at === undefined || error instanceof UnreachableError || error instanceof AccessDeniedError) throw error;
    // The slider stays, for another choice.
    fill(body, problem(`This point in time cannot be shown. ${(error as Error).message}`));
  }
}

const problem = (text: string): HTMLElement => h('p', { class: 'error' }, text);

function crumbs(path: string, at: Moment | undefined): (HTMLElement | string)[] {
  const names = path === '/' ? [] : path.slice(1).split('/');
  const links = names.map((name, i) => h('a', { href: linkTo(`/${names.slice(0, i + 1).join('/')}`, at) }, name));
  return [
    h('a', { href: linkTo('/', at), 'aria-label': 'root' }, '/'),
    ...links.flatMap((link, i) => (i === 0 ? [link] : ['/', h('wbr'), link])),
  ];
}

function detailsOf(znode: Znode, at: Moment | undefined): HTMLElement[] {
  if (!znode.exists) return [problem(`This znode does not exist${at === undefined ? '' : ' at that time'}.`)];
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
  return [znode.isHidden ? hiddenCard() : dataCard(znode.data ?? null, Number(znode.stat.dataLength)), about];
}

function dataCard(data: string | null, size: number): HTMLElement {
  if (data === null) return card('Data', note('none'));
  const raw = bytesOf(data);
  const text = h('pre', { tabindex: 0 });
  const forms: DataFormat[] = ['text', 'json', 'hex'];
  const buttons = forms.map((form) => button(form, () => choose(form)));
  const choose = (form: DataFormat): void => {
    fill(text, shown(raw, form));
    text.className = form;
    for (const [i, element] of buttons.entries()) element.setAttribute('aria-pressed', String(forms[i] === form));
  };
  choose(bestFormat(raw));
  const truncated = size > raw.length && `Only the first ${count(raw.length)} of ${counted(size, 'byte')} are shown.`;
  const row = h('div', { class: 'row' }, ...buttons, truncated && h('span', { class: 'warn' }, truncated));
  return card(`Data, ${bytes(size)}`, row, text);
}

/** The edit buttons for a znode, and the form to switch credentials. */
function changesOf(znode: Znode, signal: AbortSignal): HTMLElement[] {
  if (znode.may === undefined) return [];
  const buttons = changeButtons(znode, signal);
  const none = buttons.length === 0 && soft('These credentials permit no change here.');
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
