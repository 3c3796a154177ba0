import type Long from 'long';
import type { ZabError } from '../../base/model/errors.ts';
import { deadlineIn } from '../../base/model/recipe-names.ts';
import type { Stat } from '../../base/model/records.ts';
import { ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { type Octets, unsliced } from '../../base/util/bytes.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeWrite } from '../../tree/tree.ts';
import type { MirrorView } from '../mirror/mirror-view.ts';
import { oneIn } from '../runtime/clock-scope.ts';
import { lostError } from '../runtime/loss.ts';
import { nextSlice } from '../runtime/slices.ts';
import type { TimeEstimate } from '../runtime/time.ts';
import { childPath, split } from '../runtime/znodes/own-znode.ts';
import { type Codec, isPlainJson, octetsDecoder, undecodable } from '../values/codecs.ts';
import { Deadlines } from './deadlines.ts';
import { type CountedExpiry, ExpiryCounts } from './expiry-counts.ts';
import { type ExpirySighting, GuessedTime } from './guessed-time.ts';
import { type Binary, frozenJson, immutable, readable, thawed } from './immutable.ts';
import { KeyOrder } from './key-order.ts';
import { LateDeadlines } from './late-deadlines.ts';
import type { MapLayout } from './layout.ts';
import type { KeyRange } from './list-options.ts';
import { MapMemory } from './memory-guards.ts';
import { RecentDeletions } from './recent-deletions.ts';
import { UnreadableEntries } from './unreadable-entries.ts';

/** The change of one key of a {@link SharedMap}. */
export interface MapChange<T> {
  readonly key: string;
  /** Undefined if the key was deleted or has expired. */
  readonly value: T | undefined;
  /** The last value that could be read. Undefined if the key had none. */
  readonly previous: T | undefined;
}

/** Identifies a transaction. */
export type Stamp = Pick<Stat, 'mzxid' | 'mtime'>;

/** Identifies the last write of a znode. */
export type Revision = Stamp & Pick<Stat, 'version'>;

/** The znode that makes a key expire. It applies only if the same transaction wrote the entry. */
export interface Expiry extends Stamp, ExpirySighting, CountedExpiry {
  /** The stored deadline, by the ensemble's time. */
  readonly deadline: number;
}

export interface ContentsListener<T> {
  wantsChanges(): boolean;
  /** The values are in their stored form. */
  changed(key: string, value: T | Binary<T> | undefined, previous: T | Binary<T> | undefined): void;
  unreadable(error: ZabError, key: string): void;
  /** The next deadline might have changed. */
  deadlinesChanged(): void;
}

/** The memory of an entry besides its value, in bytes. */
const ENTRY_BYTES = 160;
/** What the index of an ordered map adds to that. */
const ORDER_BYTES = 36;
/** Instances of classes are taken to need this many times the size of their encoding. */
const OPAQUE_FACTOR = 8;
/** While a map loads, the memory is checked after this many bytes, which can take 30 times as much when decoded. */
const CHECK_BYTES = 64 * 1024;

/** A map with at most this many entries also finds them by their paths. */
const SMALL_MAP = 1024;
/** What that takes for each entry besides the characters of its path, in bytes. */
const BY_PATH_BYTES = 48;

const NO_STAMP: Stamp = { mzxid: ZXID_NONE, mtime: Number.NaN };

/** A key whose znode exists. It is updated in place, because each lookup in a large map misses the processor's cache. */
class Entry<T> implements Revision {
  stamp = NO_STAMP;
  version = 0;
  /** Its estimated memory, as a `Size`. */
  data = 0;
  objects = 0;
  /** Undefined if it cannot be decoded. */
  stored: T | Binary<T> | undefined;
  /** The data of a large value that expires, so that a renewal need not decode it. The tree has the same string. */
  octets: Octets | undefined;
  /** What a read finds. The entry stands for a value that has a deadline, so that reads of all others need no clock. */
  slot: Slot<T>;
  /** Its expiry znode, whether that applies or not. */
  expiry: Expiry | undefined;
  /** The expiry under which its value is counted. */
  counted: Expiry | undefined;
  /** Its last write in the step that is being applied; null for a deletion. */
  pending: ZnodeWrite | null | undefined;

  constructor(readonly key: string) {}

  get mzxid(): Long {
    return this.stamp.mzxid;
  }

  get mtime(): number {
    return this.stamp.mtime;
  }
}

type Slot<T> = T | Binary<T> | Entry<T> | undefined;

/** The writes of one transaction, or the znodes that were read together. A path can occur several times. */
interface Step {
  readonly zxid: Long;
  /** Whether the map was open and current, so that the writes are recent. */
  readonly isWitnessed: boolean;
  readonly changes: { readonly path: string; readonly write: ZnodeWrite | undefined }[];
}

/** Excludes what might be an array index, which is slow as a property name. */
const isIndexed = (key: string): boolean => typeof key === 'string' && (key.length > 10 || key.charCodeAt(0) > 0x39);

/** The time distinguishes the equal zxids of a history that a restore has replaced. */
export const isSame = (a: Stamp | undefined, b: Stamp | undefined): boolean =>
  a === undefined || b === undefined ? a === b : a.mtime === b.mtime && zxidEquals(a.mzxid, b.mzxid);

/**
 * The decoded state of a map. A node feeds it the writes of each committed transaction. Whatever else changes, as over
 * the network or while a node catches up, is read from the mirror. Both report one znode at a time without yielding, so
 * the changes are collected, and applied together in a microtask.
 */
export class Contents<T> {
  readonly time: TimeEstimate;
  readonly guess: GuessedTime;
  readonly lateDeadlines: LateDeadlines;
  readonly memory = new MapMemory();
  /** Includes the keys that have expired and are not deleted yet. */
  readonly #entries = new SteadyMap<string, Entry<T>>({ isOrdered: false });
  /**
   * The entries of a small map that were written again, by path. A node has already interned the path of a write, whereas
   * V8 would have to intern the key that is cut from it.
   */
  readonly #rewritten = new SteadyMap<string, Entry<T>>({ isOrdered: false });
  /** How many entries have a value. */
  #valueCount = 0;
  readonly #expiring = new ExpiryCounts<Expiry>();
  /** Of all expiry znodes, including those that no longer apply. */
  readonly deadlines = new Deadlines((key) => this.expiries.get(key)!.deadline);
  readonly unreadable = new UnreadableEntries();
  /** The last values of the keys that have become unreadable. The changes skip that state, and continue from these. */
  readonly #lastValues = new Map<string, T | Binary<T> | undefined>();
  /** Of all entries, including those that cannot be decoded. A revision changes with its entry. */
  readonly revisions: Pick<ReadonlyMap<string, Revision>, 'get' | 'has'> = this.#entries;
  /** The expiry znodes that have no entry. */
  readonly #orphans = new SteadyMap<string, Expiry>({ isOrdered: false });
  /** All expiry znodes, whether they apply or not. */
  readonly expiries: Pick<ReadonlyMap<string, Expiry>, 'get' | 'has'> = {
    get: (key) => this.#entries.get(key)?.expiry ?? this.#orphans.get(key),
    has: (key) => this.expiries.get(key) !== undefined,
  };
  /** The keys of one transaction share these objects. */
  #lastStamp = NO_STAMP;
  #lastExpiry: (Expiry & Pick<ZnodeWrite, 'data'>) | undefined;
  /** The versions of the deletion counters, by path. */
  readonly counters = new Map<string, number>();
  readonly deletions: RecentDeletions;
  /** The zxid that created the parent of the internal znodes. */
  incarnation: Long | undefined;
  /** The mirror's zxid at the last change. */
  zxid: Long = ZXID_NONE;
  /** Whether a value has ever had a deadline or needed copies. Until then stored values can be returned directly. */
  #hasWrappers = false;
  listener: ContentsListener<T> | undefined;
  /**
   * The slots again, for lookups. V8 interns property names and the strings that are looked up, and then compares
   * addresses. A `Map` would compare the characters of the caller's string with ours, which takes twice as long.
   */
  readonly #index: Record<string, Slot<T>> = Object.create(null);
  /** Has the keys of `#entries` and of `unreadable`, if the map is ordered. */
  readonly #order: KeyOrder<Entry<T>> | undefined;
  readonly #mirror: MirrorView;
  readonly #layout: MapLayout;
  readonly #decode: (data: Octets) => T;
  readonly #isPlainJson: boolean;
  #steps: Step[] = [];
  #isApplying = false;
  /** Set when the map is lost (runtime/loss.ts), and while the session may not read the map's own znode. */
  #refusal: (() => ZabError | undefined) | undefined;

  constructor(mirror: MirrorView, layout: MapLayout, codec: Codec<T, never>, time: TimeEstimate, isOrdered: boolean) {
    this.time = time;
    this.guess = new GuessedTime(time);
    this.lateDeadlines = oneIn(time.scope, LateDeadlines);
    if (isOrdered) this.#order = new KeyOrder({ items: this.#entries, others: this.unreadable }, time.scope);
    this.#mirror = mirror;
    this.#layout = layout;
    this.deletions = new RecentDeletions(layout);
    this.#decode = octetsDecoder(codec);
    this.#isPlainJson = isPlainJson(codec);
    mirror.onLoss = (cause) => (this.#refusal = () => lostError('map', layout.path, cause));
    mirror.on('change', ({ type, path }) => {
      if (type === 'created' && path === layout.path) this.#refusal = undefined;
      this.#read(path);
    });
    mirror.on('unreadable', (error) => {
      if (error.code === 'NO_AUTH' && error.path === layout.path)
        this.#refusal = () => (mirror.exists(layout.path) === undefined ? error : undefined);
      const key = layout.entryAt(error.path ?? '');
      if (key === undefined) return;
      this.unreadable.set(key, error);
      this.#order?.changed(key);
      this.listener?.unreadable(error, key);
    });
  }

  /** Throws if the map must not answer. */
  checkReadable(): void {
    const error = this.#refusal?.();
    if (error !== undefined) throw error;
  }

  has(key: string): boolean {
    this.checkReadable();
    const slot = isIndexed(key) ? this.#index[key] : this.#entries.get(key)?.slot;
    return (this.#hasWrappers ? this.#isLive(slot) : slot !== undefined) || this.#isUnreadable(key);
  }

  get(key: string): T | undefined {
    this.checkReadable();
    const slot = isIndexed(key) ? this.#index[key] : this.#entries.get(key)?.slot;
    const value = this.#hasWrappers ? this.#valueOf(slot) : (slot as T | undefined);
    if (value === undefined && this.#isUnreadable(key)) throw this.unreadable.get(key);
    return value;
  }

  #isUnreadable(key: string): boolean {
    return this.unreadable.size > 0 && this.unreadable.has(key) && !this.hasExpired(key);
  }

  /** Until the mirror reports the loss of a key that the session may no longer read, that key still has its value. */
  #unreadableKeys(): string[] {
    return [...this.unreadable.keys()].filter(
      (key) => this.#entries.get(key)?.stored === undefined && !this.hasExpired(key),
    );
  }

  #isLive(slot: Slot<T>): boolean {
    return slot instanceof Entry
      ? this.time.now + this.guess.lead < (slot.expiry?.deadline ?? 0) || !this.hasExpired(slot.key)
      : slot !== undefined;
  }

  #valueOf(slot: Slot<T>): T | undefined {
    if (!(slot instanceof Entry)) return readable<T | undefined>(slot);
    return this.#isLive(slot) ? readable<T | undefined>(slot.stored) : undefined;
  }

  /** A value that the caller can change, regardless of its deadline. Only the codec can copy an instance of a class. */
  copyOf(key: string): T | undefined {
    const stored = this.#entries.get(key)?.stored;
    if (stored === undefined && this.unreadable.has(key)) throw this.unreadable.get(key);
    if (this.#isPlainJson || typeof stored !== 'object' || stored === null) return thawed(stored as T);
    return this.#decode(this.#mirror.getData(this.#layout.entryOf(key))?.octets ?? ('' as Octets));
  }

  get size(): number {
    this.checkReadable();
    const { lead } = this.guess;
    const expired = this.#expiring.expiredAt(this.time.now + lead, (expiry) => this.guess.graceOf(expiry) + lead);
    return this.#valueCount - expired + (this.unreadable.size === 0 ? 0 : this.#unreadableKeys().length);
  }

  *keys(): Generator<string, undefined> {
    this.checkReadable();
    for (const { key, slot } of this.#entries.values()) if (this.#isLive(slot)) yield key;
    yield* this.#unreadableKeys();
  }

  *entries(): Generator<[string, T], undefined> {
    this.checkReadable();
    for (const { key, slot } of this.#entries.values()) {
      const value = this.#valueOf(slot);
      if (value !== undefined) yield [key, value];
    }
    for (const key of this.#unreadableKeys()) throw this.unreadable.get(key);
  }

  /** Undefined unless the map is ordered. */
  list({ first, prefix, limit }: KeyRange): [string, T][] | undefined {
    if (this.#order === undefined) return undefined;
    this.checkReadable();
    const page: [string, T][] = [];
    for (const [key, entry] of this.#order.from(first)) {
      if (page.length === limit || !key.startsWith(prefix)) break;
      const value = this.#valueOf(entry?.slot);
      if (value !== undefined) page.push([key, value]);
      else if (this.#isUnreadable(key)) throw this.unreadable.get(key);
    }
    return page;
  }

  /** Whether the deadline of a key has passed, although its entry still exists. */
  hasExpired(key: string): boolean {
    const deadline = this.deadlineOf(key);
    return deadline !== undefined && deadline <= this.time.now;
  }

  /** The data of an entry, as of the last {@link apply}. */
  dataOf(key: string): Uint8Array {
    return this.#mirror.getData(this.#layout.entryOf(key))?.data ?? new Uint8Array();
  }

  /** The expiry that applies to a key, if any. */
  expiryOf(key: string): Expiry | undefined {
    const entry = this.#entries.get(key);
    return isSame(entry?.expiry, entry?.stamp) ? entry?.expiry : undefined;
  }

  /** The value of `time.now` at which a key expires, if it does. It holds only in this process and must not be stored. */
  deadlineOf(key: string): number | undefined {
    const expiry = this.expiryOf(key);
    return expiry && expiry.deadline + this.guess.graceOf(expiry);
  }

  /** Reads what the mirror already has. Concurrent changes arrive as events. */
  async load(clock: Clock, signal: AbortSignal): Promise<void> {
    let unchecked = 0;
    const mirror = this.#mirror;
    for (const parent of [this.#layout.path, this.#layout.internal]) {
      await mirror.ready({ signal });
      const names = mirror.getChildren(parent) ?? [];
      for (let at = 0; at < names.length; at += THRESHOLDS.recipeSliceItems) {
        await nextSlice({ ...this.time.scope, clock });
        if (signal.aborted || !mirror.isCurrent) await until(signal, mirror.ready({ signal }));
        for (const name of names.slice(at, at + THRESHOLDS.recipeSliceItems)) {
          unchecked += ENTRY_BYTES + this.#read(childPath(parent, name));
          if (unchecked < CHECK_BYTES) continue;
          unchecked = 0;
          this.apply();
          this.memory.checkRoom(this.#layout.path, this.#entries.size);
        }
        this.apply();
      }
    }
    // Even the copies of an empty map add up.
    if (this.memory.copies() > 1) this.memory.checkRoom(this.#layout.path, this.#entries.size);
  }

  /** Applies the collected changes now. */
  readonly apply = (): void => {
    if (this.#isApplying) return;
    this.#isApplying = true;
    try {
      while (this.#steps.length > 0) for (const step of this.#steps.splice(0)) this.#applyStep(step);
    } finally {
      this.#isApplying = false;
    }
  };

  /** `write` is undefined for a deletion. */
  collect(path: string, zxid: Long, write: ZnodeWrite | undefined): void {
    if (this.#layout.isTransient(path)) return;
    let step = this.#steps.at(-1);
    if (step === undefined) void Promise.resolve().then(this.apply);
    if (step === undefined || !zxidEquals(step.zxid, zxid)) {
      step = { zxid, isWitnessed: this.listener !== undefined && this.#mirror.wasCurrent, changes: [] };
      this.#steps.push(step);
    }
    step.changes.push({ path, write });
  }

  /** The names of the entries that the session may not read. */
  *forbiddenNames(): Iterable<string> {
    for (const { code, path } of this.unreadable.values()) if (code === 'NO_AUTH') yield split(path!)[1];
  }

  /** A znode does not exist. The mirror reports that itself, unless the session may not read it. */
  missing(path: string): void {
    if (path === this.#layout.path) this.#refusal = undefined;
    if (this.unreadable.size === 0) return;
    for (const key of path === this.#layout.path ? [...this.unreadable.keys()] : [this.#layout.entryAt(path)!])
      if (this.unreadable.get(key)?.code === 'NO_AUTH' && this.unreadable.delete(key))
        this.collect(this.#layout.entryOf(key), this.#mirror.lastZxid, undefined);
  }

  /** Returns the size of the znode's data. */
  #read(path: string): number {
    const znode = this.#mirror.getData(path);
    if (znode === undefined) {
      this.collect(path, this.#mirror.lastZxid, undefined);
      return 0;
    }
    const { version, mzxid, mtime, czxid, dataLength } = znode.stat;
    this.collect(path, this.#mirror.lastZxid, { data: znode.octets, version, mzxid, mtime, czxid });
    return dataLength;
  }

  #applyStep({ zxid, isWitnessed, changes }: Step): void {
    const layout = this.#layout;
    /** Listeners are called when the whole step is visible. */
    const notices: (() => void)[] = [];
    const changed: (Entry<T> | undefined)[] = [];
    this.zxid = zxid;
    for (const { path, write } of changes) {
      const entry = this.#stage(path, write);
      if (entry !== undefined) changed.push(entry);
      else if (path === layout.internal) this.incarnation = write && (write.czxid ?? this.incarnation);
      else if (!layout.isCounter(path)) changed.push(this.#applyExpiry(layout.expiryAt(path), write, isWitnessed));
      else if (write === undefined) this.counters.delete(path);
      else {
        this.counters.set(path, write.version);
        this.deletions.counted(path, write);
      }
    }
    for (const entry of changed) if (entry?.pending !== undefined) this.#applyEntry(entry, entry.pending, notices);
    for (const entry of changed) if (entry !== undefined) this.#publish(entry);
    for (const notify of notices) notify();
  }

  /**
   * Returns undefined unless `path` is that of an entry. Only the last write of a step counts: a transaction can create
   * and delete a key, to check that it is missing.
   */
  #stage(path: string, write: ZnodeWrite | undefined): Entry<T> | undefined {
    const rewritten = this.#rewritten;
    const entry = (rewritten.size > 0 ? rewritten.get(path) : undefined) ?? this.#entryAt(path, write !== undefined);
    if (entry === undefined) return undefined;
    if (write === undefined && rewritten.size > 0) rewritten.delete(path);
    entry.pending = write ?? null;
    return entry;
  }

  /** Adds the entry if it is missing. */
  #entryAt(path: string, isWritten: boolean): Entry<T> | undefined {
    const key = this.#layout.entryAt(path);
    if (key === undefined) return undefined;
    let entry = this.#entries.get(key);
    if (entry === undefined) {
      entry = new Entry(unsliced(key));
      entry.expiry = this.#orphans.get(key);
      this.#entries.set(entry.key, entry);
      this.#order?.changed(entry.key);
      this.#orphans.delete(key);
      if (this.#entries.size === SMALL_MAP + 1) this.#rewritten.clear();
    } else if (isWritten && this.#entries.size <= SMALL_MAP) this.#rewritten.set(unsliced(path), entry);
    return entry;
  }

  #applyEntry(entry: Entry<T>, write: ZnodeWrite | null, notices: (() => void)[]): void {
    const { listener } = this;
    const { key } = entry;
    entry.pending = undefined;
    if (write?.version === entry.version && isSame(entry.stamp, write)) return;
    const previous = entry.stored;
    const isRenewal = previous !== undefined && write !== null && write.data === entry.octets;
    const isRetained = entry.expiry !== undefined && (write?.data?.length ?? 0) > THRESHOLDS.slabRecordBytes;
    entry.octets = isRetained ? write!.data! : undefined;
    if (!isRenewal) {
      entry.stored = undefined;
      this.memory.add(entry, -1);
      entry.data = entry.objects = 0;
    }
    if (write === null) {
      if (this.unreadable.get(key)?.code === 'MARSHALLING_ERROR') this.unreadable.delete(key);
      if (entry.stamp !== NO_STAMP) this.deletions.add(key, entry.mzxid, entry.counted?.deadline, this.zxid);
      this.#entries.delete(key);
      this.#order?.changed(key);
      if (entry.expiry !== undefined) this.#orphans.set(key, entry.expiry);
    } else {
      if (this.unreadable.size > 0) this.unreadable.delete(key);
      if (!isSame(this.#lastStamp, write)) this.#lastStamp = { mzxid: write.mzxid, mtime: write.mtime };
      entry.stamp = this.#lastStamp;
      entry.version = write.version;
      try {
        if (!isRenewal) entry.stored = this.#decoded(write.data, entry);
      } catch (cause) {
        const error = undecodable(this.#layout.entryOf(key), cause);
        this.unreadable.set(key, error);
        if (listener !== undefined) notices.push(() => listener.unreadable(error, key));
      }
    }
    const { stored } = entry;
    this.#valueCount += Number(stored !== undefined) - Number(previous !== undefined);
    const wasSkipped = this.#lastValues.size > 0 && this.#lastValues.has(key);
    const last = wasSkipped ? this.#lastValues.get(key) : previous;
    if (stored === undefined && this.unreadable.has(key)) return void this.#lastValues.set(key, last);
    if (wasSkipped) this.#lastValues.delete(key);
    if (listener?.wantsChanges() && (wasSkipped || previous !== undefined || stored !== undefined))
      notices.push(() => listener.changed(key, stored, last));
  }

  /** Makes reads find the value and the deadline that an entry has now. */
  #publish(entry: Entry<T>): void {
    const { key, stored, expiry } = entry;
    const slot = stored !== undefined && isSame(expiry, entry.stamp) ? entry : stored;
    const counted = slot === entry ? expiry : undefined;
    this.#expiring.move(entry.counted, counted);
    entry.counted = counted;
    if (slot === entry && entry.slot === entry) return;
    entry.slot = slot;
    this.#hasWrappers ||= slot === entry;
    if (!isIndexed(key)) return;
    if (slot === undefined) delete this.#index[key];
    else this.#index[key] = slot;
  }

  /** Decodes the value of an entry, and counts its memory. */
  #decoded(data: Octets | null, entry: Entry<T>): T | Binary<T> {
    const value = this.#decode(data ?? ('' as Octets));
    const size = { data: entry.key.length, objects: ENTRY_BYTES, isOpaque: false };
    if (this.#order !== undefined) size.objects += ORDER_BYTES;
    if (this.#rewritten.size > 0) size.objects += BY_PATH_BYTES + this.#layout.path.length + entry.key.length;
    const stored = this.#isPlainJson ? frozenJson(value, size) : immutable(value, size);
    entry.data = size.data;
    entry.objects = size.objects + (size.isOpaque ? OPAQUE_FACTOR * Math.max(0, (data?.length ?? 0) - size.data) : 0);
    this.memory.add(entry, 1);
    this.#hasWrappers ||= !Object.is(stored, value);
    return stored;
  }

  #applyExpiry(key: string | undefined, write: ZnodeWrite | undefined, isWitnessed: boolean): Entry<T> | undefined {
    if (key === undefined) return undefined;
    const entry = this.#entries.get(key);
    const before = entry === undefined ? this.#orphans.get(key) : entry.expiry;
    const expiry = write && this.#expiryIn(write, isWitnessed);
    if (entry !== undefined) entry.expiry = expiry;
    else if (expiry !== undefined) this.#orphans.set(key, expiry);
    else this.#orphans.delete(key);
    if (this.deadlines.change(entry?.key ?? key, before?.deadline, expiry?.deadline)) this.listener?.deadlinesChanged();
    return entry;
  }

  #expiryIn(write: ZnodeWrite, isWitnessed: boolean): Expiry {
    const { mzxid, mtime, data } = write;
    if (this.#lastExpiry?.data === data && isSame(this.#lastExpiry, write)) return this.#lastExpiry;
    const deadline = deadlineIn(data, mtime);
    const seenAt = this.time.saw(mtime);
    // A map has no listener while it opens, and the opening ends with a reading.
    if (this.listener !== undefined) this.lateDeadlines.saw(deadline, seenAt, this.#layout, this.guess);
    this.#lastExpiry = { mzxid, mtime, data, deadline, seenAt, isWitnessed, values: 0, position: 0 };
    this.guess.saw(this.#lastExpiry);
    return this.#lastExpiry;
  }
}
