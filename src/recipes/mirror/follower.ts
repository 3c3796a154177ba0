import type { ReadOptions } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { WatchEvent } from '../../api/watches.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { outer, parentOf } from '../../tree/paths.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { inFolder } from '../own-znode.ts';
import { isOver, sleep, steadily } from '../waits.ts';
import type { TreeCopy } from './tree-copy.ts';

/** Reads under way at a time. More would delay the other calls of the session. */
const MAX_READS = 256;
/** The pause before a read is repeated that the session could not make, ms. */
const RETRY_PAUSE = 10;

/** A read of one znode that is under way. */
interface Look {
  /** Whether it lists the children, though they are known. */
  readonly lists: boolean;
  /**
   * Set when the znode has changed since the read was sent, because the answer may be from before
   * that. The value is `lists` for the next read.
   */
  again?: boolean;
}

interface Answer {
  readonly znode: ZnodeData;
  readonly names?: readonly string[];
}

/** What a follower reports. */
export interface FollowerHost {
  /** The copy has everything up to the session's `lastZxid`. */
  complete(): void;
  /** For `maxDelay` there was no moment at which the copy had everything. */
  delayed(): void;
  /** A znode cannot be read. It is left out of the copy, with all below it. */
  unreadable(error: ZabError): void;
  /** Nothing more is read because of this error. */
  failed(error: unknown): void;
}

export interface FollowerOptions {
  readonly clock: Clock;
  readonly maxDelay: number;
}

/**
 * Keeps a copy of a subtree current through one session: reads every znode once, and each one again
 * when a watch reports a change of it.
 *
 * A session gets the event of a change before any answer that shows the change or a later one. So
 * when nothing is left to be read, the copy is the subtree as it was at the session's `lastZxid`.
 */
export class SubtreeFollower {
  readonly #session: Session;
  readonly #root: string;
  readonly #copy: TreeCopy;
  readonly #host: FollowerHost;
  readonly #options: FollowerOptions;
  #hasBegun = false;
  /** False before the first survey and after the end: events do not matter then. */
  #isActive = false;
  readonly #ending = new AbortController();
  /** Znodes to be read, in order, and whether to list their children though they are known. */
  readonly #waiting = new Map<string, boolean>();
  /** Takes znodes out of `#waiting`. A new iterator for each would step over all deleted entries. */
  #queue = this.#waiting.entries();
  readonly #looks = new Map<string, Look>();
  #reads = 0;
  #timer: TimerHandle | null = null;
  #stopWatch = (): void => {};
  /** Asks for one-shot watches if the server has no recursive ones. */
  #readOptions: ReadOptions | undefined;

  constructor(session: Session, root: string, copy: TreeCopy, host: FollowerHost, options: FollowerOptions) {
    this.#session = session;
    this.#root = root;
    this.#copy = copy;
    this.#host = host;
    this.#options = options;
  }

  /**
   * Begins, or continues after a lost connection. The session must be connected. Leads to `complete`,
   * also if nothing has changed.
   */
  resume(): void {
    if (this.#isActive) return this.#want(this.#root, false);
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#begin().catch((error: unknown) => {
      // Otherwise the session is over, and its owner knows.
      if (!(error instanceof ZabError)) this.#host.failed(error);
    });
  }

  /** Watches the subtree, brings the server up to date and begins to read. */
  async #begin(): Promise<void> {
    this.#stopWatch = this.#session.watch(this.#root, this.#changed, { recursive: true });
    const probe = this.#session.watch(this.#root, { recursive: true, capacity: 1 });
    let isRefused = false;
    const listen = (): void => void probe.next().then(({ done }) => (done ? (isRefused = true) : listen()));
    listen();
    // A server that is behind would take the copy back to before what an earlier session has read.
    // The answer also comes after that to the watch.
    await this.#sync();
    if (isRefused) this.#readOptions = { watch: this.#changed };
    void probe.return?.();
    this.#isActive = true;
    this.#survey();
  }

  stop(): void {
    this.#isActive = false;
    this.#ending.abort();
    this.#stopWatch();
    this.#setTimer(false);
  }

  /** Leads to `complete` with all that was committed when this was called, unless the session is lost. */
  async refresh(): Promise<void> {
    await this.#sync().catch(() => {});
    this.resume();
  }

  async #sync(): Promise<void> {
    const { signal } = this.#ending;
    for (;;) {
      try {
        return await steadily(this.#session, signal, () => this.#session.sync(this.#root, { signal }));
      } catch (error) {
        if (!(error instanceof ZabError) || signal.aborted || isOver(this.#session)) throw error;
        await sleep(this.#options.clock, RETRY_PAUSE, signal);
      }
    }
  }

  /** Reads the whole subtree. */
  #survey(): void {
    this.#waiting.clear();
    this.#looks.clear();
    this.#copy.forget();
    this.#want(this.#root, true);
  }

  readonly #changed = ({ type, path }: WatchEvent): void => {
    if (!this.#isActive) return;
    if (type === 'overflow') return this.#survey();
    if (path === this.#root) return this.#want(path, false);
    if (type === 'deleted') {
      // Another event follows if it is created again. So the memory in use is for znodes that exist.
      this.#waiting.delete(path);
      this.#looks.delete(path);
      this.#copy.missing(path);
    } else this.#want(path, false);
    // The parent's Stat has changed too.
    if (type === 'created' || type === 'deleted') this.#want(outer(parentOf(path)), false);
  };

  /** Reads a znode soon, and again if a read of it is under way. */
  #want(path: string, lists: boolean): void {
    const look = this.#looks.get(path);
    if (look === undefined) this.#waiting.set(path, lists || this.#waiting.get(path) === true);
    else look.again = lists || look.again === true;
    if (this.#timer === null) this.#setTimer(true);
    this.#readOn();
  }

  readonly #readOn = (): void => {
    while (this.#reads < MAX_READS && this.#waiting.size > 0 && this.#isActive && this.#session.state === 'connected') {
      const next = this.#queue.next();
      if (next.done) this.#queue = this.#waiting.entries();
      else this.#look(...next.value).catch((error: unknown) => this.#host.failed(error));
    }
  };

  async #look(path: string, lists: boolean): Promise<void> {
    const look: Look = { lists };
    const counts = (): boolean => this.#isActive && this.#looks.get(path) === look;
    this.#waiting.delete(path);
    this.#looks.set(path, look);
    this.#reads++;
    try {
      const { znode, names } =
        this.#readOptions === undefined ? await this.#read(path, lists) : await this.#readAndWatch(path);
      if (counts()) {
        this.#copy.found(path, znode);
        if (names !== undefined) this.#compare(path, names, lists);
      }
    } catch (error) {
      if (counts()) await this.#failed(path, look, error);
    }
    // Only at the end of the turn: in process all reads are answered at once, and thousands of them
    // in a row would hold up the event loop.
    this.#options.clock.defer(this.#release);
    if (!counts()) return;
    this.#looks.delete(path);
    if (look.again !== undefined) this.#want(path, look.again);
    else this.#lookIfComplete();
  }

  readonly #release = (): void => {
    this.#reads--;
    this.#readOn();
  };

  /** Reads a znode, with the names of its children if it is new or `lists` is true. */
  async #read(path: string, lists: boolean): Promise<Answer> {
    const znode = await this.#session.getData(path);
    if (!lists && this.#copy.has(path)) return { znode };
    return { znode, names: znode.stat.numChildren === 0 ? [] : (await this.#session.getChildren(path)).children };
  }

  /** The same with one-shot watches. The data comes last, so that its Stat is not older than the names. */
  async #readAndWatch(path: string): Promise<Answer> {
    // Parents report new children. A missing root needs a watch of its own for its creation.
    if (path === this.#root) await this.#session.exists(path, this.#readOptions);
    const { children } = await this.#session.getChildren(path, this.#readOptions);
    return { znode: await this.#session.getData(path, this.#readOptions), names: children };
  }

  /** Reads the children that are new, and all of them in a survey. Those that are gone are removed. */
  #compare(path: string, names: readonly string[], isSurvey: boolean): void {
    const left = new Set(this.#copy.childrenOf(path));
    for (const name of names) {
      const child = inFolder(path, name);
      left.delete(name);
      if (isSurvey || !(this.#copy.has(child) || this.#looks.has(child))) this.#want(child, isSurvey);
    }
    for (const name of left) {
      const child = inFolder(path, name);
      // A child that was created after the list was made has been reported, and is about to be read.
      if (!this.#waiting.has(child) && !this.#looks.has(child)) this.#copy.missing(child);
    }
  }

  async #failed(path: string, look: Look, error: unknown): Promise<void> {
    if (!(error instanceof ZabError)) throw error;
    if (error.code === 'NO_NODE') this.#copy.missing(path);
    else if (error.code === 'NO_AUTH' || error.code === 'BAD_ARGUMENTS') {
      this.#copy.missing(path);
      this.#host.unreadable(error);
    } else if (error.code === 'MARSHALLING_ERROR') {
      // Leaving the znode out would mean asking for the same reply after each change below it.
      this.#host.unreadable(error);
      this.#host.failed(error);
    } else {
      // The session has lost its connection, has too many calls under way, or is over.
      await sleep(this.#options.clock, RETRY_PAUSE);
      look.again = look.lists || look.again === true;
    }
  }

  #lookIfComplete(): void {
    if (this.#waiting.size + this.#looks.size > 0 || this.#session.state !== 'connected') return;
    this.#setTimer(false);
    this.#host.complete();
  }

  /** The timer runs while something is left to be read. */
  #setTimer(runs: boolean): void {
    const { clock, maxDelay } = this.#options;
    if (this.#timer !== null) clock.clearTimer(this.#timer);
    this.#timer = null;
    if (!runs || maxDelay === Number.POSITIVE_INFINITY) return;
    this.#timer = clock.setTimer(maxDelay, () => {
      this.#setTimer(true);
      if (this.#session.state === 'connected' && !this.#isSurveying) this.#host.delayed();
    });
  }

  get #isSurveying(): boolean {
    for (const lists of this.#waiting.values()) if (lists) return true;
    for (const { lists } of this.#looks.values()) if (lists) return true;
    return false;
  }
}
