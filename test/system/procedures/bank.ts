import type { MultiOperation, ProcedureReturn, ProcedureTree } from '../../../src/index.ts';

/** Amounts that are moved between accounts: the sum of all stays the same. */
export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

const balanceOf = (tree: ProcedureTree, account: string): number =>
  Number(tree.getData(`/bank/${account}`)?.text() ?? 0);

/** Moves an amount, or as much as there is. The result is what was moved. */
export function transfer(tree: ProcedureTree, { from, to, amount }: Transfer): ProcedureReturn {
  const moved = Math.min(amount, balanceOf(tree, from));
  if (moved === 0 || from === to) return { operations: [], result: 0 };
  const put = (account: string, balance: number): MultiOperation => ({
    type: 'setData',
    path: `/bank/${account}`,
    data: String(balance),
  });
  return {
    operations: [put(from, balanceOf(tree, from) - moved), put(to, balanceOf(tree, to) + moved)],
    result: moved,
  };
}
