import type Long from 'long';
import { compareZxid } from '../base/model/zxid.ts';
import { Fifo } from '../base/util/fifo.ts';
import { QUOTA_ROOT, type QuotaUse } from './quota.ts';
import type { ZnodeTree } from './tree.ts';

type Amounts = Pick<QuotaUse, 'count' | 'bytes'>;

const NOTHING: Amounts = { count: 0, bytes: 0 };
/** By how much the bookkeeping of recipes can exceed a hard quota. Any client can use its names, so it is bounded. */
export const QUOTA_SLACK: Amounts = { count: 1000, bytes: 65_536 };

/** What the transaction `zxid` adds at an inner path; negative for what it frees. */
interface UsageDelta extends Amounts {
  readonly zxid: Long;
  readonly path: string;
}

/**
 * Checks hard quotas against the tree plus the changes that are proposed and not yet applied. With
 * the tree's statistics alone, each part of a multi and each request in flight would find the same
 * free space.
 */
export class ProposedUsage {
  readonly #tree: ZnodeTree;
  /** In transaction order, including paths without a quota: a quota might be proposed too. */
  readonly #additions = new Fifo<UsageDelta>();
  /** The sums of `#additions` by the path of the quota, for the quotas of `#revision`. */
  readonly #sums = new Map<string, { bytes: number; count: number }>();
  #revision = 0;
  /** The number of additions since {@link keep}. */
  #tentative = 0;

  constructor(tree: ZnodeTree) {
    this.#tree = tree;
  }

  /** Whether a quota exists, or might have been proposed. */
  get hasQuotas(): boolean {
    return this.#additions.length > 0 || this.#tree.quotas.any;
  }

  /** Whether `bytes` and `count` more at `path` would exceed a hard limit by more than `slack`. */
  exceeded(path: string, bytes: number, count: number, slack: Amounts = NOTHING): boolean {
    const { quotas } = this.#tree;
    const on = quotas.covering(path);
    if (on === null) return false;
    this.applied();
    const sum = this.#sums.get(on) ?? NOTHING;
    return quotas.exceeded(path, bytes, count, { count: sum.count - slack.count, bytes: sum.bytes - slack.bytes });
  }

  add(zxid: Long, path: string, bytes: number, count: number): void {
    // A change that precedes the proposal of the first quota is applied before that quota counts its subtree.
    if (!this.hasQuotas && !path.startsWith(QUOTA_ROOT)) return;
    const addition = { zxid, path, bytes, count };
    this.#additions.push(addition);
    this.#tentative++;
    this.#sum(addition, 1);
  }

  /** Exempts the additions so far from {@link rollBack}. */
  keep(): void {
    this.#tentative = 0;
  }

  /** Reverts the additions of a failed multi or section. */
  rollBack(): void {
    const additions = this.#additions;
    let { length } = additions;
    for (; this.#tentative > 0; this.#tentative--) this.#sum(additions.at(--length), -1);
    additions.truncate(length);
  }

  /** Drops the additions that the tree has now applied. */
  applied(): void {
    const { quotas, lastZxid } = this.#tree;
    const additions = this.#additions;
    while (additions.length > 0 && compareZxid(additions.at(0).zxid, lastZxid) <= 0) this.#sum(additions.shift()!, -1);
    if (this.#revision === quotas.revision) return;
    this.#revision = quotas.revision;
    this.#sums.clear();
    for (const addition of additions) this.#sum(addition, 1);
  }

  #sum({ path, bytes, count }: UsageDelta, sign: 1 | -1): void {
    const on = this.#tree.quotas.covering(path);
    if (on === null) return;
    const sum = this.#sums.getOrInsertComputed(on, () => ({ bytes: 0, count: 0 }));
    sum.bytes += sign * bytes;
    sum.count += sign * count;
  }
}
