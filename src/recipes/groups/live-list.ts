import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { clockOf, isLive, onContact, onState } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { Waiters } from '../../io/async/waiters.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { errorAt, refusal } from '../runtime/errors.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import { lossOf, lostError } from '../runtime/loss.ts';
import { checkSession, recipePath } from '../runtime/options.ts';
import { warnOfUnheard } from '../runtime/warnings.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { ChildrenView } from './children-view.ts';
import { inEachSession, isTooLong } from './each-session.ts';
import { loadGuard } from './list-memory.ts';
import { SortedEntries } from './sorted-entries.ts';

/** Events of a {@link LiveList}. */
export interface LiveListEvents<Item> extends RecipeEvents {
  /** The list changed. Unchanged items are the same objects as in `before`. */
  change: [items: readonly Item[], before: readonly Item[]];
  /** A znode cannot be read and is omitted from the list. */
  unreadable: [path: string, error: unknown];
  /**
   * The parent znode cannot be listed. It is retried every second, or every minute if the list exceeds `maxReplyBytes`
   * or the memory.
   */
  failed: [error: unknown];
}

/**
 * The children of a znode, cached in memory and kept up to date. With a `KeptSession` it resumes in the next session.
 * If it can never be current again, as after the expiry of a plain session or the failure of the replica, its reads
 * throw with the code of that cause.
 */
export abstract class LiveList<Item extends { readonly id: string }>
  extends GuardedEmitter<LiveListEvents<Item>>
  implements AsyncDisposable
{
  /** The path of the parent znode. */
  readonly folder: string;
  protected readonly clock: Clock;
  #entries = new SortedEntries<Item>();
  readonly #closing = new AbortController();
  readonly #waiters = new Waiters();
  readonly #done: Promise<void>;
  readonly #source: Session | KeptSession;
  /** Why the last attempt to read the list failed. */
  #failure: unknown;
  /** Why the list is lost (runtime/loss.ts), if it is. */
  #loss: unknown;
  #session: Session | undefined;
  #items: readonly Item[] = [];
  #isLoaded = false;
  #isComplete = false;
  #isChanged = false;
  #isPublishing = false;

  protected constructor(source: Session | KeptSession, parent: string, clock: Clock = clockOf(source)) {
    super(listenerErrorsOf(source));
    checkSession(source);
    this.folder = recipePath(parent);
    this.clock = clock;
    this.#source = source;
    this.#done = this.#run(source);
  }

  /**
   * Converts a znode to an item. Returns undefined for a znode that does not belong in the list, and throws for an
   * unreadable one.
   */
  protected abstract read(name: string, znode: ZnodeData): Item | undefined;

  /** The list as last read. Throws NOT_LOADED before the first read, and the cause if it can never be current again. */
  protected get items(): readonly Item[] {
    if (this.#loss !== undefined) throw lostError('list', this.folder, this.#loss);
    if (this.#isLoaded) return this.#items;
    throw errorAt('NOT_LOADED', this.folder, 'the list has not loaded yet: await its `ready()` first');
  }

  /** Whether the list is up to date. False before the first read and while the session is suspended or cut off. */
  get isCurrent(): boolean {
    return this.#isComplete && !this.#closing.signal.aborted && isLive(this.#session);
  }

  /** Resolves when the list is up to date, and rejects like {@link when}. */
  async ready(options?: WaitOptions): Promise<void> {
    await this.when(() => true, options);
  }

  /**
   * Resolves to the list as soon as it is up to date and `accept` returns true for it. Rejects if reading the parent
   * znode is denied, and with SESSION_EXPIRED if the session has ended and no other will follow.
   */
  async when(
    accept: (items: readonly Item[]) => boolean | Promise<boolean>,
    options?: WaitOptions,
  ): Promise<readonly Item[]> {
    if (typeof accept !== 'function') throw badArgument('the condition must be a function');
    const cause = (): unknown =>
      this.#failure ?? (this.isCurrent ? `the list has ${this.#items.length} entries` : undefined);
    return withWaitOptions(
      { clock: this.clock, source: this.#source, path: this.folder, cause },
      options,
      async ({ signal }) => {
        // Call the condition from here, so that it runs in the caller's async context.
        for (let items = await this.#next(null, signal); ; items = await this.#next(items, signal)) {
          if (await until(signal, Promise.resolve(accept(items)))) return items;
        }
      },
    );
  }

  /** Resolves to the current list as soon as it differs from `seen`. */
  async #next(seen: readonly Item[] | null, signal: AbortSignal): Promise<readonly Item[]> {
    let items = this.#items;
    await this.#waiters.when(() => {
      if (isTooLong(this.#failure)) throw this.#failure;
      items = this.#items;
      return this.isCurrent && items !== seen;
    }, signal);
    return items;
  }

  /** Stops updating the list. The last state remains readable. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#done;
  }

  /** Calls `close()`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(source: Session | KeptSession): Promise<void> {
    const { signal } = this.#closing;
    const reason = await inEachSession(source, this.clock, signal, {
      work: (session) => this.#follow(session),
      lost: () => {},
      failed: (error) => {
        this.#isComplete = false;
        this.#failure = error;
        if (!this.#isLoaded) this.#entries = new SortedEntries();
        this.#waiters.fail(error);
        if (!this.emit('failed', error))
          warnOfUnheard(source, this.folder, 'failed', 'the list is outdated until it can be read', error);
      },
    });
    this.#isComplete = false;
    if (!signal.aborted) this.#loss = lossOf(source, reason);
    this.#waiters.end(signal.aborted ? refusal('ABORTED', `the list of ${this.folder} was closed`) : reason);
  }

  async #follow(session: Session): Promise<never> {
    this.#session = session;
    this.#isComplete = false;
    const stop = onState(session, () => this.#waiters.changed());
    const stopContact = onContact(session, () => this.#waiters.changed());
    const count = loadGuard(session, this.folder);
    try {
      return await new ChildrenView(session, this.folder, this.clock, {
        known: () => this.#entries.names(),
        child: (name, znode) => {
          if (!this.#isLoaded && znode !== null) count(znode.stat.dataLength);
          this.#take(name, znode);
        },
        refused: (name, error) => this.#leaveOut(name, error),
        isComplete: () => this.#isComplete,
        complete: (isComplete) => {
          if (isComplete) this.#publish();
          else this.#isComplete = false;
        },
      }).follow(this.#closing.signal);
    } finally {
      stop();
      stopContact();
    }
  }

  #take(name: string, znode: ZnodeData | null): void {
    try {
      const item = znode === null ? undefined : this.read(name, znode);
      if (znode === null || item === undefined) this.#changed(this.#entries.drop(name));
      else this.#changed(this.#entries.put({ name, id: item.id, mzxid: znode.stat.mzxid, item }));
    } catch (error) {
      this.#leaveOut(name, error);
    }
  }

  #leaveOut(name: string, error: unknown): void {
    this.#changed(this.#entries.drop(name));
    if (!this.emit('unreadable', childPath(this.folder, name), error))
      warnOfUnheard(this.#source, this.folder, 'unreadable', `the list omits ${name}`, error);
  }

  /** Changes within one iteration of the event loop are published together. */
  #changed(isOther: boolean): void {
    if (!isOther) return;
    this.#isChanged = true;
    if (!this.#isComplete || this.#isPublishing) return;
    this.#isPublishing = true;
    this.clock.defer(() => {
      this.#isPublishing = false;
      if (this.#isComplete) this.#publish();
    });
  }

  #publish(): void {
    if (this.#closing.signal.aborted) return;
    this.#isComplete = this.#isLoaded = true;
    this.#failure = undefined;
    const before = this.#items;
    if (this.#isChanged) this.#items = this.#entries.items();
    this.#isChanged = false;
    this.#waiters.changed();
    if (this.#items !== before) this.emit('change', this.#items, before);
  }
}
