import { Err, Op } from '../../base/model/codes.ts';
import {
  type CreateRequest,
  type InvalidRequest,
  isMultiOp,
  type LeaderRequest,
  type MultiOp,
  type MultiRequest,
  type SyncRequest,
} from '../../base/model/records.ts';
import { readUtf8, writeUtf8 } from '../../base/util/bytes.ts';
import { readAcls, writeAcls } from './acl.ts';
import { JuteError, JuteReader, JuteWriter, readZxid } from './jute.ts';

/**
 * Appends a request's body as it travels from a client, and in a REQUEST packet to the leader
 * (docs/internals/protocol/client-port.md#requests-and-replies, docs/internals/protocol/quorum-port.md#packets).
 */
export function encodeRequestBody(w: JuteWriter, record: LeaderRequest | SyncRequest): void {
  switch (record.op) {
    case Op.create:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
    case Op.delete:
    case Op.setData:
    case Op.check:
      return encodeOp(w, record);
    case Op.setAcl:
      w.string(record.path);
      writeAcls(w, record.acl);
      w.int(record.version);
      return;
    case Op.multi:
      return encodeMulti(w, record);
    case Op.reconfig:
      for (const text of [record.joining, record.leaving, record.newMembers]) w.string(text);
      return w.long(record.version);
    case Op.deleteContainer:
      // The bytes of the path without a length, as in 3.8.0 (docs/internals/protocol/versions.md).
      w.reserve(3 * record.path.length);
      w.pos += writeUtf8(w.buf, record.path, w.pos);
      return;
    case Op.createSession:
      return w.int(record.timeout);
    case Op.closeSession:
      return;
    case Op.sync:
      return w.string(record.path);
    case Op.error:
      return w.int(record.err);
    default:
      record satisfies never;
  }
}

/** The body of a request, see {@link encodeRequestBody}. */
export function requestBody(record: LeaderRequest | SyncRequest): Uint8Array {
  const w = new JuteWriter();
  encodeRequestBody(w, record);
  return w.copy();
}

function encodeOp(w: JuteWriter, record: MultiOp): void {
  w.string(record.path);
  switch (record.op) {
    case Op.delete:
    case Op.check:
      return w.int(record.version);
    case Op.setData:
      w.octets(record.data);
      return w.int(record.version);
    default:
      record satisfies CreateRequest;
      w.octets(record.data);
      writeAcls(w, record.acl);
      w.int(record.flags);
      if (record.op === Op.createTtl) w.longNumber(record.ttl);
  }
}

function encodeMulti(w: JuteWriter, record: MultiRequest): void {
  for (const op of record.ops) {
    writeMultiHeader(w, op.op, false);
    encodeOp(w, op);
  }
  writeMultiHeader(w, -1, true);
}

/** MultiHeader (docs/internals/protocol/client-port.md#multi). `err` is -1 except before a result. */
export function writeMultiHeader(w: JuteWriter, type: number, done: boolean, err = -1): void {
  w.int(type);
  w.bool(done);
  w.int(err);
}

/**
 * Represents a null path in setData and setACL. ZooKeeper rejects it as an invalid path (-8), not as a malformed body
 * (-5).
 */
const NO_PATH = '';

/**
 * Reads the body of a request with operation code `op`. Throws {@link JuteError} for a malformed body (including a null
 * path) and for an operation that is not a write. What ZooKeeper rejects outright becomes an {@link InvalidRequest}: a
 * multi that contains a disallowed operation (-5) and a check outside a multi (-6; it corrupts the log of 3.8.0). Bytes
 * after a complete body are ignored.
 */
export function decodeRequestBody(op: number, body: Uint8Array): LeaderRequest | SyncRequest {
  return readRequestBody(op, new JuteReader(body));
}

/** Like {@link decodeRequestBody}, for the remaining bytes of `r`. */
export function readRequestBody(code: number, r: JuteReader): LeaderRequest | SyncRequest {
  const op = code as (LeaderRequest | SyncRequest)['op'];
  switch (op) {
    case Op.create:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
    case Op.delete:
      return readOp(r, op);
    case Op.setData: {
      const path = r.string() ?? NO_PATH;
      const data = r.octets();
      return { op, path, data, version: r.int() };
    }
    case Op.setAcl: {
      const path = r.string() ?? NO_PATH;
      const acl = readAcls(r);
      return { op, path, acl, version: r.int() };
    }
    case Op.multi:
      return readMulti(r);
    case Op.check:
      return { op: Op.error, err: Err.unimplemented };
    case Op.reconfig:
      return { op, joining: r.string(), leaving: r.string(), newMembers: r.string(), version: readZxid(r) };
    case Op.deleteContainer:
      return { op, path: readUtf8(r.buf, 0, r.end) };
    case Op.createSession:
      return { op, timeout: r.int() };
    case Op.closeSession:
      return { op };
    case Op.sync:
      return { op, path: r.text() };
    case Op.error:
      return { op, err: r.int() };
    default:
      throw new JuteError(`operation ${op satisfies never} is not a write`, 0);
  }
}

/** Reads one request that is allowed in a multi. */
function readOp(r: JuteReader, op: MultiOp['op']): MultiOp {
  const path = r.text();
  switch (op) {
    case Op.delete:
    case Op.check:
      return { op, path, version: r.int() };
    case Op.setData: {
      const data = r.octets();
      return { op, path, data, version: r.int() };
    }
    default:
      return readCreate(r, op, path);
  }
}

function readCreate(r: JuteReader, op: CreateRequest['op'], path: string): CreateRequest {
  const data = r.octets();
  const acl = readAcls(r);
  const flags = r.int();
  return { op, path, data, acl, flags, ttl: op === Op.createTtl ? r.longNumber() : 0 };
}

function readMulti(r: JuteReader): MultiRequest | InvalidRequest {
  const ops: MultiOp[] = [];
  for (;;) {
    const type = r.int();
    const done = r.bool();
    r.int();
    if (done) return { op: Op.multi, ops };
    if (!isMultiOp(type)) return { op: Op.error, err: Err.marshallingError };
    ops.push(readOp(r, type));
  }
}
