import type Long from 'long';
import type { Acl } from '../base/model/records.ts';
import type { LongInput } from '../base/model/zxid.ts';

/** A change to a znode, in a change stream or in a server's files. */
export interface ZnodeChange {
  /**
   * `found` is the znode's state in a stream's copy, or at the start of the log. Its `zxid` and `time` are those of the
   * last data change before that.
   */
  readonly type: 'found' | 'created' | 'dataChanged' | 'aclChanged' | 'deleted';
  readonly path: string;
  readonly zxid: Long;
  /** The leader's wall clock, ms since 1970. */
  readonly time: number;
  /** The session that requested it; undefined for `found`. */
  readonly session: Long | undefined;
  /** The new data, for `found`, `created` and `dataChanged`. */
  readonly data?: Uint8Array | null;
  /** The new ACL, for `created` and `aclChanged`. */
  readonly acl?: readonly Acl[];
  /**
   * Set if the files do not show that the change was committed. It might have been acknowledged a moment ago, or
   * dropped by the next leader. Never set in a change stream.
   */
  readonly unconfirmed?: true;
}

/** One element of {@link EnsembleNode.changes}: a transaction, or a copy of the subtree. */
export interface ChangeSet {
  /** The zxid of the transaction, or of the last one that the copy includes. */
  readonly zxid: Long;
  /**
   * The zxid and the id of the ensemble, as text. Store it together with the effect of the changes, and resume with it
   * as `since`.
   */
  readonly position: string;
  /** If true, `changes` is the whole subtree, parents first, and replaces everything that the consumer has. */
  readonly isCopy: boolean;
  /**
   * What the transaction changed in the subtree, in order. After 1000 transactions elsewhere in the tree it can be
   * empty, so that the stored position of a quiet subtree stays in the retained log.
   */
  readonly changes: readonly ZnodeChange[];
}

/** Options of {@link EnsembleNode.changes}. */
export interface ChangesOptions {
  /**
   * The stream starts after this `position` or zxid, which can come from any member. A position also reveals that it
   * belongs to another ensemble.
   *
   * @default none: the stream starts with a copy
   */
  readonly since?: LongInput | null | undefined;
  /**
   * If this replica does not have the transactions that come next, the stream continues with a new copy instead of
   * throwing EXPIRED_HISTORY.
   *
   * @default false
   */
  readonly copyIfLost?: boolean | undefined;
  /** Ends the stream when it aborts. */
  readonly signal?: AbortSignal | undefined;
}
