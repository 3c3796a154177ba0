import type Long from 'long';

/**
 * A change that a watch reports. `zxid` is the transaction's; it is 0 over the network from servers
 * that do not send it (ZooKeeper up to 3.8).
 *
 * `overflow` means that events may be missing: they were dropped because the consumer was slower
 * than `capacity` allows, or were missed while there was no connection. Read the state again after
 * it. The events that follow are complete.
 */
export interface WatchEvent {
  readonly type: 'created' | 'deleted' | 'dataChanged' | 'childrenChanged' | 'overflow';
  readonly path: string;
  readonly zxid: Long;
}

export interface WatchOptions {
  /**
   * Watch the subtree instead of the one znode. There are no `childrenChanged` events then.
   *
   * @default false
   */
  readonly recursive?: boolean;
  /** Ends the watch. */
  readonly signal?: AbortSignal;
  /** Events that an async iterator keeps for a slow consumer. @default 10000 */
  readonly capacity?: number;
}

/**
 * A one-shot watch: called once with the next change, before any read of this session can see that
 * change. If the session ends without `close`, the watch is called with `overflow`, because it
 * can't see the change any more. The next call of the session rejects with the reason.
 */
export type Watcher = (event: WatchEvent) => void;

export type WatchKind = 'children' | 'data' | 'any';
