import type Long from 'long';
import { compareZxid } from '../base/model/zxid.ts';
import type { Octets } from '../base/util/bytes.ts';
import { footprintOf, ZNODE_BYTES } from './footprint.ts';
import type { PendingZnode } from './outstanding.ts';
import { EMBARGO_PATH } from './paths.ts';
import { CZXID, OWNER, OwnerKind, ownerKind } from './store/row.ts';
import type { ZnodeTree } from './tree.ts';

/**
 * How much of the reserve above the budget a write can use (docs/internals/protocol/znodes.md#the-memory-budget). An
 * application cannot shrink the tree without some bookkeeping. The servers know no recipes, so they recognise that by
 * its shape. The shares differ so that a flood of one kind leaves room for the more important ones.
 */
const Share = { data: 0, record: 1 / 3, structure: 2 / 3, coordination: 1, server: Number.POSITIVE_INFINITY } as const;

/** The reserve is this part of the budget, and at least {@link MIN_RESERVE} bytes. */
const RESERVE = 1 / 8;
const MIN_RESERVE = 1 << 20;
/** The most bytes by which a ticket or a rename, and a record such as that of a failure, grow the tree. */
const TICKET_BYTES = 512;
const RECORD_BYTES = 8192;
/** A znode with this many siblings is an item of a collection. */
const MANY_SIBLINGS = 1024;

const shareBySize = (bytes: number): number =>
  bytes <= TICKET_BYTES ? Share.coordination : bytes <= RECORD_BYTES ? Share.record : Share.data;

/** Parents are created empty, or with a limit or a counter. */
const isBlank = (data: Octets | null): boolean => data === null || (data.length <= 20 && /^\d*$/.test(data));

/** How a znode is created. */
export type Creation = 'ephemeral' | 'container' | 'sequential' | 'named';

/**
 * Keeps the footprint of the tree, with everything that is proposed, within the memory budget. A transaction is judged
 * as a whole, so one that frees as much as it adds always passes.
 */
export class GrowthLimit {
  readonly #tree: ZnodeTree;
  readonly #budget: () => number;
  /** The footprint after everything proposed. */
  #size: number;
  /** An earlier transaction and the footprint that was predicted for it, to correct what a prediction omits. */
  #checkpoint: Long | null = null;
  #predicted = 0;
  /** Where the reserve starts: at the budget, or at the size of a tree that was already larger. */
  #base = Number.POSITIVE_INFINITY;
  /** The current transaction: its net growth, its least share, and whether it deletes a znode that it did not create. */
  #growth = 0;
  #share: number = Share.server;
  #deletes = false;

  /** `budget` returns bytes, or Infinity. It can change at any time. */
  constructor(tree: ZnodeTree, budget: () => number) {
    this.#tree = tree;
    this.#budget = budget;
    this.#size = footprintOf(tree);
  }

  /** The net growth of the current transaction so far, in bytes. */
  get growth(): number {
    return this.#growth;
  }

  /** Whether the current transaction must be refused. */
  get isExceeded(): boolean {
    const growth = this.#growth;
    if (growth <= 0) return false;
    const budget = this.#budget();
    const after = this.#size + growth;
    this.#base = Math.max(budget, Math.min(this.#base, this.#size));
    if (after <= budget) return false;
    const share = this.#deletes ? Math.max(this.#share, shareBySize(growth)) : this.#share;
    return share === Share.data || after > this.#base + share * Math.max(MIN_RESERVE, RESERVE * budget);
  }

  created(path: string, data: Octets | null, how: Creation, parent: PendingZnode): void {
    const bytes = ZNODE_BYTES + path.length + (data?.length ?? 0);
    this.#growth += bytes;
    if (how === 'ephemeral') return this.#limitTo(path === EMBARGO_PATH ? Share.server : shareBySize(bytes));
    const isParent = how === 'container' || (how === 'named' && parent.children < MANY_SIBLINGS);
    this.#limitTo(isParent && isBlank(data) ? Share.structure : Share.data);
  }

  /** `znode` still has its old data. */
  dataSet(znode: PendingZnode, data: Octets | null): void {
    const bytes = (data?.length ?? 0) - (znode.data?.length ?? 0);
    this.#growth += bytes;
    if (bytes <= 0) return;
    // Recipes keep their records in the parents of their markers.
    const isRecord = znode.children > 0 || ownerKind(znode.words[OWNER], znode.words[OWNER + 1]) === OwnerKind.session;
    this.#limitTo(isBlank(data) || (isRecord && bytes <= RECORD_BYTES) ? Share.structure : Share.data);
  }

  aclSet(bytes: number): void {
    this.#growth += bytes;
    this.#limitTo(Share.record);
  }

  /** `znode` still has its data. */
  deleted({ path, data, words }: PendingZnode, zxid: Long): void {
    this.#growth -= ZNODE_BYTES + path.length + (data?.length ?? 0);
    if (words[CZXID] !== zxid.high || words[CZXID + 1] !== zxid.low) this.#deletes = true;
  }

  #limitTo(share: number): void {
    if (share < this.#share) this.#share = share;
  }

  /** Forgets what the current transaction has done so far. */
  rollBack(): void {
    this.#growth = 0;
    this.#share = Share.server;
    this.#deletes = false;
  }

  /** Accepts what the current transaction has done so far. Its next section is judged separately. */
  keep(): void {
    this.#size += this.#growth;
    this.rollBack();
  }

  /** The current transaction is proposed as `zxid`. */
  end(zxid: Long): void {
    this.keep();
    if (this.#checkpoint !== null) return;
    this.#checkpoint = zxid;
    this.#predicted = this.#size;
  }

  /** Call it after each transaction that the tree has applied. */
  applied(zxid: Long): void {
    if (this.#checkpoint === null || compareZxid(zxid, this.#checkpoint) < 0) return;
    this.#size += footprintOf(this.#tree) - this.#predicted;
    this.#checkpoint = null;
  }

  reset(): void {
    this.rollBack();
    this.#size = footprintOf(this.#tree);
    this.#checkpoint = null;
  }
}
