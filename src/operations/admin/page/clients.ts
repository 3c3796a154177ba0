import { fetchApi, type SessionView } from './api.ts';
import { card, fill, h, table } from './dom.ts';
import { count, counted } from './format.ts';
import { linkTo } from './links.ts';

interface Sessions {
  readonly total: number;
  readonly server: number;
  /** Whether these credentials can see the connections of this server. */
  readonly seesClients: boolean;
  readonly sessions: readonly SessionView[];
}

const pathLink = (path: string): HTMLElement => h('a', { href: linkTo(path) }, path);

const note = (text: string): HTMLElement => h('p', { class: 'soft' }, text);

/** Collapses a list of more than three items, which are the first of `total`. */
function lines(items: readonly HTMLElement[], total = items.length): HTMLElement {
  const list = items.map((item) => h('div', {}, item));
  const summary = total > items.length ? `the first ${count(items.length)} of ${count(total)}` : count(total);
  return total <= 3 ? h('div', {}, ...list) : h('details', {}, h('summary', {}, summary), ...list);
}

export async function showSessions(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const { total, server, seesClients, sessions } = await fetchApi<Sessions>('sessions', {}, signal);
  const rows = sessions.map(({ id, timeout, client, ephemerals, ephemeralCount, ...more }) => [
    h('span', {}, id, more.process !== undefined && h('div', { class: 'soft' }, more.process)),
    `${count(timeout)} ms`,
    client === undefined
      ? h('span', { class: 'soft' }, seesClients ? 'no connection' : 'hidden')
      : `${client.remote}${client.isSecure ? ' (TLS)' : ''}`,
    client === undefined ? '' : `${count(client.latency.average)} ms, max ${count(client.latency.max)}`,
    lines(ephemerals.map(pathLink), ephemeralCount),
  ]);
  const heads = ['session', 'timeout', `client at server ${server}`, 'latency', 'ephemeral znodes'];
  const title =
    total > sessions.length ? `${count(sessions.length)} of ${count(total)}` : `${count(total)} in the ensemble`;
  const omitted = note('Sessions and znodes that these credentials cannot see are not listed.');
  fill(main, h('h1', {}, 'Sessions'), card(title, table(heads, rows)), omitted);
}

export async function showWatches(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const { total, watches } = await fetchApi<{ total: number; watches: { path: string; sessions: string[] }[] }>(
    'watches',
    {},
    signal,
  );
  const rows = watches.map(({ path, sessions }) => [pathLink(path), lines(sessions.map((id) => h('span', {}, id)))]);
  const first = total > watches.length ? `The first ${count(watches.length)} of ` : '';
  const title = `${first}${counted(total, 'path')} watched on the client port of this server`;
  const omitted = note('Child watches, and paths that these credentials cannot see, are not listed.');
  fill(main, h('h1', {}, 'Data watches'), card(title, table(['path', 'sessions'], rows)), omitted);
}
