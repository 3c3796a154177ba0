import { AccessDeniedError, fetchApi, type Overview } from './api.ts';
import { showSessions, showWatches } from './clients.ts';
import { credentialsForm, logoutButton } from './credentials.ts';
import { fill, h } from './dom.ts';
import { showOverview } from './overview.ts';
import { showTree } from './tree.ts';

/* The admin page. The URL fragment selects the view. */

const PAGES = [
  ['', 'Ensemble'],
  ['tree', 'Tree'],
  ['sessions', 'Sessions'],
  ['watches', 'Watches'],
] as const;

const main = document.querySelector('main') as HTMLElement;
const nav = document.querySelector('nav') as HTMLElement;
const server = document.querySelector('#server') as HTMLElement;

/** Cancels the requests of the previous view. */
const leaving = { controller: new AbortController() };

async function show(): Promise<void> {
  leaving.controller.abort();
  leaving.controller = new AbortController();
  const { signal } = leaving.controller;
  const [address, query] = location.hash.replace(/^#\/?/, '').split('?');
  const [page, ...rest] = address.split('/');
  const links = PAGES.map(([name, title]) =>
    h('a', { href: `#/${name}`, 'aria-current': name === page && 'page' }, title),
  );
  fill(nav, ...links, logoutButton());
  document.title = `${PAGES.find(([name]) => name === page)?.[1] ?? 'zab-ensemble'} · zab-ensemble`;
  try {
    if (page === 'tree') {
      const at = new URLSearchParams(query).get('at');
      await showTree(main, signal, `/${rest.map(decodeURIComponent).join('/')}`, at === null ? undefined : Number(at));
    } else if (page === 'sessions') await showSessions(main, signal);
    else if (page === 'watches') await showWatches(main, signal);
    else await showOverview(main, signal);
  } catch (error) {
    if (signal.aborted) return;
    const again = h('button', { type: 'button', onclick: () => void show() }, 'Try again');
    fill(
      main,
      h('p', { class: 'error', role: 'alert' }, (error as Error).message),
      error instanceof AccessDeniedError ? credentialsForm() : again,
    );
  }
}

/** Shows in the header, on every view, whether the server is serving. */
async function showServer(): Promise<void> {
  try {
    const { id, mode, epoch } = await fetchApi<Overview>('overview', {}, new AbortController().signal);
    fill(
      server,
      h('span', { class: mode === null ? 'bad' : 'good' }, '● '),
      `server ${id}, ${mode ?? 'no quorum'}, epoch ${epoch}`,
    );
  } catch (error) {
    const [state, text] =
      error instanceof AccessDeniedError ? ['warn', 'access denied'] : ['bad', 'the server is not responding'];
    fill(server, h('span', { class: state }, '● '), text);
  }
}

async function watchServer(): Promise<never> {
  for (;;) {
    await showServer();
    await new Promise((resolve) => setTimeout(resolve, 5000));
  }
}

addEventListener('hashchange', (event) => {
  void show();
  // The page itself sends an event without an address when the credentials have changed.
  if (event.newURL === '') void showServer();
});
void show();
void watchServer();
