import type Long from 'long';
import { followsInHistory, formatZxid, zxidEquals } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Done, Storage } from '../../seams/storage.ts';
import { type LogEntry, type LogRange, memoryOf } from '../../zab/entry.ts';
import { PackedEntries } from './packed-entries.ts';

/**
 * The part of the log that a learner lacks, with one piece in memory at a time. A long range is read twice: a DIFF cannot
 * be taken back, so {@link scan} must first show that the log has all of it.
 */
export class LogStream implements LogRange {
  first: LogEntry | undefined;
  last: Long;
  readonly #storage: Pick<Storage, 'readLog'>;
  readonly #progressed: () => void;
  #isAbandoned = false;
  /** The entries that have been read and not yet taken; null if there are none. */
  #piece: PackedEntries | null = null;
  /** The last entry of the pieces that have been taken. */
  #taken: Long;

  /** `progressed` is called for each entry that is read. */
  constructor(storage: Pick<Storage, 'readLog'>, after: Long, progressed: () => void) {
    this.#progressed = progressed;
    this.#storage = storage;
    this.last = this.#taken = after;
  }

  /**
   * Finds {@link first} and {@link last}. It stops before `upTo` at a gap, and when the learner would need more
   * than `most.memory` for the entries. It fails if they have more than `most.bytes`.
   */
  scan(upTo: Long, most: { memory: number; bytes: number }, done: Done): void {
    let memory = 0;
    this.#piece = new PackedEntries(this.last);
    const take = (entry: LogEntry): boolean => {
      if (this.#isAbandoned) return false;
      this.#progressed();
      memory += memoryOf(entry);
      if (memory > most.memory || !followsInHistory(this.last, entry.zxid)) return false;
      this.first ??= entry;
      this.last = entry.zxid;
      // Only a range of one piece is kept. The storage would have to search for the end of a first piece.
      if (this.#piece?.add(entry) && isFull(this.#piece)) this.#piece = null;
      return true;
    };
    this.#storage.readLog(this.last, upTo, most.bytes, take, (error) => this.#isAbandoned || done(error));
  }

  /** Ends a scan at its next entry, without calling its `done`. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  /** Whether all entries have been taken. */
  get isOver(): boolean {
    return zxidEquals(this.#taken, this.last);
  }

  /** Reads the next piece if the last one has been taken. That fails if the log has been purged since the scan. */
  refill(done: Done): void {
    if (this.#piece !== null || this.isOver) return done(null);
    const after = this.#taken;
    const piece = new PackedEntries(after);
    const take = (entry: LogEntry): boolean => {
      this.#progressed();
      return piece.add(entry) && !isFull(piece);
    };
    this.#storage.readLog(after, this.last, Number.MAX_SAFE_INTEGER, take, (error) => {
      if (error !== null || piece.bytes === 0) return done(error ?? new Error(`the log ends at ${formatZxid(after)}`));
      this.#piece = piece;
      done(null);
    });
  }

  *[Symbol.iterator](): Generator<LogEntry | null, void> {
    while (!this.isOver) {
      while (this.#piece === null) yield null;
      yield* this.#piece;
      this.#taken = this.#piece.last;
      this.#piece = null;
    }
  }
}

const isFull = ({ bytes }: PackedEntries): boolean => bytes >= THRESHOLDS.logPieceBytes;
