import type Long from 'long';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { Timer } from '../../io/async/timer.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { hasCode, isEnding, readNow } from '../runtime/retry.ts';
import { ChildTracker, type ReadReply } from '../runtime/watches/child-tracker.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { TreeCopy } from './tree-copy.ts';

/** A copy stands still when it has had no consistent state for this many ms. */
export const STANDSTILL = 2000;
/** That time is counted in steps, so that a blocked event loop does not count as a standstill. */
const STEPS = 4;

/** What a tracker reports. */
export interface TrackerHost {
  readonly isCurrent: boolean;
  /** The session has reported every change that was committed before this time, by the monotonic clock. */
  readonly reportedUntil: number;
  /** Records that the copy is as recent as its session, if nothing remains to be read. */
  confirm(): void;
  /** The copy is the state at `zxid`, which has every change that was committed before `time`. */
  consistent(zxid: Long, time: number): void;
  /** The copy has not been complete at any moment for `maxDelay`. */
  delayed(): void;
  /** The copy stands still. This is repeated until it is consistent. */
  stalled(cause: string): void;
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

/** What a tracker works with. */
export interface Tracking {
  readonly session: Session;
  readonly root: string;
  readonly copy: TreeCopy;
  readonly host: TrackerHost;
  readonly options: TrackerOptions;
}

/**
 * Keeps a copy of a subtree up to date through one session. It reads every znode once, and a subclass follows the
 * changes.
 *
 * A session receives the event of a change before any reply that reflects that change or a later one. So when nothing
 * remains to be read, the copy equals the subtree at the session's `lastZxid`.
 */
export abstract class SubtreeTracker extends ChildTracker {
  protected readonly copy: TreeCopy;
  protected readonly host: TrackerHost;
  protected readonly options: TrackerOptions;
  /** False before the first full scan and after `stop`, when events are ignored. */
  protected isActive = false;
  #hasBegun = false;
  /** Runs while the copy is not consistent. */
  readonly #delay: Timer;
  #steps = 0;

  constructor({ session, root, copy, host, options }: Tracking) {
    super(session, root, options.clock);
    this.copy = copy;
    this.host = host;
    this.options = options;
    this.#delay = new Timer(options.clock);
  }

  /** Begins to follow the changes, and resolves after a {@link sync}. */
  protected abstract subscribe(): Promise<void>;
  /** Why the copy has no consistent state, as a clause. */
  protected abstract readonly standstillCause: string;

  /**
   * Starts, or resumes after a connection loss. The session must be connected. Always results in `consistent`, even if
   * nothing changed.
   */
  resume(): void {
    if (this.isActive) return this.want(this.root, false);
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    this.#begin().catch((error: unknown) => this.failed(error));
  }

  async #begin(): Promise<void> {
    await this.subscribe();
    if (this.ending.signal.aborted) return;
    this.isActive = true;
    this.scan();
  }

  /** The owner of the session learns of its end by itself. */
  protected override failed(error: unknown): void {
    if (!this.ending.signal.aborted && !isEnding(this.session, error)) this.host.failed(error);
  }

  override stop(): void {
    this.isActive = false;
    super.stop();
    this.#delay.clear();
  }

  /** Whether nothing remains to be read. */
  get isComplete(): boolean {
    return this.isActive && !this.#delay.isSet && !this.hasOutdated;
  }

  /** Results in `consistent` with everything committed before this call, unless the session is lost. */
  async refresh(): Promise<void> {
    await this.sync().catch(() => {});
    this.resume();
  }

  /** A lagging server would roll the copy back to before what an earlier session read. */
  protected sync(): Promise<void> {
    return this.request(() => this.session.sync(this.root, { signal: this.ending.signal }));
  }

  protected override scan(): void {
    this.copy.forget();
    super.scan();
  }

  protected override want(path: string, isScan: boolean): void {
    this.beginDelay();
    super.want(path, isScan);
  }

  /** The copy is not consistent from now on, unless that was so already. */
  protected beginDelay(): void {
    if (!this.#delay.isSet) this.restartDelay();
  }

  /** Reads a znode, with the names of its children if it is new or part of a scan. */
  protected override async read(path: string, isScan: boolean): Promise<ReadReply> {
    // In process, a read behind the session's writes would be outdated as it returns.
    const { session, ending } = this;
    const znode = await readNow(session, ending.signal, () => session.getData(path));
    if (!isScan && this.copy.has(path)) return { znode };
    if (znode.stat.numChildren === 0) return { znode, children: [] };
    return { znode, children: (await readNow(session, ending.signal, () => session.getChildren(path))).children };
  }

  protected override covers(name: string, parent: string): boolean {
    return !this.options.omits?.(childPath(parent, name));
  }

  protected override has(name: string, parent: string): boolean {
    const path = childPath(parent, name);
    return this.copy.has(path) || this.isOutdated(path);
  }

  protected childrenOf(parent: string): Iterable<string> {
    const unreadable = parent === this.root ? [...(this.options.unreadable?.names() ?? [])] : [];
    const names = this.copy.namesIn(parent) ?? [];
    return unreadable.length === 0 ? names : [...names, ...unreadable];
  }

  protected override found(path: string, znode: ZnodeData): void {
    this.copy.found(path, znode);
  }

  protected missing(path: string): void {
    this.copy.missing(path);
    this.options.unreadable?.missing(path);
  }

  protected refused(path: string, error: unknown): void {
    if (!hasCode(error, 'NO_AUTH', 'BAD_ARGUMENTS')) {
      // Omitting the znode would mean requesting the same oversized reply after each change below it.
      if (hasCode(error, 'MARSHALLING_ERROR')) this.host.unreadable(error as ZabError);
      throw error;
    }
    if (this.options.unreadable === undefined && hasCode(error, 'NO_AUTH')) this.copy.refused(path);
    else this.copy.missing(path);
    this.host.unreadable(error as ZabError);
  }

  /** Results in `consistent` now if nothing remains to be read. */
  override settled(): void {
    if (!this.isActive || this.hasOutdated || this.session.state !== 'connected') return;
    this.#delay.clear();
    this.host.consistent(this.session.lastZxid, this.host.reportedUntil);
  }

  /** The copy was consistent until now, and reads are outstanding. */
  protected restartDelay(): void {
    this.#steps = 0;
    this.#waitForStep();
  }

  #waitForStep(): void {
    const { maxDelay } = this.options;
    const isStrict = maxDelay === Number.POSITIVE_INFINITY;
    this.#delay.set(isStrict ? STANDSTILL / STEPS : maxDelay, () => {
      this.#waitForStep();
      const isLoading = this.isScanning && !(isStrict && this.host.isCurrent);
      if (this.session.state !== 'connected' || isLoading) this.#steps = 0;
      else if (!isStrict) this.host.delayed();
      else if (++this.#steps >= STEPS) this.host.stalled(this.standstillCause);
    });
  }
}
