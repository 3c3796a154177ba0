import type { MultiErrorResults, MultiResult } from '../../api/operations.ts';
import { Err, Op } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { MultiOp } from '../../base/model/records.ts';
import { memoizeLast } from '../../base/util/memoize-last.ts';
import { isRootQuota, outer, parentOf } from '../../tree/paths.ts';
import type { OpResult } from '../../tree/tree.ts';

/**
 * The error of a failed multi. `code` and `path` are those of the operation that failed, and `results` has the error of
 * each operation. None of the operations was applied.
 */
export class MultiError extends ZabError implements MultiErrorResults {
  constructor(
    error: ZabError,
    part: number,
    readonly results: readonly (ZabError | null)[],
    of = 'a multi',
  ) {
    super(error.code, `${error.message} (part ${part} of ${of})`, 'not-done', error.path);
  }
}

/**
 * The results of a multi that was applied, one for each operation
 * (docs/internals/protocol/client-port.md#multi).
 */
export function multiResults(results: readonly OpResult[]): MultiResult[] {
  return results.map(({ type, path, stat }) => {
    switch (type) {
      case Op.delete:
        return { type: 'delete' };
      case Op.check:
        return { type: 'check' };
      case Op.setData:
        return { type: 'setData', stat: stat! };
      case Op.create:
        // No Stat, because this result has none over the network either.
        return { type: 'create', path: path!, stat: null };
      default:
        return { type: 'create', path: path!, stat };
    }
  });
}

/** The cause of a QUOTA_EXCEEDED at a path, for a session that has the tree at hand; otherwise ''. */
export type ExplainQuota = (path: string | undefined) => string;

/** The error for a call that a server rejected. */
export function rejectionError(
  err: number,
  path: string | undefined,
  isCreate: boolean,
  chroot = '',
  explain?: ExplainQuota,
): ZabError {
  const cause = err === Err.quotaExceeded && explain ? explain(path) : causeOf(err, path, isCreate);
  return ZabError.fromNumber(err, path, chroot, cause);
}

/** The cause of a rejection if its code does not make it obvious, otherwise ''. Servers send only the code. */
function causeOf(err: number, path: string | undefined, isCreate: boolean): string {
  if (err === Err.invalidAcl) return 'the ACL is empty or malformed, or uses auth in a session without an identity';
  if (err === Err.quotaExceeded) return 'the write would exceed a hard quota or the memory budget';
  if (err === Err.badArguments && isRootQuota(path ?? '')) return 'the root cannot have a quota';
  if (!isCreate || path === undefined) return '';
  if (err === Err.noNode) return `its parent ${outer(parentOf(path))} does not exist`;
  return err === Err.unimplemented ? 'the ensemble does not support this mode; TTL znodes require extendedTypes' : '';
}

/** The error of a multi that failed at one operation. */
export function multiError(
  results: readonly OpResult[],
  ops: readonly MultiOp[],
  chroot = '',
  explain?: ExplainQuota,
): ZabError {
  const at = results.findIndex(({ err }) => err !== Err.ok);
  const op = ops[at];
  return failedAt(
    results,
    at,
    rejectionError(results[at].err, op?.path, op !== undefined && 'flags' in op, chroot, explain),
  );
}

/**
 * The error of a transaction whose operation `at` failed with `error`. Earlier operations have null as their error, and
 * later ones RUNTIME_INCONSISTENCY. Those share one object, because an error costs more than an operation.
 */
export function failedAt(results: readonly OpResult[], at: number, error: ZabError, of?: string): MultiError {
  const later = memoizeLast((err: number) => ZabError.fromNumber(err));
  const errors = results.map(({ err }, part) => (part === at ? error : err === Err.ok ? null : later(err)));
  return new MultiError(error, at, errors, of);
}
