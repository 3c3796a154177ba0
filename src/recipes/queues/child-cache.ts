import type { WatchEvent } from '../../api/watches.ts';
import { ZabError } from '../../base/model/errors.ts';
import { readNow } from '../runtime/retry.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import type { QueueContext } from './context.ts';
import { isMissing } from './layout.ts';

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
export class ChildCache {
  readonly #context: QueueContext;
  readonly #path: string;
  readonly #observer: ListingObserver;
  #names = new Set<string>();
  /** Whether the parent is known to exist and to have few children, so that its Stat need not be read first. */
  #isShort = false;
  #stopWatch: (() => void) | undefined;
  /** The `cversion` of the last list, plus the events since. */
  #version = 0;
  #unusedEvents = 0;
  /** While the list is in flight: whether each child exists, by its last event. */
  #meanwhile: Map<string, boolean> | undefined;
  #tooLong: { readonly error: ZabError; readonly count: number; readonly at: number } | undefined;

  constructor(context: QueueContext, path: string, observer: ListingObserver) {
    this.#context = context;
    this.#path = path;
    this.#observer = observer;
  }

  get isWatched(): boolean {
    return this.#stopWatch !== undefined;
  }

  get size(): number {
    return this.#names.size;
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Makes the names as current as a read would be. Rejects with MARSHALLING_ERROR for a list over the reply limit. */
  async refresh(signal: AbortSignal): Promise<void> {
    const { session, clock } = this.#context;
    this.#unusedEvents = 0;
    if (this.#isShort) return this.#list(Number.POSITIVE_INFINITY, signal);
    const stat = await readNow(session, signal, () => session.exists(this.#path));
    const count = stat?.numChildren ?? 0;
    if (count < LONG / 2) this.unwatch();
    if (stat === null || count === 0) return this.#become(new Set());
    // Events precede the reply. Some are missing only if the server withholds them, as for an ACL.
    if (this.isWatched && ((this.#version - stat.cversion) | 0) >= 0) return;
    const tooLong = this.#tooLong;
    if (tooLong !== undefined && count > LONG && (count >= tooLong.count || clock.now() - tooLong.at < BACKOFF))
      throw tooLong.error;
    if (count > LONG)
      this.#stopWatch ??= session.watch(this.#path, (event) => this.#changed(event), { recursive: true });
    await this.#list(count, signal);
  }

  /** Keeps the names. The next refresh lists the children again. */
  unwatch(): void {
    this.#stopWatch?.();
    this.#stopWatch = undefined;
    this.#meanwhile?.clear();
  }

  /** `count` is the expected number of children. */
  async #list(count: number, signal: AbortSignal): Promise<void> {
    const { session, clock } = this.#context;
    const meanwhile = new Map<string, boolean>();
    this.#meanwhile = meanwhile;
    this.#isShort = false;
    this.#version = 0;
    try {
      const { children, stat } = await readNow(session, signal, () => session.getChildren(this.#path));
      const names = new Set(children);
      for (const [name, exists] of meanwhile) exists ? names.add(name) : names.delete(name);
      this.#version = (this.#version + stat.cversion) | 0;
      this.#isShort = names.size <= LONG && !this.isWatched;
      this.#tooLong = undefined;
      this.#become(names);
    } catch (error) {
      this.unwatch();
      if (isMissing(error)) return this.#become(new Set());
      if (!(error instanceof ZabError) || error.code !== 'MARSHALLING_ERROR') throw error;
      const what = `${error.message}. The queue has too many elements in ${this.#path} to list: raise maxReplyBytes, and give producers a limit`;
      this.#tooLong = {
        error: new ZabError(error.code, what, 'not-done', this.#path, { cause: error }),
        count,
        at: clock.now(),
      };
      throw this.#tooLong.error;
    } finally {
      this.#meanwhile = undefined;
    }
  }

  #changed({ type, path }: WatchEvent): void {
    if (type === 'overflow' || (type === 'deleted' && path === this.#path)) return this.unwatch();
    if (type !== 'created' && type !== 'deleted') return;
    const [parent, name] = split(path);
    if (parent !== this.#path) return;
    this.#version = (this.#version + 1) | 0;
    if (this.#meanwhile !== undefined) return void this.#meanwhile.set(name, type === 'created');
    if (type === 'deleted') {
      if (this.#names.delete(name)) this.#observer.removed(name);
    } else if (!this.#names.has(name)) {
      this.#names.add(name);
      this.#observer.added(name);
    }
    if (++this.#unusedEvents > this.#names.size + SPARE_EVENTS) this.unwatch();
  }

  #become(names: Set<string>): void {
    const before = this.#names;
    this.#names = names;
    for (const name of before) if (!names.has(name)) this.#observer.removed(name);
    for (const name of names) if (!before.has(name)) this.#observer.added(name);
  }
}
