import type Long from 'long';
import type { FeedRecord } from '../../io/wire/feed.ts';

/** Receives the feed of a subtree (docs/internals/protocol/watches.md#feeds). */
export interface FeedListener {
  /**
   * The server of a new connection has opened the feed, or has none. `hasGap` is whether a transaction was committed
   * since the previous connection.
   */
  answered(isOpen: boolean, hasGap: boolean): void;
  /** The records of the whole transactions after `since`, up to the session's `lastZxid`. */
  received(records: readonly FeedRecord[], since: Long): void;
  /** The feed is about to fall behind the session, until the next call of `received`. */
  delaying(): void;
  /** A record was too large to be received. */
  overflowed(): void;
}

/** A feed of a network session, which requests it again on each connection. */
export interface SubtreeFeed {
  /** Whether the server of the current connection has confirmed it. */
  readonly isOpen: boolean;
  /** Whether the server holds records back, so that replies can be ahead of the feed. */
  readonly isDelayed: boolean;
  close(): void;
}
