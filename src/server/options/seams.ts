import type { ErrorCode } from '../../base/model/errors.ts';
import { methodsProblem, typeName, withMethods } from '../../base/validation/rules.ts';
import { optionError } from '../../base/validation/values.ts';
import { OpenableStorage } from '../../io/storage/openable-storage.ts';
import type { Clock } from '../../seams/clock.ts';
import type { FileSystem } from '../../seams/file-system.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Storage } from '../../seams/storage.ts';
import type { Transport } from '../../seams/transport.ts';
import { type CallContract, type Calls, SeamGuard } from './seam-guard.ts';

/* The rules through which an application's seams enter. The seams that the platform supplies do not pass them. */

/** The methods that tell a seam from another value. One with a guard also needs all that the guard calls. */
export const SEAM_METHODS = {
  storage: ['open', 'recover', 'append'],
  transport: ['open'],
  sockets: ['connect', 'listen', 'lookup'],
  clock: ['now', 'wall', 'setTimer', 'clearTimer', 'defer'],
  random: ['below'],
  processMeter: ['start', 'stop', 'gauges', 'families'],
} as const;

/**
 * Refuses a clock with a mistake that shows without scheduling anything, because a manual or simulated clock would
 * count or hold the probe.
 */
export function checkedClock(clock: Clock): Clock {
  for (const method of ['now', 'wall'] as const) {
    const time: unknown = clock[method]();
    // A value that converts to a number, such as a Date, is tolerated.
    if (typeof time === 'bigint' || Number.isNaN(Number(time)))
      throw optionError(`clock.${method}`, `must return a number of ms, not ${typeName(time)}`);
  }
  if (Object.is(clock.setTimer, globalThis.setTimeout))
    throw optionError('clock.setTimer', 'must take (ms, fn), but setTimeout takes (fn, ms)');
  return clock;
}

type ResultCheck = NonNullable<CallContract['problemOf']>;

const result =
  (expected: string, accepts: (value: unknown) => boolean): ResultCheck =>
  (value) =>
    accepts(value) ? undefined : `must be ${expected}, not ${typeName(value)}`;
const ofType = (type: string): ResultCheck => result(`a ${type}`, (value) => typeof value === type);
const having =
  (...methods: string[]): ResultCheck =>
  (value) =>
    methodsProblem(value, methods);
const anyResult: ResultCheck = () => undefined;

const recovered: ResultCheck = (value) => {
  if (typeof value !== 'object') return `must be a Recovered object, not ${typeName(value)}`;
  const found = value as Readonly<Record<string, unknown>>;
  for (const field of ['lastZxid', 'snapshotZxid'])
    if (typeof Object(found[field]).high !== 'number') return `needs a Long as ${field}, not ${typeName(found[field])}`;
  const epoch = ['acceptedEpoch', 'currentEpoch'].find((field) => typeof found[field] !== 'number');
  return epoch && `needs a number as ${epoch}, not ${typeName(found[epoch])}`;
};

const OPEN: Omit<CallContract, 'done'> = { bringsNode: true, overdueAfter: 5000 };
const WRITE: CallContract = { done: 1, isWrite: true };
const CLOSE: CallContract = { done: 0, cannotFail: true };

const STORAGE: Calls = {
  open: {
    ...OPEN,
    done: 1,
    problemOf: result(
      'the text from keepConfig, or undefined',
      (text) => text === undefined || typeof text === 'string',
    ),
  },
  recover: { done: 1, problemOf: recovered },
  append: WRITE,
  truncate: WRITE,
  setAcceptedEpoch: WRITE,
  setCurrentEpoch: WRITE,
  installSnapshot: WRITE,
  saveSnapshot: { done: 1 },
  readLog: { done: 4 },
  purge: { done: 1 },
  close: CLOSE,
};

const OPTIONAL_STORAGE: Calls = {
  keepConfig: { ...WRITE, isUnawaited: true },
  keepIdentity: WRITE,
  quarantine: { done: 1, problemOf: anyResult },
  usage: { done: 0, problemOf: anyResult },
};

const TRANSPORT: Calls = {
  open: {
    ...OPEN,
    done: 2,
    isUrgent: true,
    problemOf: having('sendElection', 'reconnectElection', 'dial', 'close'),
    resultCalls: { close: CLOSE },
  },
};

const SOCKETS: Calls = {
  listen: { done: 3, problemOf: having('close'), resultCalls: { close: CLOSE } },
  lookup: { done: 1, problemOf: ofType('string') },
};

const OPEN_FILE: Calls = {
  read: { done: 4, problemOf: ofType('number') },
  write: { done: 3, isWrite: true },
  truncate: WRITE,
  datasync: { done: 0, isWrite: true },
  close: { done: 0 },
};

const FILE_SYSTEM: Calls = {
  open: { done: 2, problemOf: having('close'), resultCalls: OPEN_FILE },
  readdir: { done: 1, problemOf: result('a list', Array.isArray) },
  stat: { done: 1, problemOf: ofType('number') },
  rename: { done: 2 },
  unlink: { done: 1 },
  mkdir: { done: 1 },
  fsyncDir: WRITE,
  lock: { done: 1, problemOf: ofType('function'), resultCall: { done: 0 } },
};

const OPTIONAL_FILE_SYSTEM: Calls = {
  mtime: { done: 1, problemOf: anyResult },
  space: { done: 1, problemOf: anyResult },
  rmdir: { done: 1 },
};

/** Checks the methods of the option `name`, and returns it behind a {@link SeamGuard}. Throws BAD_OPTIONS. */
type SeamRule<T> = (value: unknown, name: string, logger?: Logger) => T;

function guarded<T extends object>(
  required: readonly string[],
  code: ErrorCode,
  calls: Calls,
  optional?: Calls,
): SeamRule<T> {
  const check = withMethods(...new Set([...required, ...Object.keys(calls)]));
  return (value, name, logger) =>
    new SeamGuard(code, logger).view(check(value, name) as T, name, { ...calls, ...optional });
}

const guardedStorage: SeamRule<Storage> = guarded(SEAM_METHODS.storage, 'STORAGE_FAILED', STORAGE, OPTIONAL_STORAGE);

/** Whether this is a storage of this library, none of whose methods was replaced. */
const isBuiltIn = (value: unknown): value is Storage =>
  value instanceof OpenableStorage &&
  Object.keys({ ...STORAGE, ...OPTIONAL_STORAGE }).every(
    (key) => Reflect.get(value, key) === Object.getPrototypeOf(value)[key],
  );

export const customStorage: SeamRule<Storage> = (value, name, logger) =>
  isBuiltIn(value) ? value : guardedStorage(value, name, logger);
export const customTransport: SeamRule<Transport> = guarded(SEAM_METHODS.transport, 'BAD_OPTIONS', TRANSPORT);
export const customSockets: SeamRule<Sockets> = guarded(SEAM_METHODS.sockets, 'BAD_OPTIONS', SOCKETS);
export const customClientSockets: SeamRule<Sockets> = guarded(['connect'], 'BAD_OPTIONS', { lookup: SOCKETS.lookup });
export const customFileSystem: SeamRule<FileSystem> = guarded([], 'STORAGE_FAILED', FILE_SYSTEM, OPTIONAL_FILE_SYSTEM);
