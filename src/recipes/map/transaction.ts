import type { WaitOptions } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import { badArgument, show } from '../../session/arguments.ts';
import type { Incarnation } from '../exactly-once.ts';
import { checkedOptions, refuseLookalikes } from '../options.ts';
import { bytesOf, type Codec, decoded, encoded } from '../values/codecs.ts';
import type { Contents, Revision } from './contents.ts';
import { immutable, readable } from './immutable.ts';
import { checkKey, type Layout } from './layout.ts';

/** Options of a write to a {@link SharedMap}. */
export interface MapWriteOptions extends WaitOptions {
  /**
   * Deletes the key this many ms after the write, unless it is written again. `Infinity` means never.
   *
   * @default Infinity; `update` keeps the key's expiry
   */
  readonly ttl?: number;
}

/** The argument of {@link SharedMap.transaction}. Reads see one consistent state and the transaction's own writes. */
export interface MapTransaction<T, Input = T> {
  /** Throws MARSHALLING_ERROR if the entry cannot be decoded. */
  get(key: string): T | undefined;
  /** Whether the entry exists, even if it cannot be decoded. */
  has(key: string): boolean;
  /** As {@link SharedMap.versionOf}, before the transaction's own writes. */
  versionOf(key: string): string | undefined;
  /** Creates or replaces an entry. */
  set(key: string, value: Input, options?: Pick<MapWriteOptions, 'ttl'>): void;
  /** Deletes an entry, and returns whether it existed. */
  delete(key: string): boolean;
}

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
}

const LOOKALIKES = Object.freeze({ ttlMs: 'ttl', expiresIn: 'ttl', expires: 'ttl' } as const);

export const versionOf = (revision: Revision | undefined): string | undefined => revision?.mzxid.toString(16);

/** The data of the expiry znode for these options. Throws BAD_ARGUMENTS. */
export function expiryOf(options: MapWriteOptions | undefined, path: string): string | undefined {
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
  options: MapWriteOptions | undefined,
): Put {
  checkKey(key, layout.path);
  const path = layout.entryOf(key);
  return { expiry: expiryOf(options, path), data: encoded(codec, value, path) };
}

/** One attempt of a transaction. It must be filled and finished without yielding, so that it reads a single state. */
export class Draft<T, Input> implements MapTransaction<T, Input> {
  readonly #parts: MapParts<T, Input>;
  readonly #reads = new Map<string, Revision | undefined>();
  /** Null deletes the key. */
  readonly #writes = new Map<string, Put | null>();
  /** Keys whose expiry znode no longer applies. */
  readonly #obsolete: string[] = [];
  #isFinished = false;

  constructor(parts: MapParts<T, Input>) {
    this.#parts = parts;
  }

  /** Whether the map still shows what was read. */
  get isValid(): boolean {
    return [...this.#reads].every(([key, revision]) => this.#parts.contents.revisions.get(key) === revision);
  }

  /** The state that the reads depend on is gone if the internal znodes have been recreated. */
  get incarnation(): Incarnation | undefined {
    const { incarnation, zxid } = this.#parts.contents;
    return this.#reads.size > 0 && incarnation !== undefined ? { czxid: incarnation, pzxid: zxid } : undefined;
  }

  get(key: string): T | undefined {
    const { contents, codec, layout } = this.#parts;
    const put = this.#written(key);
    if (put === null) return undefined;
    if (put !== undefined) return readable(immutable(decoded(codec, bytesOf(put.data), layout.entryOf(key))));
    const error = this.#read(key) && contents.unreadable.get(key);
    if (error) throw error;
    return contents.get(key);
  }

  has(key: string): boolean {
    const put = this.#written(key);
    return put === undefined ? this.#read(key) !== undefined : put !== null;
  }

  versionOf(key: string): string | undefined {
    this.#check(key);
    return versionOf(this.#read(key));
  }

  set(key: string, value: Input, options?: MapWriteOptions): void {
    this.put(key, putOf(this.#parts, key, value, options));
  }

  delete(key: string): boolean {
    const existed = this.has(key);
    this.put(key, null);
    return existed;
  }

  /** Like `delete`, but a concurrent write of the key is no conflict. */
  discard(key: string): boolean {
    if (!this.#parts.contents.revisions.has(key)) return this.delete(key);
    this.put(key, null);
    return true;
  }

  /** Writes without reading. */
  put(key: string, put: Put | null): void {
    this.#check(key);
    this.#writes.set(key, put);
  }

  /** Deletes the expiry znode of a key, provided that its entry is unchanged. */
  dropExpiry(key: string): void {
    this.#read(key);
    this.#obsolete.push(key);
  }

  /** Ends the attempt. Returns the operations of its transaction, or none if it would change nothing. */
  finish(): readonly MultiOperation[] {
    this.#isFinished = true;
    const { layout, contents } = this.#parts;
    const checks: MultiOperation[] = [];
    const changes = this.#obsolete.flatMap((key) => this.#expiryOperations(key, undefined));
    /** The counters that the transaction uses, and whether it increments them. */
    const counters = new Map<string, boolean>();
    for (const key of new Set([...this.#reads.keys(), ...this.#writes.keys()])) {
      const [path, counter] = [layout.entryOf(key), layout.counterOf(key)];
      const [revision, put] = [contents.revisions.get(key), this.#writes.get(key)];
      const version = this.#reads.has(key) ? revision?.version : undefined;
      if (revision === undefined) {
        if (put) changes.push({ type: 'create', path, data: put.data });
        // ZooKeeper has no other way to check that a znode does not exist.
        else checks.push({ type: 'create', path }, { type: 'delete', path });
      } else {
        if (put) changes.push({ type: 'setData', path, data: put.data, version });
        else if (put === null) changes.push({ type: 'delete', path, version });
        else checks.push({ type: 'check', path, version });
        if (put === null) counters.set(counter, true);
        else if (version !== undefined && !counters.has(counter)) counters.set(counter, false);
      }
      if (put !== undefined) changes.push(...this.#expiryOperations(key, put?.expiry));
    }
    if (changes.length === 0) return [];
    for (const [path, isIncremented] of counters) {
      const version = contents.counters.get(path);
      if (version === undefined) checks.push({ type: 'create', path });
      else if (this.#reads.size > 0) checks.push({ type: 'check', path, version });
      if (isIncremented) changes.push({ type: 'setData', path, data: null });
    }
    return [...checks, ...changes];
  }

  #expiryOperations(key: string, data: string | undefined): MultiOperation[] {
    const path = this.#parts.layout.expiryOf(key);
    const exists = this.#parts.contents.expiries.has(key);
    if (data === undefined) return exists ? [{ type: 'delete', path }] : [];
    return [{ type: exists ? 'setData' : 'create', path, data }];
  }

  #check(key: string): void {
    const { path } = this.#parts.layout;
    if (this.#isFinished) throw badArgument('the transaction has ended: use it only until its function returns', path);
    checkKey(key, path);
  }

  #written(key: string): Put | null | undefined {
    this.#check(key);
    return this.#writes.get(key);
  }

  #read(key: string): Revision | undefined {
    const revision = this.#parts.contents.revisions.get(key);
    this.#reads.set(key, revision);
    return revision;
  }
}
