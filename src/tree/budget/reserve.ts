import { SteadyMap } from '../../base/util/steady-map.ts';

/*
 * The *reserve* is the room above the memory budget (docs/internals/protocol/znodes.md#the-memory-budget). Each kind of
 * write that can use it has an *account*, whose *debt* is what that kind has added. An account has a part that no other
 * can take, so a flood of one kind stops no other.
 *
 * The debt for a *transient* znode, such as a claim, ends with that znode. If it could pay for anything else, each
 * completed job would turn the bytes of its claim into data. Any other debt is repaid when the tree shrinks.
 */

/** The reserve is this part of the budget, and at least {@link MIN_RESERVE} bytes. */
const RESERVE = 1 / 8;
const MIN_RESERVE = 1 << 20;

/**
 * The budget that stays within `bytes` together with its reserve. Where the least reserve would take nearly everything,
 * a quarter is left for data.
 */
export const withoutReserve = (bytes: number): number =>
  Math.max(bytes / 4, Math.min(bytes / (1 + RESERVE), bytes - MIN_RESERVE));

/** What each account has to itself, and the most that it can use, in {@link PARTS} of the reserve. */
const ALLOWANCES = {
  lock: { own: 3, most: 32 },
  claim: { own: 1, most: 10 },
  presence: { own: 1, most: 8 },
  advance: { own: 4, most: 16 },
  excess: { own: 1, most: 15 },
  upkeep: { own: 3, most: 32 },
  other: { own: 0, most: 9 },
  /** What a new leader finds above the budget. It takes any more for a budget that has fallen. */
  inherited: { own: 0, most: 24 },
} as const;
const PARTS = 32;

export type Account = keyof typeof ALLOWANCES;

const ACCOUNTS = Object.keys(ALLOWANCES) as Account[];
/** The accounts that are not transient, in the order of their repayment. */
const LASTING = ACCOUNTS.slice(ACCOUNTS.indexOf('advance'));

/** The room that a write can use. */
export interface Right {
  readonly account: Account;
  /** The parts of that account which it must leave to more important writes. */
  readonly margin?: number;
}

/** Bytes that a transaction adds to an account. `path` is that of a transient znode. */
export interface Charge extends Right {
  readonly bytes: number;
  readonly path?: string;
}

export class Reserve {
  readonly #debts = Object.fromEntries(ACCOUNTS.map((account) => [account, 0])) as Record<Account, number>;
  readonly #transients = new SteadyMap<string, Charge>();
  #transientDebt = 0;
  #lastingDebt = 0;
  #bytes = MIN_RESERVE;
  /** The budget, or the size of a tree that was already larger. */
  #start = Number.POSITIVE_INFINITY;
  /** The reserve starts this much higher if it has shrunk with the budget while it was in use. */
  #lift = 0;

  get isUsed(): boolean {
    return this.#transientDebt + this.#lastingDebt > 0;
  }

  get transientDebt(): number {
    return this.#transientDebt;
  }

  /** The size that the tree never exceeds. */
  get ceiling(): number {
    return this.#start + this.#lift + this.#bytes;
  }

  debtFor(path: string): number {
    return this.#transients.get(path)?.bytes ?? 0;
  }

  /** Follows the budget and the tree's size. If the tree has shrunk, the account `first` is repaid first. */
  update(budget: number, size: number, first?: Account): void {
    const bytes = Number.isFinite(budget) ? Math.max(MIN_RESERVE, RESERVE * budget) : MIN_RESERVE;
    const excess = Math.ceil(size - budget);
    // Otherwise each change of the leader would grant a further reserve.
    if (!Number.isFinite(this.#start) && excess > 0 && excess <= (ALLOWANCES.inherited.most * bytes) / PARTS) {
      this.#start = budget;
      this.charge({ account: 'inherited', bytes: excess });
    }
    this.#start = Math.max(budget, Math.min(this.#start, size - this.#transientDebt));
    this.#lift = Math.max(0, Math.min(this.#lift + this.#bytes - bytes, size - this.#start));
    this.#bytes = bytes;
    if (!this.isUsed) return;
    const used = size - this.#start - this.#lift;
    if (used <= 0) for (const [path, debt] of this.#transients) this.release(path, debt.bytes);
    const owed = Math.max(0, Math.ceil(used - this.#transientDebt));
    for (const account of first === undefined ? LASTING : [first, ...LASTING]) {
      if (this.#lastingDebt <= owed) return;
      this.charge({ account, bytes: -Math.min(this.#debts[account], this.#lastingDebt - owed) });
    }
  }

  /** Whether there is room for `charges`, with which the tree will have `size`. */
  allows(charges: readonly Charge[], size: number): boolean {
    const part = this.#bytes / PARTS;
    const neededBy = ({ bytes, margin = 0 }: Charge): number => bytes + margin * part;
    let promised = charges.reduce((sum, { margin = 0 }) => sum + margin * part, 0);
    let needsMore = false;
    for (const account of ACCOUNTS) {
      const { own, most } = ALLOWANCES[account];
      const added = charges.reduce((sum, charge) => sum + (charge.account === account ? neededBy(charge) : 0), 0);
      const debt = this.#debts[account] + added;
      if (added > 0 && debt > most * part) return false;
      needsMore ||= added > 0 && debt > own * part;
      promised += Math.max(0, own * part - debt);
    }
    return size + (needsMore ? promised : 0) <= this.ceiling;
  }

  charge({ account, bytes, path }: Charge): void {
    if (path === undefined) {
      this.#debts[account] += bytes;
      this.#lastingDebt += bytes;
      return;
    }
    const before = this.#transients.get(path) ?? { account, bytes: 0 };
    this.#debts[before.account] += bytes;
    this.#transientDebt += bytes;
    if (before.bytes + bytes === 0) this.#transients.delete(path);
    else this.#transients.set(path, { account: before.account, bytes: before.bytes + bytes });
  }

  /** The znode at `path` has shrunk by `bytes`. */
  release(path: string, bytes: number): void {
    const debt = this.#transients.get(path);
    if (debt !== undefined) this.charge({ account: debt.account, bytes: -Math.min(bytes, debt.bytes), path });
  }
}
