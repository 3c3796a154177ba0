import type { ProcedureTree } from '../../api/procedures.ts';
import { Err, Perms } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Acl, Id, Stat } from '../../base/model/records.ts';
import type { Access } from '../../client/session/access.ts';
import { checkedPath } from '../../client/session/arguments.ts';
import type { Clock } from '../../seams/clock.ts';
import { hideDigests } from '../../tree/acl.ts';
import { inner } from '../../tree/paths.ts';
import type { PendingTree } from '../../tree/pending-tree.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';

/** The number of znodes that a procedure can read; each name in a list of children counts. */
const MAX_READS = 100_000;

/** The caller on whose behalf a procedure reads, and its time limit. */
export interface Bounds {
  readonly access: Access;
  readonly identities: readonly Id[];
  readonly clock: Clock;
  /** On the monotonic clock, ms. */
  readonly until: number;
  /** Reports a use after the procedure has returned. */
  readonly usedLate: () => void;
}

/**
 * The view that a procedure reads: the tree including all proposals, with the caller's permissions and with limits on
 * time and reads.
 */
export class BoundedTree implements ProcedureTree {
  /** Why reads are no longer allowed. A procedure that continues regardless has failed. */
  problem: string | null = null;
  readonly #tree: PendingTree;
  readonly #bounds: Bounds;
  /** The path of each NO_AUTH error that a read has thrown. */
  readonly #refusals = new Map<unknown, string>();
  #reads = 0;
  #hasReturned = false;

  constructor(tree: PendingTree, bounds: Bounds) {
    this.#tree = tree;
    this.#bounds = bounds;
  }

  /** The procedure has returned: a reference that it retained must not expose the tree of later calls. */
  end(): void {
    this.#hasReturned = true;
  }

  /** The path that the caller is not allowed to read, if `error` is a denied read. */
  refusedBy(error: unknown): string | undefined {
    return this.#refusals.get(error);
  }

  getData(path: string): ZnodeData | undefined {
    return this.#finds(path, Perms.READ) ? this.#tree.getData(path) : undefined;
  }

  exists(path: string): Stat | undefined {
    return this.#finds(path, Perms.READ) ? this.#tree.exists(path) : undefined;
  }

  getAcl(path: string): { acl: readonly Acl[]; stat: Stat } | undefined {
    if (!this.#finds(path, Perms.READ | Perms.ADMIN)) return undefined;
    const { acl, stat } = this.#tree.getAcl(path)!;
    return { acl: this.#permits(acl, Perms.ADMIN) ? acl : hideDigests(acl), stat };
  }

  getChildren(path: string): string[] | undefined {
    return this.#finds(path, Perms.READ) ? this.#namesIn(path) : undefined;
  }

  /** As at the client port, only the znode at `path` must be readable. */
  getAllChildrenNumber(path: string): number | undefined {
    if (!this.#finds(path, Perms.READ)) return undefined;
    let count = -1;
    for (const _ of this.#paths(path)) count++;
    return count;
  }

  walk(path: string): Iterable<[path: string, node: ZnodeData]> {
    return this.exists(path) === undefined ? [] : this.#nodes(path);
  }

  /** `getData` denies access to a znode before its children are listed. */
  *#nodes(top: string): Generator<[path: string, node: ZnodeData]> {
    for (const path of this.#paths(top)) {
      const node = this.getData(path);
      // The procedure can delete znodes as it goes.
      if (node !== undefined) yield [path, node];
    }
  }

  /** The paths at and below `top`, parents first. */
  *#paths(top: string): Generator<string> {
    const left = [top === '' ? '/' : top];
    for (let path = left.pop(); path !== undefined; path = left.pop()) {
      yield path;
      if (this.isLate()) return;
      this.countReads(1);
      for (const name of this.#namesIn(path)) left.push(`${inner(path)}/${name}`);
    }
  }

  #namesIn(path: string): string[] {
    const names = this.#tree.getChildren(path) ?? [];
    this.countReads(names.length);
    return names;
  }

  /**
   * Whether the znode exists. Throws NO_AUTH if the caller has none of the permissions in `perm` on it, and
   * BAD_ARGUMENTS for an invalid path.
   */
  #finds(path: string, perm: number): boolean {
    if (this.isLate()) return false;
    this.countReads(1);
    const acl = this.#tree.aclOf(path);
    if (acl === undefined) {
      checkedPath(path);
      return false;
    }
    if (this.#permits(acl, perm)) return true;
    const error = ZabError.fromNumber(Err.noAuth, path);
    this.#refusals.set(error, path);
    throw error;
  }

  #permits(acl: readonly Acl[], perm: number): boolean {
    return this.#bounds.access.permitsBy(acl, perm, this.#bounds.identities);
  }

  /**
   * Whether the procedure has returned, in which case the caller must do nothing. An exception would be uncaught in a
   * timer or callback, and end the process or the replica's thread.
   */
  protected isLate(): boolean {
    if (this.#hasReturned) this.#bounds.usedLate();
    return this.#hasReturned;
  }

  /** Throws if the procedure has exceeded a limit. */
  protected countReads(count: number): void {
    this.#reads += count;
    if (this.#reads > MAX_READS) this.problem ??= `it read more than ${MAX_READS} znodes`;
    else if (this.#bounds.clock.now() > this.#bounds.until) this.problem ??= 'it exceeded its time limit';
    if (this.problem !== null) throw new Error(this.problem);
  }
}
