import Long from 'long';
import type { EncodedZnode } from '../../base/model/encoded-znode.ts';
import type {
  SnapshotDigest,
  SnapshotHead,
  SnapshotSink,
  SnapshotSource,
  ZnodeRecord,
} from '../../base/model/records.ts';
import { allocBytes } from '../../base/util/bytes.ts';
import { setErrorName } from '../../base/util/error-name.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { adler32 } from './adler32.ts';
import { JuteError, JuteReader, JuteWriter, readZxid } from './jute.ts';
import { encodeSnapshotEnd, encodeSnapshotHead, encodeZnode, SnapshotBodyDecoder } from './snapshot-body.ts';

/*
 * Snapshot files (docs/internals/protocol/files.md#snapshots): header, body, seal and, if digests are enabled, a digest
 * block and a second seal. A seal is the Adler-32 of all bytes before it, followed by the string "/".
 */

export const SNAPSHOT_HEADER_BYTES = 16;
/** Bytes of a seal. */
export const SEAL_BYTES = 13;
const DIGEST_BYTES = 20;
const SNAPSHOT_MAGIC = 0x5a4b534e;
const SNAPSHOT_VERSION = 2;
/** Longer than any path, znode or list of a real snapshot. */
const MAX_LENGTH = 0x10000000;
/** How much is buffered of what follows the body: the seals and the digest block, and this much of anything unknown. */
const TAIL_BYTES = 256;
/**
 * The size of the first piece. Each later one doubles, up to the normal size, because code that runs for the first time
 * is slow.
 */
const FIRST_BYTES = 0x8000;

/** A snapshot file cannot be used. */
export class SnapshotError extends Error {
  constructor(
    message: string,
    /** The file is truncated, as after an interrupted write. False means corruption. */
    readonly incomplete: boolean,
  ) {
    super(message);
  }
}
setErrorName(SnapshotError, 'SnapshotError');

/**
 * Turns a walk over the tree into a snapshot file, piece by piece. It does not close the source.
 */
export class SnapshotFileWriter {
  readonly #source: SnapshotSource;
  readonly #chunkBytes: number;
  readonly #w: JuteWriter;
  #pieceBytes = FIRST_BYTES;
  #adler = 1;
  #started = false;
  #ended = false;

  /** `chunkBytes` is the approximate size of a piece. */
  constructor(source: SnapshotSource, chunkBytes = THRESHOLDS.snapshotChunkBytes) {
    this.#source = source;
    this.#chunkBytes = chunkBytes;
    this.#w = new JuteWriter(chunkBytes + 0x4000);
  }

  /** The next piece, valid until the next call; null at the end. */
  next(): Uint8Array | null {
    if (this.#ended) return null;
    const w = this.#w;
    w.reset();
    if (!this.#started) {
      this.#started = true;
      writeHeader(w);
      encodeSnapshotHead(w, this.#source.head);
    }
    const enough = Math.min(this.#pieceBytes, this.#chunkBytes);
    this.#pieceBytes = 2 * enough;
    while (w.pos < enough) {
      w.pos = this.#source.encode?.(w.buf, w.pos, enough) ?? w.pos;
      const batch = this.#source.next(THRESHOLDS.snapshotPull);
      if (batch.length === 0) {
        this.#finish();
        return w.view();
      }
      for (const node of batch) encodeZnode(w, node);
    }
    this.#adler = adler32(w.buf, 0, w.pos, this.#adler);
    return w.view();
  }

  #finish(): void {
    this.#ended = true;
    const w = this.#w;
    encodeSnapshotEnd(w);
    let sum = adler32(w.buf, 0, w.pos, this.#adler);
    const sealed = w.pos;
    writeSeal(w, sum);
    const digest = this.#source.digest();
    if (digest === null) return;
    w.long(digest.zxid);
    w.int(digest.version);
    w.long(digest.value);
    sum = adler32(w.buf, sealed, w.pos, sum);
    writeSeal(w, sum);
  }
}

/**
 * Reads a snapshot file in chunks of any size into a sink. Throws {@link SnapshotError}; after that
 * it must not be used any more.
 */
export class SnapshotFileReader {
  readonly #zxid: Long;
  readonly #sink: SnapshotSink;
  readonly #body: SnapshotBodyDecoder;
  #rest: Uint8Array = allocBytes(0);
  /** What follows `#rest`, in the pieces in which it came. */
  #pieces: Uint8Array[] = [];
  #pieceBytes = 0;
  /** Bytes of the file before `#rest`. */
  #offset = 0;
  #adler = 1;
  #state: 'header' | 'body' | 'tail' = 'header';
  #last = allocBytes(0);
  #znodes = 0;
  readonly #size: number;

  /** `zxid` is the one in the file's name; `size` is the file's size in bytes, if known. */
  constructor(zxid: Long, sink: SnapshotSink, size = 0) {
    this.#size = size;
    this.#zxid = zxid;
    this.#sink = sink;
    this.#body = new SnapshotBodyDecoder({
      head: (head: SnapshotHead) => this.#sink.begin(this.#zxid, head),
      nodes: (batch: readonly ZnodeRecord[]) => {
        this.#znodes += batch.length;
        this.#sink.nodes(batch);
      },
      encoded: (znode: EncodedZnode) => {
        if (this.#sink.encoded?.(znode) !== true) return false;
        this.#znodes++;
        return true;
      },
    });
  }

  /** Consumes the next bytes. */
  push(chunk: Uint8Array): void {
    this.#last = join(this.#last, chunk.subarray(-5)).subarray(-5);
    if (this.#state === 'tail') {
      if (this.#rest.length < TAIL_BYTES) this.#rest = join(this.#rest, chunk.subarray(0, TAIL_BYTES));
      return;
    }
    this.#pieces.push(chunk);
    this.#pieceBytes += chunk.length;
    // A corrupt length keeps requesting more bytes. Joining them at every piece would take quadratic time.
    if (this.#pieceBytes >= this.#rest.length) this.#read();
  }

  #read(): void {
    this.#rest = join(this.#rest, ...this.#pieces);
    this.#pieces = [];
    this.#pieceBytes = 0;
    if (this.#state === 'header') {
      if (this.#rest.length < SNAPSHOT_HEADER_BYTES) return;
      checkSnapshotHeader(this.#rest);
      this.#consume(SNAPSHOT_HEADER_BYTES);
      this.#state = 'body';
    }
    this.#readBody();
  }

  /** Called at the end of the file: verifies the seals and notifies the sink. */
  end(): void {
    if (this.#pieceBytes > 0) this.#read();
    if (this.#state !== 'tail') throw this.#truncatedError('inside the znodes');
    const tail = this.#rest;
    if (tail.length < SEAL_BYTES) throw this.#truncatedError('before its checksum');
    this.#checkSeal(tail, 0, this.#adler);
    let digest: SnapshotDigest | null = null;
    if (tail.length >= 2 * SEAL_BYTES + DIGEST_BYTES) {
      const sum = adler32(tail, 0, SEAL_BYTES + DIGEST_BYTES, this.#adler);
      this.#checkSeal(tail, SEAL_BYTES + DIGEST_BYTES, sum);
      const r = new JuteReader(tail, SEAL_BYTES);
      const zxid = readZxid(r);
      digest = { zxid, version: r.int(), value: r.long() };
    }
    this.#sink.end(digest);
  }

  #readBody(): void {
    const r = new JuteReader(this.#rest, 0, this.#rest.length, MAX_LENGTH);
    let step: 'more' | 'end';
    try {
      step = this.#body.push(r);
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      throw new SnapshotError(`invalid znode near offset ${this.#offset + error.offset}: ${error.message}`, false);
    }
    this.#consume(r.pos);
    if (step === 'end') this.#state = 'tail';
    else if (this.#offset >= THRESHOLDS.snapshotSampleBytes)
      this.#sink.expect?.(Math.round((this.#znodes * this.#size) / this.#offset));
  }

  #consume(n: number): void {
    this.#adler = adler32(this.#rest, 0, n, this.#adler);
    this.#rest = this.#rest.subarray(n);
    this.#offset += n;
  }

  #checkSeal(tail: Uint8Array, at: number, sum: number): void {
    if (!isSeal(tail, at, sum)) throw new SnapshotError(`checksum mismatch at offset ${this.#offset + at}`, false);
  }

  /**
   * The error for a file that ends too early. One that still ends like a seal was once complete, so a length inside it
   * is corrupt.
   */
  #truncatedError(where: string): SnapshotError {
    return new SnapshotError(
      `the file ends ${where} (offset ${this.#offset + this.#rest.length})`,
      !endsLikeSeal(this.#last),
    );
  }
}

/** Checks the 16 bytes that a snapshot file starts with; throws {@link SnapshotError}. */
export function checkSnapshotHeader(bytes: Uint8Array): void {
  const r = new JuteReader(bytes, 0, SNAPSHOT_HEADER_BYTES);
  if (r.int() !== SNAPSHOT_MAGIC) throw new SnapshotError('missing snapshot header', false);
  const version = r.int();
  if (version !== SNAPSHOT_VERSION) throw new SnapshotError(`unsupported snapshot version ${version}`, false);
}

/** Whether `bytes` has, at `at`, a seal with the Adler-32 `sum`. */
export function isSeal(bytes: Uint8Array, at: number, sum: number): boolean {
  const r = new JuteReader(bytes, at);
  const stored = r.long();
  return stored.high === 0 && stored.low >>> 0 === sum && endsLikeSeal(bytes.subarray(at, at + SEAL_BYTES));
}

/** Whether `bytes` end in the string "/". */
function endsLikeSeal(bytes: Uint8Array): boolean {
  const n = bytes.length;
  return (
    n >= 5 &&
    bytes[n - 5] === 0 &&
    bytes[n - 4] === 0 &&
    bytes[n - 3] === 0 &&
    bytes[n - 2] === 1 &&
    bytes[n - 1] === 0x2f
  );
}

function writeHeader(w: JuteWriter): void {
  w.int(SNAPSHOT_MAGIC);
  w.int(SNAPSHOT_VERSION);
  w.longNumber(-1);
}

function writeSeal(w: JuteWriter, sum: number): void {
  w.long(new Long(sum | 0, 0, true));
  w.string('/');
}

function join(...pieces: Uint8Array[]): Uint8Array {
  const filled = pieces.filter(({ length }) => length > 0);
  return filled.length === 1 ? filled[0] : Buffer.concat(filled);
}
