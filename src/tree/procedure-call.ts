import { CreateFlag, Op } from '../base/model/codes.ts';
import type { Acl, CheckRequest, CheckTxn, MultiOp, MultiRequest } from '../base/model/records.ts';
import type { Octets } from '../base/util/bytes.ts';
import { OPEN_ACL } from './acl.ts';

/*
 * The encoding of a procedure call (docs/internals/recipes.md#procedures-on-the-wire), in requests and transactions
 * that every ZooKeeper server can read. Call data is carried in the path of a check that does not start with a slash.
 * No znode has such a path, so a leader without procedures rejects the entire request, and in a transaction the check
 * has no effect.
 */
const CALL_PREFIX = 'procedure:';

/** The version in a request's check: whether the caller's server forwards the response. */
const HIDDEN = 0;
const SHOWN = 1;

export interface ProcedureCall {
  readonly name: string;
  /** The arguments as JSON; null for none. */
  readonly args: Octets | null;
  /** The caller's ACL for creates that name none. */
  readonly defaultAcl: readonly Acl[];
}

/** A procedure's own decision against a call. */
export interface Refusal {
  readonly reason: string;
  readonly details?: unknown;
}

/** What the caller receives in addition to the results of the operations. */
export interface ProcedureResponse {
  readonly result?: unknown;
  /** Why the procedure was not run or failed, as a clause about it. */
  readonly problem?: string;
  /** A refusal always comes with a `problem`, for the clients of releases that do not know this field. */
  readonly refusal?: Refusal;
  /** The operation or the read that was refused. */
  readonly refused?: { readonly path: string; readonly isCreate: boolean; readonly isRead?: boolean };
}

/** `isShown`: the session's server knows {@link parseResponse}. */
export function callRequest({ name, args, defaultAcl }: ProcedureCall, isShown: boolean): MultiRequest {
  const path = CALL_PREFIX + name;
  const ops: MultiOp[] = [
    { op: Op.check, path, version: isShown ? SHOWN : HIDDEN },
    { op: Op.setData, path, data: args, version: -1 },
  ];
  // A leader that does not know this part rejects the call, so it cannot create a znode with an open ACL.
  if (defaultAcl !== OPEN_ACL)
    ops.unshift({ op: Op.create, path, data: null, acl: defaultAcl, flags: CreateFlag.persistent, ttl: 0 });
  return { op: Op.multi, ops };
}

/** The call that a multi encodes; null for any other multi. */
export function parseCall({ ops }: MultiRequest): ProcedureCall | null {
  const first = ops[0];
  const hasAcl = first.op === Op.create && first.path.startsWith(CALL_PREFIX);
  if (ops.length !== (hasAcl ? 3 : 2)) return null;
  const [head, body] = ops.slice(-2);
  if (head.op !== Op.check || head.version !== SHOWN || !head.path.startsWith(CALL_PREFIX)) return null;
  const defaultAcl = hasAcl ? (first.acl ?? []) : OPEN_ACL;
  return { name: head.path.slice(CALL_PREFIX.length), args: body.op === Op.setData ? body.data : null, defaultAcl };
}

/** Whether a multi whose first part has this path may be a call. */
export const isCallPath = (path: string): boolean => path.startsWith(CALL_PREFIX);

/** A part of a client's call as its server forwards it, with the response enabled. */
export const shownPart = (part: MultiOp): MultiOp =>
  part.op === Op.check && part.version === HIDDEN && part.path.startsWith(CALL_PREFIX)
    ? { ...part, version: SHOWN }
    : part;

/** A response, as JSON, encoded as a part of a multi. */
export const responsePart = (json: string): CheckRequest => ({ op: Op.check, path: CALL_PREFIX + json, version: 0 });

/** A response, as JSON, encoded as the first part of the call's transaction. */
export const responseTxn = (json: string): CheckTxn => ({ type: Op.check, path: CALL_PREFIX + json, version: 0 });

/** Whether the path of a part or of its result is a response. */
export const isResponsePath = (path: string | null): path is string => path?.startsWith(CALL_PREFIX) === true;

/** Reads what {@link responseTxn} has written; null for anything else. */
export function parseResponse(path: string): ProcedureResponse | null {
  try {
    const answer: unknown = JSON.parse(path.slice(CALL_PREFIX.length));
    return typeof answer === 'object' ? answer : null;
  } catch {
    return null;
  }
}

/** Whether the first result of a multi is the response of a procedure that refused its call. */
export const isRefusal = (path: string | null): boolean =>
  isResponsePath(path) && parseResponse(path)?.refusal !== undefined;
