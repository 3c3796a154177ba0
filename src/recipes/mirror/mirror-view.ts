import type { EventEmitter } from 'eventemitter3';
import type Long from 'long';
import type { WaitOptions } from '../../api/kept-session.ts';
import type { TreeReader } from '../../api/tree.ts';
import type { ZabError } from '../../base/model/errors.ts';
import type { LongInput } from '../../base/model/zxid.ts';
import { checkedPath } from '../../client/session/arguments.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { errorAt, refusal } from '../runtime/errors.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import { lostError } from '../runtime/loss.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import type { MirrorChange } from './tree-copy.ts';

/**
 * The reads that `node.tree` and a mirror have in common. A mirror has no ACLs, because watches do not report ACL
 * changes.
 */
export type SubtreeReader = Omit<TreeReader, 'getAcl'>;

/** Events of a {@link TreeMirror}. */
export interface MirrorEvents extends RecipeEvents {
  /** A znode changed. The complete new state is already readable. */
  change: [change: MirrorChange];
  /** The mirror became current, or is disconnected or stands still, and now serves its last state. */
  current: [isCurrent: boolean];
  /**
   * The session is not permitted to read a znode. This replaces the `change` of the znode and its descendants, whose
   * reads throw NO_AUTH. Also emitted when a reply exceeds `maxReplyBytes`, which stops the mirror.
   */
  unreadable: [error: ZabError];
}

/**
 * A live, local cache of a subtree. It has the same reads and paths as `node.tree`. Reads throw NOT_LOADED until its
 * first load, which `ready` awaits, BAD_ARGUMENTS for a path outside the subtree, and NO_AUTH if their result depends on
 * a znode that the session may not read. If the mirror can never be current again, as after the expiry of a plain
 * session or the failure of the replica, they throw with the code of that cause.
 */
export interface TreeMirror extends SubtreeReader, EventEmitter<MirrorEvents>, AsyncDisposable {
  /** The root of the subtree. It need not exist. */
  readonly path: string;
  /**
   * Whether the mirror is being kept up to date. While this is false, it serves the last state that it read. In a
   * process with a replica it is false whenever `/readyz` reports that the replica is cut off. On a session it is also
   * false once the mirror has found no whole state for 2 s.
   */
  readonly isCurrent: boolean;
  /**
   * The mirror has every change that was committed more than this many ms ago. Infinity before its first read. Over
   * `connect` it counts from when the newest answered request was sent, and refers to the state of the session's
   * server, which can itself be behind.
   */
  readonly staleness: number;
  /** Resolves when the mirror is current, immediately if it already is. */
  ready(options?: WaitOptions): Promise<void>;
  /** Stops updating the mirror. The last state remains readable. */
  close(): Promise<void>;
}

/** The error for a wait on a closed mirror. */
export const closed = (path: string): ZabError => refusal('ABORTED', `the mirror of ${path} was closed`, path);

export abstract class MirrorView extends GuardedEmitter<MirrorEvents> implements TreeMirror {
  readonly path: string;
  /** Contains the subtree, and possibly more. */
  protected abstract readonly tree: TreeReader;
  /** Whether `tree` has had the whole subtree. It stays true when the mirror falls behind or stops. */
  protected abstract readonly isLoaded: boolean;
  /** Called with the cause when the mirror is lost (runtime/loss.ts). */
  onLoss: ((cause: unknown) => void) | undefined;
  readonly #prefix: string;
  #loss: unknown;

  constructor(source: object, path: string) {
    super(listenerErrorsOf(source));
    this.path = checkedPath(path) || '/';
    this.#prefix = childPath(this.path, '');
  }

  abstract readonly isCurrent: boolean;
  /** What the last event `current` said. It is still false while the changes of an outage are reported. */
  abstract readonly wasCurrent: boolean;
  abstract readonly staleness: number;
  abstract ready(options?: WaitOptions): Promise<void>;
  abstract close(): Promise<void>;

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get lastZxid(): Long {
    return this.tree.lastZxid;
  }

  get nodeCount(): number {
    return (this.getAllChildrenNumber(this.path) ?? -1) + 1;
  }

  getData(path: string): ReturnType<TreeReader['getData']> {
    return this.tree.getData(this.inside(path));
  }

  exists(path: string): ReturnType<TreeReader['exists']> {
    return this.tree.exists(this.inside(path));
  }

  getChildren(path: string): string[] | undefined {
    return this.tree.getChildren(this.inside(path));
  }

  getAllChildrenNumber(path: string): number | undefined {
    return this.tree.getAllChildrenNumber(this.inside(path));
  }

  walk(path: string): ReturnType<TreeReader['walk']> {
    return this.tree.walk(this.inside(path));
  }

  reached(zxid: LongInput, options?: { signal?: AbortSignal }): Promise<void> {
    return this.tree.reached(zxid, options);
  }

  /** Makes reads throw from now on. */
  protected lose(cause: unknown): void {
    this.#loss = cause;
    this.onLoss?.(cause);
  }

  /** Returns `path` if it can be read now. */
  protected inside(path: string): string {
    if (this.#loss !== undefined) throw lostError('mirror', this.path, this.#loss);
    if (!this.isLoaded)
      throw errorAt('NOT_LOADED', this.path, 'the mirror has not loaded yet: write `await mirror.ready()` first');
    if (path === this.path || (typeof path === 'string' && path.startsWith(this.#prefix))) return path;
    if ((checkedPath(path) || '/') === this.path) return path;
    throw errorAt('BAD_ARGUMENTS', path, `the path is outside the mirrored subtree ${this.path}`);
  }
}
