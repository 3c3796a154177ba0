import type Long from 'long';
import type { CallOptions, CreateOptions, DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { Err, isSequential, Op } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Acl, CreateRequest, Stat } from '../../base/model/records.ts';
import type { ZnodeMode } from '../../tree/create-mode.ts';
import { parentOf, parentsOf } from '../../tree/paths.ts';
import { badArgument } from './arguments.ts';
import { copyOfOperation } from './copies.ts';
import { createRequest } from './operations.ts';
import { attributeError, namesAttributes } from './set-attributes.ts';
import { createPath, exists } from './subtrees.ts';

/*
 * Create-or-set. ZooKeeper has no such request, so it takes several, of which exactly one succeeds. `SetQueue` keeps
 * the session's later calls from overtaking them.
 */

/** The calls that the steps of a `set` or of a late write use. */
export interface SetSteps extends Pick<Session, Step> {
  /** Reads the {@link ZnodeMode} of a znode. Rejects with NO_NODE on Apache ZooKeeper. */
  readMode(path: string, options: CallOptions): Promise<ZnodeMode>;
  /** Whether the replica in this process has a znode. */
  readonly hasZnode?: ((path: string) => boolean) | undefined;
}

type Step = 'create' | 'delete' | 'setData' | 'multi' | 'exists' | 'getChildren' | 'getAcl' | 'whoAmI' | 'sync';

/** A `set`, as the operation that creates its znode. */
export type SetOperation = Extract<MultiOperation, { type: 'create' }>;

/** The request that creates the znode of a `set`. Throws BAD_ARGUMENTS. */
export function setRequest(
  path: string,
  data: DataInput,
  options: CreateOptions | undefined,
  defaultAcl: readonly Acl[],
): CreateRequest {
  const request = createRequest(path, data, options, Op.create, defaultAcl);
  if (isSequential(request.flags)) throw badArgument('set cannot create a sequential znode: use create', path);
  return request;
}

/** A copy of the arguments of a `set`. */
export function setOperation(path: string, data: DataInput, options: CreateOptions | undefined): SetOperation {
  const { mode, ttl, acl } = options ?? {};
  return copyOfOperation({ type: 'create', path, data, mode, ttl, acl }) as SetOperation;
}

const unreadableError = (path: string): ZabError =>
  ZabError.fromNumber(Err.noAuth, path, '', 'set must read the znode to check its mode or ACL: use setData');

/** The error for a set whose znode lacks the attributes that it names. Rejects with NO_NODE if there is no znode. */
export async function mismatchOf(
  steps: SetSteps,
  session: Long,
  set: SetOperation,
  signal?: AbortSignal,
): Promise<ZabError | undefined> {
  const { path, mode } = set;
  const unlessMissing = (error: ZabError): undefined | Promise<never> =>
    error.code === 'NO_NODE' ? undefined : Promise.reject(error);
  const [{ acl, stat }, hidden, identities] = await Promise.all([
    steps.getAcl(path, { signal }),
    mode && mode !== 'ephemeral' ? steps.readMode(path, { signal }).catch(unlessMissing) : undefined,
    set.acl?.some(({ scheme }) => scheme === 'auth') ? steps.whoAmI({ signal }) : [],
  ]).catch((error: ZabError) => Promise.reject(error.code === 'NO_AUTH' ? unreadableError(path) : error));
  const owner = stat.ephemeralOwner;
  const found = hidden ?? { mode: owner.isZero() ? 'persistent' : 'ephemeral' };
  return attributeError(path, set, { ...found, acl, owner }, { session, identities });
}

/** Creates a znode that the local replica lacks, which saves the requests that would fail. False after any refusal. */
async function createdAtOnce(steps: SetSteps, set: SetOperation, signal?: AbortSignal): Promise<boolean> {
  const { path, data = null, mode, ttl, acl } = set;
  const parents = parentsOf(path).filter((parent) => !steps.hasZnode!(parent));
  try {
    if (parents.length === 0) await steps.create(path, data, { mode, ttl, acl, signal });
    else await steps.multi([...parents.map((parent) => ({ type: 'create', path: parent }) as const), set], { signal });
    return true;
  } catch (error) {
    if (error instanceof ZabError && error.outcome === 'not-done') return false;
    throw error;
  }
}

/** Resolves to the znode's Stat, or to null if it was created. */
export async function setOne(
  steps: SetSteps,
  session: Long,
  set: SetOperation,
  signal?: AbortSignal,
): Promise<Stat | null> {
  const { path, data = null, mode, ttl, acl } = set;
  if (steps.hasZnode?.(path) === false && (await createdAtOnce(steps, set, signal))) return null;
  for (;;) {
    try {
      if (namesAttributes(set) && (await mismatchOf(steps, session, set, signal))) {
        // The session's server might still show a znode that has been deleted or replaced.
        await steps.sync(path, { signal });
        const error = await mismatchOf(steps, session, set, signal);
        if (error !== undefined) throw error;
      }
      return await steps.setData(path, data, { signal });
    } catch (error) {
      if (!(error instanceof ZabError && error.code === 'NO_NODE')) throw error;
    }
    try {
      await createPath(steps, path, data, { mode, ttl, acl, signal });
      return null;
    } catch (error) {
      if (!(error instanceof ZabError && error.code === 'NODE_EXISTS')) throw error;
    }
  }
}

/** Adds the parents of `path` that `known` lacks, and returns them from the top. A known path implies its parents. */
export function addParents(known: Set<string>, path: string): string[] {
  const added: string[] = [];
  for (let parent = parentOf(path); parent !== '' && !known.has(parent); parent = parentOf(parent)) {
    known.add(parent);
    added.push(parent);
  }
  return added.reverse();
}

/** Which znodes of these sets exist, including their parents. */
export async function existingPaths(steps: SetSteps, sets: readonly SetOperation[]): Promise<Set<string>> {
  const named = new Set<string>();
  for (const { path } of sets) {
    addParents(named, path);
    named.add(path);
  }
  const paths = [...named];
  const found = await Promise.all(paths.map((path) => exists(steps, path, undefined)));
  return new Set(paths.filter((_, index) => found[index]));
}

/** One multi that performs the sets in order if exactly `existing` exist, and the position of each set in it. */
export function multiOfSets(
  sets: readonly SetOperation[],
  existing: Set<string>,
): { readonly operations: MultiOperation[]; readonly positions: number[] } {
  const operations: MultiOperation[] = [];
  const positions = sets.map((set) => {
    const { path, data = null } = set;
    if (existing.has(path)) return operations.push({ type: 'setData', path, data }) - 1;
    for (const parent of addParents(existing, path)) operations.push({ type: 'create', path: parent });
    existing.add(path);
    return operations.push(set) - 1;
  });
  return { operations, positions };
}
