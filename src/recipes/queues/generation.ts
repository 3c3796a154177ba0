import type Long from 'long';
import { ZabError } from '../../base/model/errors.ts';
import { GENERATION_PREFIX } from '../../base/model/recipe-names.ts';
import { until } from '../../io/async/waits.ts';
import { childPath, remove } from '../runtime/znodes/own-znode.ts';
import { createParent } from '../runtime/znodes/parents.ts';
import { namesIn } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';
import type { QueueParents } from './layout.ts';

/*
 * When `entries` is deleted and recreated, its sequence numbers restart, so a request in flight could hit a new element
 * with the name of an old one. Transactions cannot check a czxid. So each transaction on a claimed element checks a
 * znode named after the czxid of `entries`, and any client that creates `entries` deletes that znode first.
 */

/** `czxid` is that of `entries`. */
export const generationPath = ({ marks }: QueueParents, czxid: Long): string =>
  childPath(marks, GENERATION_PREFIX + czxid.toString(16));

/**
 * Makes the transactions of earlier generations fail. Deleting the current one is safe, because consumers recreate it.
 */
export async function endGenerations(
  { session, parents }: QueueContext,
  signal?: AbortSignal,
  except?: string,
): Promise<void> {
  const names = (await namesIn(session, parents.marks, signal)).filter((name) => name.startsWith(GENERATION_PREFIX));
  const paths = names.map((name) => childPath(parents.marks, name)).filter((path) => path !== except);
  await until(signal, Promise.all(paths.map((path) => remove(session, path))));
}

/** Creates one of the queue's parent znodes, unless it exists. */
export async function createQueueParent(context: QueueContext, directory: string, signal?: AbortSignal): Promise<void> {
  if (directory === context.parents.entries) await endGenerations(context, signal);
  await createParent(context.session, directory, signal).catch(notDone);
}

/** For a write that only prepares a transaction: whatever its outcome, the transaction itself was not applied. */
export function notDone(error: unknown): never {
  if (!(error instanceof ZabError) || error.outcome === 'not-done') throw error;
  const what = `${error.code}: interrupted while the queue's own znodes were being created; no element was changed`;
  throw new ZabError(error.code, what, 'not-done', error.path, { cause: error });
}
