import type Long from 'long';
import type { DataError } from '../../base/model/errors.ts';
import { compareZxid, formatZxid, makeZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { readInt } from '../../base/util/bytes.ts';
import { adler32 } from '../wire/adler32.ts';
import type { JuteWriter } from '../wire/jute.ts';
import { corrupt, unlessCorrupt } from './checksums.ts';
import type { Disk } from './disk.ts';
import { EPOCH_NAMES, type Epochs, readEpoch } from './epochs.ts';
import { type StoreDirs, WATERMARK_FILE } from './layout.ts';
import type { Steps } from './steps.ts';

/*
 * The watermark is a lower bound on what a data directory holds (docs/internals/protocol/files.md#watermark). Checksums
 * cannot show that a file is missing or truncated; the watermark can. It rises only after the data is durable, so it
 * can lag. It is lowered durably before data is removed on purpose.
 */

export interface ConfigMark {
  readonly version: Long;
  /** The checksum of the text without its version. */
  readonly members: number;
}

export interface WatermarkValues extends Epochs {
  /** The last durable zxid of each recent epoch, ascending. */
  readonly ends: readonly Long[];
  /** The last durable zxid that is known to be committed; zero if none is. */
  readonly committed: Long;
  readonly hasIdentity: boolean;
  readonly config: ConfigMark | undefined;
}

export const EMPTY_WATERMARK: WatermarkValues = {
  acceptedEpoch: 0,
  currentEpoch: 0,
  ends: [],
  committed: ZXID_NONE,
  hasIdentity: false,
  config: undefined,
};

/** The file has two slots of one sector each. They are written alternately, so a torn write leaves one intact. */
export const SLOT_BYTES = 512;
const FORMAT = 1;
const HEAD_BYTES = 48;
const MAX_ENDS = (SLOT_BYTES - HEAD_BYTES) / 8;
const HAS_IDENTITY = 1;
const HAS_CONFIG = 2;

/** The ends of the epochs after the history has grown to `last`, or was truncated to it. */
export function endingAt(ends: readonly Long[], last: Long): Long[] {
  if (last.isZero()) return [];
  const next = ends.filter((end) => end.high >>> 0 < last.high >>> 0);
  if (next.push(last) > MAX_ENDS) next.splice(0, next.length - MAX_ENDS);
  return next;
}

/** The values after the log has grown to these zxids. It runs for every batch, where a spread would be slow. */
export function reaching(marks: WatermarkValues, reached: readonly Long[]): WatermarkValues {
  const { acceptedEpoch, currentEpoch, committed, hasIdentity, config } = marks;
  const ends = reached.reduce<readonly Long[]>(endingAt, marks.ends);
  return { acceptedEpoch, currentEpoch, ends, committed, hasIdentity, config };
}

/** Replaces the content of `w` by one slot. */
export function encodeSlot(
  w: JuteWriter,
  sequence: number,
  { acceptedEpoch, currentEpoch, ends, committed, hasIdentity, config }: WatermarkValues,
): void {
  const flags = (hasIdentity ? HAS_IDENTITY : 0) | (config === undefined ? 0 : HAS_CONFIG);
  w.reset();
  w.int(0);
  w.int(FORMAT);
  w.int(sequence);
  w.int(acceptedEpoch);
  w.int(currentEpoch);
  w.int(flags);
  w.int(config?.members ?? 0);
  w.long(config?.version ?? ZXID_NONE);
  w.int(ends.length);
  w.long(committed);
  for (const end of ends) w.long(end);
  w.setInt(0, adler32(w.buf, 4, w.pos));
}

interface Slot {
  readonly sequence: number;
  readonly marks: WatermarkValues;
}

function decodeSlot(bytes: Uint8Array): Slot | undefined {
  if (bytes.length < HEAD_BYTES) return undefined;
  const int = (at: number): number => readInt(bytes, at) >>> 0;
  const zxid = (at: number): Long => makeZxid(int(at), int(at + 4));
  const size = HEAD_BYTES + 8 * int(36);
  if (size > bytes.length || int(0) !== adler32(bytes, 4, size) || int(4) !== FORMAT) return undefined;
  const marks: WatermarkValues = {
    acceptedEpoch: int(12),
    currentEpoch: int(16),
    hasIdentity: (int(20) & HAS_IDENTITY) !== 0,
    config: (int(20) & HAS_CONFIG) === 0 ? undefined : { members: int(24), version: zxid(28) },
    committed: zxid(40),
    ends: Array.from({ length: int(36) }, (_, i) => zxid(HEAD_BYTES + 8 * i)),
  };
  return { sequence: int(8), marks };
}

export interface Watermark extends Slot {
  /**
   * `stale`: ZooKeeper or an earlier release has since written an epoch file, and might have truncated the log. Only
   * the epochs are then still valid bounds.
   */
  readonly state: 'valid' | 'stale' | 'missing' | 'unreadable';
}

/** Reads the watermark in the snapshot directory. Changes no file. */
export function* readWatermark(disk: Disk, directory: string): Steps<Watermark> {
  const bytes = yield* disk.readStart(`${directory}/${WATERMARK_FILE}`, 2 * SLOT_BYTES);
  if (bytes === undefined) return { state: 'missing', sequence: 0, marks: EMPTY_WATERMARK };
  const [a, b] = [decodeSlot(bytes.subarray(0, SLOT_BYTES)), decodeSlot(bytes.subarray(SLOT_BYTES))];
  // Sequence numbers wrap around.
  const slot = a === undefined || (b !== undefined && ((b.sequence - a.sequence) | 0) > 0) ? b : a;
  if (slot === undefined) return { state: 'unreadable', sequence: 0, marks: EMPTY_WATERMARK };
  const { acceptedEpoch, currentEpoch } = slot.marks;
  for (const name of EPOCH_NAMES) {
    const file = yield* unlessCorrupt(readEpoch(disk, directory, name));
    if (file?.hasChecksum === false)
      return { ...slot, state: 'stale', marks: { ...EMPTY_WATERMARK, acceptedEpoch, currentEpoch } };
  }
  return { ...slot, state: 'valid' };
}

/** Precedes any advice that would start a server with less than it has acknowledged. */
export const RESYNC_ADVICE =
  'If other servers have the data, move dataDir and dataLogDir away and restart: a member that votes with only part of its history can lose acknowledged writes. Only if this is the last copy,';

/** The error for a directory that holds less than its watermark says. */
export const dataLossError = (problem: string): DataError =>
  corrupt(`${problem}. ${RESYNC_ADVICE} delete version-2/${WATERMARK_FILE} to accept the files as they are`);

/**
 * Throws if a history lacks transactions that were durable. It starts at the snapshot `base`, and `ends` holds its last
 * zxid of each epoch.
 */
export function checkEnds(dirs: StoreDirs, marks: WatermarkValues, base: Long, ends: readonly Long[]): void {
  for (const mark of marks.ends) {
    if (compareZxid(mark, base) <= 0 || ends.some((end) => end.high === mark.high && compareZxid(end, mark) >= 0))
      continue;
    const before = ends.filter((end) => compareZxid(end, mark) < 0).at(-1) ?? base;
    throw dataLossError(
      `${dirs.logs}: the transactions after ${formatZxid(before)} up to ${formatZxid(mark)} were durable and are missing: a log or snapshot is corrupt, truncated or deleted`,
    );
  }
}

/** Throws if an epoch is lower than it has been. */
export function checkEpochs(directory: string, marks: WatermarkValues, epochs: Epochs): void {
  for (const name of EPOCH_NAMES) {
    if (epochs[name] < marks[name])
      throw dataLossError(`${directory}/${name} is missing or lower than the stored value ${marks[name]}`);
  }
}
