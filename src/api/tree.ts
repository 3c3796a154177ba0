import type Long from 'long';
import type { Acl, Stat } from '../base/model/records.ts';
import type { LongInput } from '../base/model/zxid.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import type { CallOptions } from './operations.ts';

/**
 * Synchronous reads of the local replica. The data is committed and can lag behind the leader's, but it never goes back
 * in time while the node serves. Reads throw BAD_ARGUMENTS for an invalid path.
 */
export interface TreeReader {
  /** The zxid of the last transaction that this replica has applied. */
  readonly lastZxid: Long;
  /** The number of znodes, including the built-in ones. */
  readonly nodeCount: number;
  /** Returns a copy of the data and Stat of a znode, or undefined if it does not exist. */
  getData(path: string): ZnodeData | undefined;
  /** Returns the Stat of a znode, or undefined if it does not exist. */
  exists(path: string): Stat | undefined;
  /** Returns the names of a znode's children in no particular order, or undefined if it does not exist. */
  getChildren(path: string): string[] | undefined;
  /** Returns the ACL and Stat of a znode, or undefined if it does not exist. */
  getAcl(path: string): { acl: readonly Acl[]; stat: Stat } | undefined;
  /** Returns the number of descendants of a znode, or undefined if it does not exist. */
  getAllChildrenNumber(path: string): number | undefined;
  /**
   * Iterates over `path` and its descendants, parents first. The tree can change between two steps. A znode that exists
   * during the whole iteration is returned exactly once.
   */
  walk(path: string): Iterable<[path: string, node: ZnodeData]>;
  /**
   * Resolves when the replica has applied the transaction `zxid` or a later one. Rejects with ABORTED if the signal
   * aborts, with OPERATION_TIMEOUT after `timeout`, and with NODE_STOPPED if the node stops.
   */
  reached(zxid: LongInput, options?: CallOptions): Promise<void>;
}
