import type { Transaction } from '../../../src/index.ts';

/** Amounts that are moved between accounts: the sum of all stays the same. */
export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

const balanceOf = (tx: Transaction, account: string): number => Number(tx.getData(`/bank/${account}`)?.text() ?? 0);

/** Moves an amount, or as much as there is. The result is what was moved. */
export function transfer(tx: Transaction, { from, to, amount }: Transfer): { result: number } {
  const moved = Math.min(amount, balanceOf(tx, from));
  if (moved === 0 || from === to) return { result: 0 };
  tx.set(`/bank/${from}`, String(balanceOf(tx, from) - moved));
  tx.set(`/bank/${to}`, String(balanceOf(tx, to) + moved));
  return { result: moved };
}
