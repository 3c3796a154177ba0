import type { WatchEvent } from '../../api/watches.ts';
import { ZabError } from '../../base/model/errors.ts';
import { SteadySet } from '../../base/util/steady-map.ts';
import { readNow } from '../runtime/retry.ts';
import { ChildTracker } from '../runtime/watches/child-tracker.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import type { ViewMemory } from './view-memory.ts';

/** A parent with more children than this is watched instead of listed, until it has half as many. */
const LONG = 100;
/** An unused watch is removed once it has seen this many more events than there are names, when listing is cheaper. */
const SPARE_EVENTS = 1000;
/** The backoff after a list that exceeded the reply limit, in ms. */
const BACKOFF = 1000;

/** Is notified of each difference that a listing finds. */
export interface ListingObserver {
  added(name: string): void;
  removed(name: string): void;
}

/**
 * The children of a znode. A short list is read on each refresh. A long one is read once and then kept current by a
 * recursive watch, whose events name the children, so the cost of a refresh does not depend on their number. Only one
 * refresh may run at a time.
 */
export class ChildCache extends ChildTracker {
  readonly #observer: ListingObserver;
  readonly #memory: ViewMemory | undefined;
  readonly #names = new SteadySet<string>();
  /** Whether the parent is known to exist and to have few children, so that its Stat need not be read first. */
  #isShort = false;
  /** The `cversion` of the last list, plus the events since. */
  #version = 0;
  #unusedEvents = 0;
  /** Whether a short list is watched too. */
  #isFollowed = false;
  /** The number of children by the Stat of this refresh, or Infinity if it has read none. */
  #expected = 0;
  #tooLong: { readonly error: ZabError; readonly count: number; readonly at: number } | undefined;

  constructor(context: QueueContext, path: string, observer: ListingObserver, memory?: ViewMemory) {
    super(context.session, path, context.clock);
    this.#observer = observer;
    this.#memory = memory;
  }

  get size(): number {
    return this.#names.size;
  }

  get names(): Iterable<string> {
    return this.#names;
  }

  override has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Watches even a short list from the next refresh on, until that is of no use. Returns false if it does already. */
  follow(): boolean {
    const isNew = !this.#isFollowed;
    this.#isFollowed = true;
    return isNew;
  }

  /** Returns whether events have kept the names current, so that the caller needs no refresh. */
  useEvents(): boolean {
    this.#unusedEvents = 0;
    return this.isWatched && !this.hasOutdated;
  }

  /** Makes the names as current as a read would be. Rejects with MARSHALLING_ERROR for a list over the reply limit. */
  async refresh(signal: AbortSignal): Promise<void> {
    const { session, clock } = this;
    this.#unusedEvents = 0;
    const isFollowed = this.#isFollowed;
    if (this.#isShort && !isFollowed) return this.#list(Number.POSITIVE_INFINITY, signal);
    const stat = await readNow(session, signal, () => session.exists(this.root));
    const count = stat?.numChildren ?? 0;
    if (count < LONG / 2 && !isFollowed) this.unwatch();
    if (count === 0 && !isFollowed)
      return this.size === 0 ? undefined : this.fetch(this.root, false, async () => ({ children: [] }));
    // Events precede the reply. Some are missing only if the server withholds them, as for an ACL.
    if (this.isWatched && ((this.#version - (stat?.cversion ?? 0)) | 0) >= 0) return;
    const tooLong = this.#tooLong;
    if (tooLong !== undefined && count > LONG && (count >= tooLong.count || clock.now() - tooLong.at < BACKOFF))
      throw tooLong.error;
    if (count > LONG || isFollowed) this.watch();
    await this.#list(count, signal);
  }

  /** `count` is the expected number of children. */
  #list(count: number, signal: AbortSignal): Promise<void> {
    this.#expected = count;
    this.#isShort = false;
    this.#version = 0;
    return this.fetch(this.root, false, async () => {
      const { children, stat } = await readNow(this.session, signal, () => this.session.getChildren(this.root));
      this.#version = (this.#version + stat.cversion) | 0;
      this.#isShort = children.length <= LONG && !this.isWatched;
      this.#tooLong = undefined;
      return { children };
    });
  }

  protected refused(path: string, cause: unknown): never {
    this.unwatch();
    if (!(cause instanceof ZabError) || cause.code !== 'MARSHALLING_ERROR') throw cause;
    const what = `${cause.message}. The queue has too many elements in ${path} to list: raise maxReplyBytes, and give producers a limit`;
    const error = new ZabError(cause.code, what, 'not-done', path, { cause });
    this.#tooLong = { error, count: this.#expected, at: this.clock.now() };
    throw error;
  }

  /** Leaves the list to the next refresh, because no consumer might need it. */
  protected override scan(): void {
    this.unwatch();
  }

  protected override changed(event: WatchEvent): void {
    const { type, path } = event;
    if (type === 'deleted' && path === this.root) return this.unwatch();
    if ((type !== 'created' && type !== 'deleted') || split(path)[0] !== this.root) return;
    this.#version = (this.#version + 1) | 0;
    super.changed(event);
    if (this.hasOutdated || ++this.#unusedEvents <= this.#names.size + SPARE_EVENTS) return;
    this.#isFollowed = false;
    this.unwatch();
  }

  protected childrenOf(): Iterable<string> {
    return this.#names;
  }

  /** The name is all that a queue needs, so the child is not read. */
  protected override present(name: string): void {
    if (this.#names.has(name)) return;
    this.#names.add(name);
    this.#memory?.count(name, 1);
    this.#observer.added(name);
  }

  protected missing(path: string): void {
    // A followed parent need not exist yet. Any names might come from events after the reply, and must be listed again.
    if (path === this.root && (!this.#isFollowed || this.size > 0)) this.unwatch();
    const names = path === this.root ? this.#names : [split(path)[1]];
    for (const name of names) {
      if (!this.#names.delete(name)) continue;
      this.#memory?.count(name, -1);
      this.#observer.removed(name);
    }
  }
}
