import type Long from 'long';

/** A change that a watch reports. */
export interface WatchEvent {
  /**
   * The kind of change. `overflow` means that events might be missing, because the consumer fell behind by more than
   * `capacity`, the session was disconnected, or the replica has replaced its tree. Read the state again after it. The events that follow are
   * complete.
   */
  readonly type: 'created' | 'deleted' | 'dataChanged' | 'childrenChanged' | 'overflow';
  /** The path of the znode that changed. */
  readonly path: string;
  /** The zxid of the transaction. It is 0 over the network if the server does not send it (ZooKeeper up to 3.8). */
  readonly zxid: Long;
}

/** Options of a persistent watch. */
export interface WatchOptions {
  /**
   * Also watches all descendants. A recursive watch reports no `childrenChanged` events.
   *
   * @default false
   */
  readonly recursive?: boolean | undefined;
  /** Removes the watch when it aborts. */
  readonly signal?: AbortSignal | undefined;
  /** How many events an async iterator buffers for a slow consumer before it reports `overflow`. @default 10000 */
  readonly capacity?: number | undefined;
}

/**
 * A one-shot watch. It is called once with the next change, before any read of the session can observe that change. If
 * the session ends without `close`, the watch is called with `overflow`, because it can no longer fire. The session's
 * next call then rejects with the reason.
 */
export type Watcher = (event: WatchEvent) => void;

/**
 * The watches that {@link Session.removeWatches} removes: the one-shot watches of `getChildren` (`children`), those
 * of `getData` and `exists` (`data`), or all, including persistent ones (`any`).
 */
export type WatchKind = 'children' | 'data' | 'any';
