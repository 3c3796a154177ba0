import type Long from 'long';
import { Op } from '../model/codes.ts';
import type { Acl, Txn, TxnBody, TxnHeader, ZnodeRecord } from '../model/records.ts';
import { copyOfLong } from '../model/zxid.ts';
import { copyOfAcl } from '../tree/acl.ts';
import { inner, outer } from '../tree/paths.ts';
import { type Octets, octetsFromText, octetsToBytes } from '../util/bytes.ts';
import { LongMap } from '../util/long-map.ts';

/** A change to a znode, as recorded in a server's files. */
export interface ZnodeChange {
  /**
   * `found` is the znode's state at the start of the log. Its `zxid` and `time` are those of the last data change
   * before that.
   */
  readonly type: 'found' | 'created' | 'dataChanged' | 'aclChanged' | 'deleted';
  readonly path: string;
  readonly zxid: Long;
  /** The leader's wall clock, ms since 1970. */
  readonly time: number;
  /** The session that requested it; undefined for `found`. */
  readonly session: Long | undefined;
  /** The new data, for `found`, `created` and `dataChanged`. */
  readonly data?: Uint8Array | null;
  /** The new ACL, for `created` and `aclChanged`. */
  readonly acl?: readonly Acl[];
  /**
   * Set if the files do not show that the change was committed. It might have been acknowledged a moment ago, or
   * dropped by the next leader.
   */
  readonly unconfirmed?: true;
}

/**
 * Offsets in a transaction of its type, and of the length and bytes of its first path
 * (docs/internals/protocol/transactions.md).
 */
const TYPE_AT = 28;
const LENGTH_AT = 32;
const PATH_AT = 36;
const SLASH = 0x2f;

/** Finds the changes of one znode, or of a subtree, in snapshots and transactions. */
export class PathSearch {
  /** The root is "". */
  readonly #path: string;
  readonly #isRecursive: boolean;
  /** The path as transactions encode it. */
  readonly #bytes: Uint8Array;
  readonly #emit: (change: ZnodeChange) => void;
  /** Each session's ephemeral znodes: old logs do not list those that are deleted with their session. */
  readonly #ephemerals = new LongMap<Set<string>>();

  constructor(path: string, isRecursive: boolean, emit: (change: ZnodeChange) => void) {
    this.#path = inner(path);
    this.#isRecursive = isRecursive;
    this.#bytes = octetsToBytes(octetsFromText(path));
    // The changes of one transaction share its header.
    this.#emit = (change) =>
      emit({ ...change, zxid: copyOfLong(change.zxid), session: change.session && copyOfLong(change.session) });
  }

  /** Processes a znode from a snapshot. */
  record({ path, mzxid, mtime, ephemeralOwner, data }: ZnodeRecord): void {
    if (!this.#isWanted(path)) return;
    if (!ephemeralOwner.isZero()) this.#own(ephemeralOwner, path);
    this.#emit({ type: 'found', path: outer(path), zxid: mzxid, time: mtime, session: undefined, data: bytesOf(data) });
  }

  /** Whether a transaction is worth decoding. Most are not, and this takes a tenth of the time. */
  mayConcern(txn: Uint8Array): boolean {
    const type = int(txn, TYPE_AT);
    if (type === Op.createSession || type === Op.error) return false;
    if (type === Op.closeSession) return true;
    if (type !== Op.multi) return this.#beginsAt(txn, PATH_AT, PATH_AT + int(txn, LENGTH_AT));
    for (let at = txn.indexOf(SLASH, PATH_AT); at >= 0; at = txn.indexOf(SLASH, at + 1)) {
      if (this.#beginsAt(txn, at, txn.length)) return true;
    }
    return false;
  }

  /** Whether the path, or one with it as a prefix, is at that offset. */
  #beginsAt(txn: Uint8Array, at: number, end: number): boolean {
    const bytes = this.#bytes;
    if (at + bytes.length > end) return false;
    for (let i = 0; i < bytes.length; i++) if (txn[at + i] !== bytes[i]) return false;
    return true;
  }

  txn({ header, body }: Txn): void {
    const parts = body.type === Op.multi ? body.txns : [body];
    // One failed part undoes all.
    if (parts.some(({ type }) => type === Op.error)) return;
    for (const part of parts) this.#part(header, part);
  }

  #part(header: TxnHeader, body: TxnBody): void {
    const { clientId: session, zxid, time } = header;
    if (body.type === Op.closeSession) {
      const paths = new Set([...(body.paths ?? []), ...(this.#ephemerals.get(session) ?? [])]);
      this.#ephemerals.delete(session);
      for (const path of paths) if (this.#isWanted(path)) this.#emit({ type: 'deleted', path, zxid, time, session });
      return;
    }
    if (!('path' in body) || !this.#isWanted(inner(body.path))) return;
    const change = { path: outer(body.path), zxid, time, session };
    switch (body.type) {
      case Op.create:
      case Op.create2:
      case Op.createContainer:
      case Op.createTtl:
        if (body.ephemeral) this.#own(session, body.path);
        return this.#emit({ type: 'created', ...change, data: bytesOf(body.data), acl: copyOfAcl(body.acl) });
      case Op.delete:
      case Op.deleteContainer:
        for (const owned of this.#ephemerals.values()) owned.delete(body.path);
        return this.#emit({ type: 'deleted', ...change });
      case Op.setData:
      case Op.reconfig:
        return this.#emit({ type: 'dataChanged', ...change, data: bytesOf(body.data) });
      case Op.setAcl:
        return this.#emit({ type: 'aclChanged', ...change, acl: copyOfAcl(body.acl) });
      default:
        body.type satisfies typeof Op.check;
    }
  }

  #own(session: Long, path: string): void {
    const owned = this.#ephemerals.get(session);
    if (owned === undefined) this.#ephemerals.set(session, new Set([path]));
    else owned.add(path);
  }

  #isWanted(path: string): boolean {
    return path === this.#path || (this.#isRecursive && path.startsWith(`${this.#path}/`));
  }
}

const bytesOf = (data: Octets | null): Uint8Array | null => (data === null ? null : octetsToBytes(data));

const int = (b: Uint8Array, at: number): number => (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];
