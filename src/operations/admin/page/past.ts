import type { HistoryEntry, HistoryView } from '../page-views.ts';
import { fetchApi } from './api.ts';
import { button, fill, h, note, table } from './dom.ts';
import { bestFormat, bytesOf, count, counted, time } from './format.ts';
import { linkTo, type Moment } from './links.ts';

/* The slider, and the list of a znode's changes. */

/** How many characters of a change's data are shown. */
const PREVIEW = 80;

/** A slider that selects a time between the oldest files and now, both by the server's clock. */
export async function fillSlider(
  row: HTMLElement,
  path: string,
  at: Moment | undefined,
  signal: AbortSignal,
): Promise<void> {
  const go = (to: Moment | undefined): void => {
    location.hash = linkTo(path, to);
  };
  const transaction = at?.zxid === undefined ? '' : `, after ${at.zxid}`;
  const label = h('output', { for: 'time' }, at === undefined ? 'now' : time(at.time) + transaction);
  const back = at !== undefined && button('Back to now', () => go(undefined));
  // A past tree must be marked as such even if there is no slider.
  if (back) fill(row, label, back);
  const range = await fetchApi<{ time: number | null; now: number }>('beginning', {}, signal).catch(() => undefined);
  if (range?.time == null) return;
  const chosen = (): Moment | undefined =>
    input.valueAsNumber < range.now ? { time: input.valueAsNumber } : undefined;
  const input = h('input', {
    type: 'range',
    id: 'time',
    min: range.time,
    max: range.now,
    step: 1,
    value: at?.time ?? range.now,
    oninput: () => fill(label, chosen() === undefined ? 'now' : time(input.valueAsNumber)),
    onchange: () => go(chosen()),
  });
  fill(row, h('label', { for: 'time' }, 'Point in time'), input, label, back);
}

export async function fillHistory(element: HTMLElement, path: string, signal: AbortSignal): Promise<void> {
  fill(element, note('reading the log …'));
  try {
    const { total, changes, isHidden } = await fetchApi<HistoryView>('history', { path }, signal);
    const rows = changes.map((change) => [
      h('a', { href: linkTo(path, change) }, time(change.time)),
      change.unconfirmed ? `${change.type} (unconfirmed)` : change.type,
      change.zxid,
      change.session ?? '',
      dataText(change),
    ]);
    const more =
      total > changes.length
        ? `The last ${changes.length} of ${count(total)} changes.`
        : !isHidden && changes.at(-1)?.type !== 'created' && 'The log does not reach back to older changes.';
    if (rows.length === 0) return fill(element, isHidden ? 'hidden by its ACL' : 'no change since the oldest log');
    fill(
      element,
      table(['time', 'change', 'zxid', 'session', 'data'], rows),
      more,
      isHidden && ' An earlier ACL hides older changes.',
      changes.some(({ unconfirmed }) => unconfirmed) &&
        ' This server has logged the unconfirmed changes, but does not know whether they were committed.',
    );
  } catch (error) {
    fill(element, (error as Error).message);
  }
}

function dataText({ data, bytes }: HistoryEntry): string {
  if (data === null) return '';
  const raw = bytesOf(data);
  if (bestFormat(raw) === 'hex') return counted(bytes, 'byte');
  const text = new TextDecoder().decode(raw);
  return text.length > PREVIEW ? `${text.slice(0, PREVIEW)} …` : text;
}
