import type { ReadOptions } from '../../api/operations.ts';
import type { WatchEvent } from '../../api/watches.ts';
import { messageOf } from '../../base/util/exceptions.ts';
import { Timer } from '../../io/async/timer.ts';
import { outer, parentOf } from '../../tree/paths.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import type { ReadReply } from '../runtime/watches/child-tracker.ts';
import { Cut, type ReadLimit } from './cut.ts';
import { SubtreeTracker } from './subtree-tracker.ts';

/**
 * Without a `maxDelay`, how long single reads may take to reach a consistent state before a {@link Cut} does, in ms.
 */
const CUT_DELAY = 20;
/**
 * Replaces `CUT_DELAY` after a cut has failed, in which case single reads must reduce the backlog or report the cause.
 */
const CUT_RETRY_DELAY = 500;

/** The tracker for a session without feeds. It reads a znode again whenever a watch reports a change to it. */
export class WatchTracker extends SubtreeTracker {
  /** The cut in progress, if any. It receives the events, and no single reads are sent meanwhile. */
  #cut: Cut | null = null;
  /** Why the last cut has failed, unless one has succeeded since. */
  #cutFailure: unknown;
  readonly #cutTimer = new Timer(this.clock);
  readonly #limit: ReadLimit = { operations: Number.POSITIVE_INFINITY };
  /** Requests one-shot watches if the server does not support recursive ones. */
  #readOptions: ReadOptions | undefined;

  protected async subscribe(): Promise<void> {
    this.watch();
    const probe = this.session.watch(this.root, { recursive: true, capacity: 1 });
    let isRefused = false;
    const listen = (): void => void probe.next().then(({ done }) => (done ? (isRefused = true) : listen()));
    listen();
    try {
      // The reply to the sync arrives after the reply to the watch.
      await this.sync();
      if (!isRefused) return;
      this.unwatch();
      this.#readOptions = { watch: (event) => this.receive(event) };
    } finally {
      void probe.return?.();
    }
  }

  override stop(): void {
    super.stop();
    this.#cutTimer.clear();
  }

  protected get standstillCause(): string {
    const failure =
      this.#cutFailure === undefined ? '' : `, and a multiRead has failed: ${messageOf(this.#cutFailure)}`;
    return `its server sends changes without their data, which changes again before it is read${failure}`;
  }

  protected override receive(event: WatchEvent): void {
    if (this.isActive) super.receive(event);
  }

  protected override scan(): void {
    this.#cut = null;
    super.scan();
  }

  protected override changed(event: WatchEvent): void {
    const { type, path } = event;
    this.host.confirm();
    if (this.options.omits?.(path)) return;
    if (this.#cut !== null) return this.#cut.add(event);
    if (path === this.root) return this.want(path, false);
    super.changed(event);
    // The parent's Stat has changed too.
    if (type === 'created' || type === 'deleted') this.want(outer(parentOf(path)), false);
  }

  protected override want(path: string, isScan: boolean): void {
    if (!this.#cutTimer.isSet) this.#planCut(CUT_DELAY);
    if (this.#cut === null) super.want(path, isScan);
  }

  /** With one-shot watches the data is read last, so that its Stat is not older than the names. */
  protected override async read(path: string, isScan: boolean): Promise<ReadReply> {
    const options = this.#readOptions;
    if (options === undefined) return super.read(path, isScan);
    // Parents report new children. A missing root needs a watch of its own for its creation.
    if (path === this.root) await this.request(() => this.session.exists(path, options));
    const { children } = await this.request(() => this.session.getChildren(path, options));
    return { znode: await this.request(() => this.session.getData(path, options)), children };
  }

  override settled(): void {
    if (this.#cut !== null) return;
    if (!this.hasOutdated) this.#cutTimer.clear();
    super.settled();
  }

  #planCut(delay: number): void {
    // A server without recursive watches has no `multiRead` either.
    if (this.options.maxDelay !== Number.POSITIVE_INFINITY || this.#readOptions !== undefined) return;
    this.#cutTimer.set(delay, () => {
      this.#planCut(CUT_DELAY);
      if (this.session.state !== 'connected' || this.isScanning || this.#cut !== null) return;
      this.#readCut().catch((error: unknown) => this.failed(error));
    });
  }

  /** Replaces the outstanding reads with a cut. */
  async #readCut(): Promise<void> {
    const cut = new Cut(this.session, this.root, this.abandonReads(), this.#limit);
    const time = this.host.reportedUntil;
    const isWanted = (): boolean => this.isActive && this.#cut === cut;
    this.#cut = cut;
    const state = await cut.find(isWanted).catch((error: unknown) => void (this.#cutFailure = error));
    if (!isWanted()) return;
    // Only a single read lists the children of a znode that was unreadable until now.
    if (state === undefined || this.#hasUnknownChildren(state.znodes)) {
      this.#cut = null;
      this.#planCut(CUT_RETRY_DELAY);
      for (const path of cut.outdated) this.want(path, false);
      return;
    }
    for (const [path, znode] of state.znodes) {
      if (znode === null) this.missing(path);
      else this.copy.found(path, znode);
    }
    this.host.consistent(state.zxid, time);
    if (!isWanted()) return;
    this.#cut = null;
    this.#cutFailure = undefined;
    this.restartDelay();
    this.#planCut(CUT_DELAY);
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
      if (znode !== null && !this.copy.has(path) && znode.stat.numChildren > (children.get(path) ?? 0)) return true;
    return false;
  }
}
