import type Long from 'long';

/**
 * One transaction in the log: its zxid and its bytes (header, body and optional digest). It is
 * encoded once, and the same bytes go into the log and into PROPOSAL. The protocol does not look
 * inside; `txn` caches what the state machine has decoded.
 */
export class LogEntry {
  constructor(
    readonly zxid: Long,
    readonly bytes: Uint8Array,
    public txn: unknown = undefined,
  ) {}
}

/** Entries that follow a position in the log without a gap. */
export interface LogRange extends Iterable<LogEntry> {
  /** The zxid of the last one, or the position itself if there is none. */
  readonly last: Long;
}
