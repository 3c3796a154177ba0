import { EncodedZnode, STAT_BYTES } from '../../base/model/encoded-znode.ts';
import type { Acl, SnapshotHead, ZnodeRecord } from '../../base/model/records.ts';
import { sharedZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { readInt } from '../../base/util/bytes.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { readAcls, writeAcls } from './acl.ts';
import { JuteError, type JuteReader, JuteUnderflow, type JuteWriter, readZxid } from './jute.ts';

/*
 * The part that a snapshot file and the stream after SNAP have in common
 * (docs/internals/protocol/quorum-port.md#joining, docs/internals/protocol/files.md#snapshots): sessions, ACL table,
 * znodes, the path "/".
 */

/** Appends the sessions and the ACL table. */
export function encodeSnapshotHead(w: JuteWriter, head: SnapshotHead): void {
  w.int(head.sessions.length);
  for (const session of head.sessions) {
    w.long(session.id);
    w.int(session.timeout);
  }
  w.int(head.acls.length);
  for (const entry of head.acls) {
    w.longNumber(entry.key);
    writeAcls(w, entry.acl);
  }
}

/** Appends one znode. There are many, so space for all numeric fields is reserved in one step. */
export function encodeZnode(w: JuteWriter, node: ZnodeRecord): void {
  w.string(node.path);
  w.octets(node.data);
  w.reserve(STAT_BYTES);
  const at = w.pos;
  w.setNumber(at, node.aclKey);
  w.setLong(at + 8, node.czxid);
  w.setLong(at + 16, node.mzxid);
  w.setNumber(at + 24, node.ctime);
  w.setNumber(at + 32, node.mtime);
  w.setInt(at + 40, node.version);
  w.setInt(at + 44, node.cversion);
  w.setInt(at + 48, node.aversion);
  w.setLong(at + 52, node.ephemeralOwner);
  w.setLong(at + 60, node.pzxid);
  w.pos = at + STAT_BYTES;
}

/** Appends the marker that follows the last znode. */
export function encodeSnapshotEnd(w: JuteWriter): void {
  w.string('/');
}

/** Receives the output of a {@link SnapshotBodyDecoder}: the head once, then batches of znodes. It owns each array. */
export interface SnapshotBodySink {
  head(head: SnapshotHead): void;
  nodes(batch: readonly ZnodeRecord[]): void;
  /** See {@link SnapshotSink}. */
  encoded?(znode: EncodedZnode): boolean;
}

type DecoderState = 'sessionCount' | 'sessions' | 'aclCount' | 'acls' | 'nodes' | 'end';

/** Reads a snapshot's body incrementally. */
export class SnapshotBodyDecoder {
  readonly #sink: SnapshotBodySink;
  #step: DecoderState = 'sessionCount';
  /** Sessions or table entries still to come. */
  #left = 0;
  #sessions: { id: ZnodeRecord['czxid']; timeout: number }[] = [];
  #acls: { key: number; acl: readonly Acl[] }[] = [];
  #batch: ZnodeRecord[] = [];
  readonly #encoded = new EncodedZnode();
  /**
   * How many of the next znodes become records without being offered in encoded form, now and after the next refusal.
   */
  #skipEncoded = 0;
  #pause = 0;

  constructor(sink: SnapshotBodySink) {
    this.#sink = sink;
  }

  /**
   * Consumes all complete records from `r`. 'more': the reader is at the start of an incomplete record (or at its end);
   * call again with the bytes from there on, followed by more. 'end': the reader is just past the body. Throws
   * {@link JuteError} for invalid bytes; the reader's `maxLength` limits a path and a znode's data.
   */
  push(r: JuteReader): 'more' | 'end' {
    let start = r.pos;
    try {
      while (this.#step !== 'end') {
        start = r.pos;
        if (this.#step === 'nodes' && isIncomplete(r)) break;
        this.#record(r);
      }
    } catch (error) {
      if (!(error instanceof JuteUnderflow)) {
        // A reader of a corrupt file receives what precedes the corruption.
        this.#flush();
        throw error;
      }
      r.pos = start;
    }
    this.#flush();
    return this.#step === 'end' ? 'end' : 'more';
  }

  #record(r: JuteReader): void {
    switch (this.#step) {
      case 'sessionCount':
        this.#left = count(r);
        this.#step = 'sessions';
        return;
      case 'sessions':
        if (this.#left === 0) {
          this.#step = 'aclCount';
          return;
        }
        this.#session(r);
        return;
      case 'aclCount':
        this.#left = count(r);
        this.#step = 'acls';
        return;
      case 'acls':
        if (this.#left === 0) return this.#headDone();
        return this.#aclEntry(r);
      case 'nodes':
        return this.#node(r);
      case 'end':
        return;
    }
  }

  #session(r: JuteReader): void {
    const id = r.long();
    this.#sessions.push({ id, timeout: r.int() });
    this.#left--;
  }

  #aclEntry(r: JuteReader): void {
    const key = r.longNumber();
    this.#acls.push({ key, acl: readAcls(r) ?? [] });
    this.#left--;
  }

  #headDone(): void {
    const head = { sessions: this.#sessions, acls: this.#acls };
    this.#sessions = [];
    this.#acls = [];
    this.#step = 'nodes';
    this.#sink.head(head);
  }

  #node(r: JuteReader): void {
    if (this.#tookEncoded(r)) return;
    const path = r.text();
    if (path === '/') {
      this.#step = 'end';
      return;
    }
    const data = r.octets();
    const aclKey = r.longNumber();
    const czxid = readZxid(r);
    const mzxid = sharedZxid(r.int(), r.int(), czxid);
    const ctime = r.longNumber();
    const mtime = r.longNumber();
    const version = r.int();
    const cversion = r.int();
    const aversion = r.int();
    const ephemeralOwner = r.longLike(ZXID_NONE);
    const pzxid = sharedZxid(r.int(), r.int(), czxid);
    this.#batch.push({
      path,
      data,
      aclKey,
      czxid,
      mzxid,
      ctime,
      mtime,
      version,
      cversion,
      aversion,
      ephemeralOwner,
      pzxid,
    });
    if (this.#batch.length >= THRESHOLDS.snapshotBatch) this.#flush();
  }

  #tookEncoded(r: JuteReader): boolean {
    const sink = this.#sink;
    if (sink.encoded === undefined || this.#skipEncoded-- > 0) return false;
    const end = this.#encoded.read(r.buf, r.pos, r.end);
    if (end === -1) return false;
    // Deliver the earlier records first, because this znode's parent might be among them.
    this.#flush();
    if (sink.encoded(this.#encoded)) {
      this.#pause = 0;
      r.pos = end;
      return true;
    }
    // Batches are faster than many failed attempts.
    this.#skipEncoded = this.#pause;
    this.#pause = Math.min(2 * this.#pause + 1, THRESHOLDS.snapshotBatch);
    return false;
  }

  #flush(): void {
    if (this.#batch.length === 0) return;
    const batch = this.#batch;
    this.#batch = [];
    this.#sink.nodes(batch);
  }
}

/**
 * Whether the next znode is known to extend beyond the available bytes. Nearly every chunk ends that way, and an
 * exception costs as much as dozens of znodes.
 */
function isIncomplete({ buf, pos, end, maxLength }: JuteReader): boolean {
  if (pos + 4 > end) return true;
  const pathLength = readInt(buf, pos);
  if (pathLength < 2 || pathLength > maxLength) return false;
  const data = pos + 8 + pathLength;
  if (data > end) return true;
  const dataLength = readInt(buf, data - 4);
  return dataLength >= -1 && dataLength <= maxLength && data + dataLength + STAT_BYTES > end;
}

function count(r: JuteReader): number {
  const at = r.pos;
  const n = r.int();
  if (n < 0) throw new JuteError(`count ${n} out of range`, at);
  return n;
}
