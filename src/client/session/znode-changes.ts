import type { ZnodeChange } from '../../api/changes.ts';
import { Op } from '../../base/model/codes.ts';
import type {
  CreateTxn,
  DeleteTxn,
  SetAclTxn,
  SetDataTxn,
  TxnBody,
  TxnHeader,
  ZnodeRecord,
} from '../../base/model/records.ts';
import { copyOfLong, copyOfZxid } from '../../base/model/zxid.ts';
import { type Octets, octetsToBytes } from '../../base/util/bytes.ts';
import { copyOfAcl } from '../../tree/acl.ts';
import type { PathFilter } from '../../tree/path-filter.ts';
import { outer } from '../../tree/paths.ts';

/** A part of a transaction that changes one znode. */
export type Write = CreateTxn | DeleteTxn | SetDataTxn | SetAclTxn;

/** The writes of a transaction to the selected znodes. `closed` are the ephemeral znodes that a closeSession deletes. */
export function writesOf(body: TxnBody, closed: readonly string[], filter: Pick<PathFilter, 'has'>): Write[] {
  const isSelected = (part: TxnBody): part is Write =>
    'path' in part && part.type !== Op.check && filter.has(part.path);
  if (body.type === Op.closeSession)
    return closed.filter((path) => filter.has(path)).map((path) => ({ type: Op.delete, path }));
  if (body.type !== Op.multi) return isSelected(body) ? [body] : [];
  // One failed part undoes all.
  return body.txns.some(({ type }) => type === Op.error) ? [] : body.txns.filter(isSelected);
}

/** A write as the application sees it. It shares nothing with the transaction. */
export function changeOf(header: TxnHeader, write: Write): ZnodeChange {
  const { time } = header;
  const path = outer(write.path);
  const zxid = copyOfZxid(header.zxid);
  const session = copyOfLong(header.clientId);
  switch (write.type) {
    case Op.setData:
    case Op.reconfig:
      return { type: 'dataChanged', path, zxid, time, session, data: bytesOf(write.data) };
    case Op.delete:
    case Op.deleteContainer:
      return { type: 'deleted', path, zxid, time, session };
    case Op.setAcl:
      return { type: 'aclChanged', path, zxid, time, session, acl: copyOfAcl(write.acl) };
    default:
      return { type: 'created', path, zxid, time, session, data: bytesOf(write.data), acl: copyOfAcl(write.acl) };
  }
}

/** A znode of a snapshot as the application sees it. */
export function foundIn({ path, mzxid, mtime, data }: ZnodeRecord): ZnodeChange {
  const zxid = copyOfZxid(mzxid);
  return { type: 'found', path: outer(path), zxid, time: mtime, session: undefined, data: bytesOf(data) };
}

const bytesOf = (data: Octets | null): Uint8Array | null => (data === null ? null : octetsToBytes(data));
