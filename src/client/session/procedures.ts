import type Long from 'long';
import type { CallOptions } from '../../api/operations.ts';
import type { ProcedureResult } from '../../api/procedures.ts';
import { Err } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Acl, MultiRequest } from '../../base/model/records.ts';
import { frozenZxid } from '../../base/model/zxid.ts';
import { octetsFromText } from '../../base/util/bytes.ts';
import { messageOf } from '../../base/util/exceptions.ts';
import { losslessJson } from '../../base/util/lossless-json.ts';
import { show } from '../../base/validation/values.ts';
import { OPEN_ACL } from '../../tree/acl.ts';
import { callRequest, isResponsePath, parseResponse } from '../../tree/procedure-call.ts';
import type { OpResult } from '../../tree/tree.ts';
import { badArgument } from './arguments.ts';
import { checkOptions } from './call-options.ts';
import { type ExplainQuota, failedAt, multiResults, rejectionError } from './results.ts';
import { USAGES } from './usages.ts';

/* Encodes procedure calls as requests, and decodes their results. */

/**
 * The error of a failed procedure call, which changed nothing. The code is UNIMPLEMENTED if the leader does not have
 * the procedure, SYSTEM_ERROR if the procedure threw, took too long or returned an invalid value, and EXPLICIT_REFUSAL
 * if it called `tx.refuse`.
 */
export class ProcedureError extends ZabError {
  /** With EXPLICIT_REFUSAL: the application's own code, as passed to `tx.refuse`. */
  declare readonly reason?: string;
  /** With EXPLICIT_REFUSAL: the details that were passed to `tx.refuse`, after a JSON round trip. */
  declare readonly details?: unknown;

  constructor(
    code: 'UNIMPLEMENTED' | 'SYSTEM_ERROR' | 'EXPLICIT_REFUSAL',
    /** The name of the procedure. */
    readonly procedure: string,
    problem: string,
  ) {
    super(code, `${code}: procedure ${procedure} ${problem}`, 'not-done');
  }
}

/** Whether `name` is a valid procedure name. */
export const isProcedureName = (name: unknown): name is string =>
  typeof name === 'string' && /^[\w.-]{1,100}$/.test(name);

/** `isShown`: the session's server is known to pass on the procedure's own result. */
export function procedureRequest(
  name: string,
  args: unknown,
  options: CallOptions | undefined,
  isShown: boolean,
  defaultAcl: readonly Acl[] = OPEN_ACL,
): MultiRequest {
  if (!isProcedureName(name))
    throw badArgument(`a procedure name must have 1 to 100 letters, digits, _, - or ., not ${show(name)}`);
  checkOptions(USAGES.call, options);
  return callRequest(
    { name, args: args === undefined ? null : octetsFromText(jsonOf(name, args)), defaultAcl },
    isShown,
  );
}

function jsonOf(name: string, args: unknown): string {
  try {
    return losslessJson(args);
  } catch (error) {
    throw badArgument(`the argument of procedure ${name} cannot be sent: ${messageOf(error)}`);
  }
}

/** The result of a call that became a transaction, or its error. */
export function procedureResult(
  name: string,
  zxid: Long,
  results: readonly OpResult[],
  explain?: ExplainQuota,
): ProcedureResult | ZabError {
  const head = results[0]?.path ?? null;
  if (!isResponsePath(head)) return notRunError(name, results[0]?.err ?? Err.ok);
  const answer = parseResponse(head);
  if (answer === null)
    return new ZabError(
      'MARSHALLING_ERROR',
      `MARSHALLING_ERROR: the result of procedure ${name} cannot be decoded`,
      'unknown',
    );
  const parts = results.slice(1);
  const at = parts.findIndex(({ err }) => err !== Err.ok);
  if (at === -1) return { results: multiResults(parts), result: answer.result, zxid: frozenZxid(zxid) };
  const { problem, refused, refusal } = answer;
  if (problem !== undefined && refusal)
    return Object.assign(new ProcedureError('EXPLICIT_REFUSAL', name, problem), {
      reason: refusal.reason,
      details: refusal.details,
    });
  if (problem !== undefined) {
    return new ProcedureError(parts[at].err === Err.unimplemented ? 'UNIMPLEMENTED' : 'SYSTEM_ERROR', name, problem);
  }
  if (refused?.isRead)
    return ZabError.fromNumber(
      parts[at].err,
      refused.path,
      '',
      `the caller of procedure ${name} has no permission to read it`,
    );
  const error = rejectionError(parts[at].err, refused?.path, refused?.isCreate === true, '', explain);
  return failedAt(parts, at, error, `procedure ${name}`);
}

/** The error for a leader that treated the request as an ordinary multi and rejected it. */
function notRunError(name: string, err: number): ZabError {
  if (err !== Err.badArguments) return rejectionError(err, undefined, false);
  const why = "the leader or the session's server is Apache ZooKeeper";
  return new ProcedureError('UNIMPLEMENTED', name, `cannot be called: ${why}`);
}
