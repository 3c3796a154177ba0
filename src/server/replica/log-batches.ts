import type Long from 'long';
import { compareZxid, counterOf, formatZxid, zxidEquals } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { JuteReader, JuteWriter } from '../../io/wire/jute.ts';
import type { Storage } from '../../seams/storage.ts';
import { PathFilter } from '../../tree/path-filter.ts';
import type { LogEntry } from '../../zab/entry.ts';
import type { History } from '../../zab/history.ts';

/** A batch ends when the entries that were examined for it have this many times its size. */
const EXAMINED_BATCHES = 16;

/** Asks for the committed transactions after `after`, up to and including `upTo`, that concern a subtree. */
export interface LogQuery {
  readonly path: string;
  readonly after: Long;
  readonly upTo: Long;
  /** The batch ends with the transaction that takes it past this size. */
  readonly maxBytes: number;
}

/** The first part of the response to a {@link LogQuery}. It can be sent to another thread. */
export interface LogBatch {
  /** The transactions that might concern the subtree, each after its length. */
  readonly bytes: Uint8Array;
  /** The last transaction that was examined. */
  readonly last: Long;
  /** How many were examined after the last one in `bytes`. */
  readonly skipped: number;
}

/** Gets a batch, or the reason why the log does not have it. It gets neither while the replica is not serving. */
export type LogBatchDone = (error: Error | null, batch?: LogBatch) => void;

export function* txnsIn({ bytes }: LogBatch): Generator<Uint8Array, void> {
  const reader = new JuteReader(bytes);
  while (reader.remaining > 0) {
    const length = reader.int();
    reader.pos += length;
    yield bytes.subarray(reader.pos - length, reader.pos);
  }
}

class BatchWriter {
  readonly #filter: PathFilter;
  readonly #writer = new JuteWriter(1024);
  readonly #maxBytes: number;
  #last: Long;
  #examinedBytes = 0;
  #skipped = 0;

  constructor({ path, after, maxBytes }: LogQuery) {
    this.#maxBytes = maxBytes;
    this.#filter = new PathFilter(path, true);
    this.#last = after;
  }

  /** Returns whether there is room for more. A batch ends with its epoch, so a reader knows what precedes the next. */
  readonly add = ({ zxid, bytes }: LogEntry): boolean => {
    if (counterOf(zxid) === 1 && this.#examinedBytes > 0) return false;
    this.#last = zxid;
    this.#examinedBytes += bytes.length;
    if (this.#filter.mayConcern(bytes)) {
      this.#writer.int(bytes.length);
      this.#writer.raw(bytes);
      this.#skipped = 0;
    } else this.#skipped++;
    const limit = THRESHOLDS.changeBatchBytes;
    return this.#writer.pos < Math.min(limit, this.#maxBytes) && this.#examinedBytes < EXAMINED_BATCHES * limit;
  };

  get batch(): LogBatch {
    return { bytes: this.#writer.view(), last: this.#last, skipped: this.#skipped };
  }
}

/**
 * Reads a batch from the entries in memory, or else from the storage. `query.upTo` must have been applied. If the storage
 * can no longer write, which says nothing about the history in it, `failed` is called before `done`.
 */
export function readBatch(
  history: History,
  storage: Storage,
  query: LogQuery,
  done: LogBatchDone,
  failed: (error: Error) => void,
): void {
  const { after, upTo } = query;
  const writer = new BatchWriter(query);
  const finish = (error: Error | null): void => {
    const { batch } = writer;
    if (error !== null) done(error);
    else if (zxidEquals(batch.last, after)) done(new Error(`the log ends at ${formatZxid(after)}`));
    else done(null, batch);
  };
  if (compareZxid(after, history.oldestKnown) >= 0) {
    if (!history.knows(after)) return finish(new Error(`${formatZxid(after)} is not in the log`));
    history.entriesAfter(after, upTo).every(writer.add);
    return finish(null);
  }
  // A server applies what a quorum has logged, which can be more than is on its own disk.
  storage.append([], (error) => {
    if (error === null) return storage.readLog(after, upTo, Number.MAX_SAFE_INTEGER, writer.add, finish, true);
    failed(error);
    done(null);
  });
}
