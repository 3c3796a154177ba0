import type Long from 'long';
import type { Acl, Stat } from '../model/records.ts';
import type { LongInput } from '../model/zxid.ts';
import type { ZnodeData } from '../tree/znode-data.ts';

/**
 * Reads the local replica, synchronously. The data is committed, may be behind the leader's, and
 * never goes back while the node serves. Reads throw BAD_ARGUMENTS for a path that no znode can
 * have.
 */
export interface TreeReader {
  /** zxid of the last transaction applied here. */
  readonly lastZxid: Long;
  /** Number of znodes, the built-in ones included. */
  readonly nodeCount: number;
  /** Data and Stat; undefined if the znode does not exist. The result is a private copy. */
  getData(path: string): ZnodeData | undefined;
  exists(path: string): Stat | undefined;
  /** Names, without the path, in no particular order; undefined if the znode does not exist. */
  getChildren(path: string): string[] | undefined;
  getAcl(path: string): { acl: readonly Acl[]; stat: Stat } | undefined;
  /** Number of all descendants; undefined if the znode does not exist. */
  getAllChildrenNumber(path: string): number | undefined;
  /**
   * Every znode at and below `path`, parents first. The tree may change between two steps. A znode
   * that exists all the time is returned once.
   */
  walk(path: string): Iterable<[path: string, node: ZnodeData]>;
  /**
   * Resolves when the replica has applied the transaction `zxid` or a later one. Rejects with
   * ABORTED when the signal aborts, and with NODE_STOPPED when the node stops.
   */
  reached(zxid: LongInput, options?: { signal?: AbortSignal }): Promise<void>;
}
