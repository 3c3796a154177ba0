import type Long from 'long';
import type { TreeReader } from '../api/tree.ts';
import { compareZxid, frozenLong, type LongInput } from '../model/zxid.ts';
import type { ZnodeTree } from '../tree/tree.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import { type Abortable, forgetAbort, listenToAbort } from './abort.ts';
import { checkedLong, checkedPath } from './arguments.ts';
import { abortError } from './calls.ts';
import { fail } from './settling.ts';
import { type ZxidWaiter, ZxidWaiters } from './zxid-waiters.ts';

class Reached implements ZxidWaiter, Abortable {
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
    forgetAbort(this.signal, this);
    this.resolve();
  }

  fail(error: unknown): void {
    forgetAbort(this.signal, this);
    fail(this.resolve, this.reject, error);
  }

  aborted(): void {
    this.waiters.remove(this);
    this.fail(abortError(this.signal!, undefined, 'not-done'));
  }
}

/** Throws BAD_ARGUMENTS if no znode can have this path. */
function nothingAt(path: string): undefined {
  checkedPath(path);
}

/** The application's reads of a tree, which may be replaced as a whole. */
export class TreeView implements Omit<TreeReader, 'reached'> {
  readonly #source: { readonly tree: ZnodeTree };

  constructor(source: { readonly tree: ZnodeTree }) {
    this.#source = source;
  }

  get lastZxid(): Long {
    return frozenLong(this.#source.tree.lastZxid);
  }

  get nodeCount(): number {
    return this.#source.tree.nodeCount;
  }

  // A path is checked only if no znode is found there: it may be one that no znode can have.

  getData(path: string): ZnodeData | undefined {
    return this.#source.tree.getData(path) ?? nothingAt(path);
  }

  exists(path: string): ReturnType<ZnodeTree['exists']> {
    return this.#source.tree.exists(path) ?? nothingAt(path);
  }

  getChildren(path: string): string[] | undefined {
    return this.#source.tree.getChildren(path) ?? nothingAt(path);
  }

  getAcl(path: string): ReturnType<ZnodeTree['getAcl']> {
    return this.#source.tree.getAcl(path) ?? nothingAt(path);
  }

  getAllChildrenNumber(path: string): number | undefined {
    return this.#source.tree.getAllChildrenNumber(path) ?? nothingAt(path);
  }

  walk(path: string): Iterable<[path: string, node: ZnodeData]> {
    const { tree } = this.#source;
    if (!tree.has(path)) nothingAt(path);
    return tree.walk(path);
  }
}

/** The application's access to the replica's current tree. */
export class LocalTree extends TreeView implements TreeReader {
  readonly #waiters = new ZxidWaiters();
  /** Makes the error of waits after the node has stopped; null before. */
  #stopped: (() => Error) | null = null;

  reached(wanted: LongInput, options?: { signal?: AbortSignal }): Promise<void> {
    const signal = options?.signal;
    if (this.#stopped !== null) return Promise.reject(this.#stopped());
    if (signal?.aborted) return Promise.reject(abortError(signal, undefined, 'not-done'));
    return new Promise((resolve, reject) => {
      const zxid = checkedLong('the zxid', wanted);
      if (compareZxid(this.lastZxid, zxid) >= 0) return resolve();
      this.#waiters.add(new Reached(zxid, signal, this.#waiters, resolve, reject));
    });
  }

  /** The tree has applied transactions: resolves the waits for them. */
  advanced(): void {
    if (this.#waiters.size !== 0) this.#waiters.advance(this.lastZxid);
  }

  /** The node has stopped: fails all waits, also later ones. */
  stop(errorOf: () => Error): void {
    this.#stopped = errorOf;
    for (const waiter of this.#waiters.drain()) (waiter as Reached).fail(errorOf());
  }
}
