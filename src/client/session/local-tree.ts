import type Long from 'long';
import type { CallOptions } from '../../api/operations.ts';
import type { TreeReader } from '../../api/tree.ts';
import { compareZxid, frozenZxid, type LongInput } from '../../base/model/zxid.ts';
import { type Abortable, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { checkedLong, checkedPath } from './arguments.ts';
import { checkOptions } from './call-options.ts';
import { abortError } from './calls.ts';
import { signalOf } from './deadline.ts';
import { fail } from './settling.ts';
import { USAGES } from './usages.ts';
import { type ZxidWaiter, ZxidWaiters } from './zxid-waiters.ts';

class ReachedWaiter implements ZxidWaiter, Abortable {
  constructor(
    readonly zxid: Long,
    readonly signal: AbortSignal | undefined,
    readonly waiters: ZxidWaiters,
    readonly resolve: () => void,
    readonly reject: (error: unknown) => void,
  ) {
    listenToAbort(signal, this);
  }

  reached(): void {
    unlistenToAbort(this.signal, this);
    this.resolve();
  }

  fail(error: unknown): void {
    unlistenToAbort(this.signal, this);
    fail(this.resolve, this.reject, error);
  }

  aborted(): void {
    this.waiters.remove(this);
    this.fail(abortError(this.signal!, undefined, 'not-done'));
  }
}

/** Throws BAD_ARGUMENTS if the path is invalid. */
function undefinedIfValid(path: string): undefined {
  checkedPath(path);
}

/**
 * Read access to a tree that can be replaced as a whole.
 *
 * @internal
 */
export class TreeView implements Omit<TreeReader, 'reached'> {
  readonly #source: { readonly tree: ZnodeTree };
  #refusal: (() => Error) | null = null;

  constructor(source: { readonly tree: ZnodeTree }) {
    this.#source = source;
  }

  get lastZxid(): Long {
    return frozenZxid(this.#source.tree.lastZxid);
  }

  get nodeCount(): number {
    return this.#source.tree.nodeCount;
  }

  get #tree(): ZnodeTree {
    if (this.#refusal !== null) throw this.#refusal();
    return this.#source.tree;
  }

  /** Makes the reads of znodes throw from now on. */
  refuseReads(errorOf: () => Error): void {
    this.#refusal = errorOf;
  }

  // A path is validated only if the lookup misses, because an existing znode always has a valid path.

  getData(path: string): ZnodeData | undefined {
    return this.#tree.getData(path) ?? undefinedIfValid(path);
  }

  exists(path: string): ReturnType<ZnodeTree['exists']> {
    return this.#tree.exists(path) ?? undefinedIfValid(path);
  }

  getChildren(path: string): string[] | undefined {
    return this.#tree.getChildren(path) ?? undefinedIfValid(path);
  }

  getAcl(path: string): ReturnType<ZnodeTree['getAcl']> {
    return this.#tree.getAcl(path) ?? undefinedIfValid(path);
  }

  getAllChildrenNumber(path: string): number | undefined {
    return this.#tree.getAllChildrenNumber(path) ?? undefinedIfValid(path);
  }

  walk(path: string): Iterable<[path: string, node: ZnodeData]> {
    const tree = this.#tree;
    if (!tree.has(path)) undefinedIfValid(path);
    return tree.walk(path);
  }
}

/** The application's access to the replica's current tree. */
export class LocalTree extends TreeView implements TreeReader {
  readonly #waiters = new ZxidWaiters();
  /** Creates the error for waits after the node has stopped. Null while it runs. */
  #stopped: (() => Error) | null = null;
  readonly #clock: Clock;

  constructor(source: { readonly tree: ZnodeTree }, clock: Clock) {
    super(source);
    this.#clock = clock;
  }

  reached(wanted: LongInput, options?: CallOptions): Promise<void> {
    if (this.#stopped !== null) return Promise.reject(this.#stopped());
    return new Promise((resolve, reject) => {
      const signal = signalOf(checkOptions(USAGES.reached, options), this.#clock);
      if (signal?.aborted) return reject(abortError(signal, undefined, 'not-done'));
      const zxid = checkedLong('the zxid', wanted);
      if (compareZxid(this.lastZxid, zxid) >= 0) return resolve();
      this.#waiters.add(new ReachedWaiter(zxid, signal, this.#waiters, resolve, reject));
    });
  }

  /** Whether something waits for a zxid. */
  get isAwaited(): boolean {
    return this.#waiters.size !== 0;
  }

  /** Resolves the waits for transactions that the tree has now applied. */
  advanced(): void {
    if (this.#waiters.size !== 0) this.#waiters.advance(this.lastZxid);
  }

  /** Fails all current and future waits, because the node has stopped. */
  stop(errorOf: () => Error): void {
    this.#stopped = errorOf;
    for (const waiter of this.#waiters.drain()) (waiter as ReachedWaiter).fail(errorOf());
  }
}
