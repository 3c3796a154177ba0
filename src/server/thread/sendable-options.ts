import { ZabError } from '../../base/model/errors.ts';
import { type Warn, warnIneffective } from '../../client/session/option-rules.ts';

/** Options for running the replica in a worker thread. */
export interface ThreadOptions {
  /**
   * A module for the thread to load, as a URL or an absolute path. Its named exports become options of the replica. Use
   * it for `procedures`, `authProviders` and any other option that contains functions.
   */
  readonly module?: string | { readonly href: string } | undefined;
  /**
   * If the application's event loop is blocked for this many ms, the replica stops keeping its sessions alive. Each
   * session then expires after its own timeout, which releases its locks.
   *
   * @default no limit
   */
  readonly hangTimeout?: number | undefined;
}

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

export interface SendableOptions {
  readonly options: Readonly<Record<string, unknown>>;
  /** Options that the module must export. */
  readonly exported: readonly string[];
}

/**
 * Splits the options of a node into those that can be sent to a thread and those that its module must export. Throws
 * BAD_OPTIONS if some must be exported and there is no module.
 */
export function sendableOptions(options: object, hasModule: boolean): SendableOptions {
  const sent: Record<string, unknown> = {};
  const exported: string[] = [];
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || APPLICATION_SIDE.has(name)) continue;
    if (!WITH_METHODS.has(name) && isSendable(value)) sent[name] = value;
    else if (hasModule) exported.push(name);
    else throw notSendable(name);
  }
  return { options: sent, exported };
}

/** What Node.js and compilers add to the exports of a CommonJS module. */
const INTEROP_EXPORTS: ReadonlySet<string> = new Set(['default', 'module.exports', '__esModule']);

/** The options among the exports of a thread's module. */
export function exportedOptions(exports: object, warn: Warn): Record<string, unknown> {
  const given = Object.entries(exports).filter(([, value]) => value !== undefined);
  const named = given.filter(([name]) => !INTEROP_EXPORTS.has(name));
  if (named.length === 0 && given.length > 0)
    warn('the default export of thread.module has no effect: export each option by its name');
  const applicationSide = named.map(([name]) => name).filter((name) => APPLICATION_SIDE.has(name));
  warnIneffective(
    Object.fromEntries(named),
    applicationSide,
    'as an export of thread.module: pass it to createEnsembleNode',
    warn,
  );
  return Object.fromEntries(named.filter(([name]) => !APPLICATION_SIDE.has(name)));
}

function notSendable(name: string): ZabError {
  const advice = `export it as ${name} from a module, and pass that module as thread: { module: new URL('./module.js', import.meta.url) }`;
  return new ZabError(
    'BAD_OPTIONS',
    `option ${name}: contains functions, which cannot be sent to the replica thread; ${advice}`,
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
