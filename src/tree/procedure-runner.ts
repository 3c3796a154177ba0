import type Long from 'long';
import { Op } from '../base/model/codes.ts';
import type { CreateTxn, Id, MultiOp, TxnBody } from '../base/model/records.ts';
import type { MultiParts } from './multi-parts.ts';
import type { PendingTree } from './pending-tree.ts';
import { type ProcedureCall, responseTxn } from './procedure-call.ts';

/** Who requests a transaction, and when. */
export interface Requester {
  readonly session: Long;
  readonly identities: readonly Id[];
  /** The leader's wall clock, ms. */
  readonly time: number;
}

/** How a procedure has ended. */
export interface ProcedureOutcome {
  /** The response as JSON. */
  readonly answer: string;
  /** The error number with which its writes are discarded, if they are. */
  readonly err?: number;
}

/** Prepares the next part of the call's transaction. Returns the path of its znode, or the error number. */
export type Write = (op: MultiOp) => string | number;

/** The procedures of a leader. */
export interface ProcedureRunner {
  /** Must not throw. `tree` and `write` are valid until it returns. After a write has failed, so has the call. */
  run(call: ProcedureCall, requester: Requester, tree: PendingTree, write: Write): ProcedureOutcome;
}

/** The transaction of a call that `run` executes: its response, followed by its writes and the operations it returns. */
export function prepareCall(parts: MultiParts, session: Long, run: (write: Write) => ProcedureOutcome): TxnBody[] {
  const ops: MultiOp[] = [];
  const txns: TxnBody[] = [];
  parts.begin();
  const outcome = run((op) => {
    const txn = parts.next(op, txns.length);
    ops.push(op);
    txns.push(txn);
    return txn.type === Op.error ? txn.err : (txn as CreateTxn).path;
  });
  if (outcome.err !== undefined) parts.discard();
  parts.end(txns, session);
  if (outcome.err !== undefined) return [responseTxn(outcome.answer), { type: Op.error, err: outcome.err }];
  const at = txns.findIndex(({ type }) => type === Op.error);
  if (at === -1) return [responseTxn(outcome.answer), ...txns];
  const { path, op } = ops[at];
  const isCreate = op !== Op.delete && op !== Op.setData && op !== Op.check;
  return [responseTxn(JSON.stringify({ refused: { path, isCreate } })), ...txns];
}
