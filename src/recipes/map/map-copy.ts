import type { KeptSession } from '../../api/kept-session.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { show } from '../../base/validation/values.ts';
import { stoppedError } from '../../client/session/calls.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { until } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { CopiedMirror } from '../mirror/copied-mirror.ts';
import type { MirrorView } from '../mirror/mirror-view.ts';
import { NodeMirror } from '../mirror/node-mirror.ts';
import { inSession } from '../runtime/in-session.ts';
import { synced } from '../runtime/retry.ts';
import { timeOf } from '../runtime/time.ts';
import { warn, warnOfUnheard } from '../runtime/warnings.ts';
import { WriteCall } from '../runtime/writer/write-call.ts';
import { Writer } from '../runtime/writer/writer.ts';
import { type Codec, isSameCodec } from '../values/codecs.ts';
import { Contents, type ContentsListener, type MapChange } from './contents.ts';
import type { MapParts } from './draft.ts';
import { closedError } from './errors.ts';
import { readable } from './immutable.ts';
import { KeyWaits } from './key-waits.ts';
import { MapLayout } from './layout.ts';
import { type MapCall, MapPlanner, type MapWrite } from './planner.ts';
import { Sweeper } from './sweeper.ts';

export type MapSource = EnsembleNode | Session | KeptSession;

/** A node replaces its session if the application closes it. */
export const writesThrough = (from: MapSource): Session | KeptSession => ('tree' in from ? from.session : from);

/** The checked arguments of an open. */
export interface CopyTerms<T, Input> {
  readonly path: string;
  readonly codec: Codec<T, Input>;
  readonly clock: Clock;
  readonly ordered: boolean;
}

/** An open map that gets the events of its copy. */
export interface Audience<T> {
  listenerCount(event: 'change'): number;
  emit(event: 'change', change: MapChange<T>): boolean;
  emit(event: 'unreadable', error: ZabError, key: string): boolean;
  emit(event: 'current', isCurrent: boolean): boolean;
  emit(event: 'failed', error: unknown): boolean;
}

/** The decoded entries of a path with all that follows and writes them. Any number of open maps can share it. */
export class MapCopy<T = unknown, Input = never> {
  readonly terms: CopyTerms<T, Input>;
  readonly mirror: MirrorView;
  readonly parts: MapParts<T, Input>;
  readonly writer: Writer<MapCall>;
  readonly waits: KeyWaits<T>;
  /** The maps that have had a listener. The copy refers to no other, so that a forgotten one costs nothing. */
  readonly audience = new Set<Audience<T>>();
  /** The maps that are open or being opened. */
  users = 0;
  readonly #sweeper: Sweeper<T, Input>;
  readonly #closing = new AbortController();
  #loading: Promise<void> | undefined;
  /** Whether a new copy would have the same entries. It can differ if the session has gained a permission. */
  #isSound = true;

  constructor(from: MapSource, terms: CopyTerms<T, Input>) {
    const { path, codec, clock, ordered } = terms;
    const isNode = 'tree' in from;
    const source = (): Session | KeptSession => writesThrough(from);
    const closing = this.#closing.signal;
    const layout = new MapLayout(path);
    const omits = (at: string): boolean => layout.isTransient(at);
    const unreadable = { names: () => contents.forbiddenNames(), missing: (at: string) => contents.missing(at) };
    const mirror = isNode
      ? new NodeMirror(from, path, clock, (at, zxid, write) => contents.collect(at, zxid, write))
      : new CopiedMirror(from, path, { clock, maxDelay: Number.POSITIVE_INFINITY, omits, unreadable });
    const contents: Contents<T> = new Contents(mirror, layout, codec, timeOf({ session: source(), clock }), ordered);
    // A map that has ended with its session need not be closed.
    if (mirror instanceof CopiedMirror) void mirror.done.then(() => this.#ended());
    const catchUp = (session: Session, signal: AbortSignal): Promise<void> | undefined => {
      if (!isNode) return mirror.reached(session.lastZxid, { signal }).then(contents.apply);
      // A node reports a change before its session does, but only while it serves and is not stopped.
      if (!from.serving || closing.aborted) return mirror.ready({ signal }).then(contents.apply);
      if (internalsOf(session).isStopped?.()) return Promise.reject(stoppedError('not-done', null, path));
      return void contents.apply();
    };
    const parts = { layout, contents, codec, source, catchUp, closing };
    this.terms = terms;
    this.mirror = mirror;
    this.parts = parts;
    this.waits = new KeyWaits(mirror, contents);
    this.writer = new Writer<MapCall>((own) => new MapPlanner(own, parts, clock));
    const submit = (write: MapWrite): Promise<unknown> => {
      closing.throwIfAborted();
      return this.writer.submit(new WriteCall(write, { clock, path }));
    };
    const isCurrent = (): boolean => mirror.isCurrent;
    const failed = (error: unknown): void => {
      if (!this.#tell((map) => map.emit('failed', error)))
        warnOfUnheard(source(), path, 'failed', 'expired keys could not be deleted yet', error);
    };
    const hasChildren = (key: string): boolean => (mirror.getChildren(layout.entryOf(key))?.length ?? 0) > 0;
    this.#sweeper = new Sweeper({ source, parts, submit, clock, closing, isCurrent, hasChildren, failed });
    this.mirror.on('unreadable', () => (this.#isSound = false));
  }

  /** Whether an open of its path with these terms can use this copy. */
  suits({ codec, clock, ordered }: CopyTerms<unknown, never>): boolean {
    const own = this.terms;
    return this.#isSound && ordered === own.ordered && clock === own.clock && isSameCodec(codec, own.codec);
  }

  /** Starts to read the entries. Only the close of the copy ends that, because other opens can wait for it too. */
  load(): Promise<void> {
    const { signal } = this.#closing;
    return (this.#loading = this.#load(signal).catch((error: unknown) => {
      this.#isSound = false;
      throw error;
    }));
  }

  /** Resolves when the copy has every entry that was committed before the call, or before its load if `isFirst`. */
  async opened(isFirst: boolean, signal: AbortSignal): Promise<void> {
    const { contents, source, layout } = this.parts;
    await until(signal, this.#loading!);
    if (!isFirst) {
      contents.memory.checkRoomForListeners(layout.path, this.audience.size);
      if (!this.mirror.isCurrent) await this.mirror.ready({ signal });
      await this.sync(signal);
    }
    const [first] = contents.unreadable.values();
    if (first === undefined) return;
    const what = `the map cannot read ${contents.unreadable.size} of its entries, which its property unreadable lists`;
    warn(source(), `opened ${layout.path}`, `${layout.path}: ${what}: ${first.message}`);
  }

  /** Resolves when the copy shows every write that any client completed before the call. */
  sync(signal: AbortSignal): Promise<void> {
    const { source, layout, catchUp, contents } = this.parts;
    const sync = async (session: Session): Promise<void> => {
      await synced(session, layout.path, signal);
      await catchUp(session, signal);
      if (contents.lateDeadlines.needsReading) await contents.lateDeadlines.read(session, signal);
    };
    return inSession(source(), signal, sync, true);
  }

  close(): Promise<void> {
    this.#closing.abort(closedError(this.terms.path));
    this.writer.close(this.#closing.signal.reason);
    this.#sweeper.plan();
    this.#ended();
    return this.mirror.close();
  }

  #ended(): void {
    this.#isSound = false;
    this.parts.contents.memory.chargeTo(undefined);
  }

  async #load(signal: AbortSignal): Promise<void> {
    const [{ contents, source, layout }, mirror, sweeper] = [this.parts, this.mirror, this.#sweeper];
    const { path, clock } = this.terms;
    // A kept session knows its account only once it has a session.
    if (!mirror.isCurrent) await mirror.ready({ signal });
    signal.throwIfAborted();
    contents.memory.chargeTo(internalsOf(source()).account);
    await contents.load(clock, signal);
    contents.memory.loaded();
    if (mirror instanceof CopiedMirror) mirror.delaysGrants = true;
    await this.sync(signal);
    mirror.on('unreadable', ({ path: at = '', message }) => {
      if (layout.entryAt(at) !== undefined) return;
      warn(source(), `outdated ${path}`, `${path}: the map is incomplete or outdated: ${message}`);
      this.waits.wakeAll();
    });
    contents.listener = this.#listener();
    mirror.on('current', (isCurrent) => {
      contents.apply();
      sweeper.plan();
      this.waits.wakeAll();
      this.#tell((map) => map.emit('current', isCurrent));
    });
    await until(signal, sweeper.start());
  }

  #listener(): ContentsListener<T> {
    const { audience, parts, terms, waits } = this;
    return {
      wantsChanges: () => audience.size > 0 || !waits.isEmpty,
      changed: (key, value, previous) => {
        waits.wake(key);
        // Each map gets its own copy of binary data.
        for (const map of audience)
          if (map.listenerCount('change') > 0)
            map.emit('change', {
              key,
              value: readable<T | undefined>(value),
              previous: readable<T | undefined>(previous),
            });
      },
      unreadable: (error, key) => {
        waits.wake(key);
        if (!this.#tell((map) => map.emit('unreadable', error, key)))
          warnOfUnheard(parts.source(), terms.path, 'unreadable', `the map cannot read the key ${show(key)}`, error);
      },
      deadlinesChanged: () => this.#sweeper.review(),
    };
  }

  /** Returns whether any map had a listener. */
  #tell(emit: (map: Audience<T>) => boolean): boolean {
    let isHeard = false;
    for (const map of this.audience) isHeard = emit(map) || isHeard;
    return isHeard;
  }
}
