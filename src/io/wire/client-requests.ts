import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import { WatchKind, type WatchKindCode, type WatchLists } from '../../tree/watches.ts';
import { JuteError, type JuteReader, type JuteWriter, readText, readZxid, writeText } from './jute.ts';
import { writeMultiHeader } from './requests.ts';

/*
 * Requests that the client's own server handles, unlike writes and sync (requests.ts), which go to the leader. These
 * are the bodies after the request header: docs/internals/protocol/client-port.md#requests-and-replies.
 */

/** Reserved xids, which are outside the request sequence (docs/internals/protocol/encoding.md#events-and-states). */
export const Xid = { notification: -1, ping: -2, auth: -4, setWatches: -8 } as const;

/** AddWatch.mode (docs/internals/protocol/encoding.md#events-and-states). */
export const WatchMode = { persistent: 0, persistentRecursive: 1 } as const;

/** exists, getData, getChildren and getChildren2. */
export interface WatchingReadRequest {
  readonly op: typeof Op.exists | typeof Op.getData | typeof Op.getChildren | typeof Op.getChildren2;
  readonly path: string;
  readonly watch: boolean;
}
/** getACL and getAllChildrenNumber. */
export interface PathRequest {
  readonly op: typeof Op.getAcl | typeof Op.getAllChildrenNumber;
  readonly path: string;
}
/** A null prefix is equivalent to an empty one. */
export interface GetEphemeralsRequest {
  readonly op: typeof Op.getEphemerals;
  readonly prefix: string | null;
}
/** checkWatches and removeWatches. */
export interface WatchKindRequest {
  readonly op: typeof Op.checkWatches | typeof Op.removeWatches;
  readonly path: string;
  readonly kind: WatchKindCode;
}
export interface AddWatchRequest {
  readonly op: typeof Op.addWatch;
  readonly path: string;
  readonly mode: 0 | 1;
}
/**
 * setWatches, and setWatches2, which alone carries the two persistent lists. `since` is the last
 * zxid that the client has seen.
 */
export interface SetWatchesRequest {
  readonly op: typeof Op.setWatches | typeof Op.setWatches2;
  readonly since: Long;
  readonly lists: WatchLists;
}
export interface MultiReadRequest {
  readonly op: typeof Op.multiRead;
  readonly ops: readonly { readonly op: typeof Op.getData | typeof Op.getChildren; readonly path: string }[];
}
/** Requests without a body. */
export interface BareRequest {
  readonly op: typeof Op.ping | typeof Op.whoAmI;
}
export interface AuthRequest {
  readonly op: typeof Op.auth;
  /** Always 0. */
  readonly type: number;
  readonly scheme: string;
  readonly auth: Uint8Array | null;
}
/** One message of a SASL authentication. Requests sent before it completes do not have the identity. */
export interface SaslRequest {
  readonly op: typeof Op.sasl;
  readonly token: Uint8Array | null;
}

export type ReadRequest =
  | WatchingReadRequest
  | PathRequest
  | GetEphemeralsRequest
  | WatchKindRequest
  | AddWatchRequest
  | SetWatchesRequest
  | MultiReadRequest
  | BareRequest
  | AuthRequest
  | SaslRequest;

/** Whether {@link decodeReadRequest} knows the operation. */
export function isReadOp(code: number): code is ReadRequest['op'] {
  const op = code as ReadRequest['op'];
  switch (op) {
    case Op.exists:
    case Op.getData:
    case Op.getAcl:
    case Op.getChildren:
    case Op.ping:
    case Op.getChildren2:
    case Op.checkWatches:
    case Op.removeWatches:
    case Op.multiRead:
    case Op.auth:
    case Op.sasl:
    case Op.setWatches:
    case Op.getEphemerals:
    case Op.getAllChildrenNumber:
    case Op.setWatches2:
    case Op.addWatch:
    case Op.whoAmI:
      return true;
    default:
      op satisfies never;
      return false;
  }
}

/**
 * RequestHeader (docs/internals/protocol/client-port.md#requests-and-replies): precedes every body except the first on
 * a connection.
 */
export function writeRequestHeader(w: JuteWriter, xid: number, op: number): void {
  w.int(xid);
  w.int(op);
}

/** Appends a request's body, without its header. */
export function encodeReadRequest(w: JuteWriter, record: ReadRequest): void {
  switch (record.op) {
    case Op.exists:
    case Op.getData:
    case Op.getChildren:
    case Op.getChildren2:
      w.string(record.path);
      return w.bool(record.watch);
    case Op.getAcl:
    case Op.getAllChildrenNumber:
      return w.string(record.path);
    case Op.getEphemerals:
      return w.string(record.prefix);
    case Op.checkWatches:
    case Op.removeWatches:
      w.string(record.path);
      return w.int(record.kind);
    case Op.addWatch:
      w.string(record.path);
      return w.int(record.mode);
    case Op.setWatches:
    case Op.setWatches2:
      return encodeSetWatches(w, record);
    case Op.multiRead:
      for (const { op, path } of record.ops) {
        writeMultiHeader(w, op, false);
        w.string(path);
        w.bool(false);
      }
      return writeMultiHeader(w, -1, true);
    case Op.auth:
      w.int(record.type);
      w.string(record.scheme);
      return w.bytes(record.auth);
    case Op.sasl:
      return w.bytes(record.token);
    case Op.ping:
    case Op.whoAmI:
      return;
    default:
      record satisfies never;
  }
}

function encodeSetWatches(w: JuteWriter, { op, since, lists }: SetWatchesRequest): void {
  w.long(since);
  w.vector(lists.data, writeText);
  w.vector(lists.exist, writeText);
  w.vector(lists.child, writeText);
  if (op === Op.setWatches) return;
  w.vector(lists.persistent, writeText);
  w.vector(lists.persistentRecursive, writeText);
}

/**
 * Reads the body of a request with operation code `op`. Throws {@link JuteError} for what ZooKeeper rejects with -5: a
 * malformed body, a null path or list, an unknown watch kind or mode, and a multiRead that contains another operation.
 * Bytes after a complete body are ignored (docs/internals/protocol/encoding.md).
 */
export function decodeReadRequest(op: ReadRequest['op'], r: JuteReader): ReadRequest {
  switch (op) {
    case Op.exists:
    case Op.getData:
    case Op.getChildren:
    case Op.getChildren2:
      return { op, path: r.text(), watch: r.bool() };
    case Op.getAcl:
    case Op.getAllChildrenNumber:
      return { op, path: r.text() };
    case Op.getEphemerals:
      return { op, prefix: r.string() };
    case Op.checkWatches:
    case Op.removeWatches:
      return { op, path: r.text(), kind: readKind(r) };
    case Op.addWatch:
      return { op, path: r.text(), mode: readMode(r) };
    case Op.setWatches:
    case Op.setWatches2:
      return decodeSetWatches(op, r);
    case Op.multiRead:
      return { op, ops: readParts(r) };
    case Op.auth:
      // A missing scheme is treated as an unknown one.
      return { op, type: r.int(), scheme: r.string() ?? '', auth: r.bytes() };
    case Op.sasl:
      return { op, token: r.bytes() };
    case Op.ping:
    case Op.whoAmI:
      return { op };
  }
}

function readKind(r: JuteReader): WatchKindCode {
  const at = r.pos;
  const kind = r.int();
  if (kind < WatchKind.children || kind > WatchKind.persistentRecursive)
    throw new JuteError(`unknown watch kind ${kind}`, at);
  return kind as WatchKindCode;
}

function readMode(r: JuteReader): 0 | 1 {
  const at = r.pos;
  const mode = r.int();
  if (mode !== WatchMode.persistent && mode !== WatchMode.persistentRecursive)
    throw new JuteError(`unknown watch mode ${mode}`, at);
  return mode;
}

function decodeSetWatches(op: typeof Op.setWatches | typeof Op.setWatches2, r: JuteReader): SetWatchesRequest {
  const since = readZxid(r);
  const data = readPaths(r);
  const exist = readPaths(r);
  const child = readPaths(r);
  if (op === Op.setWatches)
    return { op, since, lists: { data, exist, child, persistent: [], persistentRecursive: [] } };
  const persistent = readPaths(r);
  return { op, since, lists: { data, exist, child, persistent, persistentRecursive: readPaths(r) } };
}

function readPaths(r: JuteReader): readonly string[] {
  const at = r.pos;
  const paths = r.vector(readText);
  if (paths === null) throw new JuteError('null list of paths', at);
  return paths;
}

function readParts(r: JuteReader): MultiReadRequest['ops'] {
  const parts: { op: typeof Op.getData | typeof Op.getChildren; path: string }[] = [];
  for (;;) {
    const at = r.pos;
    const op = r.int();
    const done = r.bool();
    r.int();
    if (done) return parts;
    if (op !== Op.getData && op !== Op.getChildren)
      throw new JuteError(`operation ${op} is not allowed in a multiRead`, at);
    parts.push({ op, path: r.text() });
    r.bool();
  }
}
