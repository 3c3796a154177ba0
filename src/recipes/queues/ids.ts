import type Long from 'long';
import type { MultiOperation } from '../../api/operations.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { readNow } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { unlessMissing } from '../runtime/znodes/reads.ts';
import { fieldsIn } from '../values/records.ts';
import type { QueueContext } from './context.ts';
import { entryOf, idsOf, type QueueParents, tagsOf } from './layout.ts';

/*
 * The ids that callers give to elements. An element keeps its name and data, so that every client can consume it. Two
 * further znodes link it to its id: the *index* is named after the id, and the *tag* after the element. One transaction
 * writes all three, so a link holds only while the element's czxid is the mzxid of the index. Clients that do not know
 * ids leave stale links behind.
 *
 * A tag's name is never reused, so deleting it makes a transaction conditional on the link that was read.
 */

export interface CallerId {
  readonly id: string;
  /** How long after the put the id stays in use, even if its element is completed, in ms. */
  readonly keep: number;
}

/** An id with the element that it was last linked to. */
export interface Link extends CallerId {
  /** Undefined if the index is corrupt. */
  readonly element: string | undefined;
  readonly index: ZnodeData['stat'];
}

/** What a lookup has found of an id. */
export interface IdState {
  readonly isFree: boolean;
  /** For a free id they delete what is left of its link. Otherwise they fail unless the id is still in use. */
  readonly operations: readonly MultiOperation[];
  /** Set if an element has the id. */
  readonly link?: Link;
}

/** How events and dead letters identify an element. */
export const namesOf = (
  id: string,
  { callerId, orderingKey }: Record<'callerId' | 'orderingKey', string | undefined>,
): { readonly id: string; readonly callerId?: string; readonly orderingKey?: string } => ({
  id,
  ...(callerId !== undefined && { callerId }),
  ...(orderingKey !== undefined && { orderingKey }),
});

/** How a log line identifies an element. */
export const forLog = (name: string, callerId: string | undefined): string =>
  callerId === undefined ? name : `${name} (${JSON.stringify(callerId.slice(0, 100))})`;

/** Znode names exclude many characters, so all but a few UTF-16 code units are escaped. */
export const indexPath = (parents: QueueParents, id: string): string =>
  childPath(idsOf(parents), `id-${id.replace(/[^\w.:@-]/g, (unit) => `%${unit.charCodeAt(0).toString(16)};`)}`);

const tagName = (element: string): string => element.split('/').slice(-2).join('.');

export const tagPath = (parents: QueueParents, element: string): string => childPath(tagsOf(parents), tagName(element));

/** The path of the element that a tag is named after. Undefined for any other name. */
export function taggedElement({ entries, delayed, deadLetters }: QueueParents, tag: string): string | undefined {
  const name = tag.slice(tag.indexOf('.') + 1);
  const paths = entryOf(name) ? [entries, delayed, deadLetters].map((directory) => childPath(directory, name)) : [];
  return paths.find((path) => tagName(path) === tag);
}

/** The operations that link an id to a new element, or to one that moves there `from` another path. */
export function link(parents: QueueParents, { id, keep }: CallerId, element: string, from?: string): MultiOperation[] {
  const index = { path: indexPath(parents, id), data: JSON.stringify({ tag: tagName(element), keep }) };
  const tag: MultiOperation = { type: 'create', path: tagPath(parents, element), data: JSON.stringify({ id }) };
  if (from === undefined) return [{ type: 'create', ...index }, tag];
  return [{ type: 'delete', path: tagPath(parents, from) }, { type: 'setData', ...index }, tag];
}

/** The operations that free the id of an element, if it has one. */
export function unlink(parents: QueueParents, own: CallerId | undefined, element: string): MultiOperation[] {
  if (own === undefined) return [];
  return [tagPath(parents, element), indexPath(parents, own.id)].map((path) => ({ type: 'delete', path }));
}

/** The link of the element at `element`. Pass it through {@link ownLink}, because it can be stale. */
export async function linkAt(context: QueueContext, element: string, signal?: AbortSignal): Promise<Link | undefined> {
  const { id } = fieldsIn((await read(context, tagPath(context.parents, element), signal))?.text());
  const found = typeof id === 'string' ? await linkOf(context, id, signal) : undefined;
  return found?.element === element ? found : undefined;
}

/** `found`, if it belongs to the element with this czxid. */
export const ownLink = (found: Link | undefined, czxid: Long | undefined): Link | undefined =>
  czxid !== undefined && found?.index.mzxid.equals(czxid) ? found : undefined;

/**
 * Looks an id up at the session's server. `now` is the ensemble's time, if the caller knows it. The elements at the
 * paths in `completed` count as gone. The caller itself completes the one at `held`, which frees even a kept id.
 */
export async function inspectId(
  context: QueueContext,
  id: string,
  signal?: AbortSignal,
  {
    now,
    completed,
    held,
  }: { readonly now?: number; readonly completed?: readonly string[]; readonly held?: string } = {},
): Promise<IdState> {
  const { session, parents } = context;
  const path = indexPath(parents, id);
  const readTime = async (): Promise<number> =>
    (await unlessMissing(timeOf(context).read(session, idsOf(parents), signal)))?.mtime ?? Number.POSITIVE_INFINITY;
  for (;;) {
    const found = await linkOf(context, id, signal);
    if (found === undefined) return { isFree: true, operations: [] };
    const { element, keep, index } = found;
    const paths = element === undefined ? [] : [element, tagPath(parents, element)];
    const [stat, tag] = await Promise.all(paths.map((one) => statOf(context, one, signal)));
    if (element !== undefined && ownLink(found, stat?.czxid)) {
      if (element !== held && !completed?.includes(element))
        return { isFree: false, operations: [{ type: 'check', path: element }], link: found };
      // The same transaction completes the element that has this id, which deletes the link and frees the id.
      if (keep === 0) return { isFree: true, operations: [] };
    }
    // The element might have moved since the index was read.
    if (!(await statOf(context, path, signal))?.mzxid.equals(index.mzxid)) continue;
    const isTagged = element !== undefined && ownLink(found, tag?.czxid);
    const isKept =
      keep > 0 && (held === undefined || element !== held) && (now ?? (await readTime())) < index.ctime + keep;
    const znodes = isTagged ? [{ path: tagPath(parents, element) }, { path }] : [{ path, version: index.version }];
    return { isFree: !isKept, operations: znodes.map((znode) => ({ type: isKept ? 'check' : 'delete', ...znode })) };
  }
}

async function linkOf(context: QueueContext, id: string, signal?: AbortSignal): Promise<Link | undefined> {
  const index = await read(context, indexPath(context.parents, id), signal);
  if (index === undefined) return undefined;
  const { tag } = fieldsIn(index.text());
  const element = typeof tag === 'string' ? taggedElement(context.parents, tag) : undefined;
  return { id, keep: keepIn(index.text(), index.stat.ctime), element, index: index.stat };
}

/** How long after its creation an index keeps its id, in ms. One that was imported has the time at which that ends. */
export function keepIn(index: string, ctime: number): number {
  const { keep, until } = fieldsIn(index);
  if (typeof until === 'number') return Math.max(0, until - ctime);
  return typeof keep === 'number' ? keep : 0;
}

export const read = ({ session }: QueueContext, path: string, signal?: AbortSignal): Promise<ZnodeData | undefined> =>
  unlessMissing(readNow(session, signal, () => session.getData(path, { signal })));

export const statOf = ({ session }: QueueContext, path: string, signal?: AbortSignal): Promise<Link['index'] | null> =>
  readNow(session, signal, () => session.exists(path, { signal }));
