import type { ZabError } from '../model/errors.ts';
import type { Acl, Stat } from '../model/records.ts';
import type { ZnodeData } from '../tree/znode-data.ts';
import type { Watcher } from './watches.ts';

/**
 * Data to store: bytes, a string (stored as UTF-8) or null. It is copied before the call returns.
 */
export type DataInput = Uint8Array | string | null;

export type CreateMode =
  | 'persistent'
  | 'ephemeral'
  | 'persistentSequential'
  | 'ephemeralSequential'
  | 'container'
  | 'persistentTtl'
  | 'persistentSequentialTtl';

export interface CreateOptions {
  /** @default 'persistent' */
  readonly mode?: CreateMode;
  /** @default the session's {@link SessionOptions.defaultAcl} */
  readonly acl?: readonly Acl[];
  /** ms, 1..2^40-1, only with a TTL mode. */
  readonly ttl?: number;
}

export interface CallOptions {
  /**
   * Makes the call reject with ABORTED. A write that was sent may still be done: then the outcome
   * is 'unknown'.
   */
  readonly signal?: AbortSignal;
}

export interface VersionOptions extends CallOptions {
  /** Version that the znode must have (for setAcl its aversion); -1 for any. @default -1 */
  readonly version?: number;
}

export interface ReadOptions extends CallOptions {
  readonly watch?: Watcher;
}

export type MultiOperation =
  | ({ readonly type: 'create'; readonly path: string; readonly data?: DataInput } & CreateOptions)
  | { readonly type: 'delete'; readonly path: string; readonly version?: number }
  | { readonly type: 'setData'; readonly path: string; readonly data: DataInput; readonly version?: number }
  | { readonly type: 'check'; readonly path: string; readonly version?: number };

export type MultiResult =
  | { readonly type: 'create'; readonly path: string; readonly stat: Stat | null }
  | { readonly type: 'delete' | 'check' }
  | { readonly type: 'setData'; readonly stat: Stat };

export type ReadOperation = { readonly type: 'getData' | 'getChildren'; readonly path: string };
export type ReadResult =
  | { readonly type: 'getData'; readonly value: ZnodeData }
  | { readonly type: 'getChildren'; readonly children: string[] }
  | { readonly type: 'error'; readonly error: ZabError };

/**
 * The results of a failed multi, of which nothing was applied. `results[k]` is the error of
 * operation k: null before the operation at fault, RUNTIME_INCONSISTENCY after it.
 */
export interface MultiErrorResults {
  readonly results: readonly (ZabError | null)[];
}
