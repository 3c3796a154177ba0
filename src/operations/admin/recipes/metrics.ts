import type { Family, Labels } from '../../../base/metrics/families.ts';
import type { ServiceHost } from '../../../server/node/service.ts';
import type { Caller } from '../caller.ts';
import { Catalogue } from './catalogue.ts';
import { queueSummaryAt } from './queues.ts';
import { Reader } from './reader.ts';
import { scheduleAt } from './schedules.ts';
import type { QueueSummary, RecipeKind, ScheduleView } from './views.ts';

/** The most recipes of one kind that have their path as a label, and the longest such path. */
const MAX_LABELS = 100;
const MAX_LABEL = 200;
const OTHER = 'other';

/** A value of one recipe, and how those of the recipes that share a label are combined. */
type Metric<View> = readonly [
  name: string,
  read: (view: View, now: number) => number,
  combine: (a: number, b: number) => number,
];

const sum = (a: number, b: number): number => a + b;

const OF_QUEUES: readonly Metric<QueueSummary>[] = [
  ['queue_depth', ({ waiting }) => waiting, sum],
  ['queue_oldest_age_seconds', ({ oldest }, now) => Math.max(0, now - (oldest?.since ?? now)) / 1000, Math.max],
  ['queue_dead_letters', ({ deadLetters }) => deadLetters, sum],
];

const isOver = ({ status }: { readonly status: string }): boolean => status !== 'running' && status !== 'retrying';

const hasFailed = ({ runs }: ScheduleView): boolean =>
  ['failed', 'interrupted', 'missed'].includes(runs.items.find(isOver)?.status ?? '');

const OF_SCHEDULES: readonly Metric<ScheduleView>[] = [
  ['schedule_last_success_timestamp_seconds', ({ lastSuccess }) => (lastSuccess ?? 0) / 1000, Math.min],
  ['schedule_last_run_failed', (schedule) => Number(hasFailed(schedule)), sum],
  ['schedule_overdue_seconds', ({ overdueSince }, now) => Math.max(0, now - (overdueSince ?? now)) / 1000, Math.max],
];

/** Since when a recipe needs attention. The earliest get the labels. */
const queueSince = ({ deadLetters, oldest }: QueueSummary, now: number): number =>
  deadLetters > 0 ? 0 : (oldest?.since ?? now);
const scheduleSince = (schedule: ScheduleView, now: number): number =>
  hasFailed(schedule) ? 0 : (schedule.overdueSince ?? now);

/** The metrics of the application's queues and schedules. Those that a caller may not name share the label `other`. */
export class RecipeMetrics {
  readonly #catalogue = new Catalogue();

  async families(host: ServiceHost, caller: Pick<Caller, 'canSee'>): Promise<Family[]> {
    // Old values would hide those of the other instances from a rule that aggregates over them.
    if (!host.node.serving || host.isCutOff()) return [];
    const reader = new Reader(host);
    const { recipes } = await this.#catalogue.find(host);
    const pathsOf = (wanted: RecipeKind): string[] =>
      recipes.flatMap(({ kind, path }) => (kind === wanted ? path : []));
    const mayName = (path: string): boolean => path.length <= MAX_LABEL && caller.canSee(path);
    const queues = await reader.each(pathsOf('queue').sort(), (path) => queueSummaryAt(path, reader));
    const schedules = await reader.each(pathsOf('schedule').sort(), (path) => scheduleAt(path, 2, reader));
    const { now } = reader;
    queues.sort((a, b) => queueSince(a, now) - queueSince(b, now));
    schedules.sort((a, b) => scheduleSince(a, now) - scheduleSince(b, now));
    return [...familiesOf(OF_QUEUES, queues, mayName, now), ...familiesOf(OF_SCHEDULES, schedules, mayName, now)];
  }
}

function familiesOf<View extends { readonly path: string }>(
  metrics: readonly Metric<View>[],
  views: readonly View[],
  mayName: (path: string) => boolean,
  now: number,
): Family[] {
  let named = 0;
  const labels = views.map(({ path }) => (named < MAX_LABELS && mayName(path) && ++named ? path : OTHER));
  return (views.length === 0 ? [] : metrics).map(([name, read, combine]) => {
    const values = new Map<string, number>();
    for (const [i, view] of views.entries()) {
      const [value, before] = [read(view, now), values.get(labels[i])];
      values.set(labels[i], before === undefined ? value : combine(before, value));
    }
    return { name, kind: 'gauge', values: [...values].map(([path, value]): [Labels, number] => [{ path }, value]) };
  });
}
