import type Long from 'long';
import type { Octets } from '../util/bytes.ts';
import { Op } from './codes.ts';
import type { EncodedZnode } from './encoded-znode.ts';

/** An identity: an authentication scheme and the id under it. */
export interface Id {
  readonly scheme: string;
  readonly id: string;
}

/** One entry of an access control list. `perms` is a bit mask of READ 1, WRITE 2, CREATE 4, DELETE 8 and ADMIN 16. */
export interface Acl extends Id {
  readonly perms: number;
}

/**
 * A znode's metadata, in ZooKeeper's terms. Times are milliseconds since 1970 on the leader's wall
 * clock.
 */
export interface Stat {
  /** zxid of the transaction that created the znode. */
  readonly czxid: Long;
  /** zxid of the last change to its data. */
  readonly mzxid: Long;
  readonly ctime: number;
  readonly mtime: number;
  /** The number of changes to the data (`version`), the list of children (`cversion`) and the ACL (`aversion`). */
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  /**
   * The id of the session that owns an ephemeral znode, or 0 for every other kind. Compare it with `equals`, as in
   * `ephemeralOwner.equals(session.id)`. `===` compares the objects, and is false even for the owner.
   */
  readonly ephemeralOwner: Long;
  /** Bytes of data; 0 for null data. */
  readonly dataLength: number;
  readonly numChildren: number;
  /** zxid of the last creation or deletion of a child. */
  readonly pzxid: Long;
}

// ---- requests: `op` is the operation code ----

/** A request to create a znode. `ttl` is in ms and is sent only with `Op.createTtl`. */
export interface CreateRequest {
  readonly op: typeof Op.create | typeof Op.create2 | typeof Op.createContainer | typeof Op.createTtl;
  readonly path: string;
  readonly data: Octets | null;
  readonly acl: readonly Acl[] | null;
  readonly flags: number;
  readonly ttl: number;
}
export interface DeleteRequest {
  readonly op: typeof Op.delete;
  readonly path: string;
  readonly version: number;
}
export interface SetDataRequest {
  readonly op: typeof Op.setData;
  readonly path: string;
  readonly data: Octets | null;
  readonly version: number;
}
export interface SetAclRequest {
  readonly op: typeof Op.setAcl;
  readonly path: string;
  readonly acl: readonly Acl[] | null;
  readonly version: number;
}
export interface CheckRequest {
  readonly op: typeof Op.check;
  readonly path: string;
  readonly version: number;
}
/** `ops` can hold any operation; the leader rejects a multi with one that ZooKeeper does not allow there (-5). */
export interface MultiRequest {
  readonly op: typeof Op.multi;
  readonly ops: readonly MultiOp[];
}
/** Sent by the leader to itself: remove an empty container or an expired TTL znode. */
export interface DeleteContainerRequest {
  readonly op: typeof Op.deleteContainer;
  readonly path: string;
}
/**
 * A reconfiguration (docs/internals/protocol/configuration.md#changing-the-members): servers that join and leave, or
 * the full membership list. `version` is that of the configuration to change, or -1 for any.
 */
export interface ReconfigRequest {
  readonly op: typeof Op.reconfig;
  readonly joining: string | null;
  readonly leaving: string | null;
  readonly newMembers: string | null;
  readonly version: Long;
}
export interface CreateSessionRequest {
  readonly op: typeof Op.createSession;
  /** ms */
  readonly timeout: number;
}
export interface CloseSessionRequest {
  readonly op: typeof Op.closeSession;
}
/**
 * A write whose body could not be decoded, or that this server does not support. It becomes a transaction with the
 * error `err`.
 */
export interface InvalidRequest {
  readonly op: typeof Op.error;
  readonly err: number;
}

export type MultiOp = CreateRequest | DeleteRequest | SetDataRequest | CheckRequest;

/** Operations that ZooKeeper allows in a multi (docs/internals/protocol/client-port.md#multi). */
export function isMultiOp(code: number): code is MultiOp['op'] {
  const op = code as MultiOp['op'];
  switch (op) {
    case Op.create:
    case Op.delete:
    case Op.setData:
    case Op.check:
    case Op.create2:
    case Op.createContainer:
    case Op.createTtl:
      return true;
    default:
      op satisfies never;
      return false;
  }
}

export type WriteRequest =
  | MultiOp
  | SetAclRequest
  | MultiRequest
  | DeleteContainerRequest
  | CreateSessionRequest
  | CloseSessionRequest
  | InvalidRequest;

/**
 * A write as the leader reads it. A {@link Request} carries a reconfig only as a `body`, so a transport that knows the
 * records of {@link WriteRequest} can carry it.
 */
export type LeaderRequest = WriteRequest | ReconfigRequest;

/** `path` is echoed and need not exist. */
export interface SyncRequest {
  readonly op: typeof Op.sync;
  readonly path: string;
}

/**
 * A request on its way to the leader. `record` is set if it was created in this process, and `body` (jute, as in the
 * client protocol) if it is received or sent over a link. At least one of them is set. `auth` holds the requester's
 * identities.
 */
export interface Request {
  readonly sessionId: Long;
  /** The client's number for the request, unique within its session. */
  readonly cxid: number;
  readonly op: number;
  readonly auth: readonly Id[];
  readonly record: WriteRequest | SyncRequest | null;
  readonly body: Uint8Array | null;
}

// ---- transactions: the results of requests. Applying one is idempotent ----

/** @internal */
export interface TxnHeader {
  /** The requesting session. */
  readonly clientId: Long;
  readonly cxid: number;
  readonly zxid: Long;
  /** Leader's wall clock, ms. */
  readonly time: number;
  /** Operation code; -1 for an error. */
  readonly type: number;
}

/** @internal */
export interface CreateTxn {
  readonly type: typeof Op.create | typeof Op.create2 | typeof Op.createContainer | typeof Op.createTtl;
  readonly path: string;
  readonly data: Octets | null;
  readonly acl: readonly Acl[];
  readonly ephemeral: boolean;
  /** The parent's stored cversion after this; -1 in old logs: add one when applying. */
  readonly parentCVersion: number;
  /** In ms; only with `Op.createTtl`. */
  readonly ttl: number;
}
/** @internal */
export interface DeleteTxn {
  readonly type: typeof Op.delete | typeof Op.deleteContainer;
  readonly path: string;
}
/**
 * With `Op.reconfig`, the data is the new text of /zookeeper/config.
 * @internal
 */
export interface SetDataTxn {
  readonly type: typeof Op.setData | typeof Op.reconfig;
  readonly path: string;
  readonly data: Octets | null;
  /** The new version. */
  readonly version: number;
}
/** @internal */
export interface SetAclTxn {
  readonly type: typeof Op.setAcl;
  readonly path: string;
  readonly acl: readonly Acl[];
  readonly version: number;
}
/** @internal */
export interface CheckTxn {
  readonly type: typeof Op.check;
  readonly path: string;
  readonly version: number;
}
/** @internal */
export interface MultiTxn {
  readonly type: typeof Op.multi;
  readonly txns: readonly TxnBody[];
}
/** @internal */
export interface CreateSessionTxn {
  readonly type: typeof Op.createSession;
  readonly timeout: number;
}
/**
 * `paths` are the ephemerals to delete, null in old logs.
 * @internal
 */
export interface CloseSessionTxn {
  readonly type: typeof Op.closeSession;
  readonly paths: readonly string[] | null;
}
/** @internal */
export interface ErrorTxn {
  readonly type: typeof Op.error;
  readonly err: number;
}

/** @internal */
export type TxnBody =
  CreateTxn | DeleteTxn | SetDataTxn | SetAclTxn | CheckTxn | MultiTxn | CreateSessionTxn | CloseSessionTxn | ErrorTxn;

/** The 64-bit sum over all znodes after a transaction. */
export interface TxnDigest {
  readonly version: number;
  readonly value: Long;
}

/** @internal */
export interface Txn {
  readonly header: TxnHeader;
  readonly body: TxnBody;
  readonly digest: TxnDigest | null;
}

// ---- snapshots ----

/**
 * The stored part of a {@link Stat}. In a Stat, `cversion` also counts deletions of children and `ephemeralOwner` is
 * only ever a session. Here they are the creation counter and the raw owner field.
 */
export type StoredStat = Omit<Stat, 'dataLength' | 'numChildren'>;

/** A znode as a snapshot stores it. */
export interface ZnodeRecord extends StoredStat {
  /** "" for the root. */
  readonly path: string;
  readonly data: Octets | null;
  /** Key into the snapshot's ACL table; -1 is world:anyone all. */
  readonly aclKey: number;
}

/** What precedes the znodes in a snapshot. `timeout` is in ms. */
export interface SnapshotHead {
  readonly sessions: readonly { readonly id: Long; readonly timeout: number }[];
  readonly acls: readonly { readonly key: number; readonly acl: readonly Acl[] }[];
}

/** The digest block of a snapshot file: the tree digest as it was after `zxid`. */
export interface SnapshotDigest extends TxnDigest {
  readonly zxid: Long;
}

/**
 * A walk over the tree that is read slice by slice while transactions continue. The result is fuzzy: it holds
 * everything up to `zxid` and possibly parts of later changes. Replaying the log after `zxid` over it gives the exact
 * tree.
 */
export interface SnapshotSource {
  readonly zxid: Long;
  readonly head: SnapshotHead;
  /** Up to `limit` more znodes, parents before children; empty at the end. */
  next(limit: number): readonly ZnodeRecord[];
  /**
   * Writes the next znodes into `bytes[at..end)` in snapshot format, which is faster than records, and returns where
   * they end. It stops at a znode that does not fit or must be read with `next`.
   */
  encode?(bytes: Uint8Array, at: number, end: number): number;
  /** The digest block; null when digests are disabled. Call it after the last znode. */
  digest(): SnapshotDigest | null;
  /** Ends the walk. Call it even after the last znode. */
  close(): void;
}

/**
 * Receives a snapshot. Order: begin, any number of nodes, end. A new `begin` drops what was loaded
 * before.
 */
export interface SnapshotSink {
  /** Called once, before the znodes, with the sessions and ACLs. */
  begin(zxid: Long, head: SnapshotHead): void;
  /** An estimate of the snapshot's znode count. Called after `begin`, and again when the estimate improves. */
  expect?(znodes: number): void;
  /** Called for each batch of znodes, parents first. */
  nodes(batch: readonly ZnodeRecord[]): void;
  /**
   * Accepts a znode directly from its bytes, which is faster than a record. Returns false if it must be delivered as a
   * record.
   */
  encoded?(znode: EncodedZnode): boolean;
  /** Called once, after the last znode. */
  end(digest: SnapshotDigest | null): void;
}
