import { keyOf } from '../../../base/model/map-keys.ts';
import { deadlineIn } from '../../../base/model/recipe-names.ts';
import { isSame } from '../../../recipes/map/contents.ts';
import { MapLayout } from '../../../recipes/map/layout.ts';
import { byRank, type Hit, type TextSearch } from '../text-search.ts';
import { cursorIn, PageSelection } from './paging.ts';
import { excerptOf, type Reader } from './reader.ts';
import type { EntryView, MapSummary, MapView } from './views.ts';

/** One child has the internal znodes. */
export const mapSummaryAt = (path: string, reader: Reader): MapSummary => ({
  kind: 'map',
  path,
  size: Math.max(0, reader.count(path) - 1),
});

/** Any key fits into a URL in this form, even a long one outside ASCII or one with a lone surrogate. */
const idOf = (key: string): string => Buffer.from(key, 'utf16le').toString('base64url');

/** Shows one page of the keys that match the search. Its cursor is the parameter `entries`. */
export async function mapAt(
  path: string,
  count: number,
  search: TextSearch,
  parameters: URLSearchParams,
  reader: Reader,
): Promise<MapView> {
  const layout = new MapLayout(path);
  const cursor = cursorIn(parameters, 'entries', (id) => {
    const key = Buffer.from(id, 'base64url').toString('utf16le');
    return idOf(key) === id ? search.hit(key) : undefined;
  });
  const selection = new PageSelection(cursor, count, byRank);
  await reader.children(path, (name) => {
    const key = keyOf(name);
    if (key !== undefined && search.matches(key)) selection.add(search.hit(key));
  });
  const entryOf = ({ name: key }: Hit): EntryView => {
    const [znode, expiry] = [reader.data(layout.entryOf(key)), reader.data(layout.expiryOf(key))];
    const deadline =
      expiry && isSame(expiry.stat, znode?.stat)
        ? deadlineIn(expiry.octets, expiry.stat.mtime)
        : Number.POSITIVE_INFINITY;
    return {
      path: layout.entryOf(key),
      id: idOf(key),
      key,
      data: excerptOf(znode),
      written: znode?.stat.mtime ?? null,
      deadline: Number.isFinite(deadline) ? deadline : null,
    };
  };
  const page = selection.page();
  return { ...mapSummaryAt(path, reader), entries: { ...page, items: await reader.each(page.items, entryOf) } };
}
