import type { EventEmitter } from 'eventemitter3';
import type Long from 'long';
import type { TreeReader } from '../../api/tree.ts';
import { ZabError } from '../../model/errors.ts';
import type { LongInput } from '../../model/zxid.ts';
import { checkedPath } from '../../session/arguments.ts';
import { GuardedEmitter, logListenerErrors, silent } from '../../session/listeners.ts';
import { inFolder } from '../own-znode.ts';
import type { WaitOptions } from '../waits.ts';
import type { MirrorChange } from './tree-copy.ts';

/**
 * The reads that `node.tree` and a mirror have in common. A mirror has no ACLs, because servers
 * report no change of an ACL.
 */
export type SubtreeReader = Omit<TreeReader, 'getAcl'>;

export interface MirrorEvents {
  /** A difference from what the mirror has shown before. All of the new state can be read. */
  change: [change: MirrorChange];
  /** The mirror is current from now on, or is cut off and shows its last state. */
  current: [isCurrent: boolean];
  /** @deprecated Listen to `current`. */
  following: [isFollowing: boolean];
  /**
   * The session may not read a znode: the mirror leaves it out, with all below it. Or a reply is over
   * `maxReplyBytes`: the mirror ends.
   */
  unreadable: [error: ZabError];
  /**
   * A listener of another event has thrown, or its promise was rejected. Without a listener of this event the console
   * tells of it.
   */
  listenerError: [error: unknown, listener: string];
}

/**
 * A live copy of a subtree. Its reads are those of `node.tree`, with the same paths. They throw
 * BAD_ARGUMENTS for a path outside of the subtree.
 */
export interface TreeMirror extends SubtreeReader, EventEmitter<MirrorEvents>, AsyncDisposable {
  /** The root of the subtree. It need not exist. */
  readonly path: string;
  /** Whether the mirror is current. While it is false the mirror shows the last state that it has read. */
  readonly isCurrent: boolean;
  /** @deprecated Use `isCurrent`. */
  readonly following: boolean;
  /** Resolves when the mirror is current, at once if it is. Before the first time it is empty. */
  ready(options?: WaitOptions): Promise<void>;
  /** Ends the mirror. It still shows its last state. */
  close(): Promise<void>;
}

/** The error of a wait at a mirror that was closed. */
export const closed = (path: string): ZabError =>
  new ZabError('ABORTED', `ABORTED: the mirror of ${path} was closed`, 'not-done', path);

export abstract class MirrorView extends GuardedEmitter<MirrorEvents> implements TreeMirror {
  readonly path: string;
  /** Has the subtree, and may have more. */
  protected abstract readonly tree: TreeReader;
  readonly #prefix: string;

  constructor(path: string) {
    super(logListenerErrors(silent));
    this.path = checkedPath(path) || '/';
    this.#prefix = inFolder(this.path, '');
  }

  abstract readonly isCurrent: boolean;
  abstract ready(options?: WaitOptions): Promise<void>;
  abstract close(): Promise<void>;

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get following(): boolean {
    return this.isCurrent;
  }

  protected emitCurrent(isCurrent: boolean): void {
    this.emit('current', isCurrent);
    this.emit('following', isCurrent);
  }

  get lastZxid(): Long {
    return this.tree.lastZxid;
  }

  get nodeCount(): number {
    const below = this.tree.getAllChildrenNumber(this.path);
    return below === undefined ? 0 : below + 1;
  }

  getData(path: string): ReturnType<TreeReader['getData']> {
    return this.tree.getData(this.#inside(path));
  }

  exists(path: string): ReturnType<TreeReader['exists']> {
    return this.tree.exists(this.#inside(path));
  }

  getChildren(path: string): string[] | undefined {
    return this.tree.getChildren(this.#inside(path));
  }

  getAllChildrenNumber(path: string): number | undefined {
    return this.tree.getAllChildrenNumber(this.#inside(path));
  }

  walk(path: string): ReturnType<TreeReader['walk']> {
    return this.tree.walk(this.#inside(path));
  }

  reached(zxid: LongInput, options?: { signal?: AbortSignal }): Promise<void> {
    return this.tree.reached(zxid, options);
  }

  #inside(path: string): string {
    if (path === this.path || (typeof path === 'string' && path.startsWith(this.#prefix))) return path;
    if ((checkedPath(path) || '/') === this.path) return path;
    throw new ZabError(
      'BAD_ARGUMENTS',
      `BAD_ARGUMENTS ${path}: the mirror has ${this.path} and what is below it`,
      'not-done',
      path,
    );
  }
}
