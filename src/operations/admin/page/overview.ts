import type { MemberView, Metrics, Overview } from '../page-views.ts';
import { fetchApi } from './api.ts';
import { card, fill, h, note, soft, table } from './dom.ts';
import { type Fact, factElement, unknown } from './facts.ts';
import { FleetCards } from './fleet.ts';
import { bytes, count, duration } from './format.ts';
import { OverviewCharts } from './overview-charts.ts';
import { nextPoll } from './polling.ts';

/** How long the server can take to respond before the overview counts as out of date, in ms. */
const TIMEOUT = 8000;

/** An unknown value in a narrow column. */
const unknownCell = (): HTMLElement => h('abbr', { class: 'soft', title: 'unknown' }, '?');

const orUnknown = <T>(value: T | null, format: (value: T) => string = String): HTMLElement | string =>
  value === null ? unknown() : format(value);

/** Shows the ensemble overview until the signal aborts. */
export async function showOverview(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const health = h('dl', { class: 'facts health' });
  const members = h('div');
  const facts = h('dl', { class: 'facts' });
  const charts = new OverviewCharts();
  const fleetCards = new FleetCards();
  const layout = (isFleet: boolean): HTMLElement[] =>
    isFleet
      ? [
          h('h1', {}, 'Fleet'),
          ...fleetCards.elements,
          h('div', { class: 'grid' }, card('This instance', facts, health)),
        ]
      : [
          h('h1', {}, 'Ensemble'),
          h('div', { class: 'grid' }, card('Members', members, health), card('This server', facts)),
        ];
  fill(main);
  let wasFleet: boolean | undefined;
  while (!signal.aborted) {
    const now = await fetchApi<Overview>(
      'overview',
      { brief: '' },
      AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT)]),
    );
    const { id, fleet, time, metrics } = now;
    const isFleet = fleet != null;
    if (isFleet !== wasFleet) fill(main, ...layout(isFleet), charts.element);
    wasFleet = isFleet;
    if (isFleet) fleetCards.show(fleet, id);
    else fill(members, memberTable(now));
    fill(health, !isFleet && factElement(['failures tolerated', toleranceOf(now)]), ...dataFacts(now).map(factElement));
    fill(facts, ...serverFacts(now).map(factElement));
    if (metrics === null)
      charts.element.replaceWith(note('Only super users and holders of the client secret can see the metrics.'));
    else charts.add({ id, time, metrics });
    await nextPoll();
  }
}

function memberTable({ members }: Overview): HTMLElement {
  const rows = members.map((member) => [
    h('strong', {}, `${member.id}`),
    member.host,
    h('span', { class: member.isUp === null ? 'soft' : member.isUp ? 'good' : 'bad' }, member.status),
    lagOf(member, members),
    member.clients === null ? unknownCell() : count(member.clients),
  ]);
  return table(['id', 'host', 'role', 'lag', 'network clients'], rows);
}

/** How many transactions a member is behind the most advanced one. */
function lagOf({ zxid, isUp }: MemberView, members: readonly MemberView[]): HTMLElement | string {
  if (zxid === null || !isUp) return unknownCell();
  const own = BigInt(zxid);
  // A follower that cannot ask the leader has nothing to compare itself with.
  if (members.some((one) => one.status === 'leader' && one.zxid === null)) return unknownCell();
  const [newest] = members
    .flatMap((one) => (one.isUp && one.zxid !== null ? [BigInt(one.zxid)] : []))
    .sort((a, b) => Number(b - a));
  // Counters of different epochs cannot be subtracted.
  return own >> 32n === newest >> 32n ? count(Number(newest - own)) : unknownCell();
}

const dataFacts = (now: Overview): Fact[] => [
  ['repair in progress', repairOf(now)],
  ['ensemble identity', now.ensembleId === null ? noIdentity(now) : h('code', {}, now.ensembleId)],
];

const noIdentity = ({ mode }: Overview): HTMLElement => (mode === null ? unknown() : soft('none'));

function toleranceOf({ tolerated: { least, most } }: Overview): HTMLElement {
  if (most < 0) return h('span', { class: 'bad' }, 'none: no quorum');
  if (least === most) return h('span', { class: least === 0 ? 'warn' : 'good' }, least);
  return least > 0 ? h('span', { class: 'good' }, `at least ${least}`) : unknown();
}

function repairOf({ isRepairing, synchronising, members, fleet }: Overview): HTMLElement | string {
  if (isRepairing === null) return unknown();
  if (isRepairing) return h('span', { class: 'warn' }, "this server has quarantined its data and needs the leader's");
  if (fleet != null) return 'none';
  if (synchronising.length > 0)
    return h('span', { class: 'warn' }, synchronising.map((id) => `server ${id} is synchronising`).join(', '));
  // A server that repairs itself does not serve, and does not tell the others why.
  return members.every(({ isUp }) => isUp) ? 'none' : 'none on this server';
}

const serverFacts = ({ epoch, zxid, version, metrics, fleet }: Overview): Fact[] => [
  ...(metrics === null ? [] : measuredFacts(metrics)),
  ['epoch', orUnknown(epoch)],
  ['version', version.split(',')[0].replace('zab-ensemble-', '')],
  ['last transaction', orUnknown(zxid), fleet == null],
];

const measuredFacts = (metrics: Metrics): Fact[] => [
  ['znodes', orUnknown(metrics.znodes, count)],
  ['approx. size', orUnknown(metrics.approximate_data_size, bytes)],
  ['all sessions', orUnknown(metrics.global_sessions, count)],
  ['local sessions', orUnknown(metrics.sessions_here ?? null, count)],
  ['network clients', orUnknown(metrics.clients, count)],
  ['local watches', orUnknown(metrics.watch_count, count)],
  ['serving for', metrics.uptime === null ? 'not serving' : duration(metrics.uptime)],
];
