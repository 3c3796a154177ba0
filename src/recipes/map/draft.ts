import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkedOptions, refuseLookalikes } from '../runtime/options.ts';
import type { Incarnation } from '../runtime/writer/exactly-once.ts';
import { OPERATION_BYTES } from '../runtime/writer/plan.ts';
import { bytesOf, type Codec, decoded, encoded } from '../values/codecs.ts';
import { type Contents, isSame, type Revision } from './contents.ts';
import type { Footprint } from './footprint.ts';
import { immutable, readable } from './immutable.ts';
import { checkKey, counterIndexOf, type Layout } from './layout.ts';

/** The data of an entry, and that of its expiry znode if it has one. */
export interface Put {
  readonly data: Uint8Array | string;
  readonly expiry: string | undefined;
}

/** What the transactions of one map share. */
export interface MapParts<T, Input> {
  readonly layout: Layout;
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

const LOOKALIKES = Object.freeze({ ttlMs: 'ttl', expiresIn: 'ttl', expires: 'ttl' } as const);

export const versionOf = (revision: Revision | undefined): string | undefined => revision?.mzxid.toString(16);

/** The data of the expiry znode for these options. Throws BAD_ARGUMENTS. */
export function expiryOf(options: Lifetime | undefined, path: string): string | undefined {
  if (options === undefined) return undefined;
  const checked = checkedOptions(options, path);
  refuseLookalikes(checked, LOOKALIKES, path);
  const { ttl = Number.POSITIVE_INFINITY } = checked;
  if (ttl === Number.POSITIVE_INFINITY) return undefined;
  if (!(typeof ttl === 'number' && ttl > 0))
    throw badArgument(`the ttl must be a positive number of ms, not ${show(ttl)}`, path);
  if (ttl > Number.MAX_SAFE_INTEGER)
    throw badArgument(`a ttl of ${ttl} ms exceeds the limit of 2^53 - 1: pass Infinity for no expiry`, path);
  return `+${Math.ceil(ttl)}`;
}

/** Encodes a value. Throws BAD_ARGUMENTS. */
export function putOf<Input>(
  { layout, codec }: MapParts<unknown, Input>,
  key: string,
  value: Input,
  options: Lifetime | undefined,
): Put {
  checkKey(key, layout.path);
  const path = layout.entryOf(key);
  return { expiry: expiryOf(options, path), data: encoded(codec, value, path) };
}

/** What the drafts of one attempt share. */
export interface Journal {
  /** Each function takes back a write of the call that is running. */
  undo: (() => void)[];
  /** Each function forgets a read that only this call has made. */
  unread: (() => void)[];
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
  readonly #reads = new Map<string, Revision | undefined>();
  /** Null deletes the key. */
  readonly #writes = new Map<string, Put | null>();
  /** The call that first wrote each key, by its list of undo steps. */
  readonly #writers = new Map<string, Journal['undo']>();
  /** Keys whose expiry znode no longer applies. */
  readonly #obsolete: string[] = [];
  /** The time at which all deadlines are judged. */
  readonly #now: number;

  constructor(parts: MapParts<T, Input>, journal: Journal) {
    parts.contents.apply();
    this.parts = parts;
    this.#journal = journal;
    this.#now = parts.contents.time.now;
  }

  /** Whether the map still shows what was read. */
  get isValid(): boolean {
    return [...this.#reads].every(([key, revision]) => isSame(this.parts.contents.revisions.get(key), revision));
  }

  /**
   * Which `.map` znode the reads saw; undefined without reads or without that znode. If it is recreated, the versions
   * below it start again and could pass the checks by accident, so the transaction must fail.
   */
  get incarnation(): Incarnation | undefined {
    const { incarnation, zxid } = this.parts.contents;
    return this.#reads.size > 0 && incarnation !== undefined ? { czxid: incarnation, pzxid: zxid } : undefined;
  }

  get(key: string): T | undefined {
    const { contents, codec, layout } = this.parts;
    const put = this.#written(key);
    if (put === null) return undefined;
    if (put !== undefined) return readable(immutable(decoded(codec, bytesOf(put.data), layout.entryOf(key))));
    if (this.#read(key) === undefined) return undefined;
    const error = contents.unreadable.get(key);
    if (error) throw error;
    return contents.storedValue(key);
  }

  has(key: string): boolean {
    const put = this.#written(key);
    return put === undefined ? this.#read(key) !== undefined : put !== null;
  }

  /** The version of a key before the writes of the call that is running. */
  versionOf(key: string): string | undefined {
    const journal = this.#journal;
    this.#noteRead(key);
    journal.isPremature ||= (this.#writers.get(key) ?? journal.undo) !== journal.undo;
    return versionOf(this.#read(key));
  }

  /** The data and the expiry of a key that exists. */
  entry(key: string): Put | undefined {
    if (!this.has(key)) return undefined;
    const { contents } = this.parts;
    const deadline = contents.expiryOf(key)?.deadline;
    return (
      this.#writes.get(key) ?? {
        get data() {
          return contents.dataOf(key);
        },
        expiry: deadline === Number.POSITIVE_INFINITY ? undefined : deadline?.toString(),
      }
    );
  }

  ttlOf(key: string): number | undefined {
    const entry = this.entry(key);
    if (entry?.expiry === undefined) return entry && Number.POSITIVE_INFINITY;
    if (entry.expiry.startsWith('+')) return Number(entry.expiry);
    return Math.ceil((this.parts.contents.deadlineOf(key) ?? Number(entry.expiry)) - this.#now);
  }

  /** With `keepsExpiry`, an existing key keeps its expiry. Otherwise the key is written without being read. */
  set(key: string, put: Put, keepsExpiry = false): void {
    const entry = keepsExpiry ? this.entry(key) : undefined;
    this.#write(key, entry === undefined ? put : { data: put.data, expiry: entry.expiry });
  }

  /** An expiry applies only if its transaction has written the entry, so the same data is stored again. */
  expire(key: string, expiry: string | undefined): boolean {
    const entry = this.entry(key);
    if (entry !== undefined) this.#write(key, { data: entry.data, expiry });
    return entry !== undefined;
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
    if (this.#writes.has(key) || this.#live(key) === undefined) return this.delete(key);
    this.#write(key, null);
    return true;
  }

  /** Deletes the expiry znode of a key, provided that its entry is unchanged. */
  dropExpiry(key: string): void {
    this.#read(key);
    this.#obsolete.push(key);
  }

  isWritten(key: string): boolean {
    return this.#writes.has(key);
  }

  /** The operations that verify the reads, and those that make the changes. */
  finish(sparesExpired = false): {
    readonly checks: readonly MultiOperation[];
    readonly changes: readonly MultiOperation[];
  } {
    const { layout, contents } = this.parts;
    const checks: MultiOperation[] = [];
    const changes = this.#obsolete
      .filter((key) => !this.#writes.has(key))
      .flatMap((key) => this.#expiryOperations(key, undefined));
    /** The counters that the transaction uses, and whether it increments them. */
    const counters = new Map<string, boolean>();
    const keys = this.#reads.size === 0 ? this.#writes : new Set([...this.#reads.keys(), ...this.#writes.keys()]);
    for (const key of keys.keys()) {
      const path = layout.entryOf(key);
      const revision = contents.revisions.get(key);
      const isDropped = !sparesExpired && !this.#writes.has(key) && revision !== this.#live(key);
      const put = isDropped ? null : this.#writes.get(key);
      this.deletesExpired ||= isDropped;
      const version = this.#reads.has(key) ? revision?.version : undefined;
      if (revision === undefined) {
        if (put) changes.push({ type: 'create', path, data: put.data });
        // ZooKeeper has no other way to check that a znode does not exist.
        else checks.push({ type: 'create', path }, { type: 'delete', path });
      } else {
        if (put) changes.push({ type: 'setData', path, data: put.data, version });
        else if (put === null) changes.push({ type: 'delete', path, version });
        else checks.push({ type: 'check', path, version });
        const counter = put === null || version !== undefined ? layout.counterOf(key) : undefined;
        if (counter !== undefined) counters.set(counter, put === null || counters.get(counter) === true);
      }
      if (put !== undefined) changes.push(...this.#expiryOperations(key, put?.expiry));
    }
    for (const [path, isIncremented] of counters) {
      const version = contents.counters.get(path);
      if (version === undefined) checks.push({ type: 'create', path });
      else if (this.#reads.size > 0) checks.push({ type: 'check', path, version });
      if (isIncremented) changes.push({ type: 'setData', path, data: null });
    }
    return { checks, changes };
  }

  #expiryOperations(key: string, data: string | undefined): MultiOperation[] {
    const exists = this.parts.contents.expiries.has(key);
    if (data === undefined && !exists) return [];
    const path = this.parts.layout.expiryOf(key);
    return [data === undefined ? { type: 'delete', path } : { type: exists ? 'setData' : 'create', path, data }];
  }

  #write(key: string, put: Put | null): void {
    const journal = this.#journal;
    const before = this.#writes.get(key);
    if (before === undefined) this.#writers.set(key, journal.undo);
    journal.bytes +=
      (put?.data.length ?? 0) -
      (before?.data.length ?? 0) +
      (before === undefined ? OPERATION_BYTES + 2 * key.length : 0);
    this.#writes.set(key, put);
    journal.footprint?.write(this.parts.layout.entryOf(key));
    if (put === null) journal.footprint?.write(this.parts.layout.counterOf(key));
    journal.undo.push(() =>
      before === undefined ? this.#writes.delete(key) && this.#writers.delete(key) : this.#writes.set(key, before),
    );
  }

  /** Begins a read: what this attempt has written to the key, if anything. */
  #written(key: string): Put | null | undefined {
    this.#noteRead(key);
    return this.#writes.get(key);
  }

  #noteRead(key: string): void {
    const { footprint } = this.#journal;
    if (footprint === undefined) return;
    const { layout, contents } = this.parts;
    footprint.read(layout.entryOf(key), layout.queueOf(key));
    if (contents.revisions.has(key)) footprint.read(layout.counterOf(key), layout.queueOf(String(counterIndexOf(key))));
  }

  #read(key: string): Revision | undefined {
    if (this.#reads.has(key)) return this.#live(key);
    this.#journal.unread.push(() => this.#reads.delete(key));
    const now = this.parts.contents.revisions.get(key);
    this.#reads.set(key, now && { mzxid: now.mzxid, mtime: now.mtime, version: now.version });
    return this.#live(key);
  }

  #live(key: string): Revision | undefined {
    const { contents } = this.parts;
    return (contents.deadlineOf(key) ?? Number.POSITIVE_INFINITY) <= this.#now
      ? undefined
      : contents.revisions.get(key);
  }
}
