import type Long from 'long';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { NamedHeap } from '../../io/async/named-heap.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import type { TreeMirror } from '../mirror/mirror-view.ts';
import type { Sighting, TimeEstimate } from '../runtime/time.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { type Codec, decoded, isThenable } from '../values/codecs.ts';
import { type Binary, immutable, readable } from './immutable.ts';
import { deadlineIn, type Layout } from './layout.ts';

/** The change of one key of a {@link SharedMap}. */
export interface MapChange<T> {
  readonly key: string;
  /** Undefined if the key was deleted, has expired or can no longer be decoded. */
  readonly value: T | undefined;
  /** Undefined if the key had no value. */
  readonly previous: T | undefined;
}

/** Identifies the last write of a znode. */
export type Revision = Pick<Stat, 'mzxid' | 'mtime' | 'version'>;

/** The znode that makes a key expire. It applies only if the same transaction wrote the entry. */
export interface Expiry extends Revision, Sighting {
  /** The stored deadline, by the ensemble's time. */
  readonly deadline: number;
}

export interface ContentsListener<T> {
  wantsChanges(): boolean;
  changed(change: MapChange<T>): void;
  unreadable(error: ZabError, key: string): void;
  /** The expiry znode of a key was written or deleted. */
  expiryChanged(key: string, expiry: Expiry | undefined): void;
}

/** A key whose znode exists. It is updated in place, because each lookup in a large map misses the processor's cache. */
class Entry<T> implements Revision {
  mzxid = ZXID_NONE;
  mtime = Number.NaN;
  version = 0;
  /** Undefined if it cannot be decoded. */
  stored: T | Binary<T> | undefined;
  /** Infinity if it has none, or no value. */
  deadline = Number.POSITIVE_INFINITY;
  /** What a read finds. The entry stands for a value that has a deadline, so that reads of all others need no clock. */
  slot: Slot<T>;

  constructor(readonly key: string) {}
}

type Slot<T> = T | Binary<T> | Entry<T> | undefined;

/** Znodes that changed together. */
interface Step {
  readonly zxid: Long;
  readonly znodes: Map<string, ZnodeData | undefined>;
}

/** Znodes that are loaded in one turn of the event loop. */
const LOAD_SLICE = 500;

/** Excludes what might be an array index, which is slow as a property name. */
const isIndexed = (key: string): boolean => typeof key === 'string' && (key.length > 10 || key.charCodeAt(0) > 0x39);

/** The time distinguishes the equal zxids of a history that a restore has replaced. */
export const isSame = (a: Revision | undefined, b: Revision | undefined): boolean =>
  a === undefined || b === undefined ? a === b : a.mtime === b.mtime && zxidEquals(a.mzxid, b.mzxid);

/**
 * The decoded state of a map. A mirror reports the changes of a transaction one by one, but without yielding. So they
 * are collected, and applied together in a microtask.
 */
export class Contents<T> {
  readonly time: TimeEstimate;
  /** Includes the keys that have expired and are not deleted yet. */
  readonly #entries = new Map<string, Entry<T>>();
  /** How many of them have a value. */
  #valueCount = 0;
  readonly #deadlines = new NamedHeap<{ readonly name: string; readonly time: number }>((a, b) => a.time - b.time);
  readonly unreadable = new Map<string, ZabError>();
  /** Of all entries, including those that cannot be decoded. A revision changes with its entry. */
  readonly revisions: ReadonlyMap<string, Revision> = this.#entries;
  readonly expiries = new Map<string, Expiry>();
  /** The versions of the deletion counters, by path. */
  readonly counters = new Map<string, number>();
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
  readonly #mirror: TreeMirror;
  readonly #layout: Layout;
  readonly #codec: Codec<T, never>;
  #steps: Step[] = [];
  #isApplying = false;

  constructor(mirror: TreeMirror, layout: Layout, codec: Codec<T, never>, time: TimeEstimate) {
    this.time = time;
    this.#mirror = mirror;
    this.#layout = layout;
    this.#codec = codec;
    mirror.on('change', ({ path }) => this.#collect(path));
    mirror.on('unreadable', (error) => {
      const key = layout.entryAt(error.path ?? '');
      if (key === undefined) return;
      this.unreadable.set(key, error);
      this.listener?.unreadable(error, key);
    });
  }

  has(key: string): boolean {
    const slot = isIndexed(key) ? this.#index[key] : this.#entries.get(key)?.slot;
    return this.#hasWrappers ? this.#isLive(slot) : slot !== undefined;
  }

  get(key: string): T | undefined {
    const slot = isIndexed(key) ? this.#index[key] : this.#entries.get(key)?.slot;
    return this.#hasWrappers ? this.#valueOf(slot) : (slot as T | undefined);
  }

  #isLive(slot: Slot<T>): boolean {
    return slot instanceof Entry ? this.time.now < slot.deadline || !this.hasExpired(slot.key) : slot !== undefined;
  }

  #valueOf(slot: Slot<T>): T | undefined {
    if (!(slot instanceof Entry)) return readable<T | undefined>(slot);
    return this.#isLive(slot) ? readable<T | undefined>(slot.stored) : undefined;
  }

  /** The value regardless of its deadline. */
  storedValue(key: string): T | undefined {
    return readable<T | undefined>(this.#entries.get(key)?.stored);
  }

  get size(): number {
    const { now } = this.time;
    const due = this.#deadlines.first(Number.POSITIVE_INFINITY, ({ time }) => time <= now);
    return this.#valueCount - due.filter(({ name }) => this.hasExpired(name)).length;
  }

  *keys(): Generator<string, undefined> {
    for (const { key, slot } of this.#entries.values()) if (this.#isLive(slot)) yield key;
  }

  *entries(): Generator<[string, T], undefined> {
    for (const { key, slot } of this.#entries.values()) {
      const value = this.#valueOf(slot);
      if (value !== undefined) yield [key, value];
    }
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
    const expiry = this.expiries.get(key);
    return expiry !== undefined && isSame(expiry, this.revisions.get(key)) ? expiry : undefined;
  }

  /** The value of `time.now` at which a key expires, if it does. It holds only in this process and must not be stored. */
  deadlineOf(key: string): number | undefined {
    const expiry = this.expiryOf(key);
    return expiry && expiry.deadline + this.time.graceOf(expiry);
  }

  /** Reads what the mirror already has. Concurrent changes arrive as events. */
  async load(clock: Clock, signal: AbortSignal): Promise<void> {
    const mirror = this.#mirror;
    for (const parent of [this.#layout.path, this.#layout.internal]) {
      await mirror.ready({ signal });
      const names = mirror.getChildren(parent) ?? [];
      for (let at = 0; at < names.length; at += LOAD_SLICE) {
        if (at > 0) await new Promise<void>((resolve) => clock.defer(resolve));
        await until(signal, mirror.ready({ signal }));
        for (const name of names.slice(at, at + LOAD_SLICE)) this.#collect(childPath(parent, name));
        this.apply();
      }
    }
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

  #collect(path: string): void {
    if (this.#layout.isTransient(path)) return;
    const zxid = this.#mirror.lastZxid;
    let step = this.#steps.at(-1);
    if (step === undefined) void Promise.resolve().then(this.apply);
    if (step === undefined || !zxidEquals(step.zxid, zxid)) this.#steps.push((step = { zxid, znodes: new Map() }));
    step.znodes.set(path, this.#mirror.getData(path));
  }

  #applyStep({ zxid, znodes }: Step): void {
    const layout = this.#layout;
    /** Listeners are called when the whole step is visible. */
    const notices: (() => void)[] = [];
    const changed: (Entry<T> | undefined)[] = [];
    this.zxid = zxid;
    for (const [path, znode] of znodes) {
      const key = layout.entryAt(path);
      if (key !== undefined) changed.push(this.#applyEntry(key, path, znode, notices));
      else if (path === layout.internal) this.incarnation = znode?.stat.czxid;
      else if (!layout.isCounter(path)) changed.push(this.#applyExpiry(layout.expiryAt(path), znode));
      else if (znode === undefined) this.counters.delete(path);
      else this.counters.set(path, znode.stat.version);
    }
    for (const entry of changed) if (entry !== undefined) this.#publish(entry);
    for (const notify of notices) notify();
  }

  /** Returns the entry if it has changed. */
  #applyEntry(key: string, path: string, znode: ZnodeData | undefined, notices: (() => void)[]): Entry<T> | undefined {
    const { listener } = this;
    let entry = this.#entries.get(key);
    if (isSame(entry, znode?.stat)) return undefined;
    if (entry === undefined) this.#entries.set(key, (entry = new Entry(key)));
    const previous = entry.stored;
    entry.stored = undefined;
    if (znode === undefined) {
      if (this.unreadable.get(key)?.code === 'MARSHALLING_ERROR') this.unreadable.delete(key);
      this.#entries.delete(key);
    } else {
      this.unreadable.delete(key);
      ({ mzxid: entry.mzxid, mtime: entry.mtime, version: entry.version } = znode.stat);
      try {
        entry.stored = decoded(this.#decoder, znode.data ?? new Uint8Array(), path);
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        this.unreadable.set(key, error);
        if (listener !== undefined) notices.push(() => listener.unreadable(error, key));
      }
    }
    const { stored } = entry;
    this.#valueCount += Number(stored !== undefined) - Number(previous !== undefined);
    if (listener?.wantsChanges() && (previous !== undefined || stored !== undefined)) {
      const change = { key, value: readable<T | undefined>(stored), previous: readable<T | undefined>(previous) };
      notices.push(() => listener.changed(change));
    }
    return entry;
  }

  /** Makes reads find the value and the deadline that an entry has now. */
  #publish(entry: Entry<T>): void {
    const { key, stored } = entry;
    const deadline = (stored === undefined ? undefined : this.expiryOf(key)?.deadline) ?? Number.POSITIVE_INFINITY;
    const slot = deadline === Number.POSITIVE_INFINITY ? stored : entry;
    if (deadline !== entry.deadline) {
      entry.deadline = deadline;
      if (slot === entry) this.#deadlines.add({ name: key, time: deadline });
      else this.#deadlines.remove(key);
    }
    if (Object.is(slot, entry.slot)) return;
    entry.slot = slot;
    this.#hasWrappers ||= slot === entry;
    if (!isIndexed(key)) return;
    if (slot === undefined) delete this.#index[key];
    else this.#index[key] = slot;
  }

  readonly #decoder: Pick<Codec<T | Binary<T>>, 'decode'> = {
    decode: (data) => {
      const value = this.#codec.decode(data);
      if (isThenable(value)) {
        value.then(undefined, () => {});
        throw new TypeError('the codec is asynchronous, which a map does not support');
      }
      const stored = immutable(value);
      this.#hasWrappers ||= !Object.is(stored, value);
      return stored;
    },
  };

  #applyExpiry(key: string | undefined, znode: ZnodeData | undefined): Entry<T> | undefined {
    if (key === undefined) return undefined;
    let expiry: Expiry | undefined;
    if (znode === undefined) this.expiries.delete(key);
    else {
      const { mzxid, mtime, version } = znode.stat;
      expiry = { mzxid, mtime, version, deadline: deadlineIn(znode), seenAt: this.time.saw(mtime) };
      this.expiries.set(key, expiry);
    }
    this.listener?.expiryChanged(key, expiry);
    return this.#entries.get(key);
  }
}
