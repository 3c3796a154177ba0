import { isTtlFlag, Op } from '../../base/model/codes.ts';
import { JuteError, type JuteReader } from './jute.ts';

/*
 * Validates the bodies of a client's writes (docs/internals/protocol/client-port.md) without decoding them, so that a
 * server that only forwards them to its leader knows that they are well-formed.
 */

export interface CheckedWrite {
  /** The operations of a multi's parts; empty for any other write. */
  readonly parts: readonly number[];
  /**
   * A multi has values that make a 3.8.0 leader fail the entire request and yet keep the changes that it has prepared
   * for the earlier parts: TTL flags on a create without a TTL, and ACL entries without a scheme or an id. Or it checks
   * a path that does not start with a slash, as a procedure call does.
   */
  readonly isIrregular: boolean;
}

const SLASH = 0x2f;

const SINGLE: CheckedWrite = { parts: [], isIrregular: false };

/**
 * Scans the body of a write with operation code `op`. Throws {@link JuteError} for what ZooKeeper rejects with -5: a
 * malformed body, a null path where one is required, and a multi with an operation that is not allowed in it. Bytes
 * after a complete body are ignored.
 */
export function checkWrite(op: number, r: JuteReader): CheckedWrite {
  switch (op) {
    case Op.setData:
      r.skipBytes();
      r.skipBytes();
      r.int();
      return SINGLE;
    case Op.setAcl:
      r.skipBytes();
      skipAcls(r);
      r.int();
      return SINGLE;
    case Op.multi:
      return checkMulti(r);
    case Op.reconfig:
      for (let i = 0; i < 3; i++) r.skipBytes();
      r.long();
      return SINGLE;
    case Op.closeSession:
      return SINGLE;
    default:
      skipPart(op, r);
      return SINGLE;
  }
}

function checkMulti(r: JuteReader): CheckedWrite {
  const parts: number[] = [];
  let isIrregular = false;
  for (;;) {
    const op = r.int();
    const done = r.bool();
    r.int();
    if (done) return { parts, isIrregular };
    if (!skipPart(op, r)) isIrregular = true;
    parts.push(op);
  }
}

/** Skips a request that is allowed in a multi; returns false if it is irregular. */
function skipPart(op: number, r: JuteReader): boolean {
  const at = r.pos;
  if (!r.skipBytes()) throw new JuteError('null path', at);
  switch (op) {
    case Op.delete:
      r.int();
      return true;
    case Op.check:
      r.int();
      // The path follows its length.
      return r.buf[at + 4] === SLASH;
    case Op.setData:
      r.skipBytes();
      r.int();
      return true;
    case Op.create:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl: {
      r.skipBytes();
      const isComplete = skipAcls(r);
      const flags = r.int();
      if (op === Op.createTtl) r.long();
      return isComplete && (op === Op.createTtl || !isTtlFlag(flags));
    }
    default:
      throw new JuteError(`operation ${op} is not allowed here`, at);
  }
}

/** Skips an ACL; returns false if an entry has no scheme or no id. */
function skipAcls(r: JuteReader): boolean {
  const count = r.count();
  let isComplete = true;
  for (let i = 0; i < count; i++) {
    r.int();
    const hasScheme = r.skipBytes();
    if (!r.skipBytes() || !hasScheme) isComplete = false;
  }
  return isComplete;
}
