import type Long from 'long';
import { Err, Op } from '../base/model/codes.ts';
import type { MultiOp, TxnBody } from '../base/model/records.ts';
import type { GrowthLimit } from './growth-limit.ts';
import type { Outstanding } from './outstanding.ts';
import type { ProposedUsage } from './proposed-usage.ts';
import { GIVE_WAY } from './wait-queues.ts';

/**
 * Prepares the parts of a multi, all or none. A failed multi is a transaction too: the parts before the failure stay,
 * and the failed one and those after it become errors (docs/internals/protocol/transactions.md).
 */
export class MultiParts {
  /** Whether a multi has begun and not ended. */
  isOpen = false;
  /** Whether its parts have been rolled back. */
  hasFailed = false;
  /** Which of its parts adds the most bytes. */
  #largestPart = 0;
  #largestGrowth = 0;

  constructor(
    readonly out: Outstanding,
    readonly usage: ProposedUsage | null,
    readonly limit: GrowthLimit | null,
    private readonly prepareOne: (op: MultiOp) => TxnBody,
  ) {}

  /** The part at `awaited` gives way, unless an earlier one fails, such as the marker of a multi that is repeated. */
  all(ops: readonly MultiOp[], session: Long, awaited = -1): TxnBody[] {
    const txns: TxnBody[] = [];
    this.begin();
    for (const op of ops)
      txns.push(txns.length === awaited && !this.hasFailed ? this.#giveWay() : this.next(op, txns.length));
    this.end(txns, session);
    return txns;
  }

  #giveWay(): TxnBody {
    this.discard();
    return { type: Op.error, err: GIVE_WAY };
  }

  begin(): void {
    this.usage?.keep();
    this.hasFailed = false;
    this.isOpen = true;
    this.#largestPart = this.#largestGrowth = 0;
    this.out.beginMulti();
  }

  next(op: MultiOp, part: number): TxnBody {
    if (this.hasFailed) return { type: Op.error, err: Err.runtimeInconsistency };
    const before = this.limit?.growth ?? 0;
    const body = this.prepareOne(op);
    const growth = (this.limit?.growth ?? 0) - before;
    if (growth > this.#largestGrowth) {
      this.#largestGrowth = growth;
      this.#largestPart = part;
    }
    if (body.type === Op.error) this.discard();
    return body;
  }

  discard(): void {
    if (this.hasFailed) return;
    this.hasFailed = true;
    this.out.rollBack();
    this.usage?.rollBack();
    this.limit?.rollBack();
  }

  /** If the parts together exceed the memory budget, the one that adds the most fails. */
  end(txns: TxnBody[], session: Long): void {
    if (this.limit?.admit(session) === false) {
      this.discard();
      txns.fill({ type: Op.error, err: Err.runtimeInconsistency }, this.#largestPart);
      txns[this.#largestPart] = { type: Op.error, err: Err.quotaExceeded };
    }
    this.isOpen = false;
    this.out.endMulti();
  }
}
