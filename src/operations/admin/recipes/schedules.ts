import { LRUCache } from 'lru-cache';
import { childPath } from '../../../recipes/runtime/znodes/own-znode.ts';
import { nextDue } from '../../../recipes/schedules/pacer.ts';
import { electionPath, historyPath, lastPath } from '../../../recipes/schedules/run-log.ts';
import { ABANDONED, parseHistory, type RunHistory, recordsOf, withResult } from '../../../recipes/schedules/runs.ts';
import { storedTimetable } from '../../../recipes/schedules/timetable.ts';
import { contendersAt } from './locks.ts';
import type { Reader } from './reader.ts';
import type { RunView, ScheduleView } from './views.ts';

const MAX_TEXT = 1000;

/** What a view shows of a timetable. It holds between the times `from` and `until`. */
interface DueTimes {
  readonly definition: string;
  /** The first one after the schedule's `last`, and the one that runs next. */
  readonly first: number;
  readonly next: number;
  readonly from: number;
  readonly until: number;
}

/** A cron expression takes a millisecond to evaluate and 80 KB once it is parsed, so only the results are kept. */
const known = new LRUCache<string, DueTimes>({ maxSize: 1 << 20, sizeCalculation: (_, key) => 200 + 2 * key.length });

/** Undefined for an invalid definition. */
function dueTimes(stored: string, last: number, now: number): DueTimes | undefined {
  if (stored.length > MAX_TEXT) return undefined;
  const key = `${last} ${stored}`;
  const before = known.get(key);
  if (before !== undefined && before.from <= now && now < before.until) return before;
  const times = storedTimetable(stored, undefined);
  if (times === undefined) return undefined;
  const first = last > 0 ? times.next(last) : Number.POSITIVE_INFINITY;
  // While `last` is in the future, the next run depends on how far.
  const until = last > now ? now : times.next(now);
  const found = { definition: times.definition, first, next: nextDue(times, last, now), from: now, until };
  known.set(key, found);
  return found;
}

/** Shows `count` runs and as many candidates. */
export async function scheduleAt(path: string, count: number, reader: Reader): Promise<ScheduleView> {
  const history = await historyAt(path, reader);
  const last = Number(reader.data(lastPath(path))?.text()) || history.through;
  const { definition = '', first = Infinity, next = Infinity } = dueTimes(history.times, last, reader.now) ?? {};
  const records = recordsOf(history);
  const success = records.find(({ status }) => status === 'done');
  const runs = records.slice(0, count).map(
    ({ status, due, lastDue, attempts, label, started, ended, error, stack }): RunView => ({
      status: status.slice(0, MAX_TEXT),
      due,
      lastDue,
      attempts,
      label: label?.slice(0, MAX_TEXT),
      started,
      ended,
      error: error?.slice(0, MAX_TEXT),
      stack: stack?.slice(0, MAX_TEXT),
    }),
  );
  return {
    kind: 'schedule',
    path,
    times: definition,
    next: Number.isFinite(next) ? next : null,
    overdueSince: first < reader.now ? first : null,
    lastSuccess: success === undefined ? null : (success.ended ?? success.due),
    runs: { total: records.length, items: runs },
    candidates: await contendersAt(electionPath(path), count, reader),
  };
}

/** An attempt whose process is gone is shown as the next runner will record it. */
async function historyAt(path: string, reader: Reader): Promise<RunHistory> {
  const history = parseHistory(reader.data(historyPath(path))?.text() ?? '');
  const { open } = history;
  if (open?.status !== 'running') return history;
  let isAlive = false;
  const parent = electionPath(path);
  await reader.children(parent, (name) => !(isAlive = `${reader.stat(childPath(parent, name))?.czxid}` === open.token));
  return isAlive ? history : withResult(history, open, ABANDONED);
}
