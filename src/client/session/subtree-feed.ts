import type { FeedRecord } from '../../io/wire/feed.ts';

/** Receives the feed of a subtree (docs/internals/protocol/watches.md#feeds). */
export interface FeedListener {
  /**
   * The server of a new connection has opened the feed, or has none. `hasGap` is whether a transaction was committed
   * since the previous connection.
   */
  answered(isOpen: boolean, hasGap: boolean): void;
  /** The records of one whole transaction, whose zxid is the session's `lastZxid`. */
  received(records: readonly FeedRecord[]): void;
  /** A record was too large to be received. */
  overflowed(): void;
}

/** A feed of a network session, which requests it again on each connection. */
export interface SubtreeFeed {
  /** Whether the listener has got every transaction up to the session's `lastZxid`, or was told of the gap. */
  readonly isOpen: boolean;
  close(): void;
}
