import type { Acl, Id } from '../../base/model/records.ts';
import { OPEN_ACL } from '../../tree/acl.ts';
import { JuteError, type JuteReader, JuteWriter } from './jute.ts';

/**
 * Writes a vector<ACL> (docs/internals/protocol/client-port.md#requests-and-replies); null is a null vector.
 */
export function writeAcls(w: JuteWriter, acls: readonly Acl[] | null): void {
  if (acls === null) return w.int(-1);
  w.int(acls.length);
  for (const acl of acls) {
    w.int(acl.perms);
    w.string(acl.scheme);
    w.string(acl.id);
  }
}

/** The ACL that nearly every znode has. It is decoded to one shared object, not to a copy each time. */
const OPEN_BYTES = bytesOf(OPEN_ACL);

function bytesOf(acls: readonly Acl[]): Uint8Array {
  const w = new JuteWriter(32);
  writeAcls(w, acls);
  return w.copy();
}

/**
 * Reads a vector<ACL>; null for a null vector. A null scheme or id becomes "", which no check
 * accepts.
 */
export function readAcls(r: JuteReader): readonly Acl[] | null {
  return r.skip(OPEN_BYTES) ? OPEN_ACL : r.vector(readAcl);
}

/** Reads a vector<ACL> that must not be null. */
export function readAclsNotNull(r: JuteReader): readonly Acl[] {
  const at = r.pos;
  const acls = readAcls(r);
  if (acls === null) throw new JuteError('null ACL list', at);
  return acls;
}

function readAcl(r: JuteReader): Acl {
  const perms = r.int();
  return { perms, scheme: r.string() ?? '', id: r.string() ?? '' };
}

/**
 * Writes a vector<Id>. An empty list is written as a null vector, as ZooKeeper's learners send it
 * (docs/internals/protocol/quorum-port.md#packets, authinfo).
 */
export function writeIds(w: JuteWriter, ids: readonly Id[]): void {
  w.vector(ids.length === 0 ? null : ids, writeId);
}

export function writeId(w: JuteWriter, { scheme, id }: Id): void {
  w.string(scheme);
  w.string(id);
}

/** Reads a vector<Id>; a null vector is an empty list. */
export function readIds(r: JuteReader): readonly Id[] {
  return r.vector(readId) ?? [];
}

function readId(r: JuteReader): Id {
  return { scheme: r.string() ?? '', id: r.string() ?? '' };
}
