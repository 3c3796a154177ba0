import { isTtlFlag, Op } from '../../base/model/codes.ts';
import type { MultiOp } from '../../base/model/records.ts';
import { type CheckedWrite, checkWrite } from '../../io/wire/client-writes.ts';
import { JuteError, type JuteReader, JuteWriter } from '../../io/wire/jute.ts';
import { decodeRequestBody, encodeRequestBody } from '../../io/wire/requests.ts';
import { shownPart } from '../../tree/procedure-call.ts';

/** The path of a sync, which the reply repeats; null if the body has none. */
export function syncPathOf(r: JuteReader): string | null {
  try {
    return r.string();
  } catch (error) {
    if (error instanceof JuteError) return null;
    throw error;
  }
}

/** Null if the body of a write is malformed. Such a write must not reach the leader. */
export function checkedWrite(op: number, r: JuteReader): CheckedWrite | null {
  try {
    return checkWrite(op, r);
  } catch (error) {
    if (error instanceof JuteError) return null;
    throw error;
  }
}

/**
 * Normalises a multi with unusual operations, so that every leader rejects the same operation with the same error: null
 * strings in ACL entries become empty, and TTL flags become a TTL of 0. A procedure call is marked, because this server
 * passes on its result.
 */
export function plainMulti(body: Uint8Array): Uint8Array {
  const record = decodeRequestBody(Op.multi, body);
  if (record.op !== Op.multi) return body;
  const w = new JuteWriter(body.length);
  encodeRequestBody(w, { op: Op.multi, ops: record.ops.map(plainPart) });
  return w.copy();
}

const plainPart = (part: MultiOp): MultiOp =>
  'flags' in part && part.op !== Op.createTtl && isTtlFlag(part.flags)
    ? { ...part, op: Op.createTtl, ttl: 0 }
    : shownPart(part);
