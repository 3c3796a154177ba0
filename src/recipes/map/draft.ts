import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import type { LastWrite } from '../../client/session/late-work.ts';
import { asLibrary } from '../../client/session/repeatable.ts';
import { roomForValue } from '../runtime/request-size.ts';
import type { Incarnation } from '../runtime/writer/exactly-once.ts';
import { OPERATION_BYTES } from '../runtime/writer/plan.ts';
import { bytesOf, type Codec, decoded } from '../values/codecs.ts';
import { replaced } from '../values/revisions.ts';
import { type Contents, isSame, type Revision, type Stamp } from './contents.ts';
import type { CallDivision, KeyedCall } from './division.ts';
import { addExpiry, addPut, type Put } from './entry-writes.ts';
import type { Footprint } from './footprint.ts';
import { checkKey, counterIndexOf, type MapLayout } from './layout.ts';

/** What the transactions of one map share. */
export interface MapParts<T, Input> {
  readonly layout: MapLayout;
  readonly contents: Contents<T>;
  readonly codec: Codec<T, Input>;
  source(): Session | KeptSession;
  readonly closing: AbortSignal;
  /** Resolves when the map shows everything that `session` has seen. */
  catchUp(session: Session, signal: AbortSignal): Promise<void> | undefined;
}

/** The options of a write that concern the key's expiry. */
export interface Lifetime {
  readonly ttl?: number;
  readonly keepTtl?: boolean;
}

export const versionOf = (revision: Revision | undefined): string | undefined => revision?.mzxid.toString(16);

/** The data of the expiry znode for these options. Throws BAD_ARGUMENTS. */
export function expiryOf(options: Lifetime | undefined, path: string): string | undefined {
  const ttl = options?.ttl;
  if (ttl === undefined || ttl === Number.POSITIVE_INFINITY) return undefined;
  if (!(typeof ttl === 'number' && ttl > 0))
    throw badArgument(`the ttl must be a positive number of ms, not ${show(ttl)}`, path);
  if (ttl > Number.MAX_SAFE_INTEGER)
    throw badArgument(`a ttl of ${ttl} ms exceeds the limit of 2^53 - 1: pass Infinity for no expiry`, path);
  return `+${Math.ceil(ttl)}`;
}

/** Whether an `update` or an `increment` with these options keeps the deadline of a key that has one. */
export const keepsExpiry = (options: Lifetime | undefined): boolean => options?.keepTtl ?? options?.ttl === undefined;

/** Encodes a value, which the caller can have derived from the data `source`. Throws BAD_ARGUMENTS. */
export function putOf<Input>(
  parts: MapParts<unknown, Input>,
  key: string,
  value: Input,
  options: Lifetime | undefined,
  source?: Put['data'],
): Put {
  const { layout, codec } = parts;
  checkKey(key, layout.path);
  const path = layout.entryOf(key);
  const expiry = expiryOf(options, path);
  return { data: replaced(codec, source, value, path, roomForValue(parts.source())), expiry };
}

/** What the calls of an attempt have done with one key. */
export class KeyUse {
  readonly callers: KeyedCall[] = [];
  isRead = false;
  /** Null deletes the key. */
  put: Put | null | undefined;
  /** Whether its expiry znode no longer applies. */
  hasObsoleteExpiry = false;
  /** Whether the running call has used it, and the state before that call. */
  isTouched = false;
  wasRead = false;
  earlierPut: Put | null | undefined;
  /** The entry's last write, which a sync can outdate. */
  readonly stamp: Stamp | undefined;

  /** `revision` is undefined if the entry is missing, and `isLive` is false if it has expired too. */
  constructor(
    readonly key: string,
    readonly revision: Revision | undefined,
    readonly isLive: boolean,
  ) {
    this.stamp = revision && { mzxid: revision.mzxid, mtime: revision.mtime };
  }
}

/** What the calls of an attempt need of one deletion counter. */
interface CounterUse {
  readonly callers: KeyedCall[];
  isRead: boolean;
  isIncremented: boolean;
}

/** What the drafts of one attempt share. */
export interface Journal {
  /** The keys that the running call has used. */
  readonly touched: KeyUse[];
  /** Records the znodes that the call uses, if that is needed. */
  footprint: Footprint | undefined;
  /** The estimated size of all writes. */
  bytes: number;
  /** Set if the running call needs a version that an earlier one will only create, so that it must wait. */
  isPremature: boolean;
}

/**
 * The reads and writes of one attempt in one map, made by one call after the other. It must be filled and finished
 * without yielding, so that it reads a single state. A key whose deadline has passed counts as missing, and the
 * transaction deletes it. Otherwise a renewal that is in flight could revive a key that a call has seen as expired.
 */
export class Draft<T, Input> {
  readonly parts: MapParts<T, Input>;
  /** Whether `finish` has deleted an expired entry that was only read. */
  deletesExpired = false;
  readonly #journal: Journal;
  readonly #uses = new Map<string, KeyUse>();
  /** The time at which all deadlines are judged. */
  readonly #now: number;

  constructor(parts: MapParts<T, Input>, journal: Journal) {
    asLibrary(parts.contents.apply);
    this.parts = parts;
    this.#journal = journal;
    this.#now = parts.contents.time.now;
  }

  /** Whether the map still shows what was read. */
  get isValid(): boolean {
    return this.#reads.every(({ key, stamp }) => isSame(this.parts.contents.revisions.get(key), stamp));
  }

  get #reads(): KeyUse[] {
    return [...this.#uses.values()].filter(({ isRead }) => isRead);
  }

  /**
   * Which `.map` znode the reads saw; undefined without reads or without that znode. If it is recreated, the versions
   * below it start again and could pass the checks by accident, so the transaction must fail.
   */
  get incarnation(): Incarnation | undefined {
    const { incarnation, zxid } = this.parts.contents;
    return this.#reads.length > 0 && incarnation !== undefined ? { czxid: incarnation, pzxid: zxid } : undefined;
  }

  /** Each call returns a copy of its own. */
  get(key: string): T | undefined {
    const { contents, codec, layout } = this.parts;
    const put = this.#written(key);
    if (put === null) return undefined;
    if (put !== undefined) return decoded(codec, bytesOf(put.data), layout.entryOf(key));
    return this.#read(key) === undefined && contents.revisions.has(key) ? undefined : contents.copyOf(key);
  }

  has(key: string): boolean {
    const put = this.#written(key);
    return put === undefined ? this.#read(key) !== undefined : put !== null;
  }

  /** The version of a key before the writes of the call that is running. */
  versionOf(key: string): string | undefined {
    this.#noteRead(key);
    this.#journal.isPremature ||= this.#use(key).earlierPut !== undefined;
    return versionOf(this.#read(key));
  }

  /** The data of a key that exists. */
  dataOf(key: string): Put['data'] {
    return this.#use(key).put?.data ?? this.parts.contents.dataOf(key);
  }

  /** What the expiry znode of an existing key must hold to keep its deadline. */
  #expiryOf(key: string): string | undefined {
    const { put } = this.#use(key);
    if (put) return put.expiry;
    const deadline = this.parts.contents.expiryOf(key)?.deadline;
    return deadline === Number.POSITIVE_INFINITY ? undefined : deadline?.toString();
  }

  ttlOf(key: string): number | undefined {
    if (!this.has(key)) return undefined;
    const expiry = this.#expiryOf(key);
    if (expiry === undefined) return Number.POSITIVE_INFINITY;
    if (expiry.startsWith('+')) return Number(expiry);
    return Math.ceil((this.parts.contents.deadlineOf(key) ?? Number(expiry)) - this.#now);
  }

  /** With `keepsExpiry`, a key that has a deadline keeps it. Otherwise the key is written without being read. */
  set(key: string, put: Put, keepsExpiry = false): void {
    const kept = keepsExpiry && this.has(key) ? this.#expiryOf(key) : undefined;
    this.#write(key, kept === undefined ? put : { data: put.data, expiry: kept });
  }

  /** An expiry applies only if its transaction has written the entry, so the same data is stored again. */
  expire(key: string, expiry: string | undefined): boolean {
    const exists = this.has(key);
    if (exists) this.#write(key, { data: this.dataOf(key), expiry });
    return exists;
  }

  delete(key: string): boolean {
    const existed = this.has(key);
    // What an earlier call has created might meanwhile exist in the tree.
    if (!this.parts.contents.revisions.has(key)) this.#read(key);
    this.#write(key, null);
    return existed;
  }

  /** Like `delete`, but a concurrent write of the key is no conflict. */
  discard(key: string): boolean {
    if (this.isWritten(key) || !this.#use(key).isLive) return this.delete(key);
    this.#write(key, null);
    return true;
  }

  /** Deletes the expiry znode of a key, provided that its entry is unchanged. */
  dropExpiry(key: string): void {
    this.#read(key);
    this.#use(key).hasObsoleteExpiry = true;
  }

  /** What the write of a key replaces, which counts as a read. */
  lastWriteOf(key: string): LastWrite | undefined {
    this.#noteRead(key);
    this.#read(key);
    return this.#use(key).stamp ?? this.parts.contents.deletions.lastOf(key);
  }

  /** Whether the running call has deleted a key that it has found missing, which changes nothing. */
  deletesMissing(key: string): boolean {
    const { put, earlierPut, isLive } = this.#use(key);
    return put === null && (earlierPut === undefined ? !isLive : earlierPut === null);
  }

  isWritten(key: string): boolean {
    return this.#use(key).put !== undefined;
  }

  /** Adds the operations that verify the reads, and those that make the changes. */
  finish(division: CallDivision<KeyedCall>, sparesExpired = false): void {
    const { layout, contents } = this.parts;
    const counters = new Map<string, CounterUse>();
    for (const use of this.#uses.values()) {
      const { key, callers, revision, isRead } = use;
      if (!isRead && use.put === undefined) continue;
      const isDropped = !sparesExpired && use.put === undefined && revision !== undefined && !use.isLive;
      const put = isDropped ? null : use.put;
      this.deletesExpired ||= isDropped;
      this.#finishKey(division, use, put);
      if (revision === undefined || (put !== null && !isRead)) continue;
      const counter = counters.getOrInsertComputed(layout.counterOf(key), () => ({
        callers: [],
        isRead,
        isIncremented: false,
      }));
      counter.callers.push(...callers);
      counter.isRead ||= isRead;
      counter.isIncremented ||= put === null;
    }
    for (const [path, { callers, isRead, isIncremented }] of counters) {
      const version = contents.counters.get(path);
      if (version === undefined) {
        division.unite(callers);
        division.check(callers, [{ type: 'create', path }]);
      } else if (isRead) division.check(callers, [{ type: 'check', path, version }]);
      if (isIncremented) division.change(callers, [{ type: 'setData', path, data: null }]);
    }
  }

  #finishKey(division: CallDivision<KeyedCall>, use: KeyUse, put: Put | null | undefined): void {
    const { key, callers, revision } = use;
    const version = use.isRead && revision !== undefined ? revision.version : -1;
    const changes: MultiOperation[] = [];
    // A call can have read a write that a later one has undone, so that no operation is left of either.
    if (put !== undefined) division.unite(callers);
    if (put) addPut(changes, this.parts, key, put, version);
    else {
      const path = this.parts.layout.entryOf(key);
      // ZooKeeper has no other way to check that a znode does not exist.
      if (revision === undefined)
        division.check(callers, [
          { type: 'create', path },
          { type: 'delete', path },
        ]);
      else if (put === null) changes.push({ type: 'delete', path, version });
      else division.check(callers, [{ type: 'check', path, version }]);
      if (put === null || use.hasObsoleteExpiry) addExpiry(changes, this.parts, key);
    }
    division.change(callers, changes);
  }

  #write(key: string, put: Put | null): void {
    const journal = this.#journal;
    const use = this.#use(key);
    const before = use.put;
    journal.bytes +=
      (put?.data.length ?? 0) -
      (before?.data.length ?? 0) +
      (before === undefined ? OPERATION_BYTES + 2 * key.length : 0);
    use.put = put;
    journal.footprint?.write(this.parts.layout.entryOf(key));
    if (put === null) journal.footprint?.write(this.parts.layout.counterOf(key));
  }

  /** Begins a read: what this attempt has written to the key, if anything. */
  #written(key: string): Put | null | undefined {
    this.#noteRead(key);
    return this.#use(key).put;
  }

  #noteRead(key: string): void {
    const { footprint } = this.#journal;
    if (footprint === undefined) return;
    const { layout, contents } = this.parts;
    footprint.read(layout.entryOf(key), layout.queueOf(key));
    if (contents.revisions.has(key)) footprint.read(layout.counterOf(key), layout.queueOf(String(counterIndexOf(key))));
  }

  #read(key: string): Revision | undefined {
    const use = this.#use(key);
    use.isRead = true;
    return use.isLive ? use.revision : undefined;
  }

  #use(key: string): KeyUse {
    let use = this.#uses.get(key);
    if (use === undefined) {
      const { contents } = this.parts;
      const revision = contents.revisions.get(key);
      const hasExpired = (contents.deadlineOf(key) ?? Number.POSITIVE_INFINITY) <= this.#now;
      this.#uses.set(key, (use = new KeyUse(key, revision, revision !== undefined && !hasExpired)));
    }
    if (use.isTouched) return use;
    use.isTouched = true;
    use.wasRead = use.isRead;
    use.earlierPut = use.put;
    this.#journal.touched.push(use);
    return use;
  }
}
