import { Op } from '../../base/model/codes.ts';
import type { TxnBody } from '../../base/model/records.ts';
import { writeDataAndStat, writeMultiResults, writePathAndStat, writeStat } from '../../io/wire/client-replies.ts';
import type { JuteWriter } from '../../io/wire/jute.ts';
import type { OpResult, TxnResult } from '../../tree/tree.ts';

/** The writes that a client can request. */
const WRITES: ReadonlySet<number> = new Set([
  Op.create,
  Op.create2,
  Op.createContainer,
  Op.createTtl,
  Op.delete,
  Op.setData,
  Op.setAcl,
  Op.multi,
  Op.reconfig,
  Op.closeSession,
]);

export const isWriteOp = (op: number): boolean => WRITES.has(op);

/**
 * Writes the body of the reply to a successful write (docs/internals/protocol/client-port.md): of the
 * operation `op`, which became the transaction `body`. `parts` are the operations of a multi that
 * contains a create2.
 */
export function writeResult(
  w: JuteWriter,
  body: TxnBody,
  { path, stat, results }: TxnResult,
  op: number,
  parts: readonly number[],
): void {
  switch (op) {
    case Op.create:
      return w.string(path);
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
      return writePathAndStat(w, path!, stat!);
    case Op.setData:
    case Op.setAcl:
      return writeStat(w, stat!);
    case Op.reconfig:
      return writeDataAndStat(w, 'data' in body ? body.data : null, stat!);
    case Op.multi:
      return writeMultiResults(
        w,
        parts.length === 0 ? results! : results!.map((result, i) => withRequestedOp(result, parts[i])),
      );
  }
}

/**
 * A create2 in a multi is logged as a create, because 3.8.0 servers cannot read anything else there. Its result still
 * includes the Stat (ZOOKEEPER-4026).
 */
const withRequestedOp = (result: OpResult, op: number): OpResult =>
  op === Op.create2 && result.type === Op.create ? { ...result, type: op } : result;
