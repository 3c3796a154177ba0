import type { ZabError } from '../base/model/errors.ts';
import type { Acl, Stat } from '../base/model/records.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import type { Watcher } from './watches.ts';

/** Data to store in a znode: bytes, a string (stored as UTF-8) or null. It is copied before the call returns. */
export type DataInput = Uint8Array | string | null;

/**
 * The type of znode to create.
 *
 * - `persistent`: exists until it is deleted.
 * - `ephemeral`: deleted when the session that created it is closed or expires. It cannot have children.
 * - `persistentSequential`, `ephemeralSequential`: the same, but the server appends a ten-digit sequence number,
 * which increases with each child of the parent, to the name.
 * - `container`: deleted automatically some time after its last child was deleted. It stays if it never had a child.
 * - `persistentTtl`: deleted automatically once it has no children and was not modified for
 * {@link CreateOptions.ttl} ms.
 * - `persistentSequentialTtl`: the same, with a sequence number.
 *
 * The leader checks containers and TTL znodes every `containerCheckInterval` ms. TTL modes require `extendedTypes`.
 */
export type CreateMode =
  | 'persistent'
  | 'ephemeral'
  | 'persistentSequential'
  | 'ephemeralSequential'
  | 'container'
  | 'persistentTtl'
  | 'persistentSequentialTtl';

/** Options for creating a znode. */
export interface CreateOptions {
  /** The type of the znode. @default 'persistent' */
  readonly mode?: CreateMode | undefined;
  /** The ACL of the znode. It is not inherited by children. @default the session's {@link SessionOptions.defaultAcl} */
  readonly acl?: readonly Acl[] | undefined;
  /** The time to live in ms, from 1 to 2^40-1. Required with a TTL mode, and not allowed with any other. */
  readonly ttl?: number | undefined;
}

/** Options that every call accepts. */
export interface CallOptions {
  /**
   * Cancels the call, which then rejects with ABORTED. A write that was already sent might still be applied: the
   * error's `outcome` is then `'unknown'`.
   */
  readonly signal?: AbortSignal | undefined;
  /**
   * Makes the call reject with OPERATION_TIMEOUT after this many ms, including any wait for a leader or a session. As
   * with `signal`, the error's `outcome` is `'unknown'` if a write was already sent.
   *
   * @default no timeout
   */
  readonly timeout?: number | undefined;
}

/** Options of a conditional write. */
export interface VersionOptions extends CallOptions {
  /**
   * Makes the write a compare-and-set: it rejects with BAD_VERSION unless the znode has this `version` (for `setAcl`,
   * this `aversion`). -1 matches any version. A `version` that is present but undefined is refused.
   *
   * @default -1
   */
  readonly version?: number;
}

/** Options of `exists`, `getData` and `getChildren`. */
export interface ReadOptions extends CallOptions {
  /** Sets a one-shot watch, which is called on the next change to what was read. */
  readonly watch?: Watcher | undefined;
}

/**
 * One operation of a {@link Session.multi}. `check` changes nothing: it fails the multi unless the znode exists and
 * has the given version.
 */
export type MultiOperation =
  | ({ readonly type: 'create'; readonly path: string; readonly data?: DataInput | undefined } & CreateOptions)
  | { readonly type: 'delete'; readonly path: string; readonly version?: number }
  | { readonly type: 'setData'; readonly path: string; readonly data: DataInput; readonly version?: number }
  | { readonly type: 'check'; readonly path: string; readonly version?: number };

/**
 * The result of one operation of a {@link Session.multi}. For a create, `path` includes the sequence number, and
 * `stat` is null unless the znode is a container or has a TTL.
 */
export type MultiResult =
  | { readonly type: 'create'; readonly path: string; readonly stat: Stat | null }
  | { readonly type: 'delete' | 'check' }
  | { readonly type: 'setData'; readonly stat: Stat };

/** One operation of a {@link Session.multiRead}. */
export type ReadOperation = { readonly type: 'getData' | 'getChildren'; readonly path: string };

/** The result of one operation of a {@link Session.multiRead}. Each operation fails independently. */
export type ReadResult =
  | { readonly type: 'getData'; readonly value: ZnodeData }
  | { readonly type: 'getChildren'; readonly children: string[] }
  | { readonly type: 'error'; readonly error: ZabError };

/** The per-operation errors of a failed multi. None of its operations was applied. */
export interface MultiErrorResults {
  /** The error of each operation, by index: null before the operation that failed, RUNTIME_INCONSISTENCY after it. */
  readonly results: readonly (ZabError | null)[];
}
