import type Long from 'long';
import type { Session } from '../../api/session.ts';
import type { WatchEvent } from '../../api/watches.ts';
import { compareZxid, maxZxid } from '../../base/model/zxid.ts';
import { outer, parentOf } from '../../tree/paths.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { hasCode } from '../runtime/retry.ts';

/** The characters of paths in one request, which keeps it below the usual size limit. */
const MAX_PATH_CHARS = 250_000;

/** How many operations a server accepts in one `multiRead`, as far as its refusals have shown. */
export interface ReadLimit {
  operations: number;
}

type Znodes = Map<string, ZnodeData | null>;

/** An event, with the session's `lastZxid` when it arrived. */
interface Arrival {
  readonly event: WatchEvent;
  readonly seen: Long;
}

/** The changes that bring a copy to the state at `zxid`. */
export interface CutState {
  readonly zxid: Long;
  /** Null stands for a znode that does not exist. */
  readonly znodes: ReadonlyMap<string, ZnodeData | null>;
  /** Returns the events so far that the state does not include. */
  later(): readonly WatchEvent[];
}

/** Without a zxid in the event: a change that is reported after a reply is newer than all that the reply reflects. */
const isAfter = ({ event, seen }: Arrival, zxid: Long): boolean =>
  event.zxid.isZero() ? compareZxid(seen, zxid) >= 0 : compareZxid(event.zxid, zxid) > 0;

/** Whether a change might have come after the read of its znode or of that znode's parent. */
function isUnread({ type, path, zxid }: WatchEvent, znodes: Znodes): boolean {
  if (zxid.isZero()) return true;
  const [znode, parent] = [znodes.get(path), znodes.get(outer(parentOf(path)))];
  if (type !== 'dataChanged' && parent && compareZxid(parent.stat.pzxid, zxid) < 0) return true;
  return znode === null ? type === 'created' : znode !== undefined && compareZxid(znode.stat.mzxid, zxid) < 0;
}

/**
 * Finds a consistent state of a subtree that never stops changing, where single reads are outdated when they return.
 *
 * One `multiRead` of the outdated znodes fixes a moment. A second one reads the znodes that changed between the first
 * request and that moment. If one of these has changed again, the attempt is repeated with it in the first read, so
 * frequently written znodes end up being read atomically.
 *
 * Apache ZooKeeper refuses a `multiRead` of over 1,000 operations since 3.9.7. A refused read is split into requests
 * that are sent together. They count as one moment unless an event shows that a change has come between them.
 */
export class Cut {
  readonly #session: Session;
  readonly #root: string;
  /** The znodes of the first read. */
  readonly #first = new Set<string>();
  readonly #limit: ReadLimit;
  #arrivals: Arrival[] = [];

  /** The caller's copy must be up to date apart from the `outdated` paths, and must pass all further events to `add`. */
  constructor(session: Session, root: string, outdated: Iterable<string>, limit: ReadLimit) {
    this.#limit = limit;
    this.#session = session;
    this.#root = root;
    this.#first.add(root);
    for (const path of outdated) this.#include(path);
  }

  /** The znodes that remain to be read if no state is found. */
  get outdated(): Iterable<string> {
    this.#includeArrivals();
    return this.#first;
  }

  add(event: WatchEvent): void {
    this.#arrivals.push({ event, seen: this.#session.lastZxid });
  }

  /** Rejects if a read fails or would be too large. Resolves to undefined once `isWanted` returns false. */
  async find(isWanted: () => boolean): Promise<CutState | undefined> {
    while (isWanted()) {
      const state = await this.#attempt();
      if (state !== undefined) return state;
      this.#includeArrivals();
    }
    return undefined;
  }

  async #attempt(): Promise<CutState | undefined> {
    let moment = this.#session.lastZxid;
    // No parent is read before its children, so the Stats cover every deletion that the replies show.
    const znodes = await this.#read([...this.#first].sort((a, b) => b.length - a.length));
    // No Stat tells when the root was deleted.
    if (znodes.get(this.#root) === null) throw new RangeError('the root does not exist');
    for (const znode of znodes.values())
      if (znode !== null) moment = maxZxid(moment, maxZxid(znode.stat.mzxid, znode.stat.pzxid));
    const isSplit = this.#first.size > this.#limit.operations;
    if (isSplit && this.#arrivals.some((one) => !isAfter(one, moment) && isUnread(one.event, znodes))) return undefined;

    const second = new Set<string>();
    for (const arrival of this.#arrivals) {
      const { type, path } = arrival.event;
      if (isAfter(arrival, moment) || this.#first.has(path)) continue;
      // The parent's Stat has changed too, and was not read at the moment.
      if (type !== 'dataChanged' && !this.#first.has(outer(parentOf(path)))) return undefined;
      if (type === 'deleted') {
        second.delete(path);
        znodes.set(path, null);
      } else second.add(path);
    }
    let zxid = moment;
    for (const [path, znode] of await this.#read([...second])) {
      znodes.set(path, znode);
      // An event without a zxid can belong to a slightly later moment, at which the first read was still valid.
      if (znode !== null) zxid = maxZxid(zxid, znode.stat.mzxid);
    }
    const later = (): WatchEvent[] => this.#arrivals.filter((one) => isAfter(one, moment)).map(({ event }) => event);
    const isOutdated = later().some(
      ({ type, path }) => second.has(path) || (type !== 'dataChanged' && second.has(outer(parentOf(path)))),
    );
    return isOutdated ? undefined : { zxid, znodes, later };
  }

  async #read(paths: readonly string[]): Promise<Znodes> {
    if (paths.reduce((sum, { length }) => sum + length + 8, 0) > MAX_PATH_CHARS)
      throw new RangeError(`${paths.length} znodes are outdated, which is too many for one request`);
    const size = Math.min(paths.length, this.#limit.operations);
    const parts: (readonly string[])[] = [];
    for (let at = 0; at < paths.length; at += size) parts.push(paths.slice(at, at + size));
    try {
      return new Map((await Promise.all(parts.map((part) => this.#readPart(part)))).flat());
    } catch (error) {
      if (!hasCode(error, 'BAD_ARGUMENTS') || size === 1) throw error;
      this.#limit.operations = Math.ceil(size / 2);
      return this.#read(paths);
    }
  }

  async #readPart(paths: readonly string[]): Promise<[string, ZnodeData | null][]> {
    const results = await this.#session.multiRead(paths.map((path) => ({ type: 'getData', path })));
    return results.map((result, i) => {
      if (result.type === 'error' && result.error.code !== 'NO_NODE') throw result.error;
      return [paths[i], result.type === 'getData' ? result.value : null];
    });
  }

  #includeArrivals(): void {
    for (const { event } of this.#arrivals) this.#include(event.path);
    this.#arrivals = [];
  }

  /** With its ancestors, whose Stats date its creation or deletion. */
  #include(path: string): void {
    for (let at = path; !this.#first.has(at); at = outer(parentOf(at))) this.#first.add(at);
  }
}
