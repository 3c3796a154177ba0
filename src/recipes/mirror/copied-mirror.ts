import type Long from 'long';
import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { LongInput } from '../../base/model/zxid.ts';
import { orUndefined } from '../../base/util/exceptions.ts';
import { connected, isCutOff, isLive, onContact, onState } from '../../client/kept/session-state.ts';
import { type CatchUp, internalsOf } from '../../client/session/internals.ts';
import { compareZxid } from '../../client/session/public-zxid.ts';
import { ReadyCalls } from '../../client/session/ready.ts';
import { abortable, sleep } from '../../io/async/waits.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { refusal } from '../runtime/errors.ts';
import { inSession } from '../runtime/in-session.ts';
import { lossOf } from '../runtime/loss.ts';
import { warn, warnOfUnheard } from '../runtime/warnings.ts';
import { statAt } from '../runtime/znodes/reads.ts';
import { CopyReader } from './copy-reader.ts';
import { FedTracker } from './fed-tracker.ts';
import { closed, MirrorView } from './mirror-view.ts';
import type { SubtreeTracker, TrackerHost, TrackerOptions } from './subtree-tracker.ts';
import { TreeCopy } from './tree-copy.ts';
import { WatchTracker } from './watch-tracker.ts';

/** The polling interval for a zxid that no change of the subtree has delivered, in ms. */
const POLL_INTERVAL = 100;

/** The mirror in a process without a replica: a copy that a session keeps current. */
export class CopiedMirror extends MirrorView implements TrackerHost {
  protected readonly tree: CopyReader;
  readonly #copy: TreeCopy;
  readonly #source: Session | KeptSession;
  readonly #options: TrackerOptions;
  readonly #ready = new ReadyCalls();
  readonly #closing = new AbortController();
  /** Resolves when the mirror has stopped. */
  readonly done: Promise<void>;
  /** Whether the locks of its session are granted only when it has caught up. */
  delaysGrants = false;
  #session: Session | null = null;
  #tracker: SubtreeTracker | null = null;
  #isCurrent = false;
  #isStalled = false;
  /** The copy has every change that was committed before this time, by the monotonic clock. */
  #completeAt = Number.NEGATIVE_INFINITY;
  /** Why the mirror has stopped. */
  #end: ZabError | null = null;
  /** Why it is lost, if it is. */
  #loss: unknown;
  /** The pending `reached` calls for zxids that the session has seen, and for later ones. */
  readonly #seen = { calls: 0 };
  readonly #ahead = { calls: 0 };
  #isPolling = false;

  constructor(source: Session | KeptSession, path: string, options: TrackerOptions) {
    super(source, path);
    this.#copy = new TreeCopy(this.path);
    this.tree = new CopyReader(this.#copy, options.clock);
    this.#source = source;
    this.#options = options;
    this.done = this.#run();
  }

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  get wasCurrent(): boolean {
    return this.#isCurrent;
  }

  get staleness(): number {
    this.confirm();
    return this.#options.clock.now() - this.#completeAt;
  }

  get reportedUntil(): number {
    return this.#options.clock.now() - (internalsOf(this.#session!).staleness?.() ?? Number.POSITIVE_INFINITY);
  }

  confirm(): void {
    if (this.#isCurrent && this.#tracker?.isComplete) this.#completeAt = Math.max(this.#completeAt, this.reportedUntil);
  }

  protected get isLoaded(): boolean {
    return this.#copy.isLoaded;
  }

  ready(options?: WaitOptions): Promise<void> {
    const obstacle = (): ZabError | null => {
      if (this.#end !== null) return this.#end;
      return this.#isCurrent ? null : refusal('CONNECTION_LOSS', `the mirror of ${this.path} is not current`);
    };
    return withWaitOptions(
      { clock: this.#options.clock, source: this.#source, path: this.path },
      options,
      ({ signal }) => this.#ready.wait({ signal }, obstacle),
    );
  }

  /** It omits the znodes that the session may not read. */
  override get nodeCount(): number {
    return (this.#copy.tree.getAllChildrenNumber(this.inside(this.path)) ?? -1) + 1;
  }

  override reached(zxid: LongInput, options?: { signal?: AbortSignal }): Promise<void> {
    const reached = super.reached(zxid, options);
    const session = this.#session;
    // The pending reads bring the copy to a zxid that the session has seen. A sync would only delay its next reads.
    const isSeen = session !== null && orUndefined(() => compareZxid(zxid, session.lastZxid) <= 0);
    const count = isSeen ? this.#seen : this.#ahead;
    const end = (): void => void count.calls--;
    count.calls++;
    reached.then(end, end);
    this.#pollZxid();
    return reached;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.done;
  }

  // ---- what the tracker reports ----

  consistent(zxid: Long, time: number): void {
    // The zxid of a stopped node can be ahead of its last event.
    if (internalsOf(this.#session!).isStopped?.()) return;
    this.#completeAt = Math.max(this.#completeAt, time);
    this.#isStalled = false;
    const changes = this.#copy.apply(zxid);
    this.tree.advanced();
    this.#notify(changes);
    this.#setCurrent(isLive(this.#session!));
  }

  delayed(): void {
    this.#notify(this.#copy.apply());
  }

  stalled(cause: string): void {
    this.#isStalled = true;
    warn(this.#source, `stalled ${this.path}`, `${this.path}: the mirror or map stands still, because ${cause}`);
    this.#setCurrent(false);
  }

  unreadable(error: ZabError): void {
    if (error.path === this.path) this.#ready.fail(() => error);
    if (!this.emit('unreadable', error))
      warnOfUnheard(this.#source, this.path, 'unreadable', 'the mirror is incomplete', error);
  }

  failed(error: unknown): void {
    this.#finish(error);
    this.#closing.abort();
  }

  // ---- sessions ----

  async #run(): Promise<void> {
    const following = inSession(this.#source, this.#closing.signal, (session) => this.#follow(session), true);
    await following.catch((error: unknown) => this.#finish(error));
    // The listeners of the last events could still read.
    if (this.#loss !== undefined) this.lose(this.#loss);
  }

  async #follow(session: Session): Promise<never> {
    const { signal } = this.#closing;
    this.#session = session;
    const stopTracking = this.#track(session);
    const stopContact = onContact(session, () => {
      if (!isCutOff(session)) return this.#tracker!.settled();
      this.confirm();
      this.#setCurrent(false);
    });
    const catchUp: CatchUp = {
      path: this.path,
      isStalled: () => this.delaysGrants && this.#isStalled,
      wait: async (limit) => {
        if (!this.delaysGrants) return;
        // An event need not have a zxid, so only a reply makes `lastZxid` cover the changes that remain to be read.
        const isUndated = this.#tracker instanceof WatchTracker && !this.#tracker.isComplete;
        if (isUndated) await statAt(session, this.path, limit).catch(() => {});
        await this.reached(session.lastZxid, { signal: limit });
      },
    };
    const { catchUps } = internalsOf(session);
    catchUps?.add(catchUp);
    try {
      for (;;) {
        await connected(session, signal);
        this.#tracker!.resume();
        await suspended(session, signal);
        this.#setCurrent(false);
      }
    } finally {
      catchUps?.delete(catchUp);
      stopContact();
      stopTracking();
      this.#setCurrent(false);
    }
  }

  /** Keeps the tracker that suits the server of each connection, until the returned function is called. */
  #track(session: Session): () => void {
    const tracking = { session, root: this.path, copy: this.#copy, host: this, options: this.#options };
    let fed: FedTracker | undefined;
    const use = (isFed: boolean): SubtreeTracker => {
      this.#tracker?.stop();
      fed = isFed ? new FedTracker(tracking, feed!) : undefined;
      return (this.#tracker = fed ?? new WatchTracker(tracking));
    };
    const feed = internalsOf(session).openFeed?.(this.path, {
      answered: (isOpen, hasGap) => {
        if (isOpen !== (fed !== undefined)) use(isOpen).resume();
        else if (hasGap) fed?.reload();
      },
      received: (records, since) => fed?.take(records, since),
      delaying: () => fed?.delaying(),
      overflowed: () => fed?.reload(),
    });
    use(feed !== undefined);
    return () => {
      feed?.close();
      this.#tracker!.stop();
    };
  }

  #setCurrent(isCurrent: boolean): void {
    if (isCurrent === this.#isCurrent) return;
    this.#isCurrent = isCurrent;
    if (isCurrent) this.#ready.succeed();
    this.emit('current', isCurrent);
  }

  #notify(changes: ReturnType<TreeCopy['apply']>): void {
    for (const change of changes) this.emit('change', change);
  }

  /** Stops updating. The last state remains readable only if the application has caused that. */
  #finish(error: unknown): void {
    if (this.#end !== null) return;
    const end = this.#closing.signal.aborted
      ? closed(this.path)
      : error instanceof ZabError
        ? error
        : broken(this.path, error);
    this.#end = end;
    this.#ready.fail(() => end);
    this.tree.stop(() => end);
    this.#loss = this.#closing.signal.aborted ? undefined : lossOf(this.#source, end);
  }

  /**
   * Polls the server's zxid while `reached` calls are ahead of the session. Changes elsewhere in the tree also
   * advance the zxid, and no watch reports them.
   */
  async #pollZxid(): Promise<void> {
    // Lets calls that need not wait complete first.
    await null;
    if (this.#seen.calls + this.#ahead.calls > 0 && this.#isCurrent) this.#tracker?.settled();
    await null;
    if (this.#isPolling) return;
    this.#isPolling = true;
    while (this.#ahead.calls > 0 && this.#end === null) {
      await this.#tracker?.refresh();
      await sleep(this.#options.clock, POLL_INTERVAL, this.#closing.signal).catch(() => {});
    }
    this.#isPolling = false;
  }
}

const broken = (path: string, cause: unknown): ZabError =>
  new ZabError('SYSTEM_ERROR', `SYSTEM_ERROR: the mirror of ${path} stopped because of an error`, 'not-done', path, {
    cause,
  });

/** Resolves when the session is not connected. */
function suspended(session: Session, signal: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const check = (): void => {
      if (session.state !== 'connected') resolve();
    };
    check();
    return onState(session, check);
  });
}
