import type Long from 'long';
import type { ReadOptions } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { WatchEvent } from '../../api/watches.ts';
import type { ZabError } from '../../base/model/errors.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { outer, parentOf } from '../../tree/paths.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { hasCode, isEnding } from '../runtime/retry.ts';
import { ChildTracker, type ReadReply } from '../runtime/watches/child-tracker.ts';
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

/** What a tracker reports. */
export interface TrackerHost {
  /** The session has reported every change that was committed before this time, by the monotonic clock. */
  readonly reportedUntil: number;
  /** Records that the copy is as recent as its session, if nothing remains to be read. */
  confirm(): void;
  /** The copy is the state at `zxid`, which has every change that was committed before `time`. */
  consistent(zxid: Long, time: number): void;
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
  /** Keeps track of the children of the root that could not be read, instead of the copy, which then just lacks them. */
  readonly unreadable?: { names(): Iterable<string>; missing(path: string): void };
}

/**
 * Keeps a copy of a subtree up to date through one session. It reads every znode once, and again whenever a watch
 * reports a change to it.
 *
 * A session receives the event of a change before any reply that reflects that change or a later one. So when nothing
 * remains to be read, the copy equals the subtree at the session's `lastZxid`.
 */
export class SubtreeTracker extends ChildTracker {
  readonly #copy: TreeCopy;
  readonly #host: TrackerHost;
  readonly #options: TrackerOptions;
  #hasBegun = false;
  /** False before the first full scan and after `stop`, when events are ignored. */
  #isActive = false;
  /** The cut in progress, if any. It receives the events, and no single reads are sent meanwhile. */
  #cut: Cut | null = null;
  #timer: TimerHandle | null = null;
  /** Requests one-shot watches if the server does not support recursive ones. */
  #readOptions: ReadOptions | undefined;

  constructor(session: Session, root: string, copy: TreeCopy, host: TrackerHost, options: TrackerOptions) {
    super(session, root, options.clock);
    this.#copy = copy;
    this.#host = host;
    this.#options = options;
  }

  /**
   * Starts, or resumes after a connection loss. The session must be connected. Always results in `consistent`, even if
   * nothing changed.
   */
  resume(): void {
    if (this.#isActive) return this.want(this.root, false);
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#begin().catch((error: unknown) => this.failed(error));
  }

  /** The owner of the session learns of its end by itself. */
  protected override failed(error: unknown): void {
    if (!this.ending.signal.aborted && !isEnding(this.session, error)) this.#host.failed(error);
  }

  /** Watches the subtree, syncs the server and starts reading. */
  async #begin(): Promise<void> {
    this.watch();
    const probe = this.session.watch(this.root, { recursive: true, capacity: 1 });
    let isRefused = false;
    const listen = (): void => void probe.next().then(({ done }) => (done ? (isRefused = true) : listen()));
    listen();
    // A lagging server would roll the copy back to before what an earlier session read. The reply to the sync also
    // arrives after the reply to the watch.
    await this.#sync();
    if (isRefused) {
      this.unwatch();
      this.#readOptions = { watch: (event) => this.receive(event) };
    }
    void probe.return?.();
    this.#isActive = true;
    this.scan();
  }

  override stop(): void {
    this.#isActive = false;
    super.stop();
    this.#setTimer(false);
  }

  /** Whether nothing remains to be read. */
  get isComplete(): boolean {
    return this.#isActive && this.#timer === null && this.#cut === null && !this.hasOutdated;
  }

  /** Results in `consistent` with everything committed before this call, unless the session is lost. */
  async refresh(): Promise<void> {
    await this.#sync().catch(() => {});
    this.resume();
  }

  #sync(): Promise<void> {
    return this.request(() => this.session.sync(this.root, { signal: this.ending.signal }));
  }

  protected override receive(event: WatchEvent): void {
    if (this.#isActive) super.receive(event);
  }

  protected override scan(): void {
    this.#cut = null;
    this.#copy.forget();
    super.scan();
  }

  protected override changed(event: WatchEvent): void {
    const { type, path } = event;
    this.#host.confirm();
    if (this.#options.omits?.(path)) return;
    if (this.#cut !== null) return this.#cut.add(event);
    if (path === this.root) return this.want(path, false);
    super.changed(event);
    // The parent's Stat has changed too.
    if (type === 'created' || type === 'deleted') this.want(outer(parentOf(path)), false);
  }

  protected override want(path: string, isScan: boolean): void {
    if (this.#timer === null) this.#setTimer(true);
    if (this.#cut === null) super.want(path, isScan);
  }

  /** Reads a znode, with the names of its children if it is new or part of a scan. */
  protected override async read(path: string, isScan: boolean): Promise<ReadReply> {
    if (this.#readOptions !== undefined) return this.#readAndWatch(path);
    const znode = await this.request(() => this.session.getData(path));
    if (!isScan && this.#copy.has(path)) return { znode };
    if (znode.stat.numChildren === 0) return { znode, children: [] };
    return { znode, children: (await this.request(() => this.session.getChildren(path))).children };
  }

  /** Like `read`, with one-shot watches. The data is read last, so that its Stat is not older than the names. */
  async #readAndWatch(path: string): Promise<ReadReply> {
    // Parents report new children. A missing root needs a watch of its own for its creation.
    if (path === this.root) await this.request(() => this.session.exists(path, this.#readOptions));
    const { children } = await this.request(() => this.session.getChildren(path, this.#readOptions));
    return { znode: await this.request(() => this.session.getData(path, this.#readOptions)), children };
  }

  protected override covers(name: string, parent: string): boolean {
    return !this.#options.omits?.(childPath(parent, name));
  }

  protected override has(name: string, parent: string): boolean {
    const path = childPath(parent, name);
    return this.#copy.has(path) || this.isOutdated(path);
  }

  protected childrenOf(parent: string): Iterable<string> {
    const unreadable = parent === this.root ? [...(this.#options.unreadable?.names() ?? [])] : [];
    const names = this.#copy.namesIn(parent) ?? [];
    return unreadable.length === 0 ? names : [...names, ...unreadable];
  }

  protected override found(path: string, znode: ZnodeData): void {
    this.#copy.found(path, znode);
  }

  protected missing(path: string): void {
    this.#copy.missing(path);
    this.#options.unreadable?.missing(path);
  }

  protected refused(path: string, error: unknown): void {
    if (!hasCode(error, 'NO_AUTH', 'BAD_ARGUMENTS')) {
      // Omitting the znode would mean requesting the same oversized reply after each change below it.
      if (hasCode(error, 'MARSHALLING_ERROR')) this.#host.unreadable(error as ZabError);
      throw error;
    }
    if (this.#options.unreadable === undefined && hasCode(error, 'NO_AUTH')) this.#copy.refused(path);
    else this.#copy.missing(path);
    this.#host.unreadable(error as ZabError);
  }

  /** Results in `consistent` now if nothing remains to be read. */
  override settled(): void {
    if (!this.#isActive || this.#cut !== null || this.hasOutdated || this.session.state !== 'connected') return;
    this.#setTimer(false);
    this.#host.consistent(this.session.lastZxid, this.#host.reportedUntil);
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
      if (this.session.state !== 'connected' || this.isScanning) return;
      if (!isStrict) this.#host.delayed();
      else if (this.#cut === null) this.#readCut().catch((error: unknown) => this.failed(error));
    });
  }

  /** Replaces the outstanding reads with a cut. */
  async #readCut(): Promise<void> {
    const cut = new Cut(this.session, this.root, this.abandonReads());
    const time = this.#host.reportedUntil;
    const isWanted = (): boolean => this.#isActive && this.#cut === cut;
    this.#cut = cut;
    const state = await cut.find(isWanted).catch(() => undefined);
    if (!isWanted()) return;
    // Only a single read lists the children of a znode that was unreadable until now.
    if (state === undefined || this.#hasUnknownChildren(state.znodes)) {
      this.#cut = null;
      this.#setTimer(true, CUT_RETRY_DELAY);
      for (const path of cut.outdated) this.want(path, false);
      return;
    }
    for (const [path, znode] of state.znodes) {
      if (znode === null) this.missing(path);
      else this.#copy.found(path, znode);
    }
    this.#host.consistent(state.zxid, time);
    if (!isWanted()) return;
    this.#cut = null;
    this.#setTimer(true);
    for (const event of state.later()) this.receive(event);
    this.settled();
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
