import type Long from 'long';

/**
 * One transaction in the log: its zxid and its bytes (header, body and optional digest). It is encoded once, and the
 * same bytes go into the log and into PROPOSAL. The protocol treats them as opaque; `txn` caches what the state machine
 * has decoded.
 */
export class LogEntry {
  constructor(
    readonly zxid: Long,
    readonly bytes: Uint8Array,
    public txn: unknown = undefined,
  ) {}
}

/** The header of a transaction: session, cxid, zxid, time and type. */
const HEADER_BYTES = 32;

/**
 * Distinguishes entries of different histories that have the same zxid. It covers only the header, because ZooKeeper
 * can re-encode the rest when it forwards a transaction.
 */
export const fingerprintOf = ({ bytes }: LogEntry): string => bytes.subarray(0, HEADER_BYTES).toHex();

/** What the objects of an entry take besides its bytes, if it has no `txn`. */
const OBJECT_BYTES = 256;

/** The memory that a learner needs to hold an entry, in bytes. */
export const memoryOf = ({ bytes }: LogEntry): number => OBJECT_BYTES + bytes.length;

/**
 * Consecutive entries that follow a position in the log. They can be iterated once, with null for as long as the next
 * one has not been read.
 */
export interface LogRange extends Iterable<LogEntry | null> {
  readonly first: LogEntry | undefined;
  /** The zxid of the last entry, or the position itself if there is none. */
  readonly last: Long;
}
