import { fetchApi, type MemberView, type Overview } from './api.ts';
import { Chart } from './charts.ts';
import { card, fill, h, table } from './dom.ts';
import { bytes, count, duration } from './format.ts';

/** The polling interval, in ms. */
const PERIOD = 2000;

/** Shows the ensemble overview until the signal aborts. */
export async function showOverview(main: HTMLElement, signal: AbortSignal): Promise<void> {
  const members = h('div');
  const facts = h('dl', { class: 'facts' });
  const rates = new Chart('Client requests per second', ['writes', 'reads']);
  const latency = new Chart('Write latency, ms', ['median', 'p99']);
  const disk = new Chart('Average log fsync time, ms', ['fsync']);
  const charts = h('div', { class: 'grid' }, rates.element, latency.element, disk.element);
  fill(
    main,
    h('h1', {}, 'Ensemble'),
    h('div', { class: 'grid' }, card('Members', members), card('This server', facts)),
    charts,
  );
  let before: Overview | undefined;
  while (!signal.aborted) {
    const now = await fetchApi<Overview>('overview', {}, signal);
    fill(members, memberTable(now));
    fill(facts, ...factsOf(now));
    const { time, metrics } = now;
    if (metrics === null)
      charts.replaceWith(h('p', { class: 'soft' }, 'Only super users can see the metrics of this server.'));
    else {
      const seconds = before === undefined ? 0 : (time - before.time) / 1000;
      const rate = (name: string): number | null =>
        before?.metrics == null || seconds <= 0 ? null : Math.max(0, (metrics[name] - before.metrics[name]) / seconds);
      rates.add(time, [rate('cnt_updatelatency'), rate('cnt_readlatency')]);
      latency.add(time, [metrics.p50_updatelatency, metrics.p99_updatelatency]);
      disk.add(time, [metrics.avg_fsynctime]);
    }
    before = now;
    await pause(PERIOD, signal);
  }
}

/** Waits for `ms`, and then for as long as the tab is hidden. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, ms));
  while (document.hidden && !signal.aborted) await new Promise((resolve) => setTimeout(resolve, 500));
}

function memberTable(now: Overview): HTMLElement {
  const rows = now.members.map((member) => [
    h('strong', {}, `${member.id}`),
    member.host,
    roleOf(member, now),
    lagOf(member, now),
    member.state === null ? '' : count(member.state.connections),
  ]);
  return table(['id', 'host', 'role', 'lag', 'clients'], rows);
}

function roleOf({ id, role, isAsked, state }: MemberView, now: Overview): HTMLElement {
  if (id === now.id) return h('span', { class: now.mode === null ? 'bad' : 'good' }, now.mode ?? 'no quorum');
  const learner = now.learners.find((one) => one.id === id);
  if (state !== null) return h('span', { class: 'good' }, state.mode);
  if (id === now.leader && !isAsked) return h('span', { class: 'good' }, 'leader');
  if (learner !== undefined)
    return h('span', { class: learner.isActive ? 'good' : 'warn' }, learner.isActive ? 'in sync' : 'synchronising');
  if (isAsked || (now.role === 'leading' && now.metrics !== null)) return h('span', { class: 'bad' }, 'no response');
  return h('span', { class: 'soft' }, role);
}

/** How many transactions a member lags behind, if that is known. */
function lagOf({ id, state }: MemberView, now: Overview): string {
  const zxid = id === now.id ? now.zxid : (state?.zxid ?? now.learners.find((one) => one.id === id)?.zxid);
  if (zxid === undefined) return '';
  const newest = now.members
    .map((member) => member.state?.zxid ?? '0x0')
    .reduce((a, b) => (BigInt(a) > BigInt(b) ? a : b), now.zxid);
  const [own, last] = [BigInt(zxid), BigInt(newest)];
  if (own >> 32n !== last >> 32n) return own === 0n ? '' : 'an epoch';
  return count(Number(last - own));
}

function factsOf({ id, epoch, zxid, version, metrics }: Overview): HTMLElement[] {
  const facts: [string, string][] = [
    ['server', `${id}`],
    ['epoch', `${epoch}`],
    ['last transaction', zxid],
    ...(metrics === null ? [] : measuredFacts(metrics)),
    ['version', version.split(',')[0].replace('zab-ensemble-', '')],
  ];
  return facts.map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value)));
}

const measuredFacts = (metrics: NonNullable<Overview['metrics']>): [string, string][] => [
  ['uptime', duration(metrics.uptime)],
  ['znodes', count(metrics.znode_count)],
  ['data size', bytes(metrics.approximate_data_size)],
  ['sessions', count(metrics.global_sessions)],
  ['local clients', count(metrics.num_alive_connections)],
  ['local watches', count(metrics.watch_count)],
];
