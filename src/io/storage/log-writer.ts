import type Long from 'long';
import { counterOf, followsInHistory, formatZxid, makeZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { UnbatchedWrites } from '../../base/util/unbatched-writes.ts';
import type { FileWrite } from '../../seams/chained-writes.ts';
import type { Clock } from '../../seams/clock.ts';
import type { OpenFile } from '../../seams/file-system.ts';
import type { Done } from '../../seams/storage.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { JuteWriter } from '../wire/jute.ts';
import { appendRecord, LOG_HEADER_BYTES, payloadIsOf, SECTOR, writeLogHeader } from '../wire/txnlog.ts';
import { type Disk, DiskError, type DiskFile } from './disk.ts';
import { logPath, type StoreDirs } from './layout.ts';
import { Cancelled, type RunningChain, run, type Steps } from './steps.ts';
import { storageError } from './storage-error.ts';
import type { Log } from './storage-queue.ts';

/**
 * ZooKeeper extends a file when less than this is left in it
 * (docs/internals/protocol/files.md#transaction-log).
 */
const SPARE_BYTES = 4096;
/**
 * The space allocated for a new file. Each extension adds as much as the file has, up to
 * `preAllocSize`. Small at first, because a start after a kill reads all of it.
 */
const FIRST_BYTES = 0x100000;
/**
 * The name of the first file where its first zxid does not prove that it is the very first
 * transaction: see {@link LogWriter}.
 */
const FIRST_OF_ALL = makeZxid(0, 1);

export interface LogOptions {
  readonly preAllocSize: number;
  readonly logSizeLimit: number;
}

/** How the writer reports to the store. */
export interface LogWriterHost {
  /** Called after each batch: waiting calls can continue. */
  progress(): void;
  /** These entries have become durable: the last of each epoch in a batch. Called before any `done`. */
  reached(ends: readonly Long[]): void;
  /** Makes a durable write together with what `reached` does after it. Returns false if it has done neither. */
  writeAndReach(file: OpenFile, batch: FileWrite, ends: readonly Long[], done: Done): boolean;
  /** A write has failed, and the writer has stopped permanently. */
  failed(error: Error): void;
  /** A batch is durable, after `ms` of writing. */
  readonly flushed?: (ms: number) => void;
}

/**
 * Appends to the log with group commit: at most one write is in flight, and entries that arrive in the meantime form
 * the next batch. Entries are encoded immediately into one of two buffers, which swap roles.
 *
 * Each start, each snapshot and each truncation creates a new file. A file is named after its first zxid, with one
 * exception: the first file of an empty store that joins an ensemble after its first epoch is `log.1`. Readers find the
 * records there too, and without a snapshot that name proves that no older transaction is missing (ZOOKEEPER-2325,
 * ZOOKEEPER-3056).
 */
export class LogWriter implements Log {
  readonly #disk: Disk;
  readonly #dirs: () => StoreDirs;
  readonly #clock: Clock;
  readonly #options: LogOptions;
  readonly #host: LogWriterHost;
  /** The last appended entry. */
  #last: Long = ZXID_NONE;
  /** The history is empty: there is no snapshot and no log. */
  #fresh = true;
  #durable: Long = ZXID_NONE;
  #file: DiskFile | null = null;
  #position = 0;
  #allocated = 0;
  /** The file has been written up to here. The rest of the allocated space is a hole. */
  #written = 0;
  #startNewFile = true;
  /** The batch being gathered. */
  #fill = new JuteWriter(0x20000);
  #waiting: Done[] = [];
  #first: Long | null = null;
  /** The last entry of each epoch in it. */
  #ends: Long[] = [];
  /** The batch being written. */
  #flight = new JuteWriter(0x20000);
  #finishing: Done[] = [];
  #flightLast: Long = ZXID_NONE;
  #flightEnds: Long[] = [];
  #busy = false;
  /** When the write in flight started, monotonic ms. */
  #writeAt = 0;
  #scheduled = false;
  readonly #unbatched = new UnbatchedWrites();
  #stopped: Error | null = null;
  #preparing: RunningChain | null = null;
  #onStopped: (() => void) | null = null;
  /** Bytes appended since the last snapshot started. */
  bytesSinceSnapshot = 0;
  /** Bytes that have become durable since the store was opened. */
  bytesWritten = 0;
  /** Limits the size of files and batches further, because space is freed file by file and taken batch by batch. */
  pieceBytes = Number.POSITIVE_INFINITY;
  /** Whether the volume has space for the zeros that speed up later writes. */
  mayPad = true;

  constructor(disk: Disk, dirs: () => StoreDirs, clock: Clock, options: LogOptions, host: LogWriterHost) {
    this.#disk = disk;
    this.#dirs = dirs;
    this.#clock = clock;
    this.#options = options;
    this.#host = host;
  }

  /** Last durable entry. */
  get durable(): Long {
    return this.#durable;
  }

  /** Path of the current file, null if there is none yet. */
  get path(): string | null {
    return this.#file === null ? null : this.#file.path;
  }

  /** Where the durable part of the current file ends, bytes. */
  get position(): number {
    return this.#position;
  }

  /** {@link bytesWritten}, plus the bytes that are being written or gathered. */
  get bytesAccepted(): number {
    return this.bytesWritten + this.#flight.pos + this.#fill.pos;
  }

  get #batchBytes(): number {
    return Math.min(THRESHOLDS.logBatchBytes, this.pieceBytes);
  }

  /** No write is in flight and no entry is waiting. */
  get idle(): boolean {
    return !this.#busy && this.#waiting.length === 0;
  }

  /** The batch is full: append no more until the next {@link LogWriterHost.progress}. */
  get full(): boolean {
    return this.#fill.pos >= this.#batchBytes;
  }

  split(entries: readonly LogEntry[]): LogEntry[][] | null {
    const starts = [0];
    let bytes = 0;
    for (let i = 0; i < entries.length; i++) {
      const { length } = entries[i].bytes;
      if (i > 0 && bytes + length > this.#batchBytes) {
        starts.push(i);
        bytes = 0;
      }
      bytes += length;
    }
    // An invalid append is rejected in its entirety.
    if (starts.length === 1 || this.#refusal(entries) !== null) return null;
    return starts.map((start, i) => entries.slice(start, starts[i + 1]));
  }

  #refusal(entries: readonly LogEntry[]): Error | null {
    let last = this.#last;
    for (const entry of entries) {
      if (!followsInHistory(last, entry.zxid))
        return new Error(`append: ${formatZxid(entry.zxid)} cannot follow ${formatZxid(last)}`);
      if (!payloadIsOf(entry.bytes, entry.zxid))
        return new Error(`append: the bytes of ${formatZxid(entry.zxid)} belong to another transaction`);
      last = entry.zxid;
    }
    return null;
  }

  /** Accepts entries. Returns an error and accepts none if they do not continue the history. */
  append(entries: readonly LogEntry[], done: Done): Error | null {
    const refusal = this.#refusal(entries);
    if (refusal !== null) return refusal;
    const fill = this.#fill;
    if (entries.length > 0) this.#first ??= entries[0].zxid;
    const before = fill.pos;
    const ends = this.#ends;
    for (const { zxid, bytes } of entries) {
      appendRecord(fill, bytes);
      if (ends.length > 0 && ends[ends.length - 1].high === zxid.high) ends[ends.length - 1] = zxid;
      else ends.push(zxid);
    }
    this.bytesSinceSnapshot += fill.pos - before;
    if (entries.length > 0) this.#last = entries[entries.length - 1].zxid;
    this.#waiting.push(done);
    if (this.#busy || this.#scheduled) return null;
    if (this.#unbatched.areExpected(entries.length)) this.#flush();
    else {
      this.#scheduled = true;
      this.#clock.defer(this.#flush);
    }
    return null;
  }

  /** Makes the next entry start a new file. Called when a snapshot starts. */
  roll(): void {
    this.#startNewFile = true;
    this.bytesSinceSnapshot = 0;
  }

  /**
   * Stops permanently. A write in flight still completes, and all other entries fail with `error`. Then calls `done`,
   * possibly before this returns.
   */
  stop(error: Error, done: () => void): void {
    this.#stopped ??= error;
    this.#preparing?.cancel(new Cancelled('the log writer has stopped'));
    if (this.#busy) this.#onStopped = done;
    else {
      this.#failWaiting();
      done();
    }
  }

  /** Truncates the current file's preallocated zeros, if `trim` is true, and closes it. Call only while idle. */
  *closeFile(trim: boolean): Steps<void> {
    const file = this.#file;
    if (file === null) return;
    this.#file = null;
    this.#startNewFile = true;
    try {
      if (trim && this.#allocated > this.#position) yield* file.truncate(this.#position);
    } finally {
      yield* file.close();
    }
  }

  #flush = (): void => {
    this.#scheduled = false;
    if (this.#busy || this.#stopped !== null || this.#waiting.length === 0) return;
    this.#busy = true;
    const batch = this.#fill;
    this.#fill = this.#flight;
    this.#flight = batch;
    this.#finishing = this.#waiting;
    this.#waiting = [];
    this.#flightLast = this.#last;
    this.#flightEnds = this.#ends;
    this.#ends = [];
    const first = this.#first;
    this.#first = null;
    if (first === null) {
      // Only empty appends: everything before them is already durable.
      this.#clock.defer(() => this.#complete(null));
    } else if (this.#wantsNewFile || this.#position + batch.pos > this.#allocated) {
      this.#preparing = run(this.#clock, this.#prepare(first, batch.pos), (error) => {
        this.#preparing = null;
        if (error === null && this.#stopped === null) this.#write();
        else this.#complete(error ?? this.#stopped);
      });
    } else this.#write();
  };

  get #wantsNewFile(): boolean {
    const limit = Math.min(this.#options.logSizeLimit, this.pieceBytes);
    return this.#file === null || this.#startNewFile || this.#position >= limit;
  }

  /** Opens a new file if needed, and allocates space for `bytes` more. */
  *#prepare(first: Long, bytes: number): Steps<void> {
    if (this.#file === null || this.#wantsNewFile) {
      yield* this.closeFile(true);
      this.#startNewFile = false;
      const fromStart = this.#fresh && (first.high >>> 0 > 1 || first.low !== 1);
      const file = yield* this.#disk.open(logPath(this.#dirs(), fromStart ? FIRST_OF_ALL : first), 'createDurable');
      this.#file = file;
      this.#fresh = false;
      this.#position = LOG_HEADER_BYTES;
      this.#allocated = 0;
      this.#written = 0;
      yield* this.#allocate(file, bytes);
      const header = new JuteWriter(LOG_HEADER_BYTES);
      writeLogHeader(header);
      yield* file.write(header.buf, LOG_HEADER_BYTES, 0);
      if (!file.file.durableWrites) yield* file.sync();
      yield* this.#disk.syncDir(this.#dirs().logs);
    } else yield* this.#allocate(this.#file, bytes);
  }

  *#allocate(file: DiskFile, bytes: number): Steps<void> {
    const needed = this.#position + bytes + SPARE_BYTES;
    const { preAllocSize } = this.#options;
    if (preAllocSize === 0) {
      this.#allocated = Number.MAX_SAFE_INTEGER;
      return;
    }
    const unit = Math.min(preAllocSize, Math.max(FIRST_BYTES, this.#allocated));
    // With preallocation a write does not change the file's size, which saves 30 % of the time of a durable write on
    // ext4.
    const size = Math.ceil(needed / unit) * unit;
    yield* file.truncate(size);
    this.#allocated = size;
  }

  #write(): void {
    const file = this.#file as DiskFile;
    const batch = this.#flight;
    this.#writeAt = this.#clock.now();
    if (batch.pos > THRESHOLDS.logWriteBytes) {
      run(this.#clock, this.#writePieces(file, batch.view()), (error) => this.#complete(error));
      return;
    }
    const length = this.#withZeros(batch);
    const write = { bytes: batch.buf, length, position: this.#position };
    if (file.file.durableWrites && this.#host.writeAndReach(file.file, write, this.#flightEnds, this.#onWritten))
      this.#flightEnds = [];
    else file.file.write(batch.buf, length, this.#position, this.#onWritten);
  }

  /**
   * The number of bytes to write: the batch, and zeros after it where the batch reaches into the
   * hole. Each write into a hole costs a commit of the file system's journal, so a small write also
   * fills the hole for many later ones. For a large write this would only double the bytes.
   */
  #withZeros(batch: JuteWriter): number {
    const end = this.#position + batch.pos;
    if (end <= this.#written || batch.pos > THRESHOLDS.logZeroBytes / 2) return batch.pos;
    if (this.#options.preAllocSize === 0 || !this.#disk.fsync || !this.mayPad) return batch.pos;
    this.#written = Math.min(end + THRESHOLDS.logZeroBytes, this.#allocated);
    const length = this.#written - this.#position;
    batch.reserve(length - batch.pos);
    batch.buf.fill(0, batch.pos, length);
    return length;
  }

  /** Each piece is durable before the next is written, so a crash tears at most one of them. */
  *#writePieces(file: DiskFile, bytes: Uint8Array): Steps<void> {
    for (let at = 0; at < bytes.length;) {
      // Pieces end at a sector boundary: a reader treats a partly lost sector as corruption.
      const end = Math.ceil((this.#position + at + THRESHOLDS.logWriteBytes) / SECTOR) * SECTOR;
      const piece = bytes.subarray(at, end - this.#position);
      yield* file.write(piece, piece.length, this.#position + at);
      at += piece.length;
      if (!file.file.durableWrites) yield* file.sync();
    }
  }

  #onWritten = (error: Error | null): void => {
    const { path, file } = this.#file as DiskFile;
    if (error !== null) return this.#complete(new DiskError('write', path, error));
    if (file.durableWrites || !this.#disk.fsync) return this.#complete(null);
    file.datasync((syncError) => this.#complete(syncError === null ? null : new DiskError('sync', path, syncError)));
  };

  #complete(error: Error | null): void {
    const finished = this.#finishing;
    const failedNow = error !== null && this.#stopped === null;
    if (failedNow) this.#stopped = storageError(error);
    if (error === null) {
      if (this.#flight.pos > 0) this.#host.flushed?.(this.#clock.now() - this.#writeAt);
      this.#position += this.#flight.pos;
      this.bytesWritten += this.#flight.pos;
      this.#unbatched.committed(counterOf(this.#last) - counterOf(this.#durable));
      this.#durable = this.#flightLast;
      if (this.#flightEnds.length > 0) this.#host.reached(this.#flightEnds);
    }
    this.#flight.reset();
    this.#finishing = [];
    this.#busy = false;
    // Start the next batch first: the disk works on it while these callbacks run.
    this.#flush();
    const outcome = error === null ? null : this.#stopped;
    for (const done of finished) done(outcome);
    if (failedNow) this.#host.failed(error);
    if (this.#stopped === null) this.#host.progress();
    else if (!this.#busy) {
      this.#failWaiting();
      const onStopped = this.#onStopped;
      this.#onStopped = null;
      onStopped?.();
    }
  }

  #failWaiting(): void {
    const error = this.#stopped as Error;
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#fill.reset();
    this.#first = null;
    for (const done of waiting) done(error);
  }

  /**
   * Continues a history on disk that ends at `last`. Call only while idle and after `closeFile`.
   */
  reset(last: Long, fresh: boolean, bytesSinceSnapshot: number): void {
    this.#last = last;
    this.#durable = last;
    this.#flightLast = last;
    this.#fresh = fresh;
    this.bytesSinceSnapshot = bytesSinceSnapshot;
  }
}
