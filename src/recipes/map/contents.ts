import type Long from 'long';
import { NamedHeap } from '../../async/named-heap.ts';
import { until } from '../../async/waits.ts';
import { ZabError } from '../../model/errors.ts';
import type { Stat } from '../../model/records.ts';
import { ZXID_NONE, zxidEquals } from '../../model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { LeaderTime } from '../leader-time.ts';
import type { TreeMirror } from '../mirror/mirror-view.ts';
import { childPath } from '../own-znode.ts';
import { type Codec, decoded, isThenable } from '../values/codecs.ts';
import { Binary, immutable, readable } from './immutable.ts';
import type { Layout } from './layout.ts';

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
export interface Expiry extends Revision {
  /** By the leader's wall clock. */
  readonly deadline: number;
}

export interface ContentsListener<T> {
  changed(change: MapChange<T>): void;
  unreadable(error: ZabError, key: string): void;
  /** The expiry znode of a key was written or deleted. */
  expiryChanged(key: string, expiry: Expiry | undefined): void;
}

/** Stands for a value that has a deadline, so that reads of all others need no clock. */
class Expiring<T> extends Binary<T | undefined> {
  constructor(
    readonly stored: T | Binary<T>,
    deadline: number,
    time: LeaderTime,
  ) {
    super(() => (time.now < deadline ? readable(stored) : undefined));
  }
}

type Slot<T> = T | Binary<T> | Expiring<T>;

/** Znodes that changed together. */
interface Step {
  readonly zxid: Long;
  readonly znodes: Map<string, ZnodeData | undefined>;
}

/** Znodes that are loaded in one turn of the event loop. */
const LOAD_SLICE = 500;

/** Excludes what might be an array index, which is slow as a property name. */
const isIndexed = (key: string): boolean => typeof key === 'string' && (key.length > 10 || key.charCodeAt(0) > 0x39);

const revisionOf = ({ mzxid, mtime, version }: Stat): Revision => ({ mzxid, mtime, version });

/** The time distinguishes the equal zxids of a history that a restore has replaced. */
const isSame = (a: Revision | undefined, b: Revision | undefined): boolean =>
  a === undefined || b === undefined ? a === b : zxidEquals(a.mzxid, b.mzxid) && a.mtime === b.mtime;

/**
 * The decoded state of a map. A mirror reports the changes of a transaction one by one, but without yielding. So they
 * are collected, and applied together in a microtask.
 */
export class Contents<T> {
  readonly time: LeaderTime;
  /** Includes the keys that have expired and are not deleted yet. */
  readonly #values = new Map<string, Slot<T>>();
  readonly #deadlines = new NamedHeap<{ readonly name: string; readonly time: number }>((a, b) => a.time - b.time);
  readonly unreadable = new Map<string, ZabError>();
  /** Of all entries, including those that cannot be decoded. */
  readonly revisions = new Map<string, Revision>();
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
   * The same as `#values`, for lookups. V8 interns property names and the strings that are looked up, and then compares
   * addresses. A `Map` would compare the characters of the caller's string with ours, which takes twice as long.
   */
  readonly #index: Record<string, Slot<T>> = Object.create(null);
  readonly #mirror: TreeMirror;
  readonly #layout: Layout;
  readonly #codec: Codec<T, never>;
  #steps: Step[] = [];
  #isApplying = false;

  constructor(mirror: TreeMirror, layout: Layout, codec: Codec<T, never>, clock: Clock) {
    this.time = new LeaderTime(clock);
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
    const isStored = isIndexed(key) ? key in this.#index : this.#values.has(key);
    return isStored && !(this.#hasWrappers && this.hasExpired(key));
  }

  get(key: string): T | undefined {
    const slot = isIndexed(key) ? this.#index[key] : this.#values.get(key);
    return this.#hasWrappers ? readable<T | undefined>(slot) : (slot as T | undefined);
  }

  /** The value regardless of its deadline. */
  storedValue(key: string): T | undefined {
    return readable(this.#storedAt(key));
  }

  get size(): number {
    const { now } = this.time;
    return this.#values.size - this.#deadlines.first(Number.POSITIVE_INFINITY, ({ time }) => time <= now).length;
  }

  *keys(): Generator<string, undefined> {
    for (const [key, slot] of this.#values) if (!(slot instanceof Expiring && this.hasExpired(key))) yield key;
  }

  *entries(): Generator<[string, T], undefined> {
    for (const [key, slot] of this.#values) {
      const value = readable<T | undefined>(slot);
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

  /** When a key expires; undefined if it does not. */
  deadlineOf(key: string): number | undefined {
    const expiry = this.expiries.get(key);
    return expiry !== undefined && isSame(expiry, this.revisions.get(key)) ? expiry.deadline : undefined;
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
    this.zxid = zxid;
    for (const [path, znode] of znodes) {
      const key = layout.entryAt(path);
      if (key !== undefined) this.#applyEntry(key, path, znode, notices);
      else if (path === layout.internal) this.incarnation = znode?.stat.czxid;
      else if (!layout.isCounter(path)) this.#applyExpiry(layout.expiryAt(path), znode);
      else if (znode === undefined) this.counters.delete(path);
      else this.counters.set(path, znode.stat.version);
    }
    for (const notify of notices) notify();
  }

  #applyEntry(key: string, path: string, znode: ZnodeData | undefined, notices: (() => void)[]): void {
    const { listener } = this;
    const values = this.#values;
    if (isSame(this.revisions.get(key), znode?.stat)) return;
    const [hadValue, previous] = [values.has(key), listener && this.storedValue(key)];
    if (znode === undefined) {
      if (this.unreadable.get(key)?.code === 'MARSHALLING_ERROR') this.unreadable.delete(key);
      this.revisions.delete(key);
      this.#remove(key);
    } else {
      this.unreadable.delete(key);
      this.revisions.set(key, revisionOf(znode.stat));
      try {
        this.#store(key, decoded(this.#decoder, znode.data ?? new Uint8Array(), path));
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        this.#remove(key);
        this.unreadable.set(key, error);
        if (listener !== undefined) notices.push(() => listener.unreadable(error, key));
      }
    }
    if (listener === undefined || !(hadValue || values.has(key))) return;
    const change: MapChange<T> = { key, value: this.storedValue(key), previous };
    notices.push(() => listener.changed(change));
  }

  #storedAt(key: string): T | Binary<T> | undefined {
    const slot = this.#values.get(key);
    return slot instanceof Expiring ? slot.stored : slot;
  }

  #store(key: string, stored: T | Binary<T>): void {
    const deadline = this.deadlineOf(key) ?? Number.POSITIVE_INFINITY;
    const slot = deadline === Number.POSITIVE_INFINITY ? stored : new Expiring(stored, deadline, this.time);
    if (slot === stored) this.#deadlines.remove(key);
    else this.#deadlines.add({ name: key, time: deadline });
    this.#hasWrappers ||= slot !== stored;
    if (isIndexed(key)) this.#index[key] = slot;
    this.#values.set(key, slot);
  }

  #remove(key: string): void {
    this.#deadlines.remove(key);
    this.#values.delete(key);
    delete this.#index[key];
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

  /** The data is `+` and a duration from the write, or an absolute time, in ms. Other data never expires. */
  #applyExpiry(key: string | undefined, znode: ZnodeData | undefined): void {
    if (key === undefined) return;
    if (znode === undefined) this.expiries.delete(key);
    else {
      const [, plus, digits = 'Infinity'] = /^(\+?)(\d+)$/.exec(znode.text()) ?? [];
      this.expiries.set(key, { ...revisionOf(znode.stat), deadline: Number(digits) + (plus ? znode.stat.mtime : 0) });
      this.time.saw(znode.stat.mtime);
    }
    if (this.#values.has(key)) this.#store(key, this.#storedAt(key) as T);
    this.listener?.expiryChanged(key, this.expiries.get(key));
  }
}
