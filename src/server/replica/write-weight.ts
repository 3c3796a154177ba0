import { Op } from '../../base/model/codes.ts';
import type { Request, TxnBody } from '../../base/model/records.ts';
import { JuteError } from '../../io/wire/jute.ts';
import { decodeRequestBody } from '../../io/wire/requests.ts';

/* How many ordinary writes something counts as in the windows of backpressure. */

/** This many parts of a multi take about as long as one write. */
const PARTS_PER_WRITE = 4;

const weightOfParts = ({ length }: readonly unknown[]): number => Math.max(1, Math.ceil(length / PARTS_PER_WRITE));

export const weightOfTxn = (body: TxnBody): number => (body.type === Op.multi ? weightOfParts(body.txns) : 1);

export function weightOfRequest({ op, record, body }: Request): number {
  if (op !== Op.multi) return 1;
  try {
    const decoded = record ?? decodeRequestBody(op, body as Uint8Array);
    return decoded.op === Op.multi ? weightOfParts(decoded.ops) : 1;
  } catch (error) {
    // The leader rejects a malformed request.
    if (error instanceof JuteError) return 1;
    throw error;
  }
}
