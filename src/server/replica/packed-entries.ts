import type Long from 'long';
import { followsInHistory } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { JuteReader, JuteWriter, readZxid } from '../../io/wire/jute.ts';
import { LogEntry } from '../../zab/entry.ts';

/** The zxid and the length before each entry. */
const HEAD_BYTES = 12;

/**
 * A piece of the log, stored as bytes. Many thousands of long-lived objects would cause repeated garbage
 * collection pauses on the leader.
 */
export class PackedEntries {
  readonly #blocks: JuteWriter[] = [];
  last: Long;
  bytes = 0;

  /** The first entry has to follow `after`. */
  constructor(after: Long) {
    this.last = after;
  }

  /** Returns false and stores nothing if there would be a gap. */
  add({ zxid, bytes }: LogEntry): boolean {
    if (!followsInHistory(this.last, zxid)) return false;
    this.last = zxid;
    this.bytes += HEAD_BYTES + bytes.length;
    const block = this.#blockFor(HEAD_BYTES + bytes.length);
    block.long(zxid);
    block.int(bytes.length);
    block.raw(bytes);
    return true;
  }

  #blockFor(size: number): JuteWriter {
    const last = this.#blocks.at(-1);
    if (last !== undefined && last.pos + size <= last.buf.length) return last;
    const block = new JuteWriter(Math.max(size, THRESHOLDS.packedBlockBytes));
    this.#blocks.push(block);
    return block;
  }

  *[Symbol.iterator](): Generator<LogEntry, void> {
    for (const { buf, pos: end } of this.#blocks) {
      const reader = new JuteReader(buf, 0, end);
      while (reader.pos < end) {
        const zxid = readZxid(reader);
        const length = reader.int();
        yield new LogEntry(zxid, buf.subarray(reader.pos, reader.pos + length));
        reader.pos += length;
      }
    }
  }
}
