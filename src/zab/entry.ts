import type Long from 'long';
import { toHex } from '../util/bytes.ts';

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

/** The header of a transaction: session, cxid, zxid, time and type. */
const HEADER_BYTES = 32;

/**
 * Tells apart entries of different histories that have the same zxid. It covers the header only,
 * because ZooKeeper may encode the rest anew when it passes a transaction on.
 */
export const fingerprintOf = ({ bytes }: LogEntry): string => toHex(bytes.subarray(0, HEADER_BYTES));

/** Entries that follow a position in the log without a gap. */
export interface LogRange extends Iterable<LogEntry> {
  /** The zxid of the last one, or the position itself if there is none. */
  readonly last: Long;
}
