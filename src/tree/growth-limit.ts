import type Long from 'long';
import type { Acl } from '../base/model/records.ts';
import { compareZxid } from '../base/model/zxid.ts';
import type { Octets } from '../base/util/bytes.ts';
import { clearArray } from '../base/util/clear-array.ts';
import { Advances } from './budget/advances.ts';
import { type Change, type Creation, lastingRight, netChanges, sumOf, transientCharges } from './budget/bookkeeping.ts';
import { Reserve, type Right } from './budget/reserve.ts';
import { footprintOf, ZNODE_BYTES } from './footprint.ts';
import type { Outstanding, PendingZnode } from './outstanding.ts';
import { EMBARGO_PATH } from './paths.ts';
import { OWNER, OwnerKind, ownerKind } from './store/row.ts';
import type { ZnodeTree } from './tree.ts';

/** A znode with this many siblings is an item of a collection. */
const MANY_SIBLINGS = 1024;

/**
 * Keeps the footprint of the tree, with everything that is proposed, within the memory budget. A transaction is judged
 * as a whole, so one that frees as much data as it adds always passes. An application cannot shrink the tree without
 * some bookkeeping, which has a reserve (docs/internals/protocol/znodes.md#the-memory-budget).
 */
export class GrowthLimit {
  readonly #tree: ZnodeTree;
  readonly #out: Outstanding;
  readonly #budget: () => number;
  readonly #reserve = new Reserve();
  readonly advances: Advances;
  /** The footprint after everything proposed. */
  #size: number;
  /** An earlier transaction and the footprint that was predicted for it, to correct what a prediction omits. */
  #checkpoint: Long | null = null;
  #predicted = 0;
  /** What the current transaction has done since it was last judged, and the net growth of that. */
  readonly #changes: Change[] = [];
  #growth = 0;
  #heldBack = 0;

  /** `budget` returns bytes, or Infinity. It can change at any time. */
  constructor(tree: ZnodeTree, out: Outstanding, budget: () => number) {
    this.#tree = tree;
    this.#out = out;
    this.#budget = budget;
    this.advances = new Advances(out);
    this.#size = footprintOf(tree);
  }

  /** The net growth of the current transaction so far, in bytes. */
  get growth(): number {
    return this.#growth;
  }

  created(path: string, data: Octets | null, acl: readonly Acl[], how: Creation, parent: PendingZnode): void {
    const bytes = ZNODE_BYTES + path.length + (data?.length ?? 0) + this.#tree.acls.costOf(acl);
    this.#note({ path, bytes, how: how === 'named' && parent.children >= MANY_SIBLINGS ? 'item' : how, data });
  }

  /** `znode` still has its old data. */
  dataSet({ path, data: old, words }: PendingZnode, data: Octets | null): void {
    const bytes = (data?.length ?? 0) - (old?.length ?? 0);
    const isEphemeral = ownerKind(words[OWNER], words[OWNER + 1]) === OwnerKind.session;
    if (bytes !== 0) this.#note({ path, bytes, how: isEphemeral ? 'ephemeral' : 'set', data });
  }

  aclSet(path: string, acl: readonly Acl[]): void {
    this.#note({ path, bytes: this.#tree.acls.costOf(acl), how: 'acl', data: null });
  }

  /** `znode` still has its data. */
  deleted({ path, data }: PendingZnode): void {
    this.#note({ path, bytes: -(ZNODE_BYTES + path.length + (data?.length ?? 0)), how: 'deleted', data });
  }

  #note(change: Change): void {
    this.#changes.push(change);
    this.#growth += change.bytes;
  }

  /** Keeps room for `bytes` that the current transaction might add at its end. Returns false if there is none. */
  holdBack(bytes: number): boolean {
    this.#reserve.update(this.#budget(), this.#size);
    if (this.#size + bytes > this.#reserve.ceiling) return false;
    this.#heldBack = bytes;
    return true;
  }

  /** Accepts or forgets what the current transaction has done so far. Its next section is judged separately. */
  admit(session: Long, isForced = false): boolean {
    if (this.#changes.length === 0) return true;
    const budget = this.#budget();
    this.#reserve.update(budget, this.#size);
    const fits = !this.#reserve.isUsed && (this.#growth <= 0 || this.#size + this.#growth <= budget);
    const isAdmitted = fits || this.#book(session, budget, isForced);
    if (isAdmitted) {
      this.#size += this.#growth;
      this.advances.accepted(session, this.#changes);
    }
    this.rollBack();
    return isAdmitted;
  }

  /** Enters the changes in the accounts of the reserve, unless they lack room. */
  #book(session: Long, budget: number, isForced: boolean): boolean {
    const reserve = this.#reserve;
    const changes = netChanges(this.#changes);
    const after = this.#size + this.#growth;
    // What a transient znode has taken from the reserve returns there, and pays for nothing else.
    const own = changes.map((change) =>
      change.bytes > 0 ? change : { ...change, bytes: Math.min(0, change.bytes + reserve.debtFor(change.path)) },
    );
    const room = Math.max(0, budget - (this.#size - reserve.transientDebt));
    const charges = sumOf(own) <= room ? [] : transientCharges(own, session);
    const transients = new Set(charges.map(({ path }) => path));
    const lasting = own.filter(({ path, bytes }) => bytes !== 0 && !transients.has(path));
    const bytes = sumOf(lasting);
    const right = lastingRight(lasting, this.#out);
    const allows = (further?: Right): boolean =>
      reserve.allows(further ? [...charges, { ...further, bytes: bytes - room }] : charges, after + this.#heldBack);
    if (bytes <= room) {
      const isExempt = isForced || charges.length === 0 || (changes.length === 1 && changes[0].path === EMBARGO_PATH);
      if (!isExempt && !allows()) return false;
    } else if (right !== undefined && allows(right)) {
      charges.push({ account: right.account, bytes: bytes - room });
    } else if (!isForced) {
      const advance = this.advances.offer(session, changes, bytes);
      if (advance === undefined || !allows(advance)) return false;
      advance.take();
      charges.push({ account: advance.account, bytes: bytes - room });
    }
    for (const change of changes) {
      if (change.how === 'deleted') reserve.release(change.path, Number.POSITIVE_INFINITY);
      else if (change.bytes < 0) reserve.release(change.path, -change.bytes);
    }
    for (const charge of charges) reserve.charge(charge);
    reserve.update(budget, after, right?.account);
    return true;
  }

  /** Forgets what the current transaction has done since it was last judged. */
  rollBack(): void {
    clearArray(this.#changes);
    this.#growth = 0;
  }

  /** The current transaction is proposed as `zxid`, including what was not judged. */
  end(session: Long, zxid: Long): void {
    this.admit(session, true);
    this.#heldBack = 0;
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
}
