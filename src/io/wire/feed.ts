import type { Stat } from '../../base/model/records.ts';
import type { Octets } from '../../base/util/bytes.ts';
import { readStat, writeStat } from './client-replies.ts';
import type { JuteReader, JuteWriter } from './jute.ts';

/* A feed is a recursive watch whose events carry the znodes (docs/internals/protocol/watches.md#feeds). */

/**
 * A getChildren of this path followed by a znode's opens a feed if it requests a watch, and otherwise closes it. The
 * path is invalid, so no other client sends it, and other servers reply that no such znode exists.
 */
export const FEED_PATH = '/zookeeper//feed';

/** A getChildren of this path answers a probe. */
export const FEED_ACK_PATH = '/zookeeper//ack';

/** The types of a feed's events. */
export const FeedEvent = {
  written: 101,
  stat: 102,
  deleted: 103,
  forbidden: 104,
  end: 105,
  delayed: 106,
  probe: 107,
} as const;

/** The state of a znode after a transaction. `stat` leaves out the data. */
export type FeedRecord = { readonly path: string } & (
  | { readonly type: typeof FeedEvent.written; readonly stat: Stat; readonly data: Octets | null }
  | { readonly type: typeof FeedEvent.stat; readonly stat: Stat }
  | { readonly type: typeof FeedEvent.deleted | typeof FeedEvent.forbidden }
);

/** Appends what follows the type, the state and the path of the event. */
export function writeFeedRecord(w: JuteWriter, record: FeedRecord): void {
  if (record.type === FeedEvent.written) w.octets(record.data);
  if ('stat' in record) writeStat(w, record.stat);
}

/** Returns undefined for an event of another type. */
export function readFeedRecord(r: JuteReader, type: number, path: string): FeedRecord | undefined {
  if (type === FeedEvent.written) return { type, path, data: r.octets(), stat: readStat(r) };
  if (type === FeedEvent.stat) return { type, path, stat: readStat(r) };
  return type === FeedEvent.deleted || type === FeedEvent.forbidden ? { type, path } : undefined;
}
