import { compareZxid, type Long, type Stat } from '../../index.ts';
import { tagPath } from '../../recipes/queues/ids.ts';
import { failuresOf, parentsOf } from '../../recipes/queues/layout.ts';
import { split } from '../../recipes/runtime/znodes/own-znode.ts';
import { portable } from './recipe-state.ts';
import { expiryPathOf, inImportOrder, roleOf } from './recipe-units.ts';
import {
  childPath,
  isMarker,
  isWithin,
  modeOfCopy,
  parentPath,
  type StoredZnode,
  type Subtree,
  sequenceCounter,
  sortedByPath,
  type Znode,
} from './subtree.ts';

/** Looks up znodes outside the subtree. */
export type StatsOf = (paths: readonly string[]) => Promise<readonly (Stat | null | undefined)[]>;

/** Builds the subtree at `path` from its znodes in any order. */
export async function subtreeOf(path: string, zxid: Long, all: StoredZnode[], statsOf: StatsOf): Promise<Subtree> {
  const stored = all.filter((znode) => znode.path === path || !isMarker(znode));
  const partOf = await recipeAbove(path, stored, statsOf);
  const byArrival = sortedByPath([...portable(stored).values()]).sort((a, b) =>
    compareZxid(a.stat.czxid, b.stat.czxid),
  );
  const lowestNumbers = lowestNumbersIn(byArrival);
  const znodes = inImportOrder(byArrival).map((one): Znode => {
    const { stat, ...znode } = { ...one, mode: modeOfCopy(one) };
    const nextSequence = sequenceCounter(stat);
    // A greater number, such as a timestamp, was not assigned by the server.
    return (lowestNumbers.get(znode.path) ?? nextSequence) < nextSequence ? { ...znode, nextSequence } : znode;
  });
  return { path, zxid, partOf, znodes };
}

/** The lowest number that the children of each parent end with. A kept id still occupies the name of its element. */
function lowestNumbersIn(znodes: readonly Znode[]): Map<string, number> {
  const lowest = new Map<string, number>();
  for (const znode of znodes) {
    const path = roleOf(znode)?.head ?? znode.path;
    const [digits] = /\d{10}$/.exec(path) ?? [];
    if (digits === undefined || znode.mode === 'ephemeral') continue;
    const parent = parentPath(path);
    lowest.set(parent, Math.min(Number(digits), lowest.get(parent) ?? Number.POSITIVE_INFINITY));
  }
  return lowest;
}

/** The path of the map or the queue that has a unit of which the subtree has only a part. */
async function recipeAbove(
  root: string,
  znodes: readonly StoredZnode[],
  statsOf: StatsOf,
): Promise<string | undefined> {
  const cut = znodes.flatMap((znode) => roleOf(znode) ?? []).filter(({ recipe }) => !isWithin(recipe, root));
  if (cut.some(({ kind }) => kind !== 'element')) return cut[0].recipe;
  const companions = cut.flatMap(({ head, recipe }) => {
    const parents = parentsOf(recipe);
    return [tagPath(parents, head), childPath(failuresOf(parents), split(head)[1])];
  });
  if ((await statsOf(companions)).some(Boolean)) return cut[0].recipe;
  const expiryPath = expiryPathOf(root);
  const [expiry] = expiryPath === undefined ? [] : await statsOf([expiryPath]);
  const { stat } = znodes.find(({ path }) => path === root)!;
  // The expiry is read later, so it can be that of a renewal.
  return expiry && compareZxid(expiry.mzxid, stat.mzxid) >= 0 ? parentPath(root) : undefined;
}
