import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { TxnBody, TxnHeader } from '../../base/model/records.ts';
import { zxidEquals } from '../../base/model/zxid.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { decodeTxn } from '../../io/wire/txn.ts';
import { type Proposal, RESTORE } from './proposal.ts';

/** Exists from the entry at depth `from` until the one at depth `to`. */
interface Span {
  readonly from: number;
  to: number;
}

export interface SessionSpan extends Span {
  readonly id: Long;
  /** ms */
  readonly timeout: number;
}

export interface EphemeralSpan extends Span {
  readonly path: string;
  readonly owner: Long;
}

export const isThere = (span: Span, depth: number): boolean => span.from <= depth && depth < span.to;

/**
 * The sessions and ephemeral znodes after each entry of the history, derived from the transactions
 * alone.
 */
export class SessionModel {
  readonly sessions: SessionSpan[] = [];
  readonly ephemerals: EphemeralSpan[] = [];
  /** False if a transaction is unknown, so no statement is possible. */
  complete = true;
  readonly #open = new LongMap<SessionSpan>();
  readonly #alive = new SteadyMap<string, EphemeralSpan>();
  #walk: Iterator<EphemeralSpan, undefined> = this.#alive.values();
  /** What each closeSession has removed, by depth. */
  readonly #removed = new Map<number, readonly EphemeralSpan[]>();

  /** The ephemeral znodes after the last entry, one per call, round-robin. */
  nextEphemeral(): EphemeralSpan | undefined {
    let next = this.#walk.next();
    if (next.done) {
      this.#walk = this.#alive.values();
      next = this.#walk.next();
    }
    return next.value;
  }

  /** What the closeSession at this depth has removed. */
  removedAt(depth: number): readonly EphemeralSpan[] {
    return this.#removed.get(depth) ?? [];
  }

  add({ bytes, depth }: Proposal): void {
    if (bytes === RESTORE) {
      for (const { id } of [...this.#open.values()]) this.#close(id, depth);
      for (const path of [...this.#alive.keys()]) this.#remove(path, depth);
      return;
    }
    if (bytes.length === 0) this.complete = false;
    if (!this.complete) return;
    const { header, body } = decodeTxn(bytes);
    if (body.type !== Op.multi) return this.#part(header, body, depth);
    if (body.txns.some((part) => part.type === Op.error)) return;
    for (const part of body.txns) this.#part(header, part, depth);
  }

  #part({ clientId }: TxnHeader, body: TxnBody, depth: number): void {
    switch (body.type) {
      case Op.createSession:
        this.#close(clientId, depth);
        this.#opened({ id: clientId, timeout: body.timeout, from: depth, to: Number.POSITIVE_INFINITY });
        return;
      case Op.closeSession:
        this.#close(clientId, depth);
        this.#removed.set(depth, this.#removeAll(clientId, depth));
        return;
      case Op.create:
      case Op.create2:
        if (body.ephemeral)
          this.#created({ path: body.path, owner: clientId, from: depth, to: Number.POSITIVE_INFINITY });
        return;
      case Op.delete:
      case Op.deleteContainer:
        this.#remove(body.path, depth);
        return;
    }
  }

  #opened(session: SessionSpan): void {
    this.sessions.push(session);
    this.#open.set(session.id, session);
  }

  #close(id: Long, depth: number): void {
    const session = this.#open.get(id);
    if (session === undefined) return;
    session.to = depth;
    this.#open.delete(id);
  }

  #created(ephemeral: EphemeralSpan): void {
    this.ephemerals.push(ephemeral);
    this.#alive.set(ephemeral.path, ephemeral);
  }

  #remove(path: string, depth: number): void {
    const ephemeral = this.#alive.get(path);
    if (ephemeral === undefined) return;
    ephemeral.to = depth;
    this.#alive.delete(path);
  }

  #removeAll(owner: Long, depth: number): EphemeralSpan[] {
    const all = [...this.#alive.values()].filter((ephemeral) => zxidEquals(ephemeral.owner, owner));
    for (const { path } of all) this.#remove(path, depth);
    return all;
  }
}
