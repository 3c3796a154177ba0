import type { Moment, PastTree } from '../archive/past-tree.ts';
import type { ZnodeChange } from '../archive/path-search.ts';
import type { Acl } from '../model/records.ts';
import { clearTimeout, setTimeout } from '../util/host-timers.ts';

export interface HistoryQuery {
  readonly signal: AbortSignal;
  readonly recursive?: boolean;
  /** Gets the ACL that the oldest snapshot has for a znode that is older than the log. */
  readonly onFirstAcl?: (acl: readonly Acl[]) => void;
}

/** The history of this server, read from its files. */
export interface PageArchive {
  openAt(moment: Moment): Promise<PastTree>;
  history(path: string, query: HistoryQuery): AsyncIterable<ZnodeChange>;
  /** The earliest time that can be shown, in ms. Undefined if there is none yet. */
  beginning(): Promise<number | undefined>;
}

/** How many trees are cached: the one at the slider's position, and the previous one. */
const MAX_CACHED_TREES = 2;
/** They are dropped after this time without a request, ms: each is as large as the replica's tree. */
const IDLE_TIMEOUT = 60_000;

/** Caches the most recent point-in-time trees, because the page requests many znodes of the same tree. */
export class PastTrees {
  readonly #archive: PageArchive;
  readonly #trees = new Map<number, Promise<PastTree>>();
  #expiry: ReturnType<typeof setTimeout> | undefined;

  constructor(archive: PageArchive) {
    this.#archive = archive;
  }

  at(time: number): Promise<PastTree> {
    const found = this.#trees.get(time) ?? this.#archive.openAt({ time });
    this.#trees.delete(time);
    this.#trees.set(time, found);
    found.catch(() => this.#trees.delete(time));
    const [oldest] = this.#trees.keys();
    if (this.#trees.size > MAX_CACHED_TREES) this.#trees.delete(oldest);
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => this.#trees.clear(), IDLE_TIMEOUT);
    this.#expiry.unref?.();
    return found;
  }
}
