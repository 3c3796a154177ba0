import type Long from 'long';
import type { Txn, TxnHeader } from '../../../base/model/records.ts';
import { compareZxid, counterOf, ZXID_NONE } from '../../../base/model/zxid.ts';
import { Fifo } from '../../../base/util/fifo.ts';
import { THRESHOLDS } from '../../../base/util/thresholds.ts';
import { type Write, writesOf } from '../../../client/session/znode-changes.ts';
import type { PathFilter } from '../../../tree/path-filter.ts';

/** What the objects of a transaction or a write take besides paths and data, in bytes. */
const OVERHEAD = 200;

/** The part of a transaction that a stream delivers. The subscriptions of a topic share it. */
export interface SelectedWrites {
  readonly header: TxnHeader;
  /** The zxid of the transaction before it. */
  readonly previous: Long;
  readonly writes: readonly Write[];
  /** The memory that it takes. */
  readonly bytes: number;
}

/** `examined` is the last zxid that the caller has seen. It matters only for the first transaction of an epoch. */
export function selectionOf(header: TxnHeader, examined: Long, writes: readonly Write[]): SelectedWrites {
  const previous = counterOf(header.zxid) > 1 ? header.zxid.sub(1) : examined;
  const bytes = writes.reduce((sum, write) => sum + OVERHEAD + write.path.length + dataLength(write), OVERHEAD);
  return { header, previous, writes, bytes };
}

const dataLength = (write: Write): number => ('data' in write ? (write.data?.length ?? 0) : 0);

/**
 * The latest transactions of a subtree, until a stream's consumer takes them. It has all of them between `from` and
 * `to`. When it is full it starts again, and the stream reads the ones before `from` from the log.
 */
export class LiveBuffer {
  /** The zxid after which it begins. */
  from: Long = ZXID_NONE;
  /** The last transaction that it has examined. */
  to: Long = ZXID_NONE;
  readonly #filter: PathFilter;
  readonly #fits: (bytes: number, count: number) => boolean;
  readonly #selections = new Fifo<SelectedWrites>();
  #bytes = 0;
  #skipped = 0;

  /** `fits` says whether the memory account has room for a buffer of that many bytes and transactions. */
  constructor(filter: PathFilter, fits: (bytes: number, count: number) => boolean) {
    this.#fits = fits;
    this.#filter = filter;
  }

  restart(zxid: Long): void {
    this.from = zxid;
    this.to = zxid;
    this.#selections.clear();
    this.#bytes = 0;
  }

  /** Passes over the transactions up to `zxid`, none of which concerns the subtree. */
  skipTo(zxid: Long): void {
    if (compareZxid(zxid, this.to) <= 0) return;
    this.to = zxid;
    if (this.#selections.length === 0) this.from = zxid;
  }

  /** Examines the transaction after `to`. Returns whether there is something new to take. */
  add({ header, body }: Txn, closed: readonly string[]): boolean {
    const writes = writesOf(body, closed, this.#filter);
    const isSelected = writes.length > 0 || ++this.#skipped >= THRESHOLDS.changeProgressTxns;
    if (isSelected) this.push(selectionOf(header, this.to, writes));
    this.to = header.zxid;
    return isSelected;
  }

  /** Adds the transaction after `to`. */
  push(selection: SelectedWrites): void {
    if (this.#bytes > THRESHOLDS.changeBufferBytes || !this.#fits(this.#bytes, this.#selections.length))
      this.restart(this.to);
    this.#selections.push(selection);
    this.#bytes += selection.bytes;
    this.#skipped = 0;
    this.to = selection.header.zxid;
  }

  /** Removes the next transaction, or all skipped ones if there is none. `from` advances past what is removed. */
  take(): SelectedWrites | undefined {
    const selection = this.#selections.shift();
    this.from = selection?.header.zxid ?? this.to;
    if (selection !== undefined) this.#bytes -= selection.bytes;
    return selection;
  }
}
