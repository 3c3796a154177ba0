import type Long from 'long';
import type { Id } from '../model/records.ts';
import type { MultiOperation, MultiResult } from './operations.ts';
import type { TreeReader } from './tree.ts';

/**
 * The tree that a procedure reads. It includes every transaction that the leader has proposed so far. The methods are
 * those of {@link TreeReader} and can read every znode. With `procedureReads: 'caller'` they throw NO_AUTH where the
 * caller's own request would be rejected.
 */
export type ProcedureTree = Pick<
  TreeReader,
  'getData' | 'exists' | 'getChildren' | 'getAcl' | 'getAllChildrenNumber' | 'walk'
>;

/** The session that calls a procedure, and the time of the call. */
export interface ProcedureCaller {
  /** The session id. */
  readonly session: Long;
  /** The authenticated identities of the session. The ACL checks of the returned operations use them. */
  readonly identities: readonly Id[];
  /** The leader's wall-clock time, in ms since 1970. It becomes the `ctime` or `mtime` of what the procedure writes. */
  readonly time: number;
}

/**
 * What a procedure returns: the operations to apply atomically and, optionally, a result for the caller, which is
 * serialised as JSON.
 */
export type ProcedureReturn =
  | readonly MultiOperation[]
  | { readonly operations: readonly MultiOperation[]; readonly result?: unknown };

/**
 * Not part of the public API. Declares a procedure as a method, so that it can narrow the type of `args`.
 *
 * @internal
 */
interface ProcedureForm {
  run(tree: ProcedureTree, args: unknown, caller: ProcedureCaller): ProcedureReturn;
}

/**
 * A function that runs on the leader and returns the operations to apply for a {@link Session.call}. It must be
 * synchronous and depend only on its parameters: the tree, the caller's `args` after a JSON round trip, and the caller.
 */
export type Procedure = ProcedureForm['run'];

/** The outcome of a successful {@link Session.call}. */
export interface ProcedureResult<Result = unknown> {
  /** The result of each operation that the procedure returned. */
  readonly results: readonly MultiResult[];
  /** The procedure's own `result`, after a JSON round trip. */
  readonly result: Result;
}
