import { fetchApi, type SessionView } from './api.ts';
import { card, fill, h, table } from './dom.ts';
import { count, duration } from './format.ts';

const linkTo = (path: string): HTMLElement =>
  h('a', { href: `#/tree${path.split('/').map(encodeURIComponent).join('/')}` }, path);

/** Collapses a list of more than three items. */
function lines(items: readonly HTMLElement[]): HTMLElement {
  const list = items.map((item) => h('div', {}, item));
  return items.length <= 3 ? h('div', {}, ...list) : h('details', {}, h('summary', {}, count(items.length)), ...list);
}

export async function showSessions(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const { total, server, sessions } = await fetchApi<{ total: number; server: number; sessions: SessionView[] }>(
    'sessions',
    {},
    signal,
  );
  const rows = sessions.map(({ id, timeout, client, ephemerals }) => [
    id,
    duration(timeout),
    client === undefined
      ? h('span', { class: 'soft' }, 'elsewhere')
      : `${client.remote}${client.isSecure ? ' (TLS)' : ''}`,
    client === undefined ? '' : `${count(client.latency.average)} ms, max ${count(client.latency.max)}`,
    lines(ephemerals.map(linkTo)),
  ]);
  const heads = ['session', 'timeout', `client at server ${server}`, 'latency', 'ephemeral znodes'];
  const title =
    total > sessions.length ? `The first ${sessions.length} of ${count(total)}` : `${count(total)} in the ensemble`;
  fill(main, h('h1', {}, 'Sessions'), card(title, table(heads, rows)));
}

export async function showWatches(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const { total, watches } = await fetchApi<{ total: number; watches: { path: string; sessions: string[] }[] }>(
    'watches',
    {},
    signal,
  );
  const rows = watches.map(({ path, sessions }) => [linkTo(path), lines(sessions.map((id) => h('span', {}, id)))]);
  const title =
    total > watches.length
      ? `The first ${watches.length} of ${count(total)} paths`
      : `${count(total)} paths, watched by clients of this server`;
  fill(main, h('h1', {}, 'Data watches'), card(title, table(['path', 'sessions'], rows)));
}
