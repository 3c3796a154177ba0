import { keyOf } from '../../../base/model/map-keys.ts';
import { deadlineIn } from '../../../base/model/recipe-names.ts';
import { isSame } from '../../../recipes/map/contents.ts';
import { MapLayout } from '../../../recipes/map/layout.ts';
import { excerptOf, type Reader } from './reader.ts';
import type { EntryView, MapSummary, MapView } from './views.ts';

/** One child has the internal znodes. */
export const mapSummaryAt = (path: string, reader: Reader): MapSummary => ({
  kind: 'map',
  path,
  size: Math.max(0, reader.count(path) - 1),
});

/** Shows the first `count` keys that contain `text`. */
export async function mapAt(path: string, count: number, text: string, reader: Reader): Promise<MapView> {
  const layout = new MapLayout(path);
  const wanted = (name: string): string | undefined => [keyOf(name)].find((key) => key?.toLowerCase().includes(text));
  const { total, items } = await reader.least(path, count, wanted, (a, b) => (a < b ? -1 : 1));
  const entryOf = (key: string): EntryView => {
    const [znode, expiry] = [reader.data(layout.entryOf(key)), reader.data(layout.expiryOf(key))];
    const deadline =
      expiry && isSame(expiry.stat, znode?.stat)
        ? deadlineIn(expiry.octets, expiry.stat.mtime)
        : Number.POSITIVE_INFINITY;
    return {
      path: layout.entryOf(key),
      key,
      data: excerptOf(znode),
      written: znode?.stat.mtime ?? null,
      deadline: Number.isFinite(deadline) ? deadline : null,
    };
  };
  return { ...mapSummaryAt(path, reader), entries: { total, items: await reader.each(items, entryOf) } };
}
