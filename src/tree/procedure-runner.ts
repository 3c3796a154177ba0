import type Long from 'long';
import type { Id, MultiOp } from '../model/records.ts';
import type { PendingTree } from './pending-tree.ts';
import type { ProcedureCall, ProcedureResponse } from './procedure-call.ts';

/** Who requests a transaction, and when. */
export interface Requester {
  readonly session: Long;
  readonly identities: readonly Id[];
  /** The leader's wall clock, ms. */
  readonly time: number;
}

/**
 * The operations that a procedure requests, with the {@link ProcedureResponse} as JSON. Or the error number of its
 * failure, with the response that gives the reason.
 */
export type ProcedureOutcome =
  | { readonly ops: readonly MultiOp[]; readonly answer: string }
  | { readonly err: number; readonly failure: ProcedureResponse };

/** The procedures of a leader. */
export interface ProcedureRunner {
  /** Must not throw. `tree` is valid until it returns. */
  run(call: ProcedureCall, requester: Requester, tree: PendingTree): ProcedureOutcome;
}
