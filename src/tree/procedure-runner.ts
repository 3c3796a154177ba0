import type Long from 'long';
import type { Id, MultiOp } from '../base/model/records.ts';
import type { PendingTree } from './pending-tree.ts';
import type { ProcedureCall } from './procedure-call.ts';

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
