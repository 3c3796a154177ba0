import { Err, Op } from '../../../src/base/model/codes.ts';
import type { TxnBody } from '../../../src/base/model/records.ts';
import { zxidHex } from '../../../src/base/model/zxid.ts';
import type { Call } from './call-history.ts';
import type { CommittedHistory, CommittedTxn } from './committed.ts';
import type { Handle } from './handle.ts';
import type { ReportViolation } from './reference.ts';

/**
 * Finds the transactions of a handle with `transparentFailover`. A write that is sent again gets a
 * new cxid, so they are found by their order: the transactions of the handle must be those of its
 * answered writes, one for each, and at most one for each write whose outcome is unknown.
 */
export class ResentWrites {
  readonly #committed: CommittedHistory;
  readonly #violation: ReportViolation;
  readonly #handle: Handle;
  /** The position up to which transactions have been assigned to calls. */
  #position = 0;
  /** How many of the handle's sent calls have been considered. */
  #considered = 0;
  /** How many transactions may still belong to writes with an unknown outcome. */
  #spare = 0;

  constructor(committed: CommittedHistory, violation: ReportViolation, handle: Handle) {
    this.#committed = committed;
    this.#violation = violation;
    this.#handle = handle;
  }

  /** The transaction of the next answered write: the first possible one that `fits`, or else the next one. */
  entryOf(call: Call, fits: (entry: CommittedTxn) => boolean): CommittedTxn | undefined {
    this.#consider(this.#handle.sent.lastIndexOf(call));
    const candidates = this.#next(this.#spare + 1);
    const skipped = Math.max(0, candidates.findIndex(fits));
    const entry = candidates.at(skipped);
    this.#spare -= skipped;
    this.#position = entry?.position ?? this.#position;
    return entry;
  }

  /** No transaction may be left over. */
  finish(): void {
    this.#consider(this.#handle.sent.length);
    const surplus = this.#next(this.#spare + 1).at(this.#spare);
    if (surplus === undefined) return;
    this.#violation(
      'AcknowledgedWrites',
      `${this.#handle.name} has an extra transaction: 0x${zxidHex(surplus.txn.header.zxid)}`,
    );
  }

  #consider(end: number): void {
    for (const { kind, outcome } of this.#handle.sent.slice(this.#considered, end)) {
      if (kind !== 'sync' && (outcome === 'unknown' || outcome === 'open' || outcome === 'dead')) this.#spare++;
    }
    this.#considered = end;
  }

  /** The next transactions of the handle that the leader has not refused because of the session. */
  #next(count: number): CommittedTxn[] {
    const { key, firstCxid, sent, connection } = this.#handle;
    // Other handles of the session begin at a random cxid. Each suspension may use one for a sync and for each call.
    const reach = (connection + 1) * (sent.length + 2);
    const found: CommittedTxn[] = [];
    const { entries } = this.#committed;
    for (let i = this.#position; i < entries.length && found.length < count; i++) {
      const { header, body } = entries[i].txn;
      if (header.cxid === 0 || header.type === Op.closeSession || Math.abs(header.cxid - firstCxid!) > reach) continue;
      if (zxidHex(header.clientId) === key && !isSessionError(body)) found.push(entries[i]);
    }
    return found;
  }
}

function isSessionError(body: TxnBody): boolean {
  if (body.type === Op.multi) return body.txns.some(isSessionError);
  return body.type === Op.error && (body.err === Err.sessionMoved || body.err === Err.sessionExpired);
}
