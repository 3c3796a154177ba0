import type { SessionView } from '../page-views.ts';
import { fetchApi } from './api.ts';
import { card, fill, h, note, soft, table } from './dom.ts';
import { count, counted } from './format.ts';
import { linkTo } from './links.ts';

interface Sessions {
  readonly total: number;
  readonly server: number;
  readonly isOnlyServer?: boolean;
  /** Whether these credentials can see the connections of this server. */
  readonly seesClients: boolean;
  readonly sessions: readonly SessionView[];
}

interface Watches {
  /** The number of paths in `watches`, which are those of the client port. */
  readonly total: number;
  readonly watches: readonly { readonly path: string; readonly sessions: readonly string[] }[];
  /** Null if the application's thread did not answer. */
  readonly inProcess?: {
    readonly total: number;
    readonly watches: readonly { readonly path: string; readonly kind: string }[];
  } | null;
}

const pathLink = (path: string): HTMLElement => h('a', { href: linkTo(path), class: 'identity' }, path);

/** Collapses a list of more than three items, which are the first of `total`. */
function lines(items: readonly HTMLElement[], total = items.length): HTMLElement {
  const list = items.map((item) => h('div', {}, item));
  const summary = total > items.length ? `the first ${count(items.length)} of ${count(total)}` : count(total);
  return total <= 3 ? h('div', {}, ...list) : h('details', {}, h('summary', {}, summary), ...list);
}

/** A server knows who holds its own sessions. Of any other, it knows only where it was opened. */
function holderOf({ isInProcess, openedAt, client }: SessionView, all: Sessions): HTMLElement | string {
  if (isInProcess) return 'this process';
  if (client !== undefined) return `${client.remote}${client.isSecure ? ' (TLS)' : ''}`;
  if (openedAt !== undefined && openedAt !== all.server) return `opened at server ${openedAt}`;
  const absence = all.isOnlyServer ? 'no connection' : 'not at this server';
  return soft(all.seesClients ? absence : 'hidden');
}

export async function showSessions(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const all = await fetchApi<Sessions>('sessions', {}, signal);
  const { total, sessions } = all;
  const rows = sessions.map(({ id, timeout, client, ephemerals, ephemeralCount, ...more }, i) => [
    h('span', {}, id, more.process !== undefined && h('div', { class: 'soft' }, more.process)),
    `${count(timeout)} ms`,
    holderOf(sessions[i], all),
    client === undefined ? '' : `${count(client.latency.average)} ms, max ${count(client.latency.max)}`,
    lines(ephemerals.map(pathLink), ephemeralCount),
  ]);
  const heads = ['session', 'timeout', 'client', 'latency at the client port', 'ephemeral znodes'];
  const title =
    total > sessions.length ? `${count(sessions.length)} of ${count(total)}` : `${count(total)} in the ensemble`;
  const omitted = note('Sessions and znodes that these credentials cannot see are not listed.');
  fill(main, h('h1', {}, 'Sessions'), card(title, table(heads, rows)), omitted);
}

function inProcessCard(own: Watches['inProcess']): HTMLElement {
  if (own === undefined) return card('Watches in this process', note('This server is too old to list them.'));
  if (own === null)
    return card('Watches in this process', note("Unknown, because the application's thread did not answer."));
  const { total, watches } = own;
  const part = total > watches.length ? `${count(watches.length)} of ` : '';
  const rows = watches.map(({ path, kind }) => [pathLink(path), kind]);
  return card(
    `${part}${count(total)} ${total === 1 ? 'watch' : 'watches'} in this process`,
    table(['path', 'kind'], rows),
  );
}

export async function showWatches(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const { total, watches, inProcess } = await fetchApi<Watches>('watches', {}, signal);
  const rows = watches.map(({ path, sessions }) => [pathLink(path), lines(sessions.map((id) => h('span', {}, id)))]);
  const first = total > watches.length ? `The first ${count(watches.length)} of ` : '';
  const title = `${first}${counted(total, 'path')} watched on the client port of this server`;
  const omitted = note(
    'Not listed: the watches at other servers, child watches on the client port, and paths that these credentials cannot see.',
  );
  const cards = [inProcessCard(inProcess), card(title, table(['path', 'sessions'], rows))];
  fill(main, h('h1', {}, 'Watches'), ...cards.map((one) => h('div', { class: 'grid' }, one)), omitted);
}
