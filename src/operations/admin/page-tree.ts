import Long from 'long';
import { Perms } from '../../base/model/codes.ts';
import type { Stat } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import { hideDigests } from '../../tree/acl.ts';
import { outer, parentOf } from '../../tree/paths.ts';
import type { Moment } from '../archive/past-tree.ts';
import type { Caller } from './caller.ts';
import { TimeSlice } from './pacing.ts';
import { type PageArchive, PastTrees } from './page-archive.ts';
import { submitChange } from './page-changes.ts';
import { checkHasTree, PageError } from './page-error.ts';
import { visibleHistory } from './page-history.ts';
import type { SearchView } from './page-views.ts';
import { operators } from './policy.ts';
import { currentRights, pastRights, type ReadRights, type Tree } from './read-rights.ts';
import { Least } from './recipes/least.ts';
import { sortedSlice } from './sorted-slice.ts';
import { byRank, TextSearch } from './text-search.ts';

/** The limits for one response. */
const LIMITS = { children: 1000, found: 200, bytes: 1 << 20 } as const;

/** A request of the page that has passed the policy of its route. */
export interface PageRequest {
  readonly url: URL;
  readonly host: ServiceHost;
  readonly caller: Caller;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
}

/** The current tree or a past one, with the caller's read permissions on it. */
interface ReadableTree {
  readonly tree: Tree;
  readonly rights: ReadRights;
  /** Set if corrupt or missing files make a past tree older than requested: its last transaction. */
  readonly damagedAfter?: string;
  /** Set if the transactions of a past tree after this one are not known to be committed. */
  readonly unconfirmedAfter?: string;
}

/** A serving replica knows of commits that its files do not show yet. */
const appliedBy = ({ node }: ServiceHost): Long | undefined => (node.serving ? node.tree.lastZxid : undefined);

/** The page's API for the tree. The caller sees what the client port would return to the same identities. */
export class PageTree {
  readonly #files: { readonly archive: PageArchive; readonly trees: PastTrees } | undefined;
  readonly #allowsChanges: boolean;

  constructor(archive: PageArchive | undefined, allowsChanges: boolean) {
    this.#files = archive && { archive, trees: new PastTrees(archive) };
    this.#allowsChanges = allowsChanges;
  }

  /** A znode with one page of its children, which starts at the index `from`. */
  async znode(request: PageRequest): Promise<unknown> {
    const path = pathOf(request);
    const from = request.url.searchParams.get('from') ?? '0';
    if (!/^\d{1,10}$/.test(from)) throw new PageError(400, 'The parameter from must be the index of a child.');
    const view = await this.#viewOf(request, path);
    const { damagedAfter, unconfirmedAfter } = view;
    return { ...(await this.#znode(path, view, request, Number(from))), damagedAfter, unconfirmedAfter };
  }

  /** Finds the paths that contain the text, yielding to the replica between slices. */
  async search(request: PageRequest): Promise<SearchView> {
    const text = request.url.searchParams.get('text') ?? '';
    const view = await this.#viewOf(request, '/');
    if (text === '') return { found: [], total: 0 };
    const [search, hits] = [new TextSearch(text), new Least(LIMITS.found, byRank)];
    const pause = new TimeSlice(request.host.clock);
    // Siblings mostly follow each other, and share the check of their ancestors.
    let checked = { parent: '', isListable: false };
    for (const [path] of view.tree.walk('/')) {
      if (search.matches(path)) {
        const parent = outer(parentOf(path));
        if (parent !== checked.parent) checked = { parent, isListable: await isListable(parent, view) };
        if (checked.isListable) hits.add(search.hit(path));
      }
      if (pause.isDue) await pause.take();
      if (request.signal.aborted) break;
    }
    return { found: hits.sorted().map(({ name }) => name), total: hits.total };
  }

  /** The last changes of a znode, the newest first. */
  async history(request: PageRequest): Promise<unknown> {
    const { host, caller, signal } = request;
    const query = { signal, applied: appliedBy(host) };
    const { total, changes, isHidden } = await visibleHistory(pathOf(request), this.#past().archive, caller, query);
    // Show session ids only to operators, because an id is enough to close its session.
    const seesSessions = operators('dump')(caller, host) === undefined;
    const shown = changes.map(({ type, time, zxid, session, data, bytes, unconfirmed }) => ({
      type,
      time,
      zxid: formatZxid(zxid),
      session: session === undefined || !seesSessions ? null : formatZxid(session),
      bytes,
      data: data ? base64(data) : null,
      unconfirmed,
    }));
    return { total, changes: shown.reverse(), isHidden };
  }

  /**
   * Applies a change and returns the path. After a version conflict, the error includes the current state of the znode.
   */
  async change(change: unknown, request: PageRequest): Promise<unknown> {
    const { host, caller, signal } = request;
    try {
      return { path: await submitChange(change, caller.ids, host, signal) };
    } catch (error) {
      if (!(error instanceof PageError && error.code === 'BAD_VERSION')) throw error;
      const { path } = change as { path: string };
      // The leader knew the new version, but this server might lag slightly.
      await host.node.sync({ signal }).catch(() => {});
      throw new PageError(
        error.status,
        error.message,
        error.code,
        await this.#znode(path, currentView(request), request),
      );
    }
  }

  #past(): { readonly archive: PageArchive; readonly trees: PastTrees } {
    if (this.#files === undefined)
      throw new PageError(404, 'This server has no data directory, so no history is available.');
    return this.#files;
  }

  /** The tree at the time that the request names, for reads at `root` and below. */
  async #viewOf(request: PageRequest, root: string): Promise<ReadableTree> {
    const { url, host, caller, signal } = request;
    const at = url.searchParams.get('at');
    if (at === null) {
      checkHasTree(host);
      return currentView(request);
    }
    const { archive, trees } = this.#past();
    const { epoch, tree: current } = host.node;
    const past = await trees.at(momentOf(at), { epoch, lastZxid: current.lastZxid, applied: appliedBy(host) }, signal);
    return {
      tree: past,
      rights: pastRights(caller, { past, current, archive, root, signal }),
      damagedAfter: past.damage === undefined ? undefined : formatZxid(past.lastZxid),
      unconfirmedAfter: past.unconfirmedAfter && formatZxid(past.unconfirmedAfter),
    };
  }

  /** What getAcl, getData, getChildren and exists would return. */
  async #znode(path: string, { tree, rights }: ReadableTree, { host, caller }: PageRequest, from = 0): Promise<object> {
    const found = tree.getAcl(path);
    if (found === undefined) return { path, exists: false };
    const may = this.#allowsChanges && tree === host.node.tree ? changeRights(path, caller) : undefined;
    // All reads come before the first await, so they belong to the ACL that is checked.
    const data = tree.getData(path)?.data ?? null;
    const all = tree.getChildren(path) ?? [];
    // After deletions, the requested page might no longer exist.
    const start = from < all.length ? from : Math.max(0, Math.ceil(all.length / LIMITS.children) - 1) * LIMITS.children;
    const names = sortedSlice(all, start, start + LIMITS.children);
    const children = names.map((name) => ({ name, znode: tree.getAcl(childOf(path, name))! }));
    const own = await rights(path, found);
    if (own === 0) return { path, exists: true, may, isHidden: true };
    const shown = {
      path,
      exists: true,
      stat: statView(found.stat),
      acl: own & Perms.ADMIN ? found.acl : hideDigests(found.acl),
      may,
    };
    if ((own & Perms.READ) === 0) return { ...shown, isHidden: true };
    const views = children.map(async ({ name, znode }) =>
      (await rights(childOf(path, name), znode)) === 0 ? { name, isHidden: true } : childView(name, znode.stat),
    );
    return {
      ...shown,
      data: data === null ? null : base64(data.subarray(0, LIMITS.bytes)),
      children: await Promise.all(views),
      page: { from: start, size: LIMITS.children, total: all.length },
    };
  }
}

const pathOf = ({ url }: PageRequest): string => url.searchParams.get('path') ?? '/';

/** A zxid distinguishes the transactions of one millisecond. */
function momentOf(text: string): Moment {
  if (/^\d{1,15}$/.test(text)) return { time: Number(text) };
  if (/^0x[\da-f]{1,16}$/.test(text)) return { zxid: Long.fromString(text.slice(2), true, 16) };
  throw new PageError(400, 'The point in time must be in ms since 1970, or a zxid such as 0x100000001.');
}

const childOf = (path: string, name: string): string => (path === '/' ? `/${name}` : `${path}/${name}`);

const currentView = ({ host, caller }: PageRequest): ReadableTree => ({
  tree: host.node.tree,
  rights: currentRights(caller),
});

/** Whether getChildren leads the caller from the root to the children of this znode. */
async function isListable(path: string, { tree, rights }: ReadableTree): Promise<boolean> {
  for (let ancestor = path; ; ancestor = outer(parentOf(ancestor))) {
    const znode = tree.getAcl(ancestor);
    if (znode === undefined || ((await rights(ancestor, znode)) & Perms.READ) === 0) return false;
    if (ancestor === '/') return true;
  }
}

/** The changes that the page offers. The leader makes the actual permission check. */
const changeRights = (path: string, caller: Caller): unknown => ({
  create: caller.permitsAt(path, Perms.CREATE),
  setData: caller.permitsAt(path, Perms.WRITE),
  delete: path !== '/' && caller.permitsAt(outer(parentOf(path)), Perms.DELETE),
  setAcl: caller.permitsAt(path, Perms.ADMIN),
});

const sessionText = (id: Long): string | null => (id.isZero() ? null : formatZxid(id));

function statView({ czxid, mzxid, pzxid, ephemeralOwner, ...numbers }: Stat): unknown {
  return {
    ...numbers,
    czxid: formatZxid(czxid),
    mzxid: formatZxid(mzxid),
    pzxid: formatZxid(pzxid),
    ephemeralOwner: sessionText(ephemeralOwner),
  };
}

const childView = (name: string, stat: Stat): unknown => ({
  name,
  children: stat.numChildren,
  bytes: stat.dataLength,
  isEphemeral: !stat.ephemeralOwner.isZero(),
});

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
