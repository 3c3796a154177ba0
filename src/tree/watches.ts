import type Long from 'long';
import { EventType, type EventTypeCode } from '../base/model/codes.ts';
import { compareZxid } from '../base/model/zxid.ts';
import { SteadyMap, SteadySet } from '../base/util/steady-map.ts';
import { outer } from './paths.ts';
import type { ZnodeTree } from './tree.ts';

/** The watch kinds of checkWatches and removeWatches (docs/internals/protocol/encoding.md#events-and-states). */
export const WatchKind = { children: 1, data: 2, any: 3, persistent: 4, persistentRecursive: 5 } as const;
export type WatchKindCode = (typeof WatchKind)[keyof typeof WatchKind];

const NONE: readonly never[] = [];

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
 * The watchers of one path with their modes, oldest first. Most paths have one, such as the parent of each lock that was
 * used recently, and it needs no table.
 */
class PathWatchers<W extends object> {
  #first: W | undefined;
  #firstModes = 0;
  #others: SteadyMap<W, number> | undefined;

  get isEmpty(): boolean {
    return this.#first === undefined && this.#others === undefined;
  }

  modesOf(watcher: W): number {
    return watcher === this.#first ? this.#firstModes : (this.#others?.get(watcher) ?? 0);
  }

  /** Without modes the watcher is removed. */
  set(watcher: W, modes: number): void {
    if (watcher === this.#first || this.isEmpty) {
      this.#first = modes === 0 ? undefined : watcher;
      this.#firstModes = modes;
    } else if (modes !== 0) (this.#others ??= new SteadyMap()).set(watcher, modes);
    else if (this.#others?.delete(watcher) && this.#others.size === 0) this.#others = undefined;
  }

  /** The watchers that have any of the `wanted` modes. `visit` gets each of them, and can change its modes. */
  having(wanted: number, visit?: (watcher: W, modes: number) => void): W[] {
    const found = (this.#firstModes & wanted) === 0 ? [] : [this.#first!];
    if (found.length > 0) visit?.(found[0], this.#firstModes);
    this.#others?.forEach((modes, watcher) => {
      if ((modes & wanted) === 0) return;
      found.push(watcher);
      visit?.(watcher, modes);
    });
    return found;
  }
}

/**
 * Tracks which watchers watch which znodes (docs/internals/protocol/watches.md). A watcher is a session's connection;
 * the table compares watchers by identity. Modes are independent: a watcher can hold a one-shot and both persistent
 * watches on a path and still gets one event per trigger. Paths are as clients write them; "/" is the root.
 */
export class WatchTable<W extends object> {
  readonly #byPath = new SteadyMap<string, PathWatchers<W>>();
  readonly #byWatcher = new SteadyMap<W, SteadySet<string>>();
  /** The number of recursive watches by the length of their paths. An event looks up only such ancestors. */
  readonly #recursive = new Map<number, number>();
  /** Those lengths, the longest first. */
  #lengths: number[] = [];
  /** The last ancestor that had recursive watchers. The parts of a multi tend to share it, and a lookup must hash it. */
  #last: { readonly path: string; readonly watchers: readonly W[] } | undefined;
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
    const watchers = this.#byPath.getOrInsertComputed(key, () => new PathWatchers());
    const paths = this.#byWatcher.getOrInsertComputed(watcher, () => new SteadySet());
    paths.add(key);
    this.#setModes(key, watchers, watcher, watchers.modesOf(watcher) | mode);
  }

  /** Every change to a watcher's modes goes through here, so that the counts stay correct. */
  #setModes(path: string, watchers: PathWatchers<W>, watcher: W, modes: number): void {
    const before = watchers.modesOf(watcher);
    this.#count += bitCount(modes) - bitCount(before);
    if (((modes ^ before) & RECURSIVE) !== 0) this.#countRecursive(path, (modes & RECURSIVE) === 0 ? -1 : 1);
    watchers.set(watcher, modes);
    if (modes !== 0) return;
    if (watchers.isEmpty) this.#byPath.delete(path);
    const paths = this.#byWatcher.get(watcher);
    paths?.delete(path);
    if (paths?.size === 0) this.#byWatcher.delete(watcher);
  }

  #countRecursive({ length }: string, change: number): void {
    const count = (this.#recursive.get(length) ?? 0) + change;
    this.#last = undefined;
    if (count === 0) this.#recursive.delete(length);
    else this.#recursive.set(length, count);
    if (this.#lengths.length !== this.#recursive.size)
      this.#lengths = [...this.#recursive.keys()].sort((a, b) => b - a);
  }

  /** Removes watches of a kind; `any` removes all on the path. False (-121) when there was none. */
  remove(path: string, kind: WatchKindCode, watcher: W): boolean {
    const key = outer(path);
    const watchers = this.#byPath.get(key);
    const modes = watchers?.modesOf(watcher) ?? 0;
    if (watchers === undefined || (modes & REMOVED_BY[kind]) === 0) return false;
    this.#setModes(key, watchers, watcher, modes & ~REMOVED_BY[kind]);
    return true;
  }

  /** Whether the watcher holds a watch that the kind matches; false is -121. */
  check(path: string, kind: WatchKindCode, watcher: W): boolean {
    return ((this.#byPath.get(outer(path))?.modesOf(watcher) ?? 0) & FOUND_BY[kind]) !== 0;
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
    for (const watcher of this.fire(type, path)) deliver(watcher, type, path);
  }

  /** Like {@link trigger}, but returns the watchers, to which the caller must deliver the event. */
  fire(type: EventTypeCode, path: string): readonly W[] {
    if (this.#byPath.size === 0) return NONE;
    let hit: readonly W[] | null = null;
    const watchers = this.#byPath.get(path);
    if (watchers !== undefined) hit = this.#collect(type, path, watchers);
    if (type !== EventType.nodeChildrenChanged) hit = this.#collectRecursive(path, hit);
    return hit ?? NONE;
  }

  #collect(type: EventTypeCode, path: string, watchers: PathWatchers<W>): readonly W[] {
    let wanted = DATA | PERSISTENT;
    if (type === EventType.nodeDeleted) wanted = ONE_SHOT | PERSISTENT;
    else if (type === EventType.nodeChildrenChanged) wanted = CHILD | PERSISTENT;
    return watchers.having(wanted, (watcher, modes) => {
      if ((modes & wanted & ONE_SHOT) !== 0) this.#setModes(path, watchers, watcher, modes & ~(wanted & ONE_SHOT));
    });
  }

  /** Adds the watchers with a recursive watch on `path` or above it. */
  #collectRecursive(path: string, others: readonly W[] | null): readonly W[] | null {
    let hit = others;
    for (const length of this.#lengths) {
      const isAncestor = length < path.length && (length === 1 || path[length] === '/');
      const more = isAncestor || length === path.length ? this.#recursiveAt(path, length) : undefined;
      if (more !== undefined) hit = hit === null || hit.length === 0 ? more : [...new Set(hit.concat(more))];
    }
    return hit;
  }

  /** The recursive watchers of the first `length` characters of `path`, if there are any. */
  #recursiveAt(path: string, length: number): readonly W[] | undefined {
    if (this.#last?.path.length === length && path.startsWith(this.#last.path)) return this.#last.watchers;
    const ancestor = path.slice(0, length);
    const watchers = this.#byPath.get(ancestor)?.having(RECURSIVE);
    if (!watchers?.length) return undefined;
    this.#last = { path: ancestor, watchers };
    return watchers;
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
   * For reports: each path with the watchers whose watches there match the kind. The tables can change between two
   * steps. The paths are those of the first step, because one that is watched again after each event would keep coming.
   */
  static *entriesOf<W extends object>(
    tables: readonly WatchTable<W>[],
    kind: WatchKindCode = WatchKind.any,
  ): Generator<[path: string, watchers: W[]]> {
    const pathsOf = (table: WatchTable<W>, i: number): string[] =>
      [...table.#byPath.keys()].filter((path) => i === 0 || !tables.slice(0, i).some((one) => one.#byPath.has(path)));
    for (const path of tables.flatMap(pathsOf)) {
      const found = new Set(tables.flatMap((table) => table.#byPath.get(path)?.having(FOUND_BY[kind]) ?? []));
      if (found.size > 0) yield [path, [...found]];
    }
  }
}

const bitCount = (modes: number): number => (modes & 1) + ((modes >> 1) & 1) + ((modes >> 2) & 1) + ((modes >> 3) & 1);
