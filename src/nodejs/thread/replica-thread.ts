import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { brotliDecompressSync } from 'node:zlib';
import { ZabError } from '../../base/model/errors.ts';
import type { Warn } from '../../client/session/option-rules.ts';
import { badOption } from '../../client/session/options.ts';
import type { SearchTarget } from '../../server/node/joining/member-search.ts';
import type { Form } from '../../server/options/forms.ts';
import type { ReplicaLink, ToApplication, ToReplica } from '../../server/thread/link.ts';
import { type SendableOptions, sendableOptions, type ThreadOptions } from '../../server/thread/sendable-options.ts';
import { transferred } from '../../server/thread/transferred.ts';
import { installedFile } from '../installed-file.ts';
import { workerScript } from '../package-files.ts';

/** The `workerData` of a replica thread. */
export interface ThreadStart extends SendableOptions {
  /** The URL of the module that exports the options that cannot be cloned. */
  readonly module: string | null;
  readonly hangTimeout: number | undefined;
  /** Whether the application has a logger. */
  readonly logs: boolean;
  /** The destination of audit entries. */
  readonly audit: 'nowhere' | 'log' | 'application';
  /** @default 'member' */
  readonly form?: Form;
  /** If set, the thread runs no replica: it searches for the members of an ensemble, and reports them as `config`. */
  readonly search?: SearchTarget;
}

/** A warning about the thread's options, which include the exports of the module. */
export interface OptionWarning {
  readonly kind: 'optionWarning';
  readonly text: string;
}

interface ThreadedOptions {
  readonly thread?: boolean | ThreadOptions;
  readonly logger?: unknown;
  readonly audit?: unknown;
}

/** Throws BAD_OPTIONS for options that cannot be passed to the thread. */
export function threadStart(options: ThreadedOptions): ThreadStart {
  const { thread, logger, audit = false } = options;
  const module = moduleOf(thread);
  return {
    ...sendableOptions(options, module !== null),
    module,
    hangTimeout: hangTimeoutOf(thread),
    logs: logger !== undefined,
    audit: audit === false ? 'nowhere' : audit === true ? 'log' : 'application',
  };
}

function hangTimeoutOf(thread: ThreadedOptions['thread']): number | undefined {
  const ms = typeof thread === 'object' ? thread.hangTimeout : undefined;
  if (ms === undefined || (typeof ms === 'number' && ms > 0)) return ms;
  throw badOption('thread.hangTimeout', 'must be a positive number of ms', ms);
}

function moduleOf(thread: unknown): string | null {
  if (thread === true) return null;
  if (typeof thread === 'object' && thread !== null) {
    const { module } = thread as ThreadOptions;
    if (module === undefined) return null;
    const address = typeof module === 'object' && module !== null ? module.href : module;
    if (typeof address === 'string' && isAbsolute(address)) return pathToFileURL(address).href;
    if (typeof address === 'string' && URL.canParse(address)) return address;
    throw badOption('thread.module', 'must be a URL or an absolute path', module);
  }
  throw badOption('thread', 'must be true, false or an object', thread);
}

/**
 * Starts the thread of a replica. It prefers the installed file, which shares its classes with a
 * `thread.module` that imports the package.
 */
export function startThread(name: string, start: ThreadStart, warn: Warn): ReplicaLink {
  const file = installedFile('worker.js');
  const options: WorkerOptions = { workerData: start, name, eval: file === undefined };
  // For `new` with a computed path, Turbopack compiles every file of the package, and fails on the declarations.
  const worker: Worker = Reflect.construct(Worker, [file ?? workerScript(unpack), options]);
  return new WorkerLink(worker, warn);
}

const unpack = (packed: string): string => brotliDecompressSync(Buffer.from(packed, 'base64')).toString();

class WorkerLink implements ReplicaLink {
  readonly #worker: Worker;
  readonly #warn: Warn;

  constructor(worker: Worker, warn: Warn) {
    this.#worker = worker;
    this.#warn = warn;
  }

  post(message: ToReplica): void {
    this.#worker.postMessage(message, transferred(message));
  }

  listen(received: (message: ToApplication) => void, died: (error: Error) => void): void {
    const worker = this.#worker;
    worker.on('message', (message: ToApplication | OptionWarning) => {
      // The runtime and preloaded modules post messages too, as under `node --watch`.
      if (typeof message?.kind !== 'string') return;
      if (message.kind === 'optionWarning') this.#warn(message.text);
      else received(message);
    });
    worker.on('messageerror', (error) => died(threadExitError(error.message, error)));
    worker.on('error', (error) => died(threadExitError(error.message, error)));
    worker.on('exit', (code) => died(threadExitError(`exit code ${code}`)));
  }

  close(done: () => void): void {
    this.#worker.removeAllListeners();
    this.#worker.terminate().then(done, done);
  }
}

function threadExitError(why: string, cause?: Error): ZabError {
  return new ZabError('NODE_STOPPED', `NODE_STOPPED: the replica thread exited: ${why}`, 'unknown', undefined, {
    cause,
  });
}
