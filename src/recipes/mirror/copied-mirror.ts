import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { LongInput } from '../../model/zxid.ts';
import { LocalTree } from '../../session/local-tree.ts';
import { ReadyCalls } from '../../session/ready.ts';
import { type KeptSession, sessionOf } from '../kept-session.ts';
import { abortable, connected, isOver, onState, sleep, type WaitOptions, within } from '../waits.ts';
import { type FollowerHost, type FollowerOptions, SubtreeFollower } from './follower.ts';
import { closed, MirrorView } from './mirror-view.ts';
import { TreeCopy } from './tree-copy.ts';

/** The polling interval for a zxid that no change of the subtree has delivered, in ms. */
const LOOK_AGAIN = 100;

/** The mirror in a process without a replica: a copy that a session keeps current. */
export class CopiedMirror extends MirrorView implements FollowerHost {
  protected readonly tree: LocalTree;
  readonly #copy: TreeCopy;
  readonly #source: Session | KeptSession;
  readonly #options: FollowerOptions;
  readonly #ready = new ReadyCalls();
  readonly #closing = new AbortController();
  readonly #done: Promise<void>;
  #session: Session | null = null;
  #follower: SubtreeFollower | null = null;
  #isCurrent = false;
  /** Why the mirror has stopped. */
  #end: ZabError | null = null;
  /** The number of pending `reached` calls. */
  #awaited = 0;
  #isLooking = false;

  constructor(source: Session | KeptSession, path: string, options: FollowerOptions) {
    super(path);
    this.#copy = new TreeCopy(this.path);
    this.tree = new LocalTree(this.#copy);
    this.#source = source;
    this.#options = options;
    this.#done = this.#run();
  }

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  override get nodeCount(): number {
    return this.#copy.tree.nodeCount;
  }

  ready(options?: WaitOptions): Promise<void> {
    const refusal = (): ZabError | null => {
      if (this.#end !== null) return this.#end;
      return this.#isCurrent
        ? null
        : new ZabError('CONNECTION_LOSS', `CONNECTION_LOSS: the mirror of ${this.path} is not current`);
    };
    return within({ clock: this.#options.clock, source: this.#source, path: this.path }, options, ({ signal }) =>
      this.#ready.ask({ signal }, refusal),
    );
  }

  override reached(zxid: LongInput, options?: { signal?: AbortSignal }): Promise<void> {
    const reached = super.reached(zxid, options);
    const end = (): void => void this.#awaited--;
    this.#awaited++;
    reached.then(end, end);
    this.#lookForZxid();
    return reached;
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#done;
  }

  // ---- what the follower reports ----

  complete(): void {
    const changes = this.#copy.apply(this.#session!.lastZxid);
    this.tree.advanced();
    this.#tell(changes);
    this.#setCurrent(true);
  }

  delayed(): void {
    this.#tell(this.#copy.apply());
  }

  unreadable(error: ZabError): void {
    if (error.path === this.path) this.#ready.fail(() => error);
    this.emit('unreadable', error);
  }

  failed(error: unknown): void {
    this.#finish(error);
    this.#closing.abort();
  }

  // ---- sessions ----

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    try {
      for (;;) await this.#follow(await sessionOf(this.#source, signal));
    } catch (error) {
      this.#finish(error);
    }
  }

  /** Resolves when the session has ended and another can follow. Otherwise rejects with the reason. */
  async #follow(session: Session): Promise<void> {
    const { signal } = this.#closing;
    const follower = new SubtreeFollower(session, this.path, this.#copy, this, this.#options);
    this.#session = session;
    this.#follower = follower;
    try {
      for (;;) {
        await connected(session, signal);
        follower.resume();
        await suspended(session, signal);
        this.#setCurrent(false);
      }
    } catch (error) {
      if (signal.aborted || session === this.#source || !isOver(session)) throw error;
    } finally {
      follower.stop();
      this.#setCurrent(false);
    }
  }

  #setCurrent(isCurrent: boolean): void {
    if (isCurrent === this.#isCurrent) return;
    this.#isCurrent = isCurrent;
    if (isCurrent) this.#ready.succeed();
    this.emitCurrent(isCurrent);
  }

  #tell(changes: ReturnType<TreeCopy['apply']>): void {
    for (const change of changes) this.emit('change', change);
  }

  /** Stops updating. The last state remains readable. */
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
  }

  /**
   * Polls the server's zxid while `reached` calls are pending. Changes elsewhere in the tree also advance the zxid, and
   * no watch reports them.
   */
  async #lookForZxid(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    // Lets calls that need not wait complete first.
    await null;
    while (this.#awaited > 0 && this.#end === null) {
      await this.#follower?.refresh();
      await sleep(this.#options.clock, LOOK_AGAIN, this.#closing.signal).catch(() => {});
    }
    this.#isLooking = false;
  }
}

const broken = (path: string, cause: unknown): ZabError =>
  new ZabError('SYSTEM_ERROR', `SYSTEM_ERROR: the mirror of ${path} stopped because of an error`, 'not-done', path, {
    cause,
  });

/** Resolves when the session is not connected. */
function suspended(session: Session, signal: AbortSignal): Promise<void> {
  return abortable<void>(signal, (resolve) => {
    const look = (): void => {
      if (session.state !== 'connected') resolve();
    };
    look();
    return onState(session, look);
  });
}
