import { ZabError } from '../model/errors.ts';
import { type Warn, warnIneffective } from '../session/option-rules.ts';

/** Options of a replica in a thread of its own. */
export interface ThreadOptions {
  /**
   * A module that the thread loads, as a URL or an absolute path. What it exports is used there
   * under the names of the options: `procedures`, `authProviders` and whatever else has functions.
   */
  readonly module?: string | { readonly href: string };
  /**
   * When the application's event loop has been blocked for this many ms, the replica stops keeping its
   * sessions alive. Each then expires after its own timeout, which frees its locks. @default no limit
   */
  readonly hangTimeout?: number;
}

/** Objects with methods, which a copy would not have. */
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
/** What the application's side of the node does. */
const STAYING: ReadonlySet<string> = new Set(['audit', 'join', 'logger', 'self', 'signal', 'thread']);

export interface SendableOptions {
  readonly options: Readonly<Record<string, unknown>>;
  /** Options that the module must export. */
  readonly exported: readonly string[];
}

/**
 * Divides the options of a node into those that can be sent to a thread and those that its module
 * must have. Throws BAD_OPTIONS if there is no module for them.
 */
export function sendableOptions(options: object, hasModule: boolean): SendableOptions {
  const sent: Record<string, unknown> = {};
  const exported: string[] = [];
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || STAYING.has(name)) continue;
    if (!WITH_METHODS.has(name) && isSendable(value)) sent[name] = value;
    else if (hasModule) exported.push(name);
    else throw notSendable(name);
  }
  return { options: sent, exported };
}

/** What Node and compilers add to the exports of a CommonJS module. */
const INTEROP_EXPORTS: ReadonlySet<string> = new Set(['default', 'module.exports', '__esModule']);

/** The options among the exports of a thread's module. */
export function exportedOptions(exports: object, warn: Warn): Record<string, unknown> {
  const given = Object.entries(exports).filter(([, value]) => value !== undefined);
  const named = given.filter(([name]) => !INTEROP_EXPORTS.has(name));
  if (named.length === 0 && given.length > 0)
    warn('the default export of thread.module has no effect: export each option by its name');
  const staying = named.map(([name]) => name).filter((name) => STAYING.has(name));
  warnIneffective(
    Object.fromEntries(named),
    staying,
    'as an export of thread.module: pass it to createEnsembleNode',
    warn,
  );
  return Object.fromEntries(named.filter(([name]) => !STAYING.has(name)));
}

function notSendable(name: string): ZabError {
  const way = `export it as ${name} from a module, and name that with thread: { module: new URL('./module.js', import.meta.url) }`;
  return new ZabError(
    'BAD_OPTIONS',
    `option ${name}: has functions, which can't be sent to the thread of the replica; ${way}`,
  );
}

function isSendable(value: unknown): boolean {
  try {
    structuredClone(value);
    return true;
  } catch {
    return false;
  }
}
