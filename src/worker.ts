import { parentPort, workerData } from 'node:worker_threads';
import { assembleReplicaThread } from './assembly/assemble.ts';
import { ZabError } from './base/model/errors.ts';
import { asError } from './base/util/assert.ts';
import { checkedNodeOptions, servicesOf, withDefaults } from './nodejs/defaults.ts';
import { markReplicaThread } from './nodejs/file-storage.ts';
import { hostMemoryMeter } from './nodejs/memory-meter.ts';
import type { EnsembleNodeOptions } from './nodejs/options.ts';
import type { OptionWarning, ThreadStart } from './nodejs/thread/replica-thread.ts';
import { MemberSearch, type SearchDependencies, type SearchTarget } from './server/node/joining/member-search.ts';
import { FORMS, withThreadDefaults } from './server/options/forms.ts';
import { errorRecord } from './server/thread/error-record.ts';
import type { ApplicationLink, ToApplication } from './server/thread/link.ts';
import { PostedLines } from './server/thread/posted-lines.ts';
import { exportedOptions } from './server/thread/sendable-options.ts';
import { transferred } from './server/thread/transferred.ts';

/* The entry point of a replica thread. */

const port = parentPort!;
const post = (message: ToApplication): void => port.postMessage(message, transferred(message));

/** The application emits the warning, unless it already has for its own options. */
const warn = (text: string): void => port.postMessage({ kind: 'optionWarning', text } satisfies OptionWarning);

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

async function optionsOf({ options, module, exported }: ThreadStart): Promise<EnsembleNodeOptions> {
  const own = module === null ? {} : exportedOptions(await loadModule(module), warn);
  const missing = exported.find((name) => own[name] === undefined);
  if (missing !== undefined) {
    const message = `option ${missing}: the module ${module} must export it for the replica. ${BUNDLING_ADVICE}`;
    throw new ZabError('BAD_OPTIONS', message);
  }
  return checkedNodeOptions({ ...options, ...own } as unknown as EnsembleNodeOptions, warn);
}

async function search(target: SearchTarget, parts: SearchDependencies): Promise<void> {
  const { version, servers, ensembleId } = await new MemberSearch(target, parts).found;
  if (ensembleId !== undefined) post({ kind: 'identified', ensembleId });
  post({ kind: 'config', version, servers });
}

async function run(start: ThreadStart): Promise<void> {
  markReplicaThread();
  const lines = new PostedLines(post);
  const logger = start.logs ? lines.logger : undefined;
  const audit = start.audit === 'application' ? lines.audit : start.audit === 'log';
  const options = { ...(await optionsOf(start)), logger, audit };
  if (start.search !== undefined) return search(start.search, withDefaults(options, false));
  const { hangTimeout, form = 'member' } = start;
  const own = withDefaults(withThreadDefaults(options), options.standalone === true);
  const memory = FORMS[form].hasBudget ? hostMemoryMeter(false) : undefined;
  assembleReplicaThread(own, { form, link, memory, services: servicesOf(options), hangTimeout, lines });
}

run(workerData as ThreadStart).catch((error: unknown) => post({ kind: 'ended', error: errorRecord(asError(error)) }));
