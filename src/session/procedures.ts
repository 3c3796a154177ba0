import type { CallOptions } from '../api/operations.ts';
import type { ProcedureResult } from '../api/procedures.ts';
import { Err } from '../model/codes.ts';
import { ZabError } from '../model/errors.ts';
import type { Acl, MultiRequest } from '../model/records.ts';
import { OPEN_ACL } from '../tree/acl.ts';
import { answerIn, callRequest, isAnswer } from '../tree/procedure-call.ts';
import type { OpResult } from '../tree/tree.ts';
import { octetsFromText } from '../util/bytes.ts';
import { MultiError, multiResults, refusal } from './answers.ts';
import { badArgument, checkOptions, show } from './arguments.ts';

/* Calls of procedures: from the arguments of the public API to a request, and from its results. */

/**
 * A call of a procedure has changed nothing. With the code UNIMPLEMENTED the leader does not have
 * the procedure. With SYSTEM_ERROR the procedure threw, took too long or returned nonsense.
 */
export class ProcedureError extends ZabError {
  constructor(
    code: 'UNIMPLEMENTED' | 'SYSTEM_ERROR',
    readonly procedure: string,
    problem: string,
  ) {
    super(code, `${code}: procedure ${procedure} ${problem}`, 'not-done');
  }
}

/** Whether a procedure can have this name. */
export const isProcedureName = (name: unknown): name is string =>
  typeof name === 'string' && /^[\w.-]{1,100}$/.test(name);

/** `isShown`: the server that the session is connected to shows the procedure's own result. */
export function procedureRequest(
  name: string,
  args: unknown,
  options: CallOptions | undefined,
  isShown: boolean,
  defaultAcl: readonly Acl[] = OPEN_ACL,
): MultiRequest {
  if (!isProcedureName(name))
    throw badArgument(`a procedure's name has 1 to 100 letters, digits, _, - or ., not ${show(name)}`);
  checkOptions('call', options);
  return callRequest(
    { name, args: args === undefined ? null : octetsFromText(jsonOf(name, args)), defaultAcl },
    isShown,
  );
}

function jsonOf(name: string, args: unknown): string {
  let json: string | undefined;
  try {
    json = JSON.stringify(args);
  } catch (error) {
    throw badArgument(`the arguments of procedure ${name} can't be written as JSON: ${(error as Error).message}`);
  }
  if (json === undefined)
    throw badArgument(`the arguments of procedure ${name} can't be written as JSON: they are ${show(args)}`);
  return json;
}

/** The result of a call that became a transaction, or its error. */
export function procedureResult(name: string, results: readonly OpResult[]): ProcedureResult | ZabError {
  const head = results[0]?.path ?? null;
  if (!isAnswer(head)) return notRun(name, results[0]?.err ?? Err.ok);
  const answer = answerIn(head);
  if (answer === null)
    return new ZabError(
      'MARSHALLING_ERROR',
      `MARSHALLING_ERROR: the answer of procedure ${name} can't be read`,
      'unknown',
    );
  const parts = results.slice(1);
  const at = parts.findIndex(({ err }) => err !== Err.ok);
  if (at === -1) return { results: multiResults(parts), result: answer.result };
  const { problem, refused } = answer;
  if (problem !== undefined) {
    return new ProcedureError(parts[at].err === Err.unimplemented ? 'UNIMPLEMENTED' : 'SYSTEM_ERROR', name, problem);
  }
  if (refused?.isRead)
    return ZabError.fromNumber(parts[at].err, refused.path, '', `the caller of procedure ${name} may not read it`);
  const errors = parts.map(({ err }, part) => {
    if (err === Err.ok) return null;
    return part === at ? refusal(err, refused?.path, refused?.isCreate === true) : refusal(err, undefined, false);
  });
  return new MultiError(errors[at]!, at, errors, `procedure ${name}`);
}

/** The leader has taken the request for a multi, and refused it. */
function notRun(name: string, err: number): ZabError {
  if (err !== Err.badArguments) return refusal(err, undefined, false);
  const why =
    "the leader, or the server of the session, is Apache ZooKeeper's or a replica without procedures, or the leader is too old for a defaultAcl";
  return new ProcedureError('UNIMPLEMENTED', name, `can't be called: ${why}`);
}
