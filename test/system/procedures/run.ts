import type { MultiOperation, Transaction } from '../../../src/index.ts';

/** A procedure that makes the writes of a multi, without their versions. */
export function run(tx: Transaction, operations: readonly MultiOperation[]): void {
  for (const { type, path, data, ...options } of operations) {
    if (type === 'create') tx.create(path, data, options);
    else if (type === 'setData') tx.set(path, data);
    else tx.delete(path);
  }
}
