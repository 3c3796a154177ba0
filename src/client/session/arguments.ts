import type Long from 'long';
import type { CallOptions, ReadOptions } from '../../api/operations.ts';
import type { WatchKind } from '../../api/watches.ts';
import { Err } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import { type LongInput, longOf } from '../../base/model/zxid.ts';
import { detached } from '../../base/util/bytes.ts';
import { warnOfUnknown } from '../../base/util/unknown-options.ts';
import { isSignal, show } from '../../base/validation/values.ts';
import { pathProblem } from '../../tree/paths.ts';

/*
 * Argument validation for the public calls. It throws BAD_ARGUMENTS, before anything is sent, for values that cannot be
 * encoded, for invalid paths and for options that would be ignored. Other ZooKeeper clients take a version, a watcher
 * or a mode where these calls take options, so the error shows the correct usage.
 */

/** The correct usage of each call, for error messages. */
const USAGES = {
  create: "create(path, data, { mode: 'ephemeral' })",
  delete: 'delete(path, { version: 3 })',
  deleteTree: 'deleteTree(path, { signal })',
  set: 'set(path, data, { timeout: 1000 })',
  setData: 'setData(path, data, { version: 3 })',
  setAcl: 'setAcl(path, acl, { version: 3 })',
  multi: 'multi(operations, { signal })',
  call: 'call(procedure, args, { signal })',
  exists: 'exists(path, { watch: listener })',
  getData: 'getData(path, { watch: listener })',
  getChildren: 'getChildren(path, { watch: listener })',
  getAllChildrenNumber: 'getAllChildrenNumber(path, { signal })',
  getEphemerals: 'getEphemerals(prefix, { signal })',
  getAcl: 'getAcl(path, { signal })',
  multiRead: 'multiRead(operations, { signal })',
  sync: 'sync(path, { signal })',
  ready: 'ready({ signal })',
  addAuth: 'addAuth(scheme, credential, { signal })',
  whoAmI: 'whoAmI({ signal })',
  getConfig: 'getConfig({ signal })',
  reconfigure: 'reconfigure({ add: [server], remove: [3] }, { signal })',
  removeWatches: "removeWatches(path, 'any')",
  watch: 'watch(path, listener, { recursive: true })',
  changes: 'changes(path, { since })',
  openSession: 'openSession({ timeout: 10_000 })',
  connect: "connect('host:2181', { timeout: 10_000 })",
} as const;

export type CallName = keyof typeof USAGES;

const OF_ANY_CALL = ['signal', 'timeout'] as const;
const OF_READS = ['watch', ...OF_ANY_CALL] as const;
const OF_CHANGES = ['version', ...OF_ANY_CALL] as const;

/** The options of the calls that do not take just those of any call. Null if they are checked elsewhere. */
const TAKES: Readonly<Partial<Record<CallName, readonly string[] | null>>> = {
  create: ['mode', 'acl', 'ttl', ...OF_ANY_CALL],
  set: null,
  delete: OF_CHANGES,
  setData: OF_CHANGES,
  setAcl: OF_CHANGES,
  reconfigure: OF_CHANGES,
  exists: OF_READS,
  getData: OF_READS,
  getChildren: OF_READS,
  watch: ['recursive', 'capacity', 'signal'],
  changes: ['since', 'copyIfLost', 'signal'],
  openSession: null,
  connect: null,
};

const ADVICE = Object.freeze({ fence: 'only the writes of recipes take it' });

/** Warns of unknown options, for a call that takes only `signal` and `timeout`. */
export const warnOfOthers = (call: string, options: object | undefined): void =>
  warnOfUnknown(call, options, OF_ANY_CALL);

export function badArgument(what: string, path?: string): ZabError {
  const about = path === undefined ? '' : ` ${path}`;
  return new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS (${Err.badArguments})${about}: ${what}`, 'not-done', path);
}

/** The error for a request above the size limit, which is its field `maxRequestBytes`. */
export function tooLarge(bytes: number, maxRequestBytes: number, path?: string): ZabError {
  const what = `a request of ${bytes} bytes exceeds the limit of ${maxRequestBytes} (maxRequestBytes)`;
  return Object.assign(badArgument(what, path), { maxRequestBytes });
}

export const isTooLarge = (error: unknown): boolean => error instanceof ZabError && 'maxRequestBytes' in error;

/** The error for an invalid path, or null for a valid one. In reads and watches, the empty path means the root. */
export function pathError(path: string): ZabError | null {
  const problem = checkedString(path) === '' ? null : pathProblem(path);
  return problem === null ? null : badArgument(`invalid path: ${problem}`, path);
}

/** Validates the path of a read or a watch, and returns a copy that is safe to retain. */
export function checkedPath(path: string): string {
  const error = pathError(path);
  if (error !== null) throw error;
  return detached(path);
}

/** Checks the path of a znode to write, and returns it. `suffix` is what the server will append. */
export function checkedTarget(path: string, suffix = ''): string {
  const problem = pathProblem(checkedString(path) + suffix);
  if (problem !== null) throw badArgument(`invalid path: ${problem}`, path);
  return path;
}

/** Checks a prefix of paths, and returns it; blank or "/" means all paths. */
export function checkedPrefix(prefix: string): string {
  const problem = checkedString(prefix).trim() === '' ? null : pathProblem(`${prefix}x`);
  if (problem !== null) throw badArgument(`invalid path prefix: ${problem}`, prefix);
  return prefix;
}

/** Checks only that a path is a string, and returns it. */
export function checkedString(path: string): string {
  if (typeof path !== 'string') throw badArgument(`the path must be a string, not ${show(path)}`);
  return path;
}

/** The Long for a zxid or an id. */
export function checkedLong(what: string, value: LongInput): Long {
  const long = longOf(value);
  if (long === undefined)
    throw badArgument(`${what} must be a Long, a bigint, a decimal or 0x-prefixed string, or the JSON form of a Long`);
  return long;
}

/** Validates a requested session timeout in ms, and returns it. */
export function checkedTimeout(timeout: number, max = Number.POSITIVE_INFINITY): number {
  if (Number.isInteger(timeout) && timeout >= 0 && timeout <= max) return timeout;
  throw badArgument(`the session timeout must be an integer number of ms, not ${show(timeout)}`);
}

/** Checks a list of operations, and returns it. */
export function checkedList<T extends object>(call: 'multi' | 'multiRead', operations: readonly T[]): readonly T[] {
  if (!Array.isArray(operations))
    throw badArgument(`${USAGES[call]} takes a list of operations, not ${show(operations)}`);
  for (const operation of operations) {
    if (typeof operation !== 'object' || operation === null)
      throw badArgument(`an operation must be an object, not ${show(operation)}`);
  }
  return operations;
}

/**
 * Validates the options of a call. Null counts as absent, both for the object and for each option, because `{ signal:
 * wanted && signal }` is common.
 */
export function checkOptions(call: CallName, options: object | undefined, path?: string): void {
  if (options === undefined || options === null) return;
  if (typeof options !== 'object' || Array.isArray(options) || isSignal(options)) {
    throw badArgument(`the options must be an object, not ${show(options)}: ${USAGES[call]}`, path);
  }
  const { signal } = options as CallOptions;
  if (signal && !isSignal(signal)) throw badArgument(`the signal must be an AbortSignal, not ${show(signal)}`, path);
  if (call === 'getData' || call === 'exists' || call === 'getChildren') checkWatch(call, options, path);
  const takes = TAKES[call];
  // An operation of a multi serves as its own options, and so does a Stat for its version.
  const isData = (options as { type?: unknown }).type === call || 'mzxid' in options;
  if (takes !== null && !isData) warnOfUnknown(call, options, takes ?? OF_ANY_CALL, ADVICE);
}

function checkWatch(call: CallName, options: ReadOptions, path: string | undefined): void {
  rejectForeignOptions(call, options, 'watch', ['watcher'], path);
  if (options.watch && typeof options.watch !== 'function') {
    throw badArgument(`the watch must be a function, not ${show(options.watch)}: ${USAGES[call]}`, path);
  }
}

/**
 * Rejects an option that another client library uses for what `own` sets here, if `own` is missing and that option
 * requests something. Options can carry fields for other libraries, but an effect that the caller expects must not be
 * dropped silently.
 */
export function rejectForeignOptions(
  call: CallName,
  options: object,
  own: string,
  names: readonly string[],
  path?: string,
): void {
  const given = options as Readonly<Record<string, unknown>>;
  if (given[own] !== undefined && given[own] !== null) return;
  for (const name of names) {
    const value = given[name];
    if (value === true || typeof value === 'function' || (typeof value === 'number' && value !== 0)) {
      throw badArgument(`${name} is not a valid option, use ${own}: ${USAGES[call]}`, path);
    }
  }
}

const WATCH_KINDS: readonly WatchKind[] = ['children', 'data', 'any'];

export function checkedKind(kind: WatchKind, path: string): WatchKind {
  if (!WATCH_KINDS.includes(kind))
    throw badArgument(`the watch kind must be one of ${WATCH_KINDS.join(', ')}, not ${show(kind)}`, path);
  return kind;
}
