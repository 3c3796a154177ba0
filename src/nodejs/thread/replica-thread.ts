import { pathToFileURL } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { brotliDecompressSync } from 'node:zlib';
import { ZabError } from '../../base/model/errors.ts';
import type { SearchTarget } from '../../server/node/joining/member-search.ts';
import type { OwnFleet } from '../../server/node/service.ts';
import type { ResolvedThread } from '../../server/options/thread.ts';
import type { ReplicaLink, ToApplication, ToReplica } from '../../server/thread/link.ts';
import { transferred } from '../../server/thread/transferred.ts';
import { hostMemory } from '../host-memory.ts';
import { installedFile } from '../installed-file.ts';
import { workerScript } from '../package-files.ts';

/** The `workerData` of a replica thread. */
export interface ThreadStart extends ResolvedThread {
  readonly fleet?: OwnFleet;
  /** If set, the thread runs no replica: it searches for the members of an ensemble, and reports them as `config`. */
  readonly search?: SearchTarget;
  /** If set, the thread runs no replica: it checks the directories of an instance that has no ensemble yet. */
  readonly checksDirectories?: true;
}

/**
 * Starts the thread of a replica. It prefers the installed file, which shares its classes with a
 * `thread.module` that imports the package.
 */
export function startThread(name: string, start: ThreadStart): ReplicaLink {
  const file = installedFile('worker.js');
  const entry = file === undefined ? workerScript(unpack) : moduleImporting(file);
  const options: WorkerOptions = { workerData: start, name, eval: file === undefined };
  const { youngLimit } = hostMemory();
  // This option also counts the space for large young objects, which adds a half.
  if (Number.isFinite(youngLimit) && start.options.manageGc !== false)
    options.resourceLimits = { maxYoungGenerationSizeMb: (1.5 * youngLimit) / (1 << 20) };
  // For `new` with a computed path, Turbopack compiles every file of the package, and fails on the declarations.
  const worker: Worker = Reflect.construct(Worker, [entry, options]);
  return new WorkerLink(worker);
}

/** A thread inherits `--input-type`, which forbids a file as its entry point. A script would skip `--import`. */
const moduleImporting = (file: string): URL =>
  new URL(`data:text/javascript,${encodeURIComponent(`import ${JSON.stringify(pathToFileURL(file))}`)}`);

const unpack = (packed: string): string => brotliDecompressSync(Buffer.from(packed, 'base64')).toString();

class WorkerLink implements ReplicaLink {
  readonly #worker: Worker;

  constructor(worker: Worker) {
    this.#worker = worker;
  }

  post(message: ToReplica): void {
    this.#worker.postMessage(message, transferred(message));
  }

  listen(received: (message: ToApplication) => void, died: (error: Error) => void): void {
    const worker = this.#worker;
    worker.on('message', (message: ToApplication) => {
      // The runtime and preloaded modules post messages too, as under `node --watch`.
      if (typeof message?.kind === 'string') received(message);
    });
    worker.on('messageerror', (error) => died(threadExitError(error.message, error)));
    worker.on('error', (error: Error) => died(threadExitError(error.message, error)));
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
