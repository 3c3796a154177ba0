import { MAP_INTERNALS, QUEUE } from '../../base/model/recipe-names.ts';
import { Perms, ZabError } from '../../index.ts';
import { byNumber, type ElementName, entryOf } from '../../recipes/queues/layout.ts';
import { split } from '../../recipes/runtime/znodes/own-znode.ts';
import { worldPerms } from '../../tree/acl.ts';
import { Comparison } from './comparison.ts';
import type { Change } from './differences.ts';
import type { Ensemble } from './ensemble.ts';
import { liveWalk } from './live-walk.ts';
import { expiryPathOf, membersOf, roleOf, subqueueOf, type Unit, unitsIn } from './recipe-units.ts';
import {
  ancestorsOf,
  byPath,
  childPath,
  isMarker,
  parentPath,
  type StoredZnode,
  type Subtree,
  SYSTEM_PATH,
  sequenceCounter,
  sortedByPath,
  type Znode,
} from './subtree.ts';

export interface PlanOptions {
  readonly keepsExisting: boolean;
  /** Whether to delete what the subtree does not have. */
  readonly deletes: boolean;
  readonly onProgress: (count: number) => void;
}

export interface ImportPlan {
  /** In the order of their execution: parents are created first and deleted last. */
  readonly changes: readonly Change[];
  /** Compares the znode or the key of a change again. Undefined for a job, whose id can lead anywhere in its queue. */
  again(outdated: Change): Promise<readonly Change[] | undefined>;
}

/** Compares a subtree with the target. */
export async function planChanges(subtree: Subtree, target: Ensemble, options: PlanOptions): Promise<ImportPlan> {
  const { keepsExisting, deletes, onProgress } = options;
  const system = subtree.znodes.find(({ path }) => target.isSystemPath(path));
  if (system !== undefined)
    throw new ZabError('BAD_ARGUMENTS', `cannot write ${system.path}: ${SYSTEM_PATH} is maintained by the servers`);
  if (!(await target.exists('/'))) throw new ZabError('NO_NODE', 'the chroot of the target does not exist');
  const wanted = byPath(subtree.znodes);
  const units = unitsIn(wanted);
  const includes = deletes ? () => true : relevance(wanted, units);
  const found = await liveWalk(target, subtree.path, { includes, onProgress });
  const comparisonWith = (znodes: readonly StoredZnode[]): Comparison =>
    new Comparison(wanted, znodes, { keepsExisting, hidesModes: target.hidesModes });
  const comparison = comparisonWith(found);
  const needsParents = found.length === 0 && subtree.znodes[0].mode !== 'ephemeral';
  const changes = [
    ...(needsParents ? await missingParents(subtree.znodes[0], target) : []),
    ...inArrivalOrder(changesOf(wanted, units, comparison)),
  ];
  const deleted = new Set(changes.filter(({ type }) => type === 'delete').map(({ path }) => path));
  const extra = found
    .filter(({ path }) => deletes && !wanted.has(path) && !deleted.has(path))
    .filter((znode) => !isMarker(znode) || !wanted.has(parentPath(znode.path)));
  const read = async (...paths: (string | undefined)[]): Promise<StoredZnode[]> =>
    (await Promise.all(paths.flatMap((path) => (path === undefined ? [] : target.read(path))))).filter((one) => !!one);
  return {
    changes: [...changes, ...sequenceChanges(subtree, comparison.stored, changes), ...deletions(extra)],
    async again({ type, path, altersUnit }) {
      if (type === 'delete' && altersUnit === undefined) return deletions(await read(path));
      const head = headOf(path);
      const [znode, unit] = [wanted.get(head), units.get(head)];
      if (znode === undefined || (roleOf(znode) && !unit?.isKey)) return undefined;
      // An expiry that is read first cannot be missing only because its key has just been deleted.
      const current = comparisonWith(await read(expiryPathOf(head), head));
      return unit === undefined ? current.ofZnode(znode) : current.ofUnit(unit);
    },
  };
}

/** The head of a companion whose name tells it, and otherwise `path` itself. */
const headOf = (path: string): string => roleOf({ path, data: null, mode: 'persistent' })?.head ?? path;

/** Whether a znode of the target is needed to compare the wanted ones. An id can lead to any element of its queue. */
function relevance(wanted: ReadonlyMap<string, Znode>, units: ReadonlyMap<string, Unit>): (path: string) => boolean {
  const queues = new Set(units.values().flatMap(({ isKey, recipe }) => (isKey ? [] : [recipe])));
  const directories = [QUEUE.entries, QUEUE.delayed, QUEUE.deadLetters, QUEUE.marks];
  const inQueues = new Set(queues.values().flatMap((queue) => directories.map((name) => childPath(queue, name))));
  return (path) =>
    wanted.has(path) ||
    split(path)[1] === MAP_INTERNALS ||
    wanted.has(headOf(path)) ||
    [path, ...ancestorsOf(path)].some((one) => inQueues.has(one));
}

/** Units come after the other znodes, so that the worker which starts on the first job finds its queue complete. */
function changesOf(wanted: ReadonlyMap<string, Znode>, units: ReadonlyMap<string, Unit>, of: Comparison): Change[] {
  const unitAt = new Map(units.values().flatMap((unit) => membersOf(unit).map(({ path }) => [path, unit] as const)));
  const changes: Change[] = [];
  const pending = new Set(wanted.keys());
  const add = (path: string): void => {
    if (!pending.has(path)) return;
    const unit = unitAt.get(path);
    const members = unit === undefined ? [wanted.get(path)!] : membersOf(unit);
    for (const member of members) pending.delete(member.path);
    for (const member of members) add(parentPath(member.path));
    changes.push(...(unit === undefined ? of.ofZnode(members[0]) : of.ofUnit(unit)));
  };
  for (const path of wanted.keys()) if (!unitAt.has(path)) add(path);
  for (const path of wanted.keys()) if (units.has(path)) add(path);
  for (const path of wanted.keys()) add(path);
  return changes;
}

/** The elements of a subqueue that one transaction creates are ordered by their numbers, so a lower one needs the next. */
function inArrivalOrder(changes: Change[]): Change[] {
  const lastEntries = new Map<string, ElementName>();
  let first = 0;
  for (const [i, { type, path, transaction }] of changes.entries()) {
    if (transaction !== 'same') first = i;
    const subqueue = type === 'create' ? subqueueOf(path) : undefined;
    if (subqueue === undefined) continue;
    const entry = entryOf(split(path)[1])!;
    if (byNumber(entry, lastEntries.get(subqueue) ?? entry) < 0)
      changes[first] = { ...changes[first], transaction: 'later' };
    lastEntries.set(subqueue, entry);
  }
  return changes;
}

/** Whoever can write to a parent can replace its child, so only an open root gets open parents. */
async function missingParents(root: Znode, target: Ensemble): Promise<Change[]> {
  const changes: Change[] = [];
  for (const path of ancestorsOf(root.path)) {
    if (await target.exists(path)) break;
    changes.unshift({ type: 'create', path, to: { path, data: null, mode: 'persistent' } });
  }
  if (changes.length === 0 || root.acl === undefined || worldPerms(root.acl) === Perms.ALL) return changes;
  const missing = changes.map(({ path }) => path).join(' and ');
  const problem = `${root.path} is protected, and an open parent would let any client replace it`;
  throw new ZabError('NO_NODE', `${problem}: create or import ${missing} first, with an ACL`, 'not-done', root.path);
}

/** Without these, the next sequential child would sort before the imported ones, or have the name of one. */
function sequenceChanges(
  { znodes }: Subtree,
  existing: ReadonlyMap<string, StoredZnode>,
  changes: readonly Change[],
): Change[] {
  const created = new Map<string, number>();
  for (const { type, path } of changes)
    if (type === 'create') created.set(parentPath(path), (created.get(parentPath(path)) ?? 0) + 1);
  const parents = new Set(znodes.filter(({ mode }) => mode !== 'ephemeral').map(({ path }) => parentPath(path)));
  return znodes.flatMap(({ path, mode, nextSequence: to }): Change[] => {
    // The servers would delete any other znode without children while its counter is advanced.
    if (to === undefined || (mode !== 'persistent' && !parents.has(path))) return [];
    const stat = existing.get(path)?.stat;
    const from = (stat === undefined ? 0 : sequenceCounter(stat)) + (created.get(path) ?? 0);
    return from < to ? [{ type: 'sequence', path, from, to }] : [];
  });
}

/** Ephemeral znodes are kept, and with them their ancestors. A marker goes with its recipe. */
function deletions(extra: StoredZnode[]): Change[] {
  const isKept = (znode: Znode): boolean => znode.mode === 'ephemeral' && !isMarker(znode);
  const needed = new Set(extra.flatMap((znode) => (isKept(znode) ? ancestorsOf(znode.path) : [])));
  return sortedByPath(extra)
    .reverse()
    .flatMap((from): Change[] => {
      const { path } = from;
      if (needed.has(path)) return [];
      return [isKept(from) ? { type: 'skip', path, reason: 'ephemeral' } : { type: 'delete', path, from }];
    });
}
