import { type Change, compare, isSameData, keepingExisting, type SkipReason } from './differences.ts';
import { portable } from './recipe-state.ts';
import { isScratch, membersOf, type Unit, unitsIn } from './recipe-units.ts';
import { byPath, type StoredZnode, type Znode } from './subtree.ts';

export interface ComparisonOptions {
  readonly keepsExisting: boolean;
  readonly hidesModes: boolean;
}

const isWrite = ({ type }: Change): boolean => type === 'create' || type === 'data' || type === 'delete';

/** Compares znodes with those of the target. A unit is equal, created, replaced or skipped as a whole. */
export class Comparison {
  readonly stored: ReadonlyMap<string, StoredZnode>;
  /** The target's znodes as an export would have them. */
  readonly #portable: ReadonlyMap<string, StoredZnode>;
  readonly #units: ReadonlyMap<string, Unit<StoredZnode>>;
  readonly #wanted: ReadonlyMap<string, Znode>;
  readonly #options: ComparisonOptions;

  constructor(wanted: ReadonlyMap<string, Znode>, found: readonly StoredZnode[], options: ComparisonOptions) {
    this.stored = byPath(found);
    this.#portable = portable(found);
    this.#units = unitsIn(this.#portable);
    this.#wanted = wanted;
    this.#options = options;
  }

  /** The changes of a znode that is in no unit of the subtree. It can be a key that has a deadline in the target. */
  ofZnode(to: Znode): readonly Change[] {
    const own = this.#units.get(to.path);
    if (own !== undefined) return this.ofUnit({ ...own, head: to, companions: [] });
    const { keepsExisting, hidesModes } = this.#options;
    const from = this.stored.get(to.path);
    const changes = compare(
      from,
      from && isScratch(from) && isScratch(to) ? { ...to, data: from.data } : to,
      hidesModes,
    );
    return keepsExisting ? keepingExisting(to.path, changes) : changes;
  }

  ofUnit(unit: Unit): readonly Change[] {
    if (unit.isKey && unit.head === undefined) return [];
    const members = membersOf(unit);
    const own = this.#units.get(unit.path);
    const extra = (own?.companions ?? []).filter(({ path }) => !this.#wanted.has(path));
    const differences = [
      ...extra.map((from): Change => ({ type: 'delete', path: from.path, from })),
      ...members.flatMap((to) => compare(this.#counterpartOf(to), to, this.#options.hidesModes)),
    ];
    const altersUnit = extra.length > 0 || members.some(({ path }) => this.#portable.has(path));
    const isTaken = own !== undefined && isAnotherJob(own, unit);
    const writes = this.#writesFor(unit, differences, isTaken).map(
      (change, i): Change => ({
        ...change,
        altersUnit,
        deletesJob: isTaken && change.type === 'delete' && change.path === unit.path,
        transaction: i > 0 ? 'same' : undefined,
      }),
    );
    const recreated = new Set(writes.filter(({ type }) => type === 'create').map(({ path }) => path));
    const changes = [...differences.filter((change) => !isWrite(change) && !recreated.has(change.path)), ...writes];
    return this.#options.keepsExisting ? keepingExisting(unit.path, changes, reasonToSkip(unit, differences)) : changes;
  }

  /** An export of 0.8.0 has the data as it is stored. */
  #counterpartOf({ path, data }: Znode): StoredZnode | undefined {
    const [stored, exported] = [this.stored.get(path), this.#portable.get(path)];
    return exported !== undefined && isSameData(stored!.data, data) ? stored : exported;
  }

  /**
   * The data of a job can change in place. Any other difference needs a write of all members: a key's are set, because
   * transactions rely on their versions, and a job's are created again.
   */
  #writesFor(unit: Unit, differences: readonly Change[], isTaken: boolean): Change[] {
    const writes = differences.filter(isWrite);
    if (differences.some((change) => change.type === 'skip' && change.reason === 'ephemeral')) return [];
    if (writes.every(({ type, path }) => !unit.isKey && !isTaken && type === 'data' && path === unit.path))
      return writes;
    const rewrites = membersOf(unit).flatMap((to): Change[] => {
      const { path } = to;
      const from = this.stored.get(path);
      if (from === undefined) return [{ type: 'create', path, to }];
      if (unit.isKey) return [{ type: 'data', path, from, to }];
      return [
        { type: 'delete', path, from },
        { type: 'create', path, to: { ...to, acl: to.acl ?? from.acl } },
      ];
    });
    return [...writes.filter(({ type }) => type === 'delete'), ...rewrites];
  }
}

/** Names repeat after a queue was deleted, and in other queues. So a job is known by its id, or else by its data. */
function isAnotherJob(own: Unit, wanted: Unit): boolean {
  if (own.isKey || own.head === undefined || wanted.head === undefined) return false;
  const [ownTag, tag] = [own, wanted].map(({ companions }) => companions.find(({ kind }) => kind === 'tag'));
  return ownTag === undefined
    ? !isSameData(own.head.data, wanted.head.data)
    : !isSameData(ownTag.data, tag?.data ?? null);
}

/** Undefined if the name of the head tells the reason. */
function reasonToSkip({ isKey, path, companions }: Unit, differences: readonly Change[]): SkipReason | undefined {
  const typeAt = (at: string): string | undefined => differences.find((one) => one.path === at && isWrite(one))?.type;
  if (isKey) return differences.some(({ type }) => type === 'acl') ? 'acl' : 'data';
  if (companions.some((one) => one.kind === 'index' && typeAt(one.path) !== 'create')) return 'id';
  return typeAt(path) === undefined ? 'data' : undefined;
}
