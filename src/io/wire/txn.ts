import { Op } from '../../base/model/codes.ts';
import type { CreateTxn, MultiTxn, Txn, TxnBody, TxnDigest, TxnHeader } from '../../base/model/records.ts';
import { readInt } from '../../base/util/bytes.ts';
import { readAclsNotNull, writeAcls } from './acl.ts';
import { JuteError, JuteReader, type JuteWriter, readText, readZxid } from './jute.ts';

/** Bytes of a TxnHeader (docs/internals/protocol/transactions.md). */
export const TXN_HEADER_BYTES = 32;
/** The offset of the zxid in a TxnHeader. */
export const TXN_ZXID_OFFSET = 12;
/**
 * Bytes of a TxnDigest: a reader recognises it by what is left after the record
 * (docs/internals/protocol/transactions.md#digest).
 */
const DIGEST_BYTES = 12;

/**
 * Appends a transaction in the format of the log, PROPOSAL and INFORM: TxnHeader, record, optional digest
 * (docs/internals/protocol/transactions.md).
 */
export function encodeTxn(w: JuteWriter, txn: Txn): void {
  const { header, digest } = txn;
  w.long(header.clientId);
  w.int(header.cxid);
  w.long(header.zxid);
  w.longNumber(header.time);
  w.int(header.type);
  encodeTxnBody(w, txn.body);
  if (digest !== null) {
    w.int(digest.version);
    w.long(digest.value);
  }
}

/** Appends the record of a transaction, without header and digest. */
export function encodeTxnBody(w: JuteWriter, body: TxnBody): void {
  switch (body.type) {
    case Op.setData:
    case Op.reconfig:
      w.string(body.path);
      w.octets(body.data);
      w.int(body.version);
      return;
    case Op.create:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
      return encodeCreate(w, body);
    case Op.delete:
    case Op.deleteContainer:
      return w.string(body.path);
    case Op.setAcl:
      w.string(body.path);
      writeAcls(w, body.acl);
      w.int(body.version);
      return;
    case Op.check:
      w.string(body.path);
      w.int(body.version);
      return;
    case Op.multi:
      return encodeMulti(w, body);
    case Op.createSession:
      return w.int(body.timeout);
    case Op.closeSession:
      // Servers before CloseSessionTxn wrote no body.
      if (body.paths === null) return;
      w.int(body.paths.length);
      for (const path of body.paths) w.string(path);
      return;
    case Op.error:
      return w.int(body.err);
    default:
      body satisfies never;
  }
}

function encodeCreate(w: JuteWriter, body: CreateTxn): void {
  w.string(body.path);
  w.octets(body.data);
  writeAcls(w, body.acl);
  if (body.type === Op.create || body.type === Op.create2) w.bool(body.ephemeral);
  w.int(body.parentCVersion);
  if (body.type === Op.createTtl) w.longNumber(body.ttl);
}

function encodeMulti(w: JuteWriter, body: MultiTxn): void {
  w.int(body.txns.length);
  for (const part of body.txns) {
    w.int(part.type);
    w.int(0);
    const start = w.pos;
    encodeTxnBody(w, part);
    w.setInt(start - 4, w.pos - start);
  }
}

/**
 * Reads what {@link encodeTxn} writes and every older form in ZooKeeper's logs. `bytes` must hold exactly one
 * transaction. Throws {@link JuteError} for anything else, including an unknown type. Znode data is copied out of
 * `bytes`.
 */
export function decodeTxn(bytes: Uint8Array): Txn {
  const r = new JuteReader(bytes);
  const header = readTxnHeader(r);
  const body = decodeTxnBody(r, header.type);
  const digest = readDigest(r);
  if (r.remaining !== 0) throw new JuteError(`${r.remaining} trailing bytes after a txn of type ${header.type}`, r.pos);
  return { header, body, digest };
}

/** The type in the header of an encoded transaction. */
export const txnTypeOf = (bytes: Uint8Array): number => readInt(bytes, TXN_HEADER_BYTES - 4);

/** Whether the bytes are a setData that {@link decodeTxn} accepts. It allocates nothing. */
export function isValidSetData(bytes: Uint8Array): boolean {
  if (txnTypeOf(bytes) !== Op.setData) return false;
  const pathLength = readInt(bytes, TXN_HEADER_BYTES);
  const dataAt = TXN_HEADER_BYTES + 4 + pathLength;
  const dataLength = readInt(bytes, dataAt);
  const versionAt = dataAt + 4 + Math.max(0, dataLength);
  const rest = bytes.length - (versionAt + 4);
  return pathLength >= 0 && dataLength >= -1 && (rest === 0 || rest === DIGEST_BYTES);
}

/** Reads the 32 bytes of a TxnHeader. */
export function readTxnHeader(r: JuteReader): TxnHeader {
  const clientId = r.long();
  const cxid = r.int();
  const zxid = readZxid(r);
  const time = r.longNumber();
  return { clientId, cxid, zxid, time, type: r.int() };
}

function readDigest(r: JuteReader): TxnDigest | null {
  if (r.remaining !== DIGEST_BYTES) return null;
  const version = r.int();
  return { version, value: r.long() };
}

/**
 * Reads a record of type `code`. The reader must end where the transaction ends, because old forms are recognised by
 * running out of bytes.
 */
export function decodeTxnBody(r: JuteReader, code: number): TxnBody {
  const type = code as TxnBody['type'];
  switch (type) {
    case Op.setData:
    case Op.reconfig: {
      const path = r.text();
      const data = r.octets();
      return { type, path, data, version: r.int() };
    }
    case Op.create:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
      return readCreate(r, type);
    case Op.delete:
    case Op.deleteContainer:
      return { type, path: r.text() };
    case Op.setAcl: {
      const path = r.text();
      const acl = readAclsNotNull(r);
      return { type, path, acl, version: r.int() };
    }
    case Op.check: {
      // A standalone check occurs only in logs that a 3.8.0 server has corrupted. It changes nothing, so it is
      // accepted.
      const path = r.text();
      return { type, path, version: r.int() };
    }
    case Op.multi:
      return readMulti(r);
    case Op.createSession:
      return { type, timeout: r.int() };
    case Op.closeSession:
      return { type, paths: readClosedPaths(r) };
    case Op.error:
      return { type, err: r.int() };
    default:
      throw new JuteError(`unknown txn type ${type satisfies never}`, r.pos);
  }
}

function readCreate(r: JuteReader, type: CreateTxn['type']): CreateTxn {
  const path = r.text();
  const data = r.octets();
  const acl = readAclsNotNull(r);
  const ephemeral = type === Op.create || type === Op.create2 ? r.bool() : false;
  // CreateTxnV0 ends here; it is older than digests, so nothing can follow it
  // (docs/internals/protocol/transactions.md).
  const isV0 = type === Op.create && r.remaining === 0;
  const parentCVersion = isV0 ? -1 : r.int();
  const ttl = type === Op.createTtl ? r.longNumber() : 0;
  return { type, path, data, acl, ephemeral, parentCVersion, ttl };
}

function readMulti(r: JuteReader): MultiTxn {
  const at = r.pos;
  const txns = r.vector(readPart);
  if (txns === null) throw new JuteError('null list of txns in a multi', at);
  return { type: Op.multi, txns };
}

function readPart(r: JuteReader): TxnBody {
  const at = r.pos;
  const type = r.int();
  // Only these are allowed in a multi. Nested multis are not: they could overflow the stack.
  if (type === Op.multi || type === Op.createSession || type === Op.closeSession) {
    throw new JuteError(`txn type ${type} is not allowed inside a multi`, at);
  }
  const length = r.length();
  if (length < 0 || length > r.remaining) throw new JuteError(`part of a multi with invalid length ${length}`, at);
  const end = r.pos + length;
  const body = decodeTxnBody(new JuteReader(r.buf, r.pos, end, r.maxLength), type);
  r.pos = end;
  return body;
}

/**
 * The list of a CloseSessionTxn; null where an old server wrote none
 * (docs/internals/protocol/transactions.md).
 */
function readClosedPaths(r: JuteReader): string[] | null {
  if (r.remaining === 0) return null;
  if (r.remaining === DIGEST_BYTES) {
    // Either a digest alone, or a list of exactly 12 bytes. A digest starts with version 2, and two
    // paths do not fit into the other 8 bytes.
    const at = r.pos;
    const first = r.int();
    r.pos = at;
    if (first === 2) return null;
  }
  return r.vector(readText);
}
