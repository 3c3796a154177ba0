import { parentPort, workerData } from 'node:worker_threads';
import type { EnsembleNodeOptions } from './api/ensemble-node-options.ts';
import { assembleReplicaThread } from './assembly/assemble.ts';
import { ZabError } from './base/model/errors.ts';
import { asError } from './base/util/exceptions.ts';
import { isWarning } from './client/session/logging.ts';
import { type SecretOption, secretsOf, warnIfWeak } from './io/auth/secrets.ts';
import { markReplicaThread } from './nodejs/file-storage.ts';
import { servicesOf } from './nodejs/http/services.ts';
import { NODE_JS } from './nodejs/platform.ts';
import type { ThreadStart } from './nodejs/thread/replica-thread.ts';
import { checkBeforeFounding, checkedOpen } from './nodejs/unused-directories.ts';
import type { Logger } from './seams/logger.ts';
import { MemberSearch, type SearchDependencies, type SearchTarget } from './server/node/joining/member-search.ts';
import { planReplicaThread } from './server/options/plan.ts';
import { exportedOptions } from './server/options/thread.ts';
import { errorRecord } from './server/thread/error-record.ts';
import type { ApplicationLink, ToApplication } from './server/thread/link.ts';
import { PostedLines } from './server/thread/posted-lines.ts';
import { transferred } from './server/thread/transferred.ts';

/* The entry point of a replica thread. */

const port = parentPort!;
const post = (message: ToApplication): void => port.postMessage(message, transferred(message));

const link: ApplicationLink = { post, listen: (received) => void port.on('message', received) };

const BUNDLING_ADVICE =
  'If the application is bundled, build this module as a separate entry point that keeps its named exports, and pass the path of the output file.';

function loadModule(url: string): Promise<object> {
  return import(url).catch((cause: unknown) => {
    // Node.js names the importer, which is an internal detail.
    const reason = asError(cause).message.replace(/ imported from data:.*/, '');
    const message = `option thread.module: cannot load ${url}: ${reason}. ${BUNDLING_ADVICE}`;
    throw new ZabError('BAD_OPTIONS', message, 'not-done', undefined, { cause });
  });
}

async function optionsOf({ options, module, exported }: ThreadStart, logger: Logger): Promise<EnsembleNodeOptions> {
  const own = module === null ? {} : exportedOptions(await loadModule(module));
  const missing = exported.find((name) => own[name] === undefined);
  if (missing !== undefined) {
    const message = `option ${missing}: the module ${module} must export it for the replica. ${BUNDLING_ADVICE}`;
    throw new ZabError('BAD_OPTIONS', message);
  }
  // The application's thread has judged its own secret.
  if (own.clientSecret !== undefined)
    warnIfWeak('clientSecret', secretsOf('clientSecret', own.clientSecret as SecretOption), logger);
  return { ...options, ...own } as unknown as EnsembleNodeOptions;
}

async function search(target: SearchTarget, parts: SearchDependencies): Promise<void> {
  const { version, servers, ensembleId } = await new MemberSearch(target, parts).found;
  if (ensembleId !== undefined) post({ kind: 'identified', ensembleId });
  post({ kind: 'config', version, servers });
}

async function run(start: ThreadStart): Promise<void> {
  markReplicaThread();
  const lines = new PostedLines(post);
  const logger: Logger = (level, ...line) =>
    void ((start.isVerbose || isWarning(level)) && lines.logger(level, ...line));
  const audit = start.audit === 'application' ? lines.audit : start.audit === 'log';
  const { hangTimeout, form, fleet } = start;
  const plan = planReplicaThread({ ...(await optionsOf(start, logger)), logger, audit }, form, NODE_JS);
  lines.account = plan.resolved.account;
  if (start.search !== undefined) await search(start.search, { ...plan.seams, logger });
  else if (start.checksDirectories) checkBeforeFounding(plan.options);
  else {
    const parts = { link, services: servicesOf(plan), openStorage: checkedOpen(plan), fleet, hangTimeout, lines };
    return void assembleReplicaThread(plan.resolved, parts);
  }
  post({ kind: 'ended', error: null });
}

run(workerData as ThreadStart).catch((error: unknown) => post({ kind: 'ended', error: errorRecord(asError(error)) }));
