import type Long from 'long';
import type { ReadOptions } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { WatchEvent } from '../../api/watches.ts';
import type { ZabError } from '../../base/model/errors.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { outer, parentOf } from '../../tree/paths.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { hasCode, isEnding, retried } from '../runtime/retry.ts';
import { ReadWindow } from '../runtime/watches/read-window.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { Cut } from './cut.ts';
import type { TreeCopy } from './tree-copy.ts';

/**
 * Without a `maxDelay`, how long single reads may take to reach a consistent state before a {@link Cut} does, in ms.
 */
const CUT_DELAY = 20;
/**
 * Replaces `CUT_DELAY` after a cut has failed, in which case single reads must reduce the backlog or report the cause.
 */
const CUT_RETRY_DELAY = 500;

interface ReadReply {
  readonly znode: ZnodeData;
  readonly names?: readonly string[];
}

/** What a follower reports. */
export interface TrackerHost {
  /** The copy has everything up to the session's `lastZxid`. */
  complete(): void;
  /** The copy was complete until the event that is arriving. */
  outdating(): void;
  /** The copy is the state at `zxid`, and later changes remain to be read. */
  consistent(zxid: Long): void;
  /** The copy has not been complete at any moment for `maxDelay`. */
  delayed(): void;
  /** A znode cannot be read. It and its descendants are omitted from the copy. */
  unreadable(error: ZabError): void;
  /** Reading has stopped because of this error. */
  failed(error: unknown): void;
}

export interface TrackerOptions {
  readonly clock: Clock;
  readonly maxDelay: number;
  /** Selects znodes without children that are not copied. The Stat of their parent can then be outdated. */
  readonly omits?: (path: string) => boolean;
}

/**
 * Keeps a copy of a subtree up to date through one session. It reads every znode once, and again whenever a watch
 * reports a change to it.
 *
 * A session receives the event of a change before any reply that reflects that change or a later one. So when nothing
 * remains to be read, the copy equals the subtree at the session's `lastZxid`.
 */
export class SubtreeTracker {
  readonly #session: Session;
  readonly #root: string;
  readonly #copy: TreeCopy;
  readonly #host: TrackerHost;
  readonly #options: TrackerOptions;
  #hasBegun = false;
  /** False before the first full scan and after `stop`, when events are ignored. */
  #isActive = false;
  readonly #outdated: ReadWindow<ReadReply>;
  /** The cut in progress, if any. It receives the events, and no single reads are sent meanwhile. */
  #cut: Cut | null = null;
  #timer: TimerHandle | null = null;
  #stopWatch = (): void => {};
  /** Requests one-shot watches if the server does not support recursive ones. */
  #readOptions: ReadOptions | undefined;

  constructor(session: Session, root: string, copy: TreeCopy, host: TrackerHost, options: TrackerOptions) {
    this.#session = session;
    this.#root = root;
    this.#copy = copy;
    this.#host = host;
    this.#options = options;
    this.#outdated = new ReadWindow(options.clock, {
      read: (path, isScan) => (this.#readOptions === undefined ? this.#read(path, isScan) : this.#readAndWatch(path)),
      found: (path, { znode, names }, isScan) => {
        copy.found(path, znode);
        if (names !== undefined) this.#compare(path, names, isScan);
      },
      refused: (path, error) => this.#refused(path, error),
      settled: () => this.#checkComplete(),
      failed: this.#failed,
    });
  }

  /**
   * Starts, or resumes after a connection loss. The session must be connected. Always results in `complete`, even if
   * nothing changed.
   */
  resume(): void {
    if (this.#isActive) return this.#want(this.#root, false);
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#begin().catch(this.#failed);
  }

  /** The owner of the session learns of its end by itself. */
  readonly #failed = (error: unknown): void => {
    if (!this.#outdated.signal.aborted && !isEnding(this.#session, error)) this.#host.failed(error);
  };

  /** Watches the subtree, syncs the server and starts reading. */
  async #begin(): Promise<void> {
    this.#stopWatch = this.#session.watch(this.#root, this.#changed, { recursive: true });
    const probe = this.#session.watch(this.#root, { recursive: true, capacity: 1 });
    let isRefused = false;
    const listen = (): void => void probe.next().then(({ done }) => (done ? (isRefused = true) : listen()));
    listen();
    // A lagging server would roll the copy back to before what an earlier session read. The reply to the sync also
    // arrives after the reply to the watch.
    await this.#sync();
    if (isRefused) this.#readOptions = { watch: this.#changed };
    void probe.return?.();
    this.#isActive = true;
    this.#scan();
  }

  stop(): void {
    this.#isActive = false;
    this.#outdated.close();
    this.#stopWatch();
    this.#setTimer(false);
  }

  /** Whether nothing remains to be read. */
  get isComplete(): boolean {
    return this.#isActive && this.#timer === null && this.#cut === null && this.#outdated.isEmpty;
  }

  /** Results in `complete` now if nothing remains to be read. */
  confirm(): void {
    if (this.#isActive) this.#checkComplete();
  }

  /** Results in `complete` with everything committed before this call, unless the session is lost. */
  async refresh(): Promise<void> {
    await this.#sync().catch(() => {});
    this.resume();
  }

  #sync(): Promise<void> {
    return this.#request((session) => session.sync(this.#root, { signal: this.#outdated.signal }));
  }

  #request<T>(call: (session: Session) => Promise<T>): Promise<T> {
    return retried(this.#session, this.#outdated.signal, () => call(this.#session));
  }

  /** Reads the whole subtree. */
  #scan(): void {
    this.#cut = null;
    this.#outdated.clear();
    this.#copy.forget();
    this.#want(this.#root, true);
  }

  readonly #changed = (event: WatchEvent): void => {
    const { type, path } = event;
    if (!this.#isActive) return;
    if (type === 'overflow') return this.#scan();
    if (this.isComplete) this.#host.outdating();
    if (this.#options.omits?.(path)) return;
    if (this.#cut !== null) return this.#cut.add(event);
    if (path === this.#root) return this.#want(path, false);
    if (type === 'deleted') {
      // Another event follows if it is recreated, so memory is only used for znodes that exist.
      this.#outdated.delete(path);
      this.#copy.missing(path);
    } else this.#want(path, false);
    // The parent's Stat has changed too.
    if (type === 'created' || type === 'deleted') this.#want(outer(parentOf(path)), false);
  };

  /** `lists` also reads the children of a znode that is known. */
  #want(path: string, lists: boolean): void {
    if (this.#timer === null) this.#setTimer(true);
    if (this.#cut === null) this.#outdated.add(path, lists);
  }

  /** Reads a znode, with the names of its children if it is new or `lists` is true. */
  async #read(path: string, lists: boolean): Promise<ReadReply> {
    const znode = await this.#request((session) => session.getData(path));
    if (!lists && this.#copy.has(path)) return { znode };
    if (znode.stat.numChildren === 0) return { znode, names: [] };
    return { znode, names: (await this.#request((session) => session.getChildren(path))).children };
  }

  /** Like `#read`, with one-shot watches. The data is read last, so that its Stat is not older than the names. */
  async #readAndWatch(path: string): Promise<ReadReply> {
    // Parents report new children. A missing root needs a watch of its own for its creation.
    if (path === this.#root) await this.#request((session) => session.exists(path, this.#readOptions));
    const { children } = await this.#request((session) => session.getChildren(path, this.#readOptions));
    return { znode: await this.#request((session) => session.getData(path, this.#readOptions)), names: children };
  }

  /** Reads the new children, or all of them during a full scan, and removes the deleted ones. */
  #compare(path: string, names: readonly string[], isScan: boolean): void {
    const left = new Set(this.#copy.childrenOf(path));
    for (const name of names) {
      const child = childPath(path, name);
      left.delete(name);
      if (this.#options.omits?.(child)) continue;
      if (isScan || !(this.#copy.has(child) || this.#outdated.has(child))) this.#want(child, isScan);
    }
    for (const name of left) {
      const child = childPath(path, name);
      // A child created after the listing has been reported by the watch and is about to be read.
      if (!this.#outdated.has(child)) this.#copy.missing(child);
    }
  }

  #refused(path: string, error: unknown): void {
    if (!hasCode(error, 'NO_NODE', 'NO_AUTH', 'BAD_ARGUMENTS')) {
      // Omitting the znode would mean requesting the same oversized reply after each change below it.
      if (hasCode(error, 'MARSHALLING_ERROR')) this.#host.unreadable(error as ZabError);
      throw error;
    }
    this.#copy.missing(path);
    if (!hasCode(error, 'NO_NODE')) this.#host.unreadable(error as ZabError);
  }

  #checkComplete(): void {
    if (this.#cut !== null) return;
    if (!this.#outdated.isEmpty || this.#session.state !== 'connected') return;
    this.#setTimer(false);
    this.#host.complete();
  }

  /** The timer runs while reads are outstanding. */
  #setTimer(runs: boolean, cutDelay = CUT_DELAY): void {
    const { clock, maxDelay } = this.#options;
    if (this.#timer !== null) clock.clearTimer(this.#timer);
    this.#timer = null;
    if (!runs) return;
    const isStrict = maxDelay === Number.POSITIVE_INFINITY;
    // A server without recursive watches has no `multiRead` either.
    if (isStrict && this.#readOptions !== undefined) return;
    this.#timer = clock.setTimer(isStrict ? cutDelay : maxDelay, () => {
      this.#setTimer(true);
      if (this.#session.state !== 'connected' || this.#outdated.isScanning) return;
      if (!isStrict) this.#host.delayed();
      else if (this.#cut === null) this.#readCut().catch(this.#failed);
    });
  }

  /** Replaces the outstanding reads with a cut. */
  async #readCut(): Promise<void> {
    const cut = new Cut(this.#session, this.#root, this.#outdated.paths);
    const isWanted = (): boolean => this.#isActive && this.#cut === cut;
    this.#cut = cut;
    this.#outdated.clear();
    const state = await cut.find(isWanted).catch(() => undefined);
    if (!isWanted()) return;
    // Only a single read lists the children of a znode that was unreadable until now.
    if (state === undefined || this.#hasUnknownChildren(state.znodes)) {
      this.#cut = null;
      this.#setTimer(true, CUT_RETRY_DELAY);
      for (const path of cut.outdated) this.#want(path, false);
      return;
    }
    for (const [path, znode] of state.znodes) {
      if (znode === null) this.#copy.missing(path);
      else this.#copy.found(path, znode);
    }
    this.#host.consistent(state.zxid);
    if (!isWanted()) return;
    this.#cut = null;
    this.#setTimer(true);
    for (const event of state.later()) this.#changed(event);
    this.#checkComplete();
  }

  #hasUnknownChildren(znodes: ReadonlyMap<string, ZnodeData | null>): boolean {
    const children = new Map<string, number>();
    for (const [path, znode] of znodes) {
      const parent = outer(parentOf(path));
      if (znode !== null) children.set(parent, (children.get(parent) ?? 0) + 1);
    }
    for (const [path, znode] of znodes)
      if (znode !== null && !this.#copy.has(path) && znode.stat.numChildren > (children.get(path) ?? 0)) return true;
    return false;
  }
}
