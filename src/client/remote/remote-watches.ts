import type Long from 'long';
import type { WatchEvent, Watcher } from '../../api/watches.ts';
import { EventType, type EventTypeCode, Op } from '../../base/model/codes.ts';
import { compareZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { SteadyMap, SteadySet } from '../../base/util/steady-map.ts';
import { NO_ZXID } from '../../io/wire/client-replies.ts';
import { type ReadRequest, WatchMode } from '../../io/wire/client-requests.ts';
import type { Logger } from '../../seams/logger.ts';
import { outer, parentOf } from '../../tree/paths.ts';
import { WatchKind, type WatchKindCode } from '../../tree/watches.ts';
import {
  type EventGate,
  type EventSink,
  type OneShotWatches,
  type PersistentWatch,
  typeName,
  type WatchRegistry,
} from '../session/watches.ts';
import type { Chroot } from './chroot.ts';
import { type PersistentMode, watchRequests } from './watch-lists.ts';

/** The parts of a session that its watches use. */
export interface WatchHost {
  readonly chroot: Chroot;
  readonly logger: Logger;
  /** The zxid up to which all events have arrived. */
  readonly lastZxid: Long;
  /**
   * Sends a request if there is a connection. `done` gets the reply's zxid or an error. It is not
   * called when the connection ends before the reply.
   */
  sendRequest(record: ReadRequest, done: (answer: Long | Error) => void): void;
  /** The server does not support persistent watches. */
  unsupported(path: string, error: Error): void;
}

/** The persistent watches on one path. */
interface PersistentWatchSets {
  readonly plain: Set<PersistentWatch>;
  readonly recursive: Set<PersistentWatch>;
}

/**
 * The watches of one network session: which of them the server holds for this connection, and which listeners receive
 * its events. Paths are relative to the chroot.
 *
 * A 3.8.0 server keeps one mode per path and connection, and the last request wins
 * (docs/internals/protocol/watches.md). So a path has at most one registration, in the mode that covers all local
 * watches on it: `recursive` if one of them is, otherwise `persistent`.
 *
 * While a path is registered, a read does not request its one-shot watch. That would replace the registration, whose
 * events serve the one-shot watch too.
 *
 * A recursive registration sends no child events, so they are derived from creations and deletions. Newer servers can
 * also send them, directly after the creation or deletion. These duplicates are dropped.
 */
export class RemoteWatches implements WatchRegistry {
  readonly #host: WatchHost;
  #isConnected = false;
  #oneShots: OneShotWatches | null = null;
  /** Paths of one-shot watches on znodes that do not exist yet. */
  readonly #absent = new SteadySet<string>();
  readonly #persistent = new SteadyMap<string, PersistentWatchSets>();
  /** Modes that were requested on this connection. */
  readonly #registered = new SteadyMap<string, PersistentMode>();
  /** Modes that the server has confirmed. Events before the confirmation follow the old mode. */
  readonly #confirmed = new SteadyMap<string, PersistentMode>();
  /** The number of reads in flight that set a one-shot watch, by path. */
  readonly #reading = new Map<string, number>();
  /** The path whose watches are being ended because the server has refused them. */
  #ending: string | null = null;
  /** The znode whose child event was derived from the last event. */
  #derivedParent: string | null = null;
  /** The zxid up to which no event was missed. Null while the connection cannot have missed any. */
  #since: Long | null = null;
  /**
   * The persistent watches that are being restored, by path; null if all are. Events until then report
   * what one-shot watches have missed, derived from the current state of the znodes.
   */
  #restoring: ReadonlyMap<string, PersistentMode> | null = null;
  /** Persistent watches that might have missed events, which servers do not replay to them. */
  readonly #missed = new Set<PersistentWatch>();

  constructor(host: WatchHost) {
    this.#host = host;
  }

  // ---- reads that set a one-shot watch ----

  /** Whether the path is registered, in which case a read must not request a one-shot watch. */
  isRegistered(path: string): boolean {
    return this.#registered.has(path);
  }

  /** A read that sets a one-shot watch was sent. */
  reading(path: string): void {
    this.#reading.set(path, (this.#reading.get(path) ?? 0) + 1);
  }

  /**
   * A read that sets a one-shot watch has completed, and its watch, if any, has been added. `absent` is whether the
   * znode is missing, or null if the read failed, which leaves earlier watches unchanged.
   */
  hasRead(path: string, absent: boolean | null): void {
    const left = (this.#reading.get(path) ?? 1) - 1;
    if (left === 0) this.#reading.delete(path);
    else this.#reading.set(path, left);
    if (absent === false) this.#absent.delete(path);
    else if (absent && this.#oneShots?.data.has(path)) this.#absent.add(path);
    this.#adjust(path);
  }

  // ---- the registry ----

  addOneShot(shots: OneShotWatches, table: 'data' | 'child', path: string, callback: Watcher): void {
    this.#oneShots = shots;
    shots.add(table, outer(path), callback);
  }

  removeOneShot(shots: OneShotWatches, table: 'data' | 'child', path: string): boolean {
    const at = outer(path);
    if (!shots[table].delete(at)) return false;
    // The server would keep a watch forever if its znode is never created.
    if (
      table === 'data' &&
      this.#absent.delete(at) &&
      this.#isConnected &&
      !this.#registered.has(at) &&
      !this.#reading.has(at)
    ) {
      this.#remove(at, WatchKind.data);
    }
    this.#adjust(at);
    return true;
  }

  removeOneShots(shots: OneShotWatches): void {
    shots.clear();
  }

  addPersistent(watch: PersistentWatch): void {
    const { path } = watch;
    const watchSets = this.#persistent.getOrInsertComputed(path, () => ({
      plain: new Set<PersistentWatch>(),
      recursive: new Set<PersistentWatch>(),
    }));
    watchSets[watch.recursive ? 'recursive' : 'plain'].add(watch);
    this.#adjust(path);
  }

  removePersistent(watch: PersistentWatch): void {
    const { path } = watch;
    const watchSets = this.#persistent.get(path);
    if (watchSets === undefined) return;
    watchSets[watch.recursive ? 'recursive' : 'plain'].delete(watch);
    if (watchSets.plain.size + watchSets.recursive.size === 0) this.#persistent.delete(path);
    this.#missed.delete(watch);
    this.#adjust(path);
  }

  /**
   * The gate buffers only the last events of a session that has ended, because no events arrive without a connection.
   */
  open(gate: EventGate): void {
    for (const { sink, event } of gate.open()) this.#deliver(sink, event);
  }

  // ---- what the server holds ----

  /** The mode that covers all persistent watches on the path; undefined if there are none. */
  #wanted(path: string): PersistentMode | undefined {
    const watchSets = this.#persistent.get(path);
    if (watchSets === undefined) return undefined;
    return watchSets.recursive.size > 0 ? WatchMode.persistentRecursive : WatchMode.persistent;
  }

  /** Changes the registration on a path to the mode that is needed. */
  #adjust(path: string): void {
    if (!this.#isConnected || path === this.#ending) return;
    const registered = this.#registered.get(path);
    const wanted =
      this.#wanted(path) ?? (registered !== undefined && this.#isNeeded(path) ? WatchMode.persistent : undefined);
    if (wanted === registered) return;
    if (wanted === undefined) {
      this.#registered.delete(path);
      this.#confirmed.delete(path);
      return this.#remove(path, WatchKind.any);
    }
    this.#registered.set(path, wanted);
    this.#host.sendRequest({ op: Op.addWatch, path: this.#host.chroot.toServer(path), mode: wanted }, (answer) => {
      if (answer instanceof Error) this.#refused(path, answer);
      else this.#confirmed.set(path, wanted);
    });
    // Servers since 3.9 keep both modes and would continue to report the whole subtree. Earlier servers reject this
    // watch kind, which is harmless.
    if (registered === WatchMode.persistentRecursive) this.#remove(path, WatchKind.persistentRecursive);
  }

  /** Removes a watch from the server. The response is ignored, because the server might not have had the watch. */
  #remove(path: string, kind: WatchKindCode): void {
    this.#host.sendRequest({ op: Op.removeWatches, path: this.#host.chroot.toServer(path), kind }, () => {});
  }

  /** Ends the watches on a path whose registration the server has refused. */
  #refused(path: string, error: Error): void {
    this.#ending = path;
    this.#host.unsupported(path, error);
    this.#ending = null;
    this.#registered.delete(path);
    this.#confirmed.delete(path);
  }

  /** Whether one-shot watches depend on the registration of a path. */
  #isNeeded(path: string): boolean {
    return (
      this.#reading.has(path) || (this.#oneShots?.data.has(path) ?? false) || (this.#oneShots?.child.has(path) ?? false)
    );
  }

  /** The connection has ended, and the server has dropped its watches. */
  lost(): void {
    if (!this.#isConnected) return;
    this.#isConnected = false;
    this.#restoring = null;
    this.#since ??= this.#host.lastZxid;
    for (const { plain, recursive } of this.#persistent.values())
      for (const watch of [...plain, ...recursive]) this.#missed.add(watch);
    this.#registered.clear();
    this.#confirmed.clear();
    this.#reading.clear();
  }

  /**
   * Restores all watches on a new connection. The server immediately fires the one-shot watches that missed a change
   * (docs/internals/protocol/watches.md). Persistent watches get an `overflow` event if any transaction was committed
   * in the meantime.
   */
  restore(): void {
    this.#isConnected = true;
    const since = this.#since ?? this.#host.lastZxid;
    for (const path of this.#persistent.keys()) this.#registered.set(path, this.#wanted(path)!);
    const requested = new Map(this.#registered);
    const requests = watchRequests(since, this.#lists(), requested, (path) => this.#host.chroot.toServer(path));
    // `#since` is kept until all requests have completed. If the connection breaks first, the next one restores the
    // watches from the same zxid.
    let open = requests.length;
    this.#restoring = open > 0 ? requested : null;
    if (open === 0) this.#since = null;
    for (const request of requests) {
      this.#host.sendRequest(request, (answer) => {
        if (answer instanceof Error)
          this.#host.logger('error', 'the server refused to restore watches', { error: answer });
        else if (--open === 0) this.#restored(since, answer, requested);
      });
    }
  }

  #lists(): { data: string[]; exist: string[]; child: string[] } {
    const data: string[] = [];
    const exist: string[] = [];
    for (const path of this.#oneShots?.data.keys() ?? []) (this.#absent.has(path) ? exist : data).push(path);
    return { data, exist, child: [...(this.#oneShots?.child.keys() ?? [])] };
  }

  #restored(since: Long, zxid: Long, modes: ReadonlyMap<string, PersistentMode>): void {
    for (const [path, mode] of modes) if (this.#registered.has(path)) this.#confirmed.set(path, mode);
    this.#since = null;
    this.#restoring = null;
    const missed = [...this.#missed];
    this.#missed.clear();
    if (compareZxid(zxid, since) <= 0) return;
    for (const { path, sink } of missed) this.#deliver(sink, { type: 'overflow', path, zxid });
  }

  // ---- events ----

  /** An event from the server. `zxid` is -1 from servers that do not send it. */
  event(type: number, serverPath: string, zxid: Long): void {
    const path = this.#host.chroot.toClient(serverPath);
    if (path === undefined || !isEventType(type)) return;
    const known = zxidEquals(zxid, NO_ZXID) ? ZXID_NONE : zxid;
    const derivedParent = this.#derivedParent;
    this.#derivedParent = null;
    if (type === EventType.nodeChildrenChanged && path === derivedParent) return;
    this.#fire({ type: typeName(type), path, zxid: known });
    if (path === '/' || (type !== EventType.nodeCreated && type !== EventType.nodeDeleted)) return;
    const parent = outer(parentOf(path));
    if (this.#confirmed.get(parent) !== WatchMode.persistentRecursive) return;
    this.#derivedParent = parent;
    this.#fire({ type: 'childrenChanged', path: parent, zxid: known });
  }

  /** A message other than an event has arrived from the server. */
  noEvent(): void {
    this.#derivedParent = null;
  }

  #fire(event: WatchEvent): void {
    const sinks: EventSink[] = [];
    const out = (sink: EventSink): void => void sinks.push(sink);
    this.#oneShots?.fired(event, out);
    for (const watch of this.#persistentWatchesFor(event)) {
      // An event during the restoration might describe a change that never happened in that form, or one of several. So
      // persistent watches get an `overflow` event instead.
      if (this.#restoring === null) watch.fired(event, out);
      else if (this.#isRestored(watch)) this.#missed.add(watch);
    }
    for (const sink of sinks) this.#deliver(sink, event);
    if (event.type !== 'childrenChanged') this.#absent.delete(event.path);
    // The registration might have served only the one-shot watches that just fired.
    this.#adjust(event.path);
  }

  /** Whether the restoration covers a watch. One that was added since then has its own request. */
  #isRestored({ path, recursive }: PersistentWatch): boolean {
    const mode = this.#restoring?.get(path);
    return recursive ? mode === WatchMode.persistentRecursive : mode !== undefined;
  }

  /** The persistent watches that get an event. */
  *#persistentWatchesFor({ type, path }: WatchEvent): Generator<PersistentWatch> {
    yield* this.#persistent.get(path)?.plain ?? [];
    if (type === 'childrenChanged') return;
    for (let at = path; ; at = outer(parentOf(at))) {
      yield* this.#persistent.get(at)?.recursive ?? [];
      if (at === '/') break;
    }
  }

  #deliver(sink: EventSink, event: WatchEvent): void {
    if (!sink.ended) sink.deliver(event);
  }
}

const isEventType = (type: number): type is EventTypeCode =>
  type >= EventType.nodeCreated && type <= EventType.nodeChildrenChanged;
