import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, checkedPath } from '../../session/arguments.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../../session/listeners.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import type { KeptSession } from '../kept-session.ts';
import { inFolder } from '../own-znode.ts';
import { onState, until, type WaitOptions, within } from '../waits.ts';
import { inEachSession, isTooLong } from './each-session.ts';
import { FolderView } from './folder-view.ts';
import { SortedEntries } from './sorted-entries.ts';
import { Waiters } from './waiters.ts';

export interface LiveListEvents<Item> {
  /** The list is another one than `before`. What has not changed is the same object in both. */
  change: [items: readonly Item[], before: readonly Item[]];
  /** A znode cannot be read and is left out. */
  unreadable: [path: string, error: unknown];
  /** The folder cannot be read. It is tried again every second, or every minute if its list is over `maxReplyBytes`. */
  failed: [error: unknown];
  /**
   * A listener of another event has thrown, or its promise was rejected. Without a listener of this event the console
   * tells of it.
   */
  listenerError: [error: unknown, listener: string];
}

/**
 * The znodes of a folder, read into memory and kept current. It goes on in the next session of a
 * `KeptSession`.
 */
export abstract class LiveList<Item extends { readonly id: string }>
  extends GuardedEmitter<LiveListEvents<Item>>
  implements AsyncDisposable
{
  readonly folder: string;
  protected readonly clock: Clock;
  readonly #entries = new SortedEntries<Item>();
  readonly #closing = new AbortController();
  readonly #waiters = new Waiters();
  readonly #done: Promise<void>;
  readonly #source: Session | KeptSession;
  /** Why the last attempt to read the list failed. */
  #failure: unknown;
  #session: Session | undefined;
  #items: readonly Item[] = [];
  #isWhole = false;
  #isChanged = false;
  #isPublishing = false;

  protected constructor(source: Session | KeptSession, folder: string, clock: Clock = systemClock()) {
    super(logListenerErrors(silent));
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    this.folder = checkedPath(folder);
    this.clock = clock;
    this.#source = source;
    this.#done = this.#run(source);
  }

  /**
   * What a znode stands for. Undefined for one that does not belong in the list. Throws for one that cannot be read.
   */
  protected abstract read(name: string, znode: ZnodeData): Item | undefined;

  /** The list as it was read last. */
  protected get items(): readonly Item[] {
    return this.#items;
  }

  /** Whether the list is kept current now. Otherwise it is not read yet, or there is no connection. */
  get isCurrent(): boolean {
    return this.#isWhole && !this.#closing.signal.aborted && this.#session?.state === 'connected';
  }

  /**
   * Resolves to the list as soon as it is current and `accept` takes it. Rejects when the folder may
   * not be read, and with SESSION_EXPIRED when a session has ended that no other one follows.
   */
  async when(
    accept: (items: readonly Item[]) => boolean | Promise<boolean>,
    options?: WaitOptions,
  ): Promise<readonly Item[]> {
    if (typeof accept !== 'function') throw badArgument('the condition must be a function');
    const cause = (): unknown =>
      this.#failure ?? (this.isCurrent ? `the list has ${this.#items.length} entries` : undefined);
    return within(
      { clock: this.clock, source: this.#source, path: this.folder, cause },
      options,
      async ({ signal }) => {
        // The condition is called from here, so that it runs in the async context of this call.
        for (let items = await this.#next(null, signal); ; items = await this.#next(items, signal)) {
          if (await until(signal, Promise.resolve(accept(items)))) return items;
        }
      },
    );
  }

  /** Resolves to the current list as soon as it is not `seen`. */
  async #next(seen: readonly Item[] | null, signal: AbortSignal): Promise<readonly Item[]> {
    let items = this.#items;
    await this.#waiters.when(() => {
      if (isTooLong(this.#failure)) throw this.#failure;
      items = this.#items;
      return this.isCurrent && items !== seen;
    }, signal);
    return items;
  }

  /** Ends it. The list stays as it is. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#done;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(source: Session | KeptSession): Promise<void> {
    const { signal } = this.#closing;
    const reason = await inEachSession(source, this.clock, signal, {
      work: (session) => this.#follow(session),
      lost: () => {},
      failed: (error) => {
        this.#isWhole = false;
        this.#failure = error;
        this.#waiters.fail(error);
        this.emit('failed', error);
      },
    });
    this.#isWhole = false;
    this.#waiters.end(
      signal.aborted ? new ZabError('ABORTED', `ABORTED: the list of ${this.folder} was closed`) : reason,
    );
  }

  async #follow(session: Session): Promise<never> {
    this.#session = session;
    this.#isWhole = false;
    const stop = onState(session, () => this.#waiters.changed());
    try {
      return await new FolderView(session, this.folder, this.clock, {
        known: () => this.#entries.names(),
        child: (name, znode) => this.#take(name, znode),
        refused: (name, error) => this.#leaveOut(name, error),
        whole: (isWhole) => {
          if (isWhole) this.#publish();
          else this.#isWhole = false;
        },
      }).follow(this.#closing.signal);
    } finally {
      stop();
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
    this.emit('unreadable', inFolder(this.folder, name), error);
  }

  /** Changes of the same turn are told together. */
  #changed(isOther: boolean): void {
    if (!isOther) return;
    this.#isChanged = true;
    if (!this.#isWhole || this.#isPublishing) return;
    this.#isPublishing = true;
    this.clock.defer(() => {
      this.#isPublishing = false;
      if (this.#isWhole) this.#publish();
    });
  }

  #publish(): void {
    if (this.#closing.signal.aborted) return;
    this.#isWhole = true;
    this.#failure = undefined;
    const before = this.#items;
    if (this.#isChanged) this.#items = this.#entries.items();
    this.#isChanged = false;
    this.#waiters.changed();
    if (this.#items !== before) this.emit('change', this.#items, before);
  }
}
