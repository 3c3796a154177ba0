import { brand } from '../util/brand.ts';
import { setErrorName } from '../util/error-name.ts';
import { Err } from './codes.ts';
import { isSystemCode, type SystemCode } from './system-codes.ts';

/**
 * The outcome of a failed request: `not-done` if it certainly changed nothing, `unknown` if it might have taken effect.
 */
export type Outcome = 'not-done' | 'unknown';

const NUMBER_OF_CODE = {
  SYSTEM_ERROR: Err.systemError,
  RUNTIME_INCONSISTENCY: Err.runtimeInconsistency,
  DATA_INCONSISTENCY: Err.dataInconsistency,
  MARSHALLING_ERROR: Err.marshallingError,
  UNIMPLEMENTED: Err.unimplemented,
  BAD_ARGUMENTS: Err.badArguments,
  UNKNOWN_SESSION: Err.unknownSession,
  NEW_CONFIG_NO_QUORUM: Err.newConfigNoQuorum,
  RECONFIG_IN_PROGRESS: Err.reconfigInProgress,
  NO_NODE: Err.noNode,
  NO_AUTH: Err.noAuth,
  BAD_VERSION: Err.badVersion,
  NO_CHILDREN_FOR_EPHEMERALS: Err.noChildrenForEphemerals,
  NODE_EXISTS: Err.nodeExists,
  NOT_EMPTY: Err.notEmpty,
  SESSION_EXPIRED: Err.sessionExpired,
  INVALID_ACL: Err.invalidAcl,
  AUTH_FAILED: Err.authFailed,
  SESSION_MOVED: Err.sessionMoved,
  NOT_READ_ONLY: Err.notReadOnly,
  EPHEMERAL_ON_LOCAL_SESSION: Err.ephemeralOnLocalSession,
  NO_WATCHER: Err.noWatcher,
  REQUEST_TIMEOUT: Err.requestTimeout,
  RECONFIG_DISABLED: Err.reconfigDisabled,
  SESSION_CLOSED_REQUIRE_SASL_AUTH: Err.sessionClosedRequireSaslAuth,
  QUOTA_EXCEEDED: Err.quotaExceeded,
  THROTTLED_OP: Err.throttledOp,
  CONNECTION_LOSS: -4,
  OPERATION_TIMEOUT: -7,
} as const;

/** Why no server could be reached over TLS. */
export type TlsFault =
  | 'TLS_CERTIFICATE_EXPIRED'
  | 'TLS_WRONG_NAME'
  | 'TLS_UNKNOWN_AUTHORITY'
  | 'TLS_WRONG_SECRET'
  | 'TLS_PLAIN_PORT'
  | 'TLS_CERTIFICATE_REQUIRED'
  | 'TLS_CERTIFICATE_REFUSED'
  | 'TLS_FAILED';

/**
 * ZooKeeper's error names, such as `NO_NODE`, `NODE_EXISTS`, `BAD_VERSION`, `NO_AUTH`, `CONNECTION_LOSS` and
 * `SESSION_EXPIRED` (the manual's error reference has all of them), and those of this library:
 *
 * - `NODE_STOPPED`: `stop()` was called, or the replica failed.
 * - `OVERLOADED`: a limit on outstanding requests was reached. Nothing was sent.
 * - `ENDED_HOLD`: the hold to which a write or a new hold was tied has ended, or a write of lost work would have replaced
 *   newer data. Nothing was written or acquired.
 * - `NOT_LOADED`: a mirror or a live list was read before its first load.
 * - `ABORTED`: the caller's AbortSignal aborted.
 * - `EXPIRED_HISTORY`: a change stream cannot continue without a gap.
 * - `EXPLICIT_REFUSAL`: a procedure refused the call. The error's `reason` is the application's own code.
 * - `BAD_OPTIONS`: an option is invalid.
 * - `PORT_UNAVAILABLE`: a port could not be opened. `cause` is the system error.
 * - `DIRECTORY_LOCKED`: another server has the data directory open.
 * - `ENOSPC`, `EIO` and other system codes: a file operation of the storage failed. `cause` is the system error.
 * - `STORAGE_FAILED`: the storage failed without a system code. `cause` is the underlying error.
 * - `CORRUPT`, `DIVERGED`, `FOREIGN`: see {@link DataError}.
 *
 * Later versions can add codes.
 */
export type ErrorCode =
  | keyof typeof NUMBER_OF_CODE
  | 'NODE_STOPPED'
  | 'OVERLOADED'
  | 'ABORTED'
  | 'EXPIRED_HISTORY'
  | 'ENDED_HOLD'
  | 'NOT_LOADED'
  | 'EXPLICIT_REFUSAL'
  | 'BAD_OPTIONS'
  | 'PORT_UNAVAILABLE'
  | 'DIRECTORY_LOCKED'
  | 'STORAGE_FAILED'
  | 'CORRUPT'
  | 'DIVERGED'
  | 'FOREIGN'
  | SystemCode;

const CODE_OF_NUMBER = new Map<number, ErrorCode>(
  Object.entries(NUMBER_OF_CODE).map(([code, n]) => [n, code as ErrorCode]),
);

/**
 * An expected error. It reports what happened (`code`), to which znode (`path`), and whether the request might have
 * taken effect (`outcome`).
 */
export class ZabError extends Error {
  /** An own property, so that `JSON.stringify` includes it. */
  override readonly name = 'ZabError';

  constructor(
    readonly code: ErrorCode,
    message: string,
    readonly outcome: Outcome = 'not-done',
    readonly path?: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }

  /** ZooKeeper's number for the code; undefined for codes specific to this library. */
  get number(): number | undefined {
    return (NUMBER_OF_CODE as Record<string, number>)[this.code];
  }

  /**
   * Creates the error for a server's error number: the request was rejected and changed nothing. `chroot` is the znode
   * that `path` is relative to, and might be the one that is missing. `why` is appended to the message.
   */
  static fromNumber(err: number, path?: string, chroot = '', why = ''): ZabError {
    return errorOfNumber(err, path, chroot, why);
  }
}
setErrorName(ZabError, 'ZabError');
brand(ZabError, 'ZabError');

/** No server could be reached, because TLS failed with every one: a CONNECTION_LOSS with its cause. */
export class TlsError extends ZabError {
  constructor(
    readonly fault: TlsFault,
    problem: string,
    outcome?: Outcome,
  ) {
    super('CONNECTION_LOSS', `${fault}: ${problem}`, outcome);
  }
}
brand(TlsError, 'TlsError');

/**
 * A server cannot use its stored data.
 *
 * - `CORRUPT`: a file is corrupt, missing or inconsistent with the others.
 * - `DIVERGED`: the server's history differs from the ensemble's.
 * - `FOREIGN`: the data belongs to another ensemble or server, or the node keeps its data in another storage.
 */
export class DataError extends ZabError {
  declare readonly code: 'CORRUPT' | 'DIVERGED' | 'FOREIGN';

  constructor(code: DataError['code'], message: string, options?: ErrorOptions) {
    super(code, message, 'not-done', undefined, options);
  }
}
brand(DataError, 'DataError');

/** Whether an error concerns the server's own storage, as opposed to a request. Its message can name files. */
export const isStorageError = ({ code }: ZabError): boolean =>
  isSystemCode(code) || ['CORRUPT', 'DIVERGED', 'FOREIGN', 'DIRECTORY_LOCKED', 'STORAGE_FAILED'].includes(code);

/**
 * Runs `make`, whose errors get no stack trace, unless `Error` is frozen. It is for errors that are returned in bulk as
 * results: a trace costs more than the read that has failed, and shows only this library's frames.
 */
export function withoutStack<T>(make: () => T): T {
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', 0);
  try {
    return make();
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

/** Outside the class: esbuild renames a class that refers to itself, and `console.log` shows that name. */
function errorOfNumber(err: number, path: string | undefined, chroot: string, why: string): ZabError {
  const code = CODE_OF_NUMBER.get(err) ?? 'SYSTEM_ERROR';
  const at = path === undefined ? '' : `: ${path}`;
  const below = err === Err.noNode && chroot !== '' ? ` below the chroot ${chroot}` : '';
  return new ZabError(code, `${code} (${err})${at}${below}${why === '' ? '' : `: ${why}`}`, 'not-done', path);
}
