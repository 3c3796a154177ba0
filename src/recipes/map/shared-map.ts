import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { isThenable } from '../../base/validation/rules.ts';
import { show } from '../../base/validation/values.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import type { WaitSubject } from '../../client/kept/wait.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { nodeOf } from '../../client/session/internals.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { asLibrary, markWrites, repeatable } from '../../client/session/repeatable.ts';
import type { Clock } from '../../seams/clock.ts';
import type { TreeMirror } from '../mirror/mirror-view.ts';
import { withWaitOptions } from '../runtime/call.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { recipePath } from '../runtime/options.ts';
import { runtimeOf } from '../runtime/runtime.ts';
import { WriteCall } from '../runtime/writer/write-call.ts';
import { type Codec, checkedCodec } from '../values/codecs.ts';
import { FunctionResult } from '../values/function-result.ts';
import { updated } from '../values/revisions.ts';
import type { Attempt } from './attempt.ts';
import type { Contents, MapChange } from './contents.ts';
import { DirectReads, running } from './direct-reads.ts';
import { expiryOf, keepsExpiry, type MapParts, putOf, versionOf } from './draft.ts';
import type { Put } from './entry-writes.ts';
import { closedError } from './errors.ts';
import { IncrementWrite } from './increment-write.ts';
import { checkKey } from './layout.ts';
import { type MapListOptions, rangeOf } from './list-options.ts';
import { type MapCopy, type MapSource, writesThrough } from './map-copy.ts';
import { checkRoomForResult } from './memory-guards.ts';
import { type CopyUse, OpenMaps } from './open-maps.ts';
import type { MapWrite } from './planner.ts';
import { PutAnswers } from './put-answers.ts';
import {
  DraftTransaction,
  MAP_PARTS,
  type MapTransaction,
  type MapWriteOptions,
  requiredExpiry,
} from './transaction.ts';
import { MAP_USAGES } from './usages.ts';

const NO_RETURN =
  'the function of update returned undefined: return the value, even if it is unchanged. To delete the key, use map.transaction((tx) => tx.delete(key))';
const NOT_ORDERED = 'list needs an index of the keys: pass the option ordered: true to SharedMap.open';

/** Options of {@link SharedMap.open}. `signal` and `timeout` apply only to that call. */
export interface SharedMapOptions<T, Input = T> extends WaitOptions {
  /** How the values are stored: `json()`, `text`, `int`, `long`, `decimal`, `bytes`, or your own synchronous codec. */
  readonly codec: Codec<T, Input>;
  /**
   * Keeps an index of the keys in this process, which {@link SharedMap.list} needs.
   * @default false
   */
  readonly ordered?: boolean | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/** Events of a {@link SharedMap}. */
export interface SharedMapEvents<T> extends RecipeEvents {
  /** A key was written or deleted. The map already shows the whole transaction. */
  change: [change: MapChange<T>];
  /** An entry cannot be decoded, or the session may not read it. This replaces its `change`. */
  unreadable: [error: ZabError, key: string];
  /** The map became current, or was disconnected and now serves its last state. */
  current: [isCurrent: boolean];
  /** Expired keys could not be deleted, for example for lack of permission. It will be retried. */
  failed: [error: unknown];
}

/**
 * A replicated map from strings to typed values, each stored in a child of the znode at `path`. Reads are synchronous
 * and local, and never show part of a transaction. Values are frozen, because all readers share them.
 *
 * A write is applied exactly once, and resolves when this map shows it. If it is cancelled in flight, or the session
 * ends before the reply, it rejects with the outcome `unknown`. Past 100,000 pending writes, 512 MiB of their values or
 * the memory that the process has for them, it rejects with OVERLOADED.
 *
 * `T` is the type that is read, and `Input` the type that is written: see {@link Codec}.
 */
export class SharedMap<T, Input = T> extends GuardedEmitter<SharedMapEvents<T>> implements AsyncDisposable {
  /** The parent of the entries. It need not exist. */
  readonly path: string;
  readonly #maps: OpenMaps;
  readonly #use: CopyUse<T, Input>;
  readonly #copy: MapCopy<T, Input>;
  readonly #parts: MapParts<T, Input>;
  readonly #contents: Contents<T>;
  readonly #subject: WaitSubject;
  readonly #closing = new AbortController();
  #closed: Promise<void> | undefined;

  private constructor(given: MapSource, maps: OpenMaps, use: CopyUse<T, Input>) {
    super(listenerErrorsOf(given));
    const { terms, parts } = use.copy;
    const closing = this.#closing.signal;
    MAP_PARTS.set(this, { parts, closing });
    this.path = terms.path;
    this.#maps = maps;
    this.#use = use;
    this.#copy = use.copy;
    this.#parts = parts;
    this.#contents = parts.contents;
    this.#subject = {
      clock: terms.clock,
      get source() {
        return parts.source();
      },
      path: this.path,
      interrupt: closing,
    };
  }

  /**
   * Opens the map at `path`, and resolves when it has every entry that was committed before the call. Given a node or
   * `node.session`, it reads that node's tree and writes through `node.session`. With a `KeptSession` it survives
   * session expiry; with a plain session its reads throw after an expiry.
   *
   * The open maps of one path on a node or a session share one copy of the entries if their options are the same. Two
   * results of `json` are the same codec if they have the same schema or check, or none. Rejects with QUOTA_EXCEEDED if
   * a new copy does not fit into the memory.
   */
  static async open<T, Input = T>(
    source: EnsembleNode | Session | KeptSession,
    path: string,
    options: SharedMapOptions<T, Input>,
  ): Promise<SharedMap<T, Input>> {
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a node or a session');
    const from = nodeOf(source) ?? source;
    const session = writesThrough(from);
    const { codec, clock = clockOf(session), ordered = false } = checkOptions(MAP_USAGES.open, options, path);
    const terms = { path: recipePath(path) || '/', codec: checkedCodec(codec), clock, ordered };
    if (typeof ordered !== 'boolean')
      throw badArgument(`the option ordered must be true or false, not ${show(ordered)}`, terms.path);
    const maps = runtimeOf(from).one(OpenMaps);
    const subject = { clock, source: session, path: terms.path, usage: MAP_USAGES.open };
    return new this(source, maps, await withWaitOptions(subject, options, ({ signal }) => maps.open(terms, signal)));
  }

  /** @internal */
  protected override listening(): void {
    if (!this.#closing.signal.aborted) this.#copy.audience.add(this);
  }

  // ---- reads ----

  /** The value of a key. Undefined if there is none or it has expired. Throws if the entry is {@link unreadable}. */
  get(key: string): T | undefined {
    return running.reads === undefined ? this.#contents.get(key) : running.reads.get(this.#parts, key);
  }

  /** Whether a key exists, even if its entry is {@link unreadable}. */
  has(key: string): boolean {
    return (running.reads?.draftFor(this.#parts, key) ?? this.#contents).has(key);
  }

  /** The number of keys. */
  get size(): number {
    return this.#all('size').size;
  }

  /** The keys, in no particular order. As with a `Map`, an iteration that yields can see later changes. */
  keys(): ReturnType<Map<string, T>['keys']> {
    return this.#all('keys').keys();
  }

  /** The values, in the order of {@link keys}. Like {@link get}, it throws at an unreadable entry. */
  *values(): ReturnType<Map<string, T>['values']> {
    for (const [, value] of this.#all('values').entries()) yield value;
  }

  /** The keys with their values, in the order of {@link keys}. */
  entries(): ReturnType<Map<string, T>['entries']> {
    return this.#all('an iteration').entries();
  }

  /** The same as {@link entries}. */
  [Symbol.iterator](): ReturnType<Map<string, T>['entries']> {
    return this.entries();
  }

  /** Calls `callback` for each entry. */
  forEach(callback: (value: T, key: string, map: this) => void, thisArg?: unknown): void {
    for (const [key, value] of this) callback.call(thisArg, value, key, this);
  }

  /**
   * A page of entries, in the order in which `<` compares their keys. The map must have been opened with `ordered: true`.
   * Like {@link get}, it throws if an entry of the page is unreadable.
   */
  list(options?: MapListOptions): [key: string, value: T][] {
    const page = this.#all('list').list(rangeOf(options, this.path));
    if (page === undefined) throw badArgument(NOT_ORDERED, this.path);
    return page;
  }

  /**
   * The version of an entry for {@link trySet}, or undefined if it does not exist. It is the same in all clients, and
   * changes with every write.
   */
  versionOf(key: string): string | undefined {
    const draft = running.reads?.draftFor(this.#parts, key);
    if (draft !== undefined) return draft.versionOf(key);
    this.#contents.checkReadable();
    return this.#contents.hasExpired(key) ? undefined : versionOf(this.#contents.revisions.get(key));
  }

  /** The ms until a key expires: Infinity if it does not, and undefined if it does not exist. */
  ttlOf(key: string): number | undefined {
    const draft = running.reads?.draftFor(this.#parts, key);
    if (draft !== undefined) return draft.ttlOf(key);
    const contents = this.#contents;
    contents.checkReadable();
    const left = Math.ceil((contents.deadlineOf(key) ?? Number.POSITIVE_INFINITY) - Math.max(0, contents.time.now));
    return left > 0 && contents.has(key) ? left : undefined;
  }

  /** A snapshot of the entries whose values cannot be read, with their errors: MARSHALLING_ERROR or NO_AUTH. */
  get unreadable(): ReadonlyMap<string, ZabError> {
    return this.#contents.unreadable.snapshot;
  }

  /**
   * Whether the map is receiving changes. While this is false, it serves its last state. If it can never be current
   * again, as after the failure of the replica, its reads throw with the code of that cause.
   */
  get isCurrent(): boolean {
    return this.#copy.mirror.isCurrent && !this.#closing.signal.aborted;
  }

  /** The map has every change that was committed more than this many ms ago. See {@link TreeMirror.staleness}. */
  get staleness(): number {
    // The mirror can be a microtask ahead of the contents.
    asLibrary(this.#contents.apply);
    return this.#copy.mirror.staleness;
  }

  /** Resolves when the map shows every write that any client completed before the call. */
  sync(options?: WaitOptions): Promise<void> {
    return withWaitOptions(this.#subject, options, ({ signal }) => this.#copy.sync(signal));
  }

  /**
   * Resolves to the value of a key as soon as `accept` returns true for it. `accept` gets `undefined` while the key is
   * missing or has expired. It is first called when the map shows every write that any client completed before this
   * call, and then after changes of the key, but can miss a value that is replaced at once. Rejects if `accept` throws,
   * if the entry is {@link unreadable}, and if the map is closed or can never be current again.
   */
  when<Accepted extends T | undefined>(
    key: string,
    accept: (value: T | undefined) => value is Accepted,
    options?: WaitOptions,
  ): Promise<Accepted>;
  /** With a condition that is no type guard. */
  when(
    key: string,
    accept: (value: T | undefined) => boolean | Promise<boolean>,
    options?: WaitOptions,
  ): Promise<T | undefined>;
  async when(key: string, accept: (value: T | undefined) => unknown, options?: WaitOptions): Promise<T | undefined> {
    checkKey(key, this.path);
    this.#checkFunction(accept);
    const subject = { ...this.#subject, path: this.#parts.layout.entryOf(key) };
    return withWaitOptions(subject, options, async ({ signal }) => {
      await this.#copy.sync(signal);
      return this.#copy.waits.when(key, accept, signal);
    });
  }

  /** The contents, for a read of all keys. Throws BAD_ARGUMENTS in the function of an update or a transaction. */
  #all(call: string): Contents<T> {
    running.reads?.checkReadOfAll(this.#parts, call);
    return this.#contents;
  }

  // ---- writes ----

  /** Creates or replaces an entry. A key is any string of up to 1024 UTF-16 code units. */
  async set(key: string, value: Input, options?: MapWriteOptions): Promise<void> {
    const put = putOf(this.#parts, key, value, checkOptions(MAP_USAGES.set, options, this.path));
    const keepsExpiry = options?.keepTtl === true;
    const body = (attempt: Attempt): void => attempt.draftOf(this.#parts).set(key, put, keepsExpiry);
    await this.#submit({ key, isBlind: !keepsExpiry, bytes: put.data.length, put, body }, options, key);
  }

  /** Deletes an entry, and resolves to whether it existed. Rejects with NOT_EMPTY if its znode has children. */
  async delete(key: string, options?: WriteOptions): Promise<boolean> {
    checkKey(key, this.path);
    checkOptions(MAP_USAGES.delete, options, this.path);
    return this.#submit({ key, body: (attempt) => attempt.draftOf(this.#parts).discard(key) }, options);
  }

  /** Makes a key expire `ttl` ms from now, or never with `Infinity`. Resolves to false if it does not exist. */
  async expire(key: string, ttl: number, options?: WriteOptions): Promise<boolean> {
    checkKey(key, this.path);
    checkOptions(MAP_USAGES.expire, options, this.path);
    const expiry = requiredExpiry(ttl, this.path);
    return this.#submit({ key, body: (attempt) => attempt.draftOf(this.#parts).expire(key, expiry) }, options);
  }

  /**
   * Compare-and-set: sets the value if the entry still has the version that {@link versionOf} returned, and otherwise
   * resolves to false. With `undefined` it only creates an entry.
   */
  async trySet(key: string, value: Input, version: string | undefined, options?: MapWriteOptions): Promise<boolean> {
    const put = putOf(this.#parts, key, value, checkOptions(MAP_USAGES.trySet, options, this.path));
    if (version !== undefined && typeof version !== 'string')
      throw badArgument(`the version must be a result of versionOf, not ${show(version)}`, this.path);
    const keepsExpiry = options?.keepTtl === true;
    const body = (attempt: Attempt): boolean => {
      const draft = attempt.draftOf(this.#parts);
      if (draft.versionOf(key) !== version) return false;
      draft.set(key, put, keepsExpiry);
      return true;
    };
    return this.#submit({ key, bytes: put.data.length, body }, options, key);
  }

  /**
   * Atomically replaces a value with `change(value)`, and resolves to the result. `change` gets a copy of the value, or
   * `undefined` for a missing key, and only then can it return `undefined`. It must be synchronous. It is called again
   * after a conflict, so it should have no side effects, and a write that it starts fails the call. Rejects with
   * MARSHALLING_ERROR if the entry cannot be decoded. A field that it only copies keeps its stored form, and
   * stored fields that the schema ignores are retained. It can read this map as a {@link transaction} can.
   */
  update(key: string, change: (value: T | undefined) => Input, options?: MapWriteOptions): Promise<T>;
  /** With a function that can leave a missing key missing. */
  update(
    key: string,
    change: (value: T | undefined) => Input | undefined,
    options?: MapWriteOptions,
  ): Promise<T | undefined>;
  async update(
    key: string,
    change: (value: T | undefined) => Input | undefined,
    options?: MapWriteOptions,
  ): Promise<T | undefined> {
    checkKey(key, this.path);
    this.#checkFunction(change);
    const parts = this.#parts;
    checkOptions(MAP_USAGES.update, options, this.path);
    const [expiry, keeps] = [expiryOf(options, this.path), keepsExpiry(options)];
    const changed = repeatable(this.path, change);
    const body = (attempt: Attempt): T | undefined => {
      const draft = attempt.draftOf(parts);
      const seen = draft.get(key);
      const reads = new DirectReads(attempt, parts);
      const value = this.#synchronous(reads.during(changed, seen));
      write.footprint = reads.footprintWith(key);
      if (value === undefined && seen === undefined) return undefined;
      if (value === undefined) throw badArgument(NO_RETURN, parts.layout.entryOf(key));
      const old = (): Put['data'] | null => (seen === undefined ? null : draft.dataOf(key));
      // A function that has read the map can have copied the value from there.
      const result = write.footprint === undefined ? new FunctionResult(value, change) : value;
      const stored = updated(parts.codec, old, result, parts.layout.entryOf(key));
      draft.set(key, { data: stored.data, expiry }, keeps);
      return stored.value;
    };
    const write: MapWrite<T | undefined> = { key, body, footprint: undefined };
    return this.#submit(write, options, key);
  }

  /**
   * Atomically adds `by`, which can be negative, and resolves to the new value. A missing key starts at 0. The leader
   * computes the sum, so concurrent increments do not conflict. The codec must be `int`, `long` or `decimal`. Rejects
   * with BAD_ARGUMENTS if it cannot hold the sum, and with MARSHALLING_ERROR if the entry cannot be decoded.
   */
  increment(this: SharedMap<number>, key: string, by = 1, options?: MapWriteOptions): Promise<number> {
    // An async function would take a quarter of the call's time and memory.
    try {
      checkKey(key, this.path);
      const write = new IncrementWrite(this.#parts, key, by, checkOptions(MAP_USAGES.increment, options, this.path));
      return this.#submit(write, options, key);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /**
   * Atomically reads and writes keys of this and other maps, puts elements into queues and completes a delivery.
   * Resolves to what `body` returns. If it throws, nothing is written. `body` must be synchronous. It is called again if
   * a key that it read has changed or an id that it put is in use, so it should have no side effects, and a write that
   * it starts without `tx` fails the call. A direct read of one key of its maps counts as a read through `tx`, and a
   * read of all their keys, such as `size` or `list`, throws BAD_ARGUMENTS.
   */
  async transaction<Result>(body: (tx: MapTransaction<T, Input>) => Result, options?: WriteOptions): Promise<Result> {
    this.#checkFunction(body);
    checkOptions(MAP_USAGES.transaction, options, this.path);
    const repeated = repeatable(this.path, body);
    const answers = new PutAnswers();
    const run = (attempt: Attempt): Result =>
      DraftTransaction.run(attempt, this.#parts, answers, (tx) => this.#synchronous(repeated(tx)));
    return this.#submit({ key: undefined, body: run }, options);
  }

  /**
   * Ends the events of this map. Its pending and later writes reject with ABORTED. It remains readable, and changes only
   * for as long as another open map shares its entries.
   */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return this.#closed;
    const { writer, audience, mirror } = this.#copy;
    const { wasCurrent } = mirror;
    this.#closing.abort(closedError(this.path));
    writer.cancel(this.#use, this.#closing.signal.reason);
    audience.delete(this);
    this.#closed = this.#maps.close(this.#use);
    if (wasCurrent) this.emit('current', false);
    return this.#closed;
  }

  /** The same as {@link close}. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * Resolves when the map shows the write, which can give the key `stored` a value. Throws for invalid options, and if
   * the write is not accepted.
   */
  #submit<Result>(write: MapWrite<Result>, options?: WriteOptions, stored?: string): Promise<Result> {
    const call = new WriteCall(write, this.#subject, options);
    this.#closing.signal.throwIfAborted();
    call.owner = this.#use;
    if (call.payer !== undefined && stored !== undefined && !this.has(stored))
      checkRoomForResult(this.#parts.source(), this.path);
    return this.#copy.writer.submit(call);
  }

  #checkFunction(value: unknown): void {
    if (typeof value !== 'function') throw badArgument(`expected a function, not ${show(value)}`, this.path);
  }

  #synchronous<Result>(result: Result): Result {
    if (!isThenable(result)) return result;
    result.then(undefined, () => {});
    throw badArgument('the function must be synchronous, but it returned a promise', this.path);
  }
}
markWrites(SharedMap.prototype, 'set', 'delete', 'expire', 'trySet', 'update', 'increment', 'transaction');
