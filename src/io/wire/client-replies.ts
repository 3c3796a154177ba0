import Long from 'long';
import { Err, Op } from '../../base/model/codes.ts';
import type { Acl, Id, Stat } from '../../base/model/records.ts';
import type { Octets } from '../../base/util/bytes.ts';
import { isResponsePath } from '../../tree/procedure-call.ts';
import type { OpResult } from '../../tree/tree.ts';
import { readAclsNotNull, writeAcls, writeId } from './acl.ts';
import { JuteError, type JuteReader, type JuteWriter, readText, readZxid, writeText } from './jute.ts';
import { writeMultiHeader } from './requests.ts';

/*
 * What a server sends to its clients after the first frame: headers, events and the bodies of
 * replies that are more than one primitive (docs/internals/protocol/client-port.md#requests-and-replies).
 */

/**
 * Precedes every reply and event. A reply with an `err` ends after it
 * (docs/internals/protocol/client-port.md#requests-and-replies).
 */
export interface ReplyHeader {
  readonly xid: number;
  /** The last zxid that the server has processed; for a write, the zxid of its transaction. */
  readonly zxid: Long;
  readonly err: number;
}

/**
 * The zxid -1, which no transaction has. Replies that show no state of the tree carry it, and so do the events that a
 * watch missed while its client was not connected. ZooKeeper 3.8.0 puts it into all events.
 */
export const NO_ZXID = Long.MAX_UNSIGNED_VALUE;

export function writeReplyHeader(w: JuteWriter, xid: number, zxid: Long, err: number): void {
  w.int(xid);
  w.long(zxid);
  w.int(err);
}

export function readReplyHeader(r: JuteReader): ReplyHeader {
  return { xid: r.int(), zxid: readZxid(r), err: r.int() };
}

/** A watch event. `type` and `state` are the numbers in docs/internals/protocol/encoding.md#events-and-states. */
export interface WatcherEvent {
  readonly type: number;
  readonly state: number;
  readonly path: string;
}

export function encodeWatcherEvent(w: JuteWriter, type: number, state: number, path: string): void {
  w.int(type);
  w.int(state);
  w.string(path);
}

export function decodeWatcherEvent(r: JuteReader): WatcherEvent {
  return { type: r.int(), state: r.int(), path: r.text() };
}

// ---- Stat, and replies that contain one ----

export function writeStat(w: JuteWriter, stat: Stat): void {
  w.long(stat.czxid);
  w.long(stat.mzxid);
  w.longNumber(stat.ctime);
  w.longNumber(stat.mtime);
  w.int(stat.version);
  w.int(stat.cversion);
  w.int(stat.aversion);
  w.long(stat.ephemeralOwner);
  w.int(stat.dataLength);
  w.int(stat.numChildren);
  w.long(stat.pzxid);
}

export function readStat(r: JuteReader): Stat {
  return {
    czxid: readZxid(r),
    mzxid: readZxid(r),
    ctime: r.longNumber(),
    mtime: r.longNumber(),
    version: r.int(),
    cversion: r.int(),
    aversion: r.int(),
    ephemeralOwner: r.long(),
    dataLength: r.int(),
    numChildren: r.int(),
    pzxid: readZxid(r),
  };
}

/** Create2Response: `path` has the sequence suffix. */
export function writePathAndStat(w: JuteWriter, path: string, stat: Stat): void {
  w.string(path);
  writeStat(w, stat);
}

export function readPathAndStat(r: JuteReader): { path: string; stat: Stat } {
  return { path: r.text(), stat: readStat(r) };
}

/** GetDataResponse. */
export function writeDataAndStat(w: JuteWriter, data: Octets | null, stat: Stat): void {
  w.octets(data);
  writeStat(w, stat);
}

export function readDataAndStat(r: JuteReader): { data: Octets | null; stat: Stat } {
  return { data: r.octets(), stat: readStat(r) };
}

/** GetACLResponse. */
export function writeAclAndStat(w: JuteWriter, acl: readonly Acl[], stat: Stat): void {
  writeAcls(w, acl);
  writeStat(w, stat);
}

export function readAclAndStat(r: JuteReader): { acl: readonly Acl[]; stat: Stat } {
  // The application can modify what it receives, and the decoder returns the frozen `OPEN_ACL` for an equal list.
  return { acl: readAclsNotNull(r).map((acl) => ({ ...acl })), stat: readStat(r) };
}

// ---- lists ----

/** GetChildrenResponse and GetEphemeralsResponse. */
export function writeNames(w: JuteWriter, names: readonly string[]): void {
  w.vector(names, writeText);
}

export function readNames(r: JuteReader): string[] {
  return r.vector(readText) ?? [];
}

/** GetChildren2Response. */
export function readChildrenAndStat(r: JuteReader): { children: string[]; stat: Stat } {
  return { children: readNames(r), stat: readStat(r) };
}

/** WhoAmIResponse: a vector<ClientInfo>, whose form is that of a vector<Id>. */
export function writeClientInfos(w: JuteWriter, ids: readonly Id[]): void {
  w.vector(ids, writeId);
}

// ---- multi and multiRead (docs/internals/protocol/client-port.md#multi) ----

function writeErrorResult(w: JuteWriter, err: number): void {
  writeMultiHeader(w, Op.error, false, err);
  w.int(err);
}

/**
 * The results of a multi, whether it was applied or failed. If it failed, every result is an error, with code 0 for the
 * parts before the failing one.
 */
export function writeMultiResults(w: JuteWriter, results: readonly OpResult[]): void {
  for (const { type, err, path, stat } of results) {
    if (isResponsePath(path)) {
      // Only the result of a create can carry a string.
      writeMultiHeader(w, Op.create, false, Err.ok);
      w.string(path);
      continue;
    }
    if (type === Op.error) {
      writeErrorResult(w, err);
      continue;
    }
    writeMultiHeader(w, type, false, err);
    if (type === Op.create || type === Op.create2) w.string(path);
    if (type === Op.create2 || type === Op.setData) writeStat(w, stat!);
  }
  writeMultiHeader(w, -1, true);
}

/**
 * Reads what {@link writeMultiResults} writes. Throws {@link JuteError} for a result of another
 * type.
 */
export function readMultiResults(r: JuteReader): OpResult[] {
  const results: OpResult[] = [];
  for (;;) {
    const at = r.pos;
    const type = r.int();
    const done = r.bool();
    const err = r.int();
    if (done) return results;
    switch (type) {
      case Op.error:
        results.push({ type, err: r.int(), path: null, stat: null });
        break;
      case Op.create:
        results.push({ type, err, path: r.text(), stat: null });
        break;
      case Op.create2:
        results.push({ type, err, path: r.text(), stat: readStat(r) });
        break;
      case Op.setData:
        results.push({ type, err, path: null, stat: readStat(r) });
        break;
      case Op.delete:
      case Op.check:
        results.push({ type, err, path: null, stat: null });
        break;
      default:
        throw new JuteError(`unexpected result of type ${type} in a multi`, at);
    }
  }
}

/** One result of a multiRead, whose parts fail independently. */
export type MultiReadResult =
  | { readonly type: typeof Op.getData; readonly data: Octets | null; readonly stat: Stat }
  | { readonly type: typeof Op.getChildren; readonly children: readonly string[] }
  | { readonly type: typeof Op.error; readonly err: number };

export function writeMultiReadResults(w: JuteWriter, results: readonly MultiReadResult[]): void {
  for (const result of results) {
    if (result.type === Op.error) {
      writeErrorResult(w, result.err);
      continue;
    }
    writeMultiHeader(w, result.type, false, Err.ok);
    if (result.type === Op.getData) writeDataAndStat(w, result.data, result.stat);
    else writeNames(w, result.children);
  }
  writeMultiHeader(w, -1, true);
}

/**
 * Reads what {@link writeMultiReadResults} writes. Throws {@link JuteError} for a result of another
 * type.
 */
export function readMultiReadResults(r: JuteReader): MultiReadResult[] {
  const results: MultiReadResult[] = [];
  for (;;) {
    const at = r.pos;
    const type = r.int();
    const done = r.bool();
    r.int();
    if (done) return results;
    switch (type) {
      case Op.error:
        results.push({ type, err: r.int() });
        break;
      case Op.getData:
        results.push({ type, ...readDataAndStat(r) });
        break;
      case Op.getChildren:
        results.push({ type, children: readNames(r) });
        break;
      default:
        throw new JuteError(`unexpected result of type ${type} in a multiRead`, at);
    }
  }
}
