import type Long from 'long';
import { EventType, type EventTypeCode } from '../base/model/codes.ts';
import { compareZxid } from '../base/model/zxid.ts';
import { getOrAdd } from '../base/util/get-or-add.ts';
import { SteadyMap, SteadySet } from '../base/util/steady-map.ts';
import { outer } from './paths.ts';
import type { ZnodeTree } from './tree.ts';

/** The watch kinds of checkWatches and removeWatches (docs/internals/protocol/encoding.md#events-and-states). */
export const WatchKind = { children: 1, data: 2, any: 3, persistent: 4, persistentRecursive: 5 } as const;
export type WatchKindCode = (typeof WatchKind)[keyof typeof WatchKind];

const DATA = 1;
const CHILD = 2;
const PERSISTENT = 4;
const RECURSIVE = 8;
const ONE_SHOT = DATA | CHILD;
const ANY = DATA | CHILD | PERSISTENT | RECURSIVE;

/** Which modes each kind matches: a persistent watch counts for both tables, as in 3.8.0. */
const FOUND_BY: Readonly<Record<WatchKindCode, number>> = {
  1: CHILD | PERSISTENT | RECURSIVE,
  2: DATA | PERSISTENT | RECURSIVE,
  3: ANY,
  4: PERSISTENT,
  5: RECURSIVE,
};
const REMOVED_BY: Readonly<Record<WatchKindCode, number>> = { 1: CHILD, 2: DATA, 3: ANY, 4: PERSISTENT, 5: RECURSIVE };

/** The watches that a client had, by kind, as it sends them after a reconnect. */
export interface WatchLists {
  readonly data: readonly string[];
  readonly exist: readonly string[];
  readonly child: readonly string[];
  readonly persistent: readonly string[];
  readonly persistentRecursive: readonly string[];
}

/** Delivers an event to a watcher. It can add and remove watches. */
export type Deliver<W> = (watcher: W, type: EventTypeCode, path: string) => void;

/**
 * Tracks which watchers watch which znodes (docs/internals/protocol/watches.md). A watcher is a session's connection;
 * the table compares watchers by identity. Modes are independent: a watcher can hold a one-shot and both persistent
 * watches on a path and still gets one event per trigger. Paths are as clients write them; "/" is the root.
 */
export class WatchTable<W extends object> {
  readonly #byPath = new SteadyMap<string, SteadyMap<W, number>>();
  readonly #byWatcher = new SteadyMap<W, SteadySet<string>>();
  /** The number of recursive watches by the length of their paths. An event looks up only such ancestors. */
  readonly #recursive = new Map<number, number>();
  /** Those lengths, the longest first. */
  #lengths: number[] = [];
  #count = 0;

  /** Whether there is any watch: the quick check before {@link trigger}. */
  get hasAny(): boolean {
    return this.#byPath.size > 0;
  }

  get hasRecursive(): boolean {
    return this.#lengths.length > 0;
  }

  /** Watches of all kinds, a kind on a path counting once per watcher. */
  get watchCount(): number {
    return this.#count;
  }

  addData(path: string, watcher: W): void {
    this.#add(path, watcher, DATA);
  }

  addChild(path: string, watcher: W): void {
    this.#add(path, watcher, CHILD);
  }

  addPersistent(path: string, watcher: W, recursive: boolean): void {
    this.#add(path, watcher, recursive ? RECURSIVE : PERSISTENT);
  }

  #add(path: string, watcher: W, mode: number): void {
    const key = outer(path);
    const watchers = getOrAdd(this.#byPath, key, () => new SteadyMap());
    const paths = getOrAdd(this.#byWatcher, watcher, () => new SteadySet());
    paths.add(key);
    this.#setModes(key, watchers, watcher, (watchers.get(watcher) ?? 0) | mode);
  }

  /** Every change to a watcher's modes goes through here, so that the counts stay correct. */
  #setModes(path: string, watchers: SteadyMap<W, number>, watcher: W, modes: number): void {
    const before = watchers.get(watcher) ?? 0;
    this.#count += bitCount(modes) - bitCount(before);
    if (((modes ^ before) & RECURSIVE) !== 0) this.#countRecursive(path, (modes & RECURSIVE) === 0 ? -1 : 1);
    if (modes !== 0) {
      watchers.set(watcher, modes);
      return;
    }
    watchers.delete(watcher);
    if (watchers.size === 0) this.#byPath.delete(path);
    const paths = this.#byWatcher.get(watcher);
    paths?.delete(path);
    if (paths?.size === 0) this.#byWatcher.delete(watcher);
  }

  #countRecursive({ length }: string, change: number): void {
    const count = (this.#recursive.get(length) ?? 0) + change;
    if (count === 0) this.#recursive.delete(length);
    else this.#recursive.set(length, count);
    if (this.#lengths.length !== this.#recursive.size)
      this.#lengths = [...this.#recursive.keys()].sort((a, b) => b - a);
  }

  /** Removes watches of a kind; `any` removes all on the path. False (-121) when there was none. */
  remove(path: string, kind: WatchKindCode, watcher: W): boolean {
    const key = outer(path);
    const watchers = this.#byPath.get(key);
    const modes = watchers?.get(watcher) ?? 0;
    if (watchers === undefined || (modes & REMOVED_BY[kind]) === 0) return false;
    this.#setModes(key, watchers, watcher, modes & ~REMOVED_BY[kind]);
    return true;
  }

  /** Whether the watcher holds a watch that the kind matches; false is -121. */
  check(path: string, kind: WatchKindCode, watcher: W): boolean {
    return ((this.#byPath.get(outer(path))?.get(watcher) ?? 0) & FOUND_BY[kind]) !== 0;
  }

  /** Drops all watches of a watcher: its connection is gone. */
  removeAll(watcher: W): void {
    for (const path of [...(this.#byWatcher.get(watcher) ?? [])]) this.remove(path, WatchKind.any, watcher);
  }

  /** The paths on which a watcher has watches; undefined if there is none. The set follows later changes. */
  pathsOf(watcher: W): Iterable<string> | undefined {
    return this.#byWatcher.get(watcher);
  }

  /**
   * Delivers one event: a data change to data watches, a change of children to child watches, a
   * deletion to both, each to persistent watches as well. Recursive ones get all but changes of
   * children, from every znode below. One-shot watches that match are gone before the first
   * delivery.
   */
  trigger(type: EventTypeCode, path: string, deliver: Deliver<W>): void {
    if (this.#byPath.size === 0) return;
    let hit: Set<W> | null = null;
    const watchers = this.#byPath.get(path);
    if (watchers !== undefined) hit = this.#collect(type, path, watchers);
    if (type !== EventType.nodeChildrenChanged) hit = this.#collectRecursive(path, hit);
    if (hit === null) return;
    for (const watcher of hit) deliver(watcher, type, path);
  }

  #collect(type: EventTypeCode, path: string, watchers: SteadyMap<W, number>): Set<W> | null {
    let wanted = DATA | PERSISTENT;
    if (type === EventType.nodeDeleted) wanted = ONE_SHOT | PERSISTENT;
    else if (type === EventType.nodeChildrenChanged) wanted = CHILD | PERSISTENT;
    let hit: Set<W> | null = null;
    for (const [watcher, modes] of watchers) {
      if ((modes & wanted) === 0) continue;
      hit ??= new Set();
      hit.add(watcher);
      if ((modes & wanted & ONE_SHOT) !== 0) this.#setModes(path, watchers, watcher, modes & ~(wanted & ONE_SHOT));
    }
    return hit;
  }

  /** Adds the watchers with a recursive watch on `path` or above it. */
  #collectRecursive(path: string, others: Set<W> | null): Set<W> | null {
    let hit = others;
    for (const length of this.#lengths) {
      const isAncestor = length < path.length && (length === 1 || path[length] === '/');
      const watchers = isAncestor || length === path.length ? this.#byPath.get(path.slice(0, length)) : undefined;
      if (watchers === undefined) continue;
      for (const [watcher, modes] of watchers) if ((modes & RECURSIVE) !== 0) (hit ??= new Set()).add(watcher);
    }
    return hit;
  }

  /** Delivers an event to the recursive watches alone. */
  triggerRecursive(type: EventTypeCode, path: string, deliver: Deliver<W>): void {
    for (const watcher of this.#collectRecursive(path, null) ?? []) deliver(watcher, type, path);
  }

  /**
   * The setWatches rule: events that the watcher missed after `since` are delivered immediately, in the order of the
   * lists data, exist, child; every other watch is registered. Persistent ones are registered without catching up.
   */
  catchUp(tree: ZnodeTree, since: Long, lists: WatchLists, watcher: W, deliver: Deliver<W>): void {
    for (const path of lists.data) {
      const stat = tree.exists(path);
      if (stat === undefined) deliver(watcher, EventType.nodeDeleted, path);
      else if (compareZxid(stat.mzxid, since) > 0) deliver(watcher, EventType.nodeDataChanged, path);
      else this.addData(path, watcher);
    }
    for (const path of lists.exist) {
      if (tree.has(path)) deliver(watcher, EventType.nodeCreated, path);
      else this.addData(path, watcher);
    }
    for (const path of lists.child) {
      const stat = tree.exists(path);
      if (stat === undefined) deliver(watcher, EventType.nodeDeleted, path);
      else if (compareZxid(stat.pzxid, since) > 0) deliver(watcher, EventType.nodeChildrenChanged, path);
      else this.addChild(path, watcher);
    }
    for (const path of lists.persistent) this.addPersistent(path, watcher, false);
    for (const path of lists.persistentRecursive) this.addPersistent(path, watcher, true);
  }

  /**
   * For reports: each path with the watchers whose watches there match the kind. The table can change between two
   * steps. The paths are those of the first step, because one that is watched again after each event would keep coming.
   */
  *entries(kind: WatchKindCode = WatchKind.any): Generator<[path: string, watchers: W[]]> {
    for (const path of [...this.#byPath.keys()]) {
      const found: W[] = [];
      for (const [watcher, modes] of this.#byPath.get(path) ?? [])
        if ((modes & FOUND_BY[kind]) !== 0) found.push(watcher);
      if (found.length > 0) yield [path, found];
    }
  }
}

const bitCount = (modes: number): number => (modes & 1) + ((modes >> 1) & 1) + ((modes >> 2) & 1) + ((modes >> 3) & 1);
