import type Long from 'long';
import type { ZnodeChange } from '../../api/changes.ts';
import { Op } from '../../base/model/codes.ts';
import type { Txn, ZnodeRecord } from '../../base/model/records.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { changeOf, foundIn, writesOf } from '../../client/session/znode-changes.ts';
import { listedIn } from '../../tree/closed-paths.ts';
import { PathFilter } from '../../tree/path-filter.ts';

/** Finds the changes of one znode, or of a subtree, in snapshots and transactions. */
export class PathSearch {
  readonly filter: PathFilter;
  readonly #emit: (change: ZnodeChange) => void;
  /** Each session's ephemeral znodes: old logs do not list those that are deleted with their session. */
  readonly #ephemerals = new LongMap<Set<string>>();

  constructor(path: string, isRecursive: boolean, emit: (change: ZnodeChange) => void) {
    this.filter = new PathFilter(path, isRecursive);
    this.#emit = emit;
  }

  /** Processes a znode from a snapshot. */
  record(record: ZnodeRecord): void {
    if (!this.filter.has(record.path)) return;
    if (!record.ephemeralOwner.isZero()) this.#own(record.ephemeralOwner, record.path);
    this.#emit(foundIn(record));
  }

  txn({ header, body }: Txn): void {
    const closed = body.type === Op.closeSession ? this.#close(header.clientId, body.paths) : [];
    for (const write of writesOf(body, closed, this.filter)) {
      const change = changeOf(header, write);
      if ('ephemeral' in write && write.ephemeral) this.#own(header.clientId, write.path);
      if (change.type === 'deleted') for (const owned of this.#ephemerals.values()) owned.delete(write.path);
      this.#emit(change);
    }
  }

  /** The znodes that are deleted with a session. */
  #close(session: Long, list: readonly string[] | null): string[] {
    const paths = new Set([...listedIn(list), ...(this.#ephemerals.get(session) ?? [])]);
    this.#ephemerals.delete(session);
    return [...paths];
  }

  #own(session: Long, path: string): void {
    const owned = this.#ephemerals.get(session);
    if (owned === undefined) this.#ephemerals.set(session, new Set([path]));
    else owned.add(path);
  }
}
