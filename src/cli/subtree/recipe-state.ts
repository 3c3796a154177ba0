import { deadlineIn } from '../../base/model/recipe-names.ts';
import { compareZxid } from '../../index.ts';
import { isSame } from '../../recipes/map/contents.ts';
import { attemptsIn } from '../../recipes/queues/attempt-count.ts';
import { keepIn } from '../../recipes/queues/ids.ts';
import { MAX_ATTEMPTS } from '../../recipes/runtime/attempts.ts';
import { fieldsIn } from '../../recipes/values/records.ts';
import { type Unit, unitsIn } from './recipe-units.ts';
import { byPath, parentPath, type StoredZnode, textOf } from './subtree.ts';

/*
 * Maps and queues read a part of their state from the Stats of their znodes, which no import can set. So an export
 * states that part in the data, and omits the companions that the Stats show to be void.
 */

/** The znodes in a form that means the same wherever and whenever it is imported. */
export function portable(stored: readonly StoredZnode[]): Map<string, StoredZnode> {
  const znodes = byPath(stored);
  const parents = new Set(stored.map(({ path }) => parentPath(path)));
  for (const unit of unitsIn(znodes).values()) {
    const valid = unit.isKey ? portableKey(unit) : portableElement(unit);
    for (const { path } of unit.companions) if (!parents.has(path)) znodes.delete(path);
    for (const znode of valid) znodes.set(znode.path, znode);
  }
  return znodes;
}

/** A duration becomes a deadline, so that an import neither prolongs a key nor revives it. */
function portableKey({ head, companions: [expiry] }: Unit<StoredZnode>): StoredZnode[] {
  if (head === undefined || !isSame(head.stat, expiry.stat)) return [];
  const deadline = deadlineIn(textOf(expiry.data), expiry.stat.mtime);
  return Number.isSafeInteger(deadline) ? [{ ...expiry, data: Buffer.from(String(deadline)) }] : [];
}

function portableElement({ head, companions }: Unit<StoredZnode>): StoredZnode[] {
  const attempts = head === undefined ? 0 : Math.min(attemptsIn(head.stat), MAX_ATTEMPTS);
  const keepOf = ({ data, stat }: StoredZnode): number => keepIn(textOf(data), stat.ctime);
  const indexes = companions.filter(
    (index) =>
      index.kind === 'index' &&
      (head === undefined ? keepOf(index) > 0 : compareZxid(index.stat.mzxid, head.stat.czxid) === 0),
  );
  return [
    ...(attempts > 0 ? [{ ...head!, attempts }] : []),
    ...indexes.map((index) =>
      keepOf(index) > 0 ? withField(index, 'until', index.stat.ctime + keepOf(index)) : index,
    ),
    ...companions.flatMap((znode) => {
      if (znode.kind === 'failure') return head === undefined ? [] : withField(znode, 'time', head.stat.ctime);
      const isLinked = znode.kind === 'tag' && indexes.some(({ stat }) => stat.mzxid.equals(znode.stat.czxid));
      return isLinked ? znode : [];
    }),
  ];
}

/** Adds a field to a record that lacks it. */
function withField(znode: StoredZnode, name: string, value: number): StoredZnode {
  const fields = fieldsIn(textOf(znode.data));
  return name in fields ? znode : { ...znode, data: Buffer.from(JSON.stringify({ ...fields, [name]: value })) };
}
