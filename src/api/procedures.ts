import type Long from 'long';
import type { Id } from '../model/records.ts';
import type { MultiOperation, MultiResult } from './operations.ts';
import type { TreeReader } from './tree.ts';

/**
 * Reads for a procedure: the tree with everything applied that the leader has proposed before. They
 * are those of {@link TreeReader}, and see every znode. With `procedureReads: 'caller'` they throw
 * NO_AUTH where the caller's own request would be refused.
 */
export type ProcedureTree = Pick<
  TreeReader,
  'getData' | 'exists' | 'getChildren' | 'getAcl' | 'getAllChildrenNumber' | 'walk'
>;

/** Who calls a procedure, and when. */
export interface ProcedureCaller {
  /** The session's id. */
  readonly session: Long;
  /** What the session has proved to be. The operations are checked with these. */
  readonly identities: readonly Id[];
  /** The leader's wall clock, ms since 1970: the `ctime` or `mtime` of what the procedure writes. */
  readonly time: number;
}

/** What a procedure wants done, all or nothing, and what its caller is told, as JSON carries it. */
export type ProcedureReturn =
  | readonly MultiOperation[]
  | { readonly operations: readonly MultiOperation[]; readonly result?: unknown };

/** As a method, so that a procedure may name the type of its arguments. */
interface ProcedureForm {
  run(tree: ProcedureTree, args: unknown, caller: ProcedureCaller): ProcedureReturn;
}

/**
 * Decides at the leader what a call does. It must be synchronous and depend on nothing but what it
 * is given. `args` is what JSON made of the caller's arguments.
 */
export type Procedure = ProcedureForm['run'];

/** What a call of a procedure did: the results of its operations, and its own. */
export interface ProcedureResult<Result = unknown> {
  readonly results: readonly MultiResult[];
  readonly result: Result;
}
