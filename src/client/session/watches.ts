import type Long from 'long';
import type { WatchEvent, Watcher } from '../../api/watches.ts';
import { EventType, type EventTypeCode } from '../../base/model/codes.ts';
import { unsliced } from '../../base/util/bytes.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { outer } from '../../tree/paths.ts';
import type { WriteListener, ZnodeTree, ZnodeWrite } from '../../tree/tree.ts';
import { TreeComparison } from '../../tree/tree-comparison.ts';
import { diffZnode } from '../../tree/tree-diff.ts';
import { WatchKind, WatchTable } from '../../tree/watches.ts';
import { copyOfEvent } from './copies.ts';
import { callListener, type ListenerErrors } from './listeners.ts';
import type { TreeEvents, TreeWatcher } from './tree-events.ts';

/** The receiver of an event: a callback of the application, or an iterator. */
export interface EventSink {
  /** Other sinks get the same object, so the application must get a copy. */
  deliver(event: WatchEvent): void;
  /** Whether the sink takes no more events. */
  readonly ended: boolean;
}

export interface EventDelivery {
  readonly sink: EventSink;
  readonly event: WatchEvent;
}

/** Buffers the events of a session, or of the node itself, while it is disconnected and must not expose new state. */
export class EventGate {
  #open = true;
  #held: EventDelivery[] = [];

  get isOpen(): boolean {
    return this.#open;
  }

  close(): void {
    this.#open = false;
  }

  hold(delivery: EventDelivery): void {
    this.#held.push(delivery);
  }

  /** Opens the gate and returns the buffered events. */
  open(): readonly EventDelivery[] {
    const held = this.#held;
    this.#held = [];
    this.#open = true;
    return held;
  }

  /** Drops the buffered events, because the owner has ended. */
  clear(): void {
    this.#held = [];
  }
}

/**
 * Takes the changes of a subtree straight from their transaction. `write` is undefined for a deletion. The tree is in
 * the middle of that transaction, so a feed must neither read it nor call the application.
 */
export type Feed = (path: string, zxid: Long, write: ZnodeWrite | undefined) => void;

/** An entry of the watch table: finds the sinks that get an event. */
export abstract class WatchEntry {
  /** Replaces the events of transactions while the gate is open. What a replica catches up on still comes as events. */
  feed: Feed | undefined;

  constructor(readonly gate: EventGate) {}

  /** Calls `out` for each sink that gets the event. */
  abstract fired(event: WatchEvent, out: (sink: EventSink, event: WatchEvent) => void): void;
}

/**
 * Registers and removes the watches of a session: in the table of this process, or at a client's
 * server.
 */
export interface WatchRegistry {
  addPersistent(watch: PersistentWatch): void;
  removePersistent(watch: PersistentWatch): void;
  addOneShot(oneShots: OneShotWatches, table: 'data' | 'child', path: string, callback: Watcher): void;
  /** Returns whether there was one. */
  removeOneShot(oneShots: OneShotWatches, table: 'data' | 'child', path: string): boolean;
  removeOneShots(oneShots: OneShotWatches): void;
  /** Opens a gate and delivers its buffered events. */
  open(gate: EventGate): void;
}

/** A persistent watch on one path or subtree, with one sink. */
export class PersistentWatch extends WatchEntry {
  constructor(
    readonly path: string,
    readonly recursive: boolean,
    readonly sink: EventSink,
    gate: EventGate,
  ) {
    super(gate);
  }

  fired(event: WatchEvent, out: (sink: EventSink, event: WatchEvent) => void): void {
    out(this.sink, event);
  }
}

/** A callback of the application, which is called until it is ended. */
export class ListenerSink implements EventSink {
  ended = false;
  readonly #listener: Watcher;
  readonly #failed: ListenerErrors;

  constructor(listener: Watcher, failed: ListenerErrors) {
    this.#listener = listener;
    this.#failed = failed;
  }

  deliver(event: WatchEvent): void {
    const listener = this.#listener;
    callListener(
      () => listener(copyOfEvent(event)),
      (error) => this.#failed(error, `watch ${event.path}`),
    );
  }
}

/**
 * The one-shot watches of one session. As in ZooKeeper's client, an event removes all matching callbacks of its path
 * and calls each once, however often it was registered.
 */
export class OneShotWatches extends WatchEntry {
  readonly data = new SteadyMap<string, Watcher[]>();
  readonly child = new SteadyMap<string, Watcher[]>();
  readonly #failed: ListenerErrors;

  constructor(gate: EventGate, failed: ListenerErrors) {
    super(gate);
    this.#failed = failed;
  }

  add(table: 'data' | 'child', path: string, callback: Watcher): void {
    const callbacks = this[table].get(path);
    if (callbacks === undefined) this[table].set(path, [callback]);
    else if (!callbacks.includes(callback)) callbacks.push(callback);
  }

  clear(): void {
    this.data.clear();
    this.child.clear();
  }

  fired(event: WatchEvent, out: (sink: EventSink, event: WatchEvent) => void): void {
    const callbacks = new Set<Watcher>();
    if (event.type !== 'childrenChanged') take(this.data, event.path, callbacks);
    if (event.type === 'childrenChanged' || event.type === 'deleted') take(this.child, event.path, callbacks);
    for (const callback of callbacks) out(new ListenerSink(callback, this.#failed), event);
  }

  /** Calls `out` once for each path and callback. The callbacks stay registered. */
  each(out: (sink: EventSink, path: string) => void): void {
    for (const path of new Set([...this.data.keys(), ...this.child.keys()])) {
      const callbacks = new Set([...(this.data.get(path) ?? []), ...(this.child.get(path) ?? [])]);
      for (const callback of callbacks) out(new ListenerSink(callback, this.#failed), path);
    }
  }
}

function take(from: SteadyMap<string, Watcher[]>, path: string, into: Set<Watcher>): void {
  const callbacks = from.get(path);
  if (callbacks === undefined) return;
  from.delete(path);
  for (const callback of callbacks) into.add(callback);
}

/** The name of an event type in the public API. */
export function typeName(type: EventTypeCode): WatchEvent['type'] {
  switch (type) {
    case EventType.nodeCreated:
      return 'created';
    case EventType.nodeDeleted:
      return 'deleted';
    case EventType.nodeDataChanged:
      return 'dataChanged';
    case EventType.nodeChildrenChanged:
      return 'childrenChanged';
  }
}

/** The watches of a process, for the admin page. */
export interface WatchListing {
  readonly total: number;
  /** The first {@link MAX_LISTED} of them. */
  readonly watches: readonly ListedWatch[];
}

interface ListedWatch {
  readonly path: string;
  readonly kind: 'persistent' | 'recursive' | 'data' | 'children';
}

const MAX_LISTED = 1000;

/**
 * All watches of this process, of its sessions and of the node itself, in one table that the tree's
 * events fire.
 *
 * The transaction that causes an event does not deliver it, because half of a multi would be
 * visible then. {@link flush} delivers it right after the transaction: the replica's `applied` hook
 * calls that before it answers any request. So no callback comes later than a read that shows its
 * change.
 */
export class Watches implements TreeWatcher, WatchRegistry {
  readonly #events: TreeEvents;
  readonly #table = new WatchTable<WatchEntry>();
  readonly #persistent = new Set<PersistentWatch>();
  readonly #oneShots = new Set<OneShotWatches>();
  #queue: EventDelivery[] = [];
  delivered = 0;

  constructor(events: TreeEvents) {
    this.#events = events;
    events.add(this);
  }

  get isWatching(): boolean {
    return this.#table.hasAny;
  }

  get hasRecursive(): boolean {
    return this.#table.hasRecursive;
  }

  /** Number of persistent watches, plus that of paths with one-shot watches. */
  get size(): number {
    let size = this.#persistent.size;
    for (const oneShots of this.#oneShots) size += oneShots.data.size + oneShots.child.size;
    return size;
  }

  list(): WatchListing {
    const watches: ListedWatch[] = [];
    for (const watch of this.#each()) if (watches.push(watch) === MAX_LISTED) break;
    return { total: this.size, watches };
  }

  *#each(): Generator<ListedWatch> {
    for (const { path, recursive } of this.#persistent) yield { path, kind: recursive ? 'recursive' : 'persistent' };
    for (const { data, child } of this.#oneShots) {
      for (const path of data.keys()) yield { path, kind: 'data' };
      for (const path of child.keys()) yield { path, kind: 'children' };
    }
  }

  readonly onEvent: WriteListener = (type, path, zxid, _acl, write) => {
    let event: WatchEvent | undefined;
    for (const watching of this.#table.fire(type, path)) {
      if (watching.feed !== undefined && watching.gate.isOpen) watching.feed(path, zxid, write);
      else this.#fire(watching, (event ??= { type: typeName(type), path, zxid }));
    }
  };

  #fire(watching: WatchEntry, event: WatchEvent): void {
    watching.fired(event, (sink, what) => {
      const delivery = { sink, event: what };
      if (watching.gate.isOpen) this.#queue.push(delivery);
      else watching.gate.hold(delivery);
    });
  }

  addPersistent(watch: PersistentWatch): void {
    this.#persistent.add(watch);
    this.#table.addPersistent(watch.path, watch, watch.recursive);
    this.#events.changed();
  }

  removePersistent(watch: PersistentWatch): void {
    if (!this.#persistent.delete(watch)) return;
    this.#table.removeAll(watch);
    this.#events.changed();
  }

  addOneShot(oneShots: OneShotWatches, table: 'data' | 'child', path: string, callback: Watcher): void {
    const at = unsliced(outer(path));
    oneShots.add(table, at, callback);
    this.#oneShots.add(oneShots);
    if (table === 'data') this.#table.addData(at, oneShots);
    else this.#table.addChild(at, oneShots);
    this.#events.changed();
  }

  /** Returns whether there was one. */
  removeOneShot(oneShots: OneShotWatches, table: 'data' | 'child', path: string): boolean {
    const at = outer(path);
    if (!oneShots[table].delete(at)) return false;
    this.#table.remove(at, table === 'data' ? WatchKind.data : WatchKind.children, oneShots);
    this.#events.changed();
    return true;
  }

  removeOneShots(oneShots: OneShotWatches): void {
    if (!this.#oneShots.delete(oneShots)) return;
    oneShots.clear();
    this.#table.removeAll(oneShots);
    this.#events.changed();
  }

  /**
   * The replica has replaced its whole tree. Every watch gets the difference. That hides the changes in between, so a
   * persistent watch then gets `overflow`.
   */
  treeReplaced(oldTree: ZnodeTree, newTree: ZnodeTree): void {
    const [before, after, zxid] = [oldTree.table, newTree.table, newTree.lastZxid];
    if (this.hasRecursive) {
      const comparison = newTree.comparison ?? TreeComparison.of(before, after);
      comparison.tell((type, path) => {
        const event = { type: typeName(type), path, zxid };
        this.#table.triggerRecursive(type, path, (watching) => this.#fire(watching, event));
      });
    }
    newTree.comparison = undefined;
    for (const watch of this.#persistent) {
      if (!watch.recursive)
        diffZnode(before, after, watch.path, (type, path) => this.#fire(watch, { type: typeName(type), path, zxid }));
      this.#fire(watch, { type: 'overflow', path: watch.path, zxid });
    }
    for (const oneShots of this.#oneShots) {
      for (const watched of new Set([...oneShots.data.keys(), ...oneShots.child.keys()])) {
        diffZnode(before, after, watched, (type, path) => this.#fire(oneShots, { type: typeName(type), path, zxid }));
        if (!oneShots.data.has(watched)) this.#table.remove(watched, WatchKind.data, oneShots);
        if (!oneShots.child.has(watched)) this.#table.remove(watched, WatchKind.children, oneShots);
      }
    }
  }

  /** Delivers the events that were fired. The callbacks run here. */
  flush(): void {
    if (this.#queue.length === 0) return;
    const queue = this.#queue;
    this.#queue = [];
    for (const delivery of queue) this.#deliver(delivery);
    // Not during the event, because the tree is then in the middle of a change.
    this.#events.changed();
  }

  /** Opens a gate and delivers its buffered events. */
  open(gate: EventGate): void {
    for (const delivery of gate.open()) this.#deliver(delivery);
  }

  #deliver({ sink, event }: EventDelivery): void {
    if (sink.ended) return;
    this.delivered++;
    sink.deliver(event);
  }
}
