import type { EnsembleNodeOptions, ThreadOptions } from '../../api/ensemble-node-options.ts';
import { checkNames, refuseIneffective } from '../../base/validation/rules.ts';
import { badOption, optionError } from '../../base/validation/values.ts';
import { memoryStorage } from '../../io/storage/memory-storage.ts';
import type { Form } from './forms.ts';
import { ENSEMBLE_NODE_RULES } from './tables.ts';
import { FLEET_ONLY } from './ways-to-start.ts';

/** Objects with methods, which a structured clone would lose. */
const WITH_METHODS: ReadonlySet<string> = new Set([
  'authProviders',
  'clock',
  'processMeter',
  'procedures',
  'random',
  'secureSockets',
  'sockets',
  'storage',
  'transport',
]);
/** Options that the application's side of the node handles. */
const APPLICATION_SIDE: ReadonlySet<string> = new Set(['audit', 'join', 'logger', 'self', 'signal', 'thread']);

interface SendableOptions {
  readonly options: Readonly<Record<string, unknown>>;
  /** Options that the module must export. */
  readonly exported: readonly string[];
}

/** What a replica thread is told of its node's options. */
export interface ResolvedThread extends SendableOptions {
  readonly form: Form;
  /** The URL of the module that exports the options that cannot be cloned. */
  readonly module: string | null;
  readonly hangTimeout: number | undefined;
  /** Whether the levels `debug` and `info` are worth a message to the application. */
  readonly isVerbose: boolean;
  /** The destination of audit entries. */
  readonly audit: 'nowhere' | 'log' | 'application';
}

/** The URL of a module, or undefined if `address` is neither a URL nor an absolute path. */
export type UrlOf = (address: string) => string | undefined;

/** Whether a module completes the options, which only the replica's thread then knows in full. */
export const hasModule = ({ thread }: Pick<EnsembleNodeOptions, 'thread'>): boolean =>
  typeof thread === 'object' && thread?.module !== undefined;

/** Throws BAD_OPTIONS for options that cannot be passed to the thread. */
export function resolveThread(options: EnsembleNodeOptions, form: Form, urlOf: UrlOf): ResolvedThread {
  const { thread, logger, audit = false } = options;
  const module = moduleOf(thread, urlOf);
  return {
    ...sendableOptions(options, module !== null),
    module,
    form,
    hangTimeout: hangTimeoutOf(thread),
    isVerbose: logger !== undefined,
    audit: audit === false ? 'nowhere' : audit === true ? 'log' : 'application',
  };
}

function hangTimeoutOf(thread: EnsembleNodeOptions['thread']): number | undefined {
  const ms = typeof thread === 'object' ? thread.hangTimeout : undefined;
  if (ms === undefined || (typeof ms === 'number' && ms > 0)) return ms;
  throw badOption('thread.hangTimeout', 'must be a positive number of ms', ms);
}

function moduleOf(thread: unknown, urlOf: UrlOf): string | null {
  if (thread === true) return null;
  if (typeof thread === 'object' && thread !== null) {
    const { module } = thread as ThreadOptions;
    if (module === undefined) return null;
    const address = typeof module === 'object' && module !== null ? module.href : module;
    const url = typeof address === 'string' ? urlOf(address) : undefined;
    if (url !== undefined) return url;
    throw badOption('thread.module', 'must be a URL or an absolute path', module);
  }
  throw badOption('thread', 'must be true, false or an object', thread);
}

/**
 * The options for the application's side of a node that has a `thread.module`. The module can export what these options
 * lack, so only the thread can detect a missing option. The application's side uses none of them.
 */
export function withoutModuleParts<T extends Partial<EnsembleNodeOptions>>(options: T): T {
  const { storage, dataDir, quorumTls, clientTls } = options;
  return {
    ...options,
    ...(storage === undefined && dataDir === undefined && { storage: memoryStorage(), selfRepair: undefined }),
    ...(quorumTls === undefined && { sslQuorum: undefined, portUnification: undefined }),
    ...(clientTls === undefined && { secureClientPort: undefined, clientPortUnification: undefined }),
  };
}

/**
 * Splits the options of a node into those that can be sent to a thread and those that its module must export. Throws
 * BAD_OPTIONS if some must be exported and there is no module.
 */
function sendableOptions(options: object, canExport: boolean): SendableOptions {
  const sent: Record<string, unknown> = {};
  const exported: string[] = [];
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || APPLICATION_SIDE.has(name)) continue;
    if (!WITH_METHODS.has(name) && isSendable(value)) sent[name] = value;
    else if (canExport) exported.push(name);
    else throw optionError(name, notSendable(name));
  }
  return { options: sent, exported };
}

/** What Node.js and compilers add to the exports of a CommonJS module. */
const INTEROP_EXPORTS: ReadonlySet<string> = new Set(['default', 'module.exports', '__esModule']);

/** The options among the exports of a thread's module. Throws BAD_OPTIONS for any other export. */
export function exportedOptions(exports: object): Record<string, unknown> {
  const given = Object.entries(exports).filter(([, value]) => value !== undefined);
  const named = given.filter(([name]) => !INTEROP_EXPORTS.has(name));
  if (named.length === 0 && given.length > 0)
    throw optionError('thread.module', 'must export each option by its name, not as default');
  const options = Object.fromEntries(named);
  checkNames(options, Object.keys(ENSEMBLE_NODE_RULES), 'thread.module');
  refuseIneffective(
    options,
    [...APPLICATION_SIDE, 'sessionTimeout', 'discover', ...FLEET_ONLY],
    'as an export of thread.module: pass it to createEnsembleNode',
  );
  return options;
}

const notSendable = (name: string): string =>
  `contains functions, which cannot be sent to the replica thread; export it as ${name} from a module, and pass that module as thread: { module: new URL('./module.js', import.meta.url) }`;

function isSendable(value: unknown): boolean {
  try {
    structuredClone(value);
    return true;
  } catch {
    return false;
  }
}
