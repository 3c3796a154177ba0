import type Long from 'long';
import type { ChainingFile, FileWrite } from '../../seams/chained-writes.ts';
import type { Clock } from '../../seams/clock.ts';
import type { FileDone, OpenFile } from '../../seams/file-system.ts';
import { JuteWriter } from '../wire/jute.ts';
import { type Disk, DiskError, type DiskFile } from './disk.ts';
import { WATERMARK_FILE } from './layout.ts';
import { release, run, type Steps, step } from './steps.ts';
import {
  EMPTY_WATERMARK,
  encodeSlot,
  reaching,
  readWatermark,
  SLOT_BYTES,
  type Watermark,
  type WatermarkValues,
} from './watermark.ts';

/** A raised watermark is synced in the background after this time, in ms. */
const SYNC_DELAY = 1000;

/** Keeps the watermark file up to date. At most one write is in flight, and the latest values win. */
export class WatermarkWriter {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #failed: (error: Error) => void;
  readonly #slot = new JuteWriter(SLOT_BYTES);
  #directory = '';
  #marks: WatermarkValues = EMPTY_WATERMARK;
  #sequence = 0;
  #exists = false;
  #isNameDurable = false;
  #file: DiskFile | null = null;
  /** How many slots are yet to be written. */
  #due = 0;
  #isWriting = false;
  #isSyncing = false;
  /** Whether the values have changed since {@link store}. */
  #hasChanged = false;
  /** Set while a background sync is scheduled. */
  #cancelSync: (() => void) | null = null;
  #isStopped = false;
  #error: Error | null = null;
  #waiting: (() => void)[] = [];

  /** `failed` is called when a write or sync fails. Nothing is written after that. */
  constructor(disk: Disk, clock: Clock, failed: (error: Error) => void) {
    this.#disk = disk;
    this.#clock = clock;
    this.#failed = failed;
  }

  get marks(): WatermarkValues {
    return this.#marks;
  }

  /** Reads the file. Must come first. */
  *load(directory: string): Steps<Watermark['state']> {
    const { state, sequence, marks } = yield* readWatermark(this.#disk, directory);
    this.#directory = directory;
    this.#marks = marks;
    this.#sequence = sequence;
    this.#exists = state !== 'missing';
    this.#isNameDurable = this.#exists;
    return state;
  }

  /** Records what has become durable. Nothing waits for the write. */
  raise(changes: Partial<WatermarkValues>): void {
    this.#raiseTo({ ...this.#marks, ...changes });
  }

  #raiseTo(marks: WatermarkValues): void {
    this.#marks = marks;
    this.#hasChanged = true;
    // Without fsync the watermark could reach the disk before the data, so it is written only at close.
    if (!this.#disk.fsync || this.#isStopped) return;
    this.#due ||= 1;
    this.#pump();
    this.#scheduleSync();
  }

  /** Records that the log has grown durably to these zxids: the last of each epoch in a batch. */
  reached(ends: readonly Long[]): void {
    this.#raiseTo(reaching(this.#marks, ends));
  }

  /**
   * Makes a durable write to the log and then records {@link reached}, in one trip to the disk's thread. Returns false,
   * and does nothing, if the file system cannot do that now.
   */
  writeAfter(log: OpenFile, batch: FileWrite, reached: readonly Long[], done: FileDone): boolean {
    if (this.#file === null || !this.#disk.fsync || this.#error !== null) return false;
    const { file, path } = this.#file;
    const chain = (file as ChainingFile).chainAfter?.(log, batch.length);
    if (chain === undefined) return false;
    if (this.#isWriting) {
      this.#waiting.push(() => {
        if (!this.writeAfter(log, batch, reached, done)) done(this.#error ?? new Error('its thread has exited'));
      });
      return true;
    }
    const sequence = this.#sequence + 1;
    this.#isWriting = true;
    chain(batch, this.#slotOf(sequence, reaching(this.#marks, reached)), (logError, error) => {
      this.#isWriting = false;
      if (logError === null) {
        this.#sequence = sequence;
        this.#marks = reaching(this.#marks, reached);
        this.#hasChanged = true;
        this.#scheduleSync();
      } else this.fail(logError);
      this.#continue(error === null ? null : new DiskError('write', path, error));
      done(logError);
    });
    return true;
  }

  #slotOf(sequence: number, marks: WatermarkValues): FileWrite {
    encodeSlot(this.#slot, sequence, marks);
    return { bytes: this.#slot.buf, length: this.#slot.pos, position: (sequence % 2) * SLOT_BYTES };
  }

  /** Changes the values durably, in both slots. This is the only way to lower them. */
  *store(changes: Partial<WatermarkValues>): Steps<void> {
    this.#marks = { ...this.#marks, ...changes };
    const marks = this.#marks;
    yield* step((done) => {
      // A write in flight has the previous values.
      const written = this.#sequence + (this.#isWriting ? 1 : 0) + 2;
      this.#due = 2;
      this.#pump();
      this.#when(
        () => (this.#sequence >= written || !this.#isWriting) && !this.#isSyncing,
        () => done(this.#error),
      );
    });
    yield* this.#sync();
    this.#hasChanged = this.#marks !== marks;
  }

  /** Stops all writing, because the store has failed. */
  fail(error: Error): void {
    this.#error ??= error;
  }

  /** Makes the latest values durable, unless the store has failed, and closes the file. */
  *close(): Steps<void> {
    this.#isStopped = true;
    this.#cancelSync?.();
    yield* release((done) =>
      this.#when(
        () => !this.#isWriting && !this.#isSyncing,
        () => done(null),
      ),
    );
    try {
      if (this.#hasChanged && this.#error === null) yield* this.store({});
    } finally {
      const file = this.#file;
      this.#file = null;
      if (file !== null) yield* file.close();
    }
  }

  #pump(): void {
    if (this.#isWriting || this.#due === 0 || this.#error !== null) return;
    this.#isWriting = true;
    if (this.#file === null) {
      run(
        this.#clock,
        this.#disk.open(`${this.#directory}/${WATERMARK_FILE}`, this.#exists ? 'modify' : 'create'),
        (error, file) => {
          this.#file = file ?? null;
          this.#isWriting = false;
          this.#continue(error);
        },
      );
      return;
    }
    const { file, path } = this.#file;
    const sequence = this.#sequence + 1;
    this.#due--;
    const { bytes, length, position } = this.#slotOf(sequence, this.#marks);
    file.write(bytes, length, position, (error) => {
      this.#sequence = sequence;
      this.#isWriting = false;
      this.#continue(error === null ? null : new DiskError('write', path, error));
    });
  }

  #scheduleSync(): void {
    if (this.#cancelSync !== null) return;
    const timer = this.#clock.setTimer(SYNC_DELAY, () => {
      this.#cancelSync = null;
      if (this.#isStopped || this.#error !== null) return;
      if (this.#isWriting || this.#isSyncing) this.#scheduleSync();
      if (this.#isSyncing) return;
      this.#isSyncing = true;
      run(this.#clock, this.#sync(), (error) => {
        this.#isSyncing = false;
        this.#continue(error);
      });
    });
    this.#cancelSync = () => this.#clock.clearTimer(timer);
  }

  *#sync(): Steps<void> {
    if (this.#file === null) return;
    yield* this.#file.sync();
    if (!this.#isNameDurable) yield* this.#disk.syncDir(this.#directory);
    this.#isNameDurable = true;
  }

  #continue(error: Error | null): void {
    if (error !== null && this.#error === null) {
      this.#error = error;
      this.#failed(error);
    }
    this.#pump();
    if (this.#waiting.length > 0) for (const check of this.#waiting.splice(0)) check();
  }

  #when(holds: () => boolean, done: () => void): void {
    if (holds()) this.#clock.defer(done);
    else this.#waiting.push(() => this.#when(holds, done));
  }
}
