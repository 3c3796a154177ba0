import type { Status } from '../page-views.ts';
import { AccessDeniedError, fetchApi, UnreachableError } from './api.ts';
import { showApplication } from './application.ts';
import { showSessions, showWatches } from './clients.ts';
import { credentialsForm, logoutButton } from './credentials.ts';
import { button, fill, h } from './dom.ts';
import { ignoreRepeats } from './gestures.ts';
import { momentIn } from './links.ts';
import { showOverview } from './overview.ts';
import { nextPoll } from './polling.ts';
import { outcome } from './queue.ts';
import { showTree } from './tree.ts';

/* The admin page. The URL fragment selects the view. */

const PAGES = [
  ['', 'Ensemble'],
  ['application', 'Application'],
  ['tree', 'Tree'],
  ['sessions', 'Sessions'],
  ['watches', 'Watches'],
] as const;

const main = document.querySelector('main') as HTMLElement;
const nav = document.querySelector('nav') as HTMLElement;
const server = document.querySelector('#server') as HTMLElement;
const notice = document.querySelector('#notice') as HTMLElement;

/** How long the server can take to report its status, in ms. */
const STATUS_TIMEOUT = 5000;

const view = {
  /** Cancels the requests of the view. */
  controller: new AbortController(),
  /** Whether the view polls for its content. */
  isLive: false,
  /** Whether the view shows that the server was unreachable. */
  isUnreachable: false,
  /** The server's condition at the last poll. */
  condition: 'serving' as Condition,
};

type Condition = 'serving' | 'no quorum' | 'unreachable' | 'denied';

const NOTICES: Partial<Record<Condition, string>> = {
  'no quorum': 'This server has no quorum. What it shows might be out of date.',
  unreachable: 'No contact with the server. This page might be out of date, and updates when the server is back.',
};

async function show(): Promise<void> {
  view.controller.abort();
  view.controller = new AbortController();
  view.isLive = view.isUnreachable = false;
  const { signal } = view.controller;
  const [address, query] = location.hash.replace(/^#\/?/, '').split('?');
  const [page, ...rest] = address.split('/');
  const links = PAGES.map(([name, title]) =>
    h('a', { href: `#/${name}`, 'aria-current': name === page && 'page' }, title),
  );
  fill(nav, ...links, logoutButton());
  fill(outcome);
  document.title = `${PAGES.find(([name]) => name === page)?.[1] ?? 'zab-ensemble'} · zab-ensemble`;
  try {
    if (page === 'tree') await showTree(main, signal, `/${rest.map(decodeURIComponent).join('/')}`, momentIn(query));
    else if (page === 'application') await showApplication(main, signal, rest, new URLSearchParams(query));
    else if (page === 'sessions') await showSessions(main, signal);
    else if (page === 'watches') await showWatches(main, signal);
    else {
      view.isLive = true;
      await showOverview(main, signal);
    }
  } catch (error) {
    if (signal.aborted) return;
    view.isLive = false;
    view.isUnreachable = error instanceof UnreachableError;
    const again = button('Try again', () => void show());
    fill(
      main,
      h('p', { class: 'error', role: 'alert' }, (error as Error).message),
      error instanceof AccessDeniedError ? credentialsForm(error) : again,
    );
  }
}

/** Shows in the header, on every view, whether the server is serving. */
async function showStatus(): Promise<Condition> {
  const showState = (color: string, text: string): void => fill(server, h('span', { class: color }, '● '), text);
  try {
    const { id, mode, epoch } = await fetchApi<Status>('status', {}, AbortSignal.timeout(STATUS_TIMEOUT));
    if (epoch === null) showState('bad', `server ${id}, ${mode ?? 'no quorum'}`);
    else showState('good', `server ${id}, ${mode}, epoch ${epoch}`);
    return epoch === null ? 'no quorum' : 'serving';
  } catch (error) {
    if (error instanceof AccessDeniedError) showState('warn', 'access denied');
    else showState('bad', 'no contact');
    return error instanceof AccessDeniedError ? 'denied' : 'unreachable';
  }
}

/** Reloads the view when the server recovers, so that neither an error nor old data remains. */
async function checkServer(): Promise<void> {
  const condition = await showStatus();
  const hasRecovered = condition !== view.condition && NOTICES[view.condition] !== undefined;
  view.condition = condition;
  fill(notice, NOTICES[condition]);
  notice.hidden = NOTICES[condition] === undefined;
  // A reload would close the dialog and lose its input.
  if (condition === 'unreachable' || document.querySelector('dialog') !== null) return;
  if (view.isUnreachable || (hasRecovered && !view.isLive)) void show();
}

async function watchServer(): Promise<never> {
  for (;;) {
    await checkServer();
    await nextPoll();
  }
}

addEventListener('hashchange', () => {
  void show();
  void checkServer();
});
main.after(outcome);
ignoreRepeats();
void show();
void watchServer();
