import type Long from 'long';
import type { WatchEvent } from '../../../src/api/watches.ts';
import { Op, Perms } from '../../../src/base/model/codes.ts';
import type { Acl, CreateTxn, Id, Stat, Txn, TxnBody } from '../../../src/base/model/records.ts';
import { ZXID_NONE, zxidEquals, zxidHex } from '../../../src/base/model/zxid.ts';
import type { Octets } from '../../../src/base/util/bytes.ts';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { listedIn } from '../../../src/tree/closed-paths.ts';

/**
 * A version of a znode, valid until the next transaction that changes the znode. It never changes.
 */
export interface Znode {
  readonly data: Octets | null;
  /** Without `dataLength`, which follows from `data`. */
  readonly stat: Omit<Stat, 'dataLength'>;
  readonly acl: readonly Acl[];
  readonly kind: 'persistent' | 'ephemeral' | 'container' | 'ttl';
  /** ms; 0 unless `kind` is `ttl`. */
  readonly ttl: number;
}

/** A change as a watch reports it. */
export type TreeEvent = Pick<WatchEvent, 'type' | 'path'>;

/** The effect of one transaction. */
export interface TxnEffect {
  /** In the order of docs/internals/protocol/watches.md. */
  readonly events: readonly TreeEvent[];
  /** Paths of all znodes that were created, changed or deleted. */
  readonly touched: ReadonlySet<string>;
}

interface Version {
  /** Position of the transaction that created this version. */
  readonly since: number;
  readonly znode: Znode | null;
}

/** A session of the committed history. Positions are numbers of transactions. */
export interface ReferenceSession {
  readonly id: Long;
  /** ms */
  readonly timeout: number;
  readonly opened: number;
  closed: number | null;
}

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

/** Whether `path` is `top` or below it. */
export const isWithin = (path: string, top: string): boolean =>
  path === top || path.startsWith(top === '/' ? '/' : `${top}/`);

/** Whether a Stat equals that of the znode in every field. */
export function sameStat({ data, stat }: Znode, other: Stat): boolean {
  return (
    zxidEquals(stat.czxid, other.czxid) &&
    zxidEquals(stat.mzxid, other.mzxid) &&
    zxidEquals(stat.pzxid, other.pzxid) &&
    zxidEquals(stat.ephemeralOwner, other.ephemeralOwner) &&
    stat.ctime === other.ctime &&
    stat.mtime === other.mtime &&
    stat.version === other.version &&
    stat.cversion === other.cversion &&
    stat.aversion === other.aversion &&
    stat.numChildren === other.numChildren &&
    (data === null ? 0 : data.length) === other.dataLength
  );
}

/** World with all permissions. */
export const OPEN: Acl = { perms: Perms.ALL, scheme: 'world', id: 'anyone' };

export const sameAcl = (a: readonly Acl[], b: readonly Acl[]): boolean =>
  a.length === b.length &&
  a.every(({ perms, scheme, id }, i) => perms === b[i].perms && scheme === b[i].scheme && id === b[i].id);

/**
 * Whether the ACL of the znode gives a permission to a client with these identities
 * (docs/internals/protocol/access.md).
 */
export const allows = ({ acl }: Znode, perm: number, ids: readonly Id[]): boolean =>
  acl.some(
    (entry) =>
      (entry.perms & perm) !== 0 &&
      (entry.scheme === 'world' || ids.some(({ scheme, id }) => scheme === entry.scheme && id === entry.id)),
  );

/** Reports a violation. */
export type ReportViolation = (rule: string, what: string) => void;

/**
 * The tree that results from the committed transactions, at every point of their history. It was
 * written only from docs/internals/protocol/znodes.md#types, docs/internals/protocol/znodes.md#stat-fields,
 * docs/internals/protocol/watches.md and docs/internals/protocol/sessions.md, and shares no code with the tree that it
 * checks. Position n is the state after n transactions. The Stat of the root and everything below
 * /zookeeper are omitted.
 */
export class ReferenceTree {
  readonly sessions = new Map<string, ReferenceSession>();
  /** All versions of each path, in order. */
  readonly #versions = new Map<string, Version[]>();
  /** All children that each path has ever had. */
  readonly #children = new Map<string, Set<string>>();
  readonly #ephemerals = new Map<string, Set<string>>();
  readonly #violation: ReportViolation;
  #position = 0;
  #events: TreeEvent[] = [];
  #touched = new Set<string>();

  constructor(violation: ReportViolation) {
    this.#violation = violation;
    const stat = {
      czxid: ZXID_NONE,
      mzxid: ZXID_NONE,
      pzxid: ZXID_NONE,
      ctime: 0,
      mtime: 0,
      ephemeralOwner: ZXID_NONE,
    };
    const empty = { ...stat, version: 0, cversion: 0, aversion: 0, numChildren: 0 };
    for (const path of ['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config']) {
      this.#versions.set(path, [
        { since: 0, znode: { data: null, stat: empty, acl: [OPEN], kind: 'persistent', ttl: 0 } },
      ]);
    }
  }

  // ---- queries ----

  /** The znode at a position; null if it did not exist. */
  at(path: string, position: number): Znode | null {
    const versions = this.#versions.get(path);
    if (versions === undefined) return null;
    let index = versions.length - 1;
    while (index >= 0 && versions[index].since > position) index--;
    return index < 0 ? null : versions[index].znode;
  }

  /**
   * The first position from `low` to `high` at which the znode matches `wanted`; undefined if there
   * is none.
   */
  find(
    path: string,
    low: number,
    high: number,
    wanted: (znode: Znode | null, position: number) => boolean,
  ): number | undefined {
    const versions = this.#versions.get(path) ?? [];
    if ((versions[0]?.since ?? Number.POSITIVE_INFINITY) > low && wanted(null, low)) return low;
    // Start near the end, because most reads show a recent state.
    let i = versions.length - 1;
    while (i > 0 && versions[i].since > low) i--;
    for (; i < versions.length && versions[i].since <= high; i++) {
      const { since, znode } = versions[i];
      const position = Math.max(since, low);
      if (wanted(znode, position)) return position;
    }
    return undefined;
  }

  /** Names of the children at a position, in any order. */
  childNames(path: string, position: number): string[] {
    const names: string[] = [];
    for (const child of this.#children.get(path) ?? []) {
      if (this.at(child, position) !== null) names.push(child.slice(child.lastIndexOf('/') + 1));
    }
    return names;
  }

  /** All paths that existed at a position, except the root and /zookeeper. */
  paths(position: number): string[] {
    return [...this.#versions.keys()].filter((path) => !isBuiltIn(path) && this.at(path, position) !== null);
  }

  /**
   * The events of a persistent watch when a snapshot moves a replica from one position to another.
   * Deletions come first, children before parents. Then come creations and changes, parents before
   * children. A znode that was deleted and created again counts as both.
   */
  difference(top: string, recursive: boolean, from: number, to: number): TreeEvent[] {
    const gone: TreeEvent[] = [];
    const fresh: TreeEvent[] = [];
    const paths = recursive ? [...this.#versions.keys()].filter((path) => isWithin(path, top)) : [top];
    for (const path of paths.sort((a, b) => a.length - b.length)) {
      const old = this.at(path, from)?.stat;
      const now = this.at(path, to)?.stat;
      const kept = old !== undefined && now !== undefined && zxidEquals(old.czxid, now.czxid);
      if (old !== undefined && !kept) gone.unshift({ type: 'deleted', path });
      if (now === undefined) continue;
      if (!kept) fresh.push({ type: 'created', path });
      else if (!zxidEquals(old.mzxid, now.mzxid)) fresh.push({ type: 'dataChanged', path });
      if (!recursive && !zxidEquals(now.pzxid, kept ? old.pzxid : now.czxid))
        fresh.push({ type: 'childrenChanged', path });
    }
    return [...gone, ...fresh];
  }

  // ---- the transactions, one after the other ----

  apply(txn: Txn): TxnEffect {
    this.#position++;
    this.#events = [];
    this.#touched = new Set();
    const { body } = txn;
    if (body.type !== Op.multi) this.#applyPart(txn, body);
    else if (body.txns.every((part) => part.type !== Op.error))
      for (const part of body.txns) this.#applyPart(txn, part);
    return { events: this.#events, touched: this.#touched };
  }

  #applyPart(txn: Txn, body: TxnBody): void {
    this.#checkSession(txn, body);
    switch (body.type) {
      case Op.create:
      case Op.create2:
      case Op.createContainer:
      case Op.createTtl:
        return this.#create(txn, body);
      case Op.delete:
        return this.#delete(body.path, txn);
      case Op.deleteContainer:
        this.#checkCleanup(body.path, txn);
        return this.#delete(body.path, txn);
      case Op.setData:
        return this.#change(body.path, txn, 'dataChanged', ({ stat, ...znode }) => {
          this.#mustBe(txn, body.path, 'version', stat.version + 1, body.version);
          return {
            ...znode,
            data: body.data,
            stat: { ...stat, version: body.version, mzxid: txn.header.zxid, mtime: txn.header.time },
          };
        });
      case Op.setAcl:
        return this.#change(body.path, txn, null, ({ stat, ...znode }) => {
          this.#mustBe(txn, body.path, 'aversion', stat.aversion + 1, body.version);
          return { ...znode, acl: body.acl, stat: { ...stat, aversion: body.version } };
        });
      case Op.reconfig:
        return this.#change(body.path, txn, 'dataChanged', ({ stat, ...znode }) => ({
          ...znode,
          stat: { ...stat, mzxid: txn.header.zxid, mtime: txn.header.time },
        }));
      case Op.createSession:
        return this.#openSession(txn, body.timeout);
      case Op.closeSession:
        return this.#closeSession(txn, body.paths);
    }
  }

  #fault(txn: Txn, what: string): void {
    this.#violation('TransactionsMakeSense', `transaction 0x${zxidHex(txn.header.zxid)}: ${what}`);
  }

  #mustBe(txn: Txn, path: string, field: string, right: number, is: number): void {
    if (is !== right) this.#fault(txn, `${field} of ${path} becomes ${is} instead of ${right}`);
  }

  /**
   * A transaction of a session that is not open must not succeed
   * (docs/internals/protocol/znodes.md#checks-of-a-request). But a session may be closed twice: by its client
   * and because it has expired.
   */
  #checkSession({ header }: Txn, { type }: TxnBody): void {
    if (header.clientId.isZero() || type === Op.error || type === Op.createSession || type === Op.closeSession) return;
    const session = this.sessions.get(zxidHex(header.clientId));
    if (session !== undefined && session.closed === null) return;
    const state = session === undefined ? 'was never opened' : 'is closed';
    this.#violation(
      'SessionExpiry',
      `transaction 0x${zxidHex(header.zxid)} of session 0x${zxidHex(header.clientId)}, which ${state}, succeeded`,
    );
  }

  #put(path: string, znode: Znode | null): void {
    const versions = this.#versions.getOrInsertComputed(path, () => []);
    // The parts of a multi have one position, because no client can see a state between them.
    if (versions.at(-1)?.since === this.#position) versions.pop();
    versions.push({ since: this.#position, znode });
    this.#touched.add(path);
  }

  #now(path: string): Znode | null {
    return this.#versions.get(path)?.at(-1)?.znode ?? null;
  }

  #change(path: string, txn: Txn, event: WatchEvent['type'] | null, change: (znode: Znode) => Znode): void {
    const znode = this.#now(path);
    if (znode === null) return this.#fault(txn, `changes ${path}, which does not exist`);
    this.#put(path, change(znode));
    if (event !== null) this.#events.push({ type: event, path });
  }

  #create(txn: Txn, body: CreateTxn): void {
    const { path, data, acl, ttl } = body;
    const { zxid, time, clientId } = txn.header;
    const parentPath = parentOf(path);
    if (this.#now(path) !== null) return this.#fault(txn, `creates ${path}, which already exists`);
    if (this.#now(parentPath)?.kind === 'ephemeral') this.#fault(txn, `creates ${path} below an ephemeral znode`);
    this.#change(parentPath, txn, null, ({ stat, ...parent }) => ({
      ...parent,
      stat: { ...stat, numChildren: stat.numChildren + 1, cversion: stat.cversion + 1, pzxid: zxid },
    }));
    const kind =
      body.type === Op.createContainer
        ? 'container'
        : body.type === Op.createTtl
          ? 'ttl'
          : body.ephemeral
            ? 'ephemeral'
            : 'persistent';
    const ephemeralOwner = kind === 'ephemeral' ? clientId : ZXID_NONE;
    const counters = { version: 0, cversion: 0, aversion: 0, numChildren: 0 };
    const stat = { czxid: zxid, mzxid: zxid, pzxid: zxid, ctime: time, mtime: time, ephemeralOwner, ...counters };
    this.#put(path, { data, acl, kind, ttl: kind === 'ttl' ? ttl : 0, stat });
    addTo(this.#children, parentPath, path);
    if (kind === 'ephemeral') addTo(this.#ephemerals, zxidHex(clientId), path);
    this.#events.push({ type: 'created', path }, { type: 'childrenChanged', path: parentPath });
  }

  #delete(path: string, txn: Txn): void {
    const znode = this.#now(path);
    if (znode === null) return this.#fault(txn, `deletes ${path}, which does not exist`);
    if (znode.stat.numChildren > 0) this.#fault(txn, `deletes ${path}, which has children`);
    this.#put(path, null);
    if (znode.kind === 'ephemeral') this.#ephemerals.get(zxidHex(znode.stat.ephemeralOwner))?.delete(path);
    const parentPath = parentOf(path);
    this.#change(parentPath, txn, null, ({ stat, ...parent }) => ({
      ...parent,
      stat: { ...stat, numChildren: stat.numChildren - 1, cversion: stat.cversion + 1, pzxid: txn.header.zxid },
    }));
    this.#events.push({ type: 'deleted', path }, { type: 'childrenChanged', path: parentPath });
  }

  /**
   * The cleaner may delete only containers that have had children and were not given data or an ACL, and TTL znodes
   * whose time is over (docs/internals/protocol/znodes.md#types).
   */
  #checkCleanup(path: string, txn: Txn): void {
    const znode = this.#now(path);
    if (znode === null) return;
    const { stat, kind, ttl, data } = znode;
    const isWritten = stat.aversion > 0 || (stat.version > 0 && data !== null);
    const isUnused = kind === 'container' && stat.cversion > 0 && !isWritten;
    const over = kind === 'ttl' ? txn.header.time - stat.mtime > ttl : isUnused;
    if (!over) this.#fault(txn, `the cleaner deletes ${path}, which has not expired`);
  }

  #openSession({ header }: Txn, timeout: number): void {
    const key = zxidHex(header.clientId);
    if (this.sessions.has(key)) this.#violation('SessionExpiry', `session 0x${key} is opened again`);
    this.sessions.set(key, { id: header.clientId, timeout, opened: this.#position, closed: null });
  }

  /**
   * `paths` must list all ephemeral znodes of the session. A server that applies an incomplete list
   * deletes the rest too, so its tree does not show the error.
   */
  #closeSession(txn: Txn, paths: readonly string[] | null): void {
    const key = zxidHex(txn.header.clientId);
    const session = this.sessions.get(key);
    if (session !== undefined) session.closed ??= this.#position;
    const owned = this.#ephemerals.get(key) ?? new Set();
    const fits = [...owned].reduce((bytes, path) => bytes + 3 * path.length + 4, 0) <= THRESHOLDS.closeSessionBytes;
    for (const path of listedIn(paths)) {
      if (owned.has(path)) this.#delete(path, txn);
      else this.#fault(txn, `the end of session 0x${key} deletes ${path}, which it does not own`);
    }
    for (const path of [...owned].sort()) {
      if (fits) this.#fault(txn, `the end of session 0x${key} omits ${path}`);
      this.#delete(path, txn);
    }
  }
}

export const isBuiltIn = (path: string): boolean => path === '/' || isWithin(path, '/zookeeper');

function addTo(map: Map<string, Set<string>>, key: string, value: string): void {
  const set = map.get(key);
  if (set === undefined) map.set(key, new Set([value]));
  else set.add(value);
}
