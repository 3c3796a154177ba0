import type { Acl, MultiOperation, ReadOptions } from '../../index.ts';
import { hasCode } from '../has-code.ts';
import { childPath } from '../subtree/subtree.ts';
import type { Calls } from './calls.ts';
import { UsageError } from './words.ts';

/* The recursive commands. Other clients can create and delete znodes in the subtree while they run. */

/** The maximum number of requests in flight. */
const WINDOW = 200;

/** The maximum size of a transaction of `deleteall`. Half of the request limit is left for a chroot on each path. */
const MAX_BATCH_BYTES = 500_000;

type Report = (text: string) => void;

function* windowsOf<T>(items: readonly T[]): Generator<T[]> {
  for (let at = 0; at < items.length; at += WINDOW) yield items.slice(at, at + WINDOW);
}

/** Like `Promise.all`, but waits for every call, so that the count of writes is final when it rejects. */
async function settle<T>(calls: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(calls);
  return Promise.all(calls);
}

async function childrenOf(session: Calls, path: string, options?: ReadOptions): Promise<string[]> {
  const { children } = await session.getChildren(path, options);
  return children.sort().map((name) => childPath(path, name));
}

/** The children of a znode that might have been deleted. */
const remainingChildren = (session: Calls, path: string, options?: ReadOptions): Promise<string[]> =>
  childrenOf(session, path, options).catch((error: unknown) =>
    hasCode(error, 'NO_NODE') ? [] : Promise.reject(error),
  );

/**
 * The paths of a subtree in zkCli's order: all children of a znode, then the descendants of each. A znode is listed
 * before it is yielded, because the caller might remove the permission for that. If the listing is denied, it is tried
 * again afterwards, because the caller might also grant it.
 */
export async function* walk(session: Calls, root: string, options?: ReadOptions): AsyncGenerator<string[]> {
  const list = (path: string): Promise<string[]> => remainingChildren(session, path, options);
  const tryList = (path: string): Promise<string[] | string> =>
    list(path).catch((error: unknown) => (hasCode(error, 'NO_AUTH') ? path : Promise.reject(error)));
  /** Groups of siblings, or the parent whose listing was denied. The next is last. */
  const stack: (string[] | string)[] = [await childrenOf(session, root, options)];
  yield [root];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const below: typeof stack = [];
    for (const paths of windowsOf(typeof next === 'string' ? await list(next) : next)) {
      below.push(...(await settle(paths.map(tryList))));
      yield paths;
    }
    for (const group of below.reverse()) stack.push(group);
  }
}

/** Sets the ACL of a subtree. As in zkCli, a znode that rejects it does not stop the others. */
export async function setAclOfTree(
  session: Calls,
  root: string,
  acl: readonly Acl[],
  version: number,
  report: Report,
): Promise<void> {
  const rejections: unknown[] = [];
  const skip = (error: unknown): void => {
    if (hasCode(error, 'NO_AUTH', 'BAD_VERSION')) rejections.push(error);
    else if (!hasCode(error, 'NO_NODE')) throw error;
  };
  let count = 0;
  for await (const paths of walk(session, root)) {
    await settle(paths.map((path) => session.setAcl(path, acl, { version }).catch(skip)));
    count += paths.length;
    report(`setAcl: ${count} znodes`);
  }
  if (rejections.length > 0) throw new AggregateError(rejections);
}

/** Deletes a subtree, children first, in transactions of up to `batchSize` znodes. */
export async function deleteAll(session: Calls, root: string, batchSize: number, report: Report): Promise<void> {
  if (root === '/') throw new UsageError('the root cannot be deleted');
  let children = await childrenOf(session, root);
  let deleted = 0;
  for (;;) {
    const paths = [root, ...children];
    for (let next = 1; next < paths.length;) {
      const parents = paths.slice(next, next + WINDOW);
      next += parents.length;
      for (const path of (await settle(parents.map((one) => remainingChildren(session, one)))).flat()) paths.push(path);
      report(`deleteall: listed ${deleted + next} of ${deleted + paths.length} znodes`);
    }
    let remaining: readonly string[] = [];
    while (paths.length > 0) {
      const batch = takeBatch(paths, batchSize);
      remaining = await deleteBatch(session, batch);
      deleted += batch.length - remaining.length;
      report(`deleteall: deleted ${deleted} of ${deleted + paths.length} znodes`);
    }
    // The root is in the last batch.
    if (!remaining.includes(root)) return;
    children = await remainingChildren(session, root);
  }
}

function takeBatch(paths: string[], size: number): string[] {
  const batch: string[] = [];
  for (let bytes = 0; paths.length > 0 && batch.length < size && bytes < MAX_BATCH_BYTES;) {
    batch.push(paths.pop()!);
    bytes += Buffer.byteLength(batch.at(-1)!) + 32;
  }
  return batch;
}

/** Resolves with the paths that remain because they have new children. */
async function deleteBatch(session: Calls, batch: readonly string[]): Promise<string[]> {
  const remaining: string[] = [];
  try {
    await session.multi(batch.map((path): MultiOperation => ({ type: 'delete', path })));
  } catch (error) {
    if (!hasCode(error, 'NO_NODE', 'NOT_EMPTY')) throw error;
    // In a busy subtree, a repeated transaction could fail every time. Single deletions always make progress.
    const deleteOne = (path: string): Promise<void> =>
      session.delete(path).catch((failure: unknown) => {
        if (hasCode(failure, 'NOT_EMPTY')) remaining.push(path);
        else if (!hasCode(failure, 'NO_NODE')) throw failure;
      });
    for (const paths of windowsOf(batch)) await settle(paths.map(deleteOne));
  }
  return remaining;
}
