import type Long from 'long';
import type { DataInput } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { MARKER_PREFIX } from '../../../base/model/recipe-names.ts';
import { octetsFromText } from '../../../base/util/bytes.ts';
import { Fifo } from '../../../base/util/fifo.ts';
import { clockOf, onState } from '../../../client/kept/session-state.ts';
import { internalsOf } from '../../../client/session/internals.ts';
import { abortable } from '../../../io/async/waits.ts';
import type { Clock, TimerHandle } from '../../../seams/clock.ts';
import { isMarkerOf } from '../../../tree/budget/names.ts';
import { retried } from '../retry.ts';
import { childPath, remove, uniqueId } from '../znodes/own-znode.ts';
import { createParent, multiInContainers } from '../znodes/parents.ts';

/** Where markers are created. */
export interface MarkerLocation {
  readonly parent: string;
  /** The data of the parent, if it has to be created. */
  readonly data: DataInput;
  /** Whether the parent and its ancestors are created as containers instead, which leave with the last marker. */
  readonly isTransient?: boolean;
  readonly clock: Clock;
}

/** An ephemeral znode whose version counts the transactions that used it. */
export interface Marker {
  readonly path: string;
  readonly pool: Pool;
  /** The zxid that created it, or a later one if the reply was lost or has no Stat. */
  readonly czxid: Long;
  version: number;
  idleSince: number;
  /** Whether a sweep has found it idle and has left it. */
  isKept: boolean;
  /**
   * The session is not permitted to delete it. It stays in use, outside the budget, instead of leaking one marker per
   * write.
   */
  isUndeletable?: boolean;
}

interface Waiter {
  readonly location: MarkerLocation;
  readonly resolve: (marker: Marker) => void;
  readonly reject: (error: unknown) => void;
  isOver: boolean;
}

/** The markers under one parent. */
class Pool {
  readonly parent: string;
  readonly isTransient: boolean;
  /** The bytes that each of its markers counts against the budget. */
  readonly weight: number;
  readonly free: Marker[] = [];
  readonly waiting = new Fifo<Waiter>();
  /** Markers that are free, in use or being created. */
  size = 0;
  creating = 0;
  /** Whether its recipe was closed, and has not been written since. */
  isReleased = false;

  constructor({ parent, isTransient = false }: MarkerLocation) {
    this.parent = parent;
    this.isTransient = isTransient;
    this.weight = Math.max(MIN_WEIGHT, octetsFromText(parent).length + NAME_BYTES);
  }

  /** The oldest call that still waits. */
  get first(): Waiter | undefined {
    while (this.waiting.peek()?.isOver) this.waiting.shift();
    return this.waiting.peek();
  }

  get needsMarker(): boolean {
    const hasCapacity = this.size < MAX_PER_PARENT && this.size * this.weight < BUDGET / 8;
    return hasCapacity && this.first !== undefined && this.waiting.length > this.creating;
  }
}

/** The maximum number of transactions in flight per session and parent. Further ones wait. */
const MAX_PER_PARENT = 32;
/**
 * Bytes for the paths of a session's markers. The transaction that closes a session lists its ephemeral znodes, and
 * Apache ZooKeeper fails on one over 1 MiB (ZOOKEEPER-4306).
 */
const BUDGET = 128 * 1024;
/** Above this, idle markers are deleted immediately, to leave capacity for writes under another parent. */
const HIGH_WATER = (3 / 4) * BUDGET;
/** Limits a session to 1024 markers. */
const MIN_WEIGHT = 128;
const NAME_BYTES = 48;
/** After this many ms an idle marker is deleted, unless it is one of those that the session keeps. */
const IDLE = 4000;
/**
 * The idle markers that a session keeps, so that a write after a silence need not wait for one. Two serve a blind and a
 * reading round together. The most recently used parents keep theirs.
 */
const KEPT = { perParent: 2, perSession: 128 };

/**
 * A bounded pool of a session's markers. When it is full, the parents are served round-robin. Calls for one parent are
 * served in order.
 */
export class Markers {
  readonly #session: Session;
  readonly #clock: Clock;
  readonly #pools = new Map<string, Pool>();
  /** Free markers, least recently used first. */
  readonly #idle = new Set<Marker>();
  /** Parents that wait for capacity, in service order. */
  readonly #queued = new Set<Pool>();
  /** The weight of all markers that might exist, and of those among them that are being deleted. */
  #used = 0;
  #leaving = 0;
  #timer: TimerHandle | null = null;
  /** Whether an idle marker might not have been swept yet. */
  #needsSweep = false;

  constructor(session: Session) {
    this.#session = session;
    this.#clock = clockOf(session);
    onState(session, () => this.#planSweep());
    if (internalsOf(session).isResumed) this.#deleteInherited().catch(() => {});
  }

  /** An earlier handle of the session has left its kept markers. The request precedes the creation of any other. */
  async #deleteInherited(): Promise<void> {
    const session = this.#session;
    const paths = await session.getEphemerals();
    await Promise.all(paths.filter((path) => isMarkerOf(path, session.id)).map((path) => remove(session, path)));
  }

  /** The recipe at this parent was closed, so none of its markers is kept. */
  release(parent: string): void {
    const pool = this.#pools.get(parent);
    if (pool === undefined) return;
    pool.isReleased = true;
    this.#needsSweep = true;
    this.#planSweep();
  }

  /** Borrows an existing marker for one transaction. Return it with `giveBack` or `discard`. */
  take(location: MarkerLocation, signal?: AbortSignal): Marker | Promise<Marker> {
    const free = this.#takeFree(location.parent);
    if (free !== undefined) return free;
    return abortable<Marker>(signal, (resolve, reject) => {
      const pool = this.#pools.getOrInsertComputed(location.parent, () => new Pool(location));
      const waiter: Waiter = { location, resolve, reject, isOver: false };
      pool.waiting.push(waiter);
      this.#review(pool);
      this.#evict();
      return () => {
        waiter.isOver = true;
        if (pool.size === 0) this.#review(pool);
      };
    });
  }

  #takeFree(parent: string): Marker | undefined {
    const marker = this.#pools.get(parent)?.free.pop();
    if (marker === undefined) return undefined;
    this.#idle.delete(marker);
    marker.pool.isReleased = false;
    // A kept marker might have been deleted long ago with its recipe. A write that used it could not survive a lost reply.
    if (!marker.isKept || internalsOf(this.#session).hasZnode?.(marker.path) !== false) return marker;
    this.discard(marker);
    return this.#takeFree(parent);
  }

  /** For a marker whose version is known. */
  giveBack(marker: Marker): void {
    const othersWait = this.#queued.size > (this.#queued.has(marker.pool) ? 1 : 0);
    if (othersWait && !marker.isUndeletable) this.#delete(marker, true);
    else this.#offer(marker);
  }

  /** For a marker that is gone, or whose version is unknown. */
  discard(marker: Marker): void {
    this.#delete(marker, false);
  }

  #offer(marker: Marker): void {
    const { pool } = marker;
    if (pool.first !== undefined) return pool.waiting.shift()!.resolve(marker);
    this.#queued.delete(pool);
    marker.idleSince = this.#clock.now();
    marker.isKept = false;
    pool.free.push(marker);
    if (!marker.isUndeletable) this.#idle.add(marker);
    this.#evict();
    this.#needsSweep = true;
    this.#planSweep();
  }

  /** Queues a parent that needs a marker, drops one that is unused, and distributes the free capacity. */
  #review(changed: Pool): void {
    if (changed.needsMarker) this.#queued.add(changed);
    else this.#queued.delete(changed);
    if (changed.size === 0 && changed.first === undefined && this.#pools.get(changed.parent) === changed) {
      this.#pools.delete(changed.parent);
    }
    while (this.#used < BUDGET && this.#queued.size > 0) {
      const [pool] = this.#queued;
      this.#queued.delete(pool);
      if (pool.needsMarker) this.#add(pool);
      if (pool.needsMarker) this.#queued.add(pool);
    }
  }

  async #add(pool: Pool): Promise<void> {
    const { location } = pool.first!;
    const path = childPath(pool.parent, `${MARKER_PREFIX}${uniqueId(this.#session, location.clock.wall())}`);
    this.#used += pool.weight;
    pool.size++;
    pool.creating++;
    const czxid = await this.#create(pool, path, location).catch((error: unknown) => {
      pool.first?.reject(error);
      return undefined;
    });
    pool.creating--;
    if (czxid !== undefined) return this.#offer({ path, pool, czxid, version: 0, idleSince: 0, isKept: false });
    this.#used -= pool.weight;
    pool.size--;
    this.#review(pool);
  }

  /**
   * No transaction may be sent before this create is acknowledged. If both replies were lost and the marker were
   * missing, it might never have existed, or might have been deleted after the transaction.
   */
  async #create(pool: Pool, path: string, { parent, data }: MarkerLocation): Promise<Long | undefined> {
    const session = this.#session;
    for (let hasParent = true; pool.first !== undefined;) {
      try {
        if (pool.isTransient) {
          await multiInContainers(session, parent, [{ type: 'create', path, mode: 'ephemeral' }]);
          return session.lastZxid;
        }
        if (!hasParent) await createParent(session, parent, undefined, data);
        return (await retried(session, undefined, () => session.create(path, null, { mode: 'ephemeral' }))).stat.czxid;
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        if (error.code === 'NODE_EXISTS') return session.lastZxid;
        // A second NO_NODE means that the parent was deleted again, or that the chroot is missing.
        if (
          error.code !== 'NO_NODE' ||
          (!hasParent && (await retried(session, undefined, () => session.exists('/'))) === null)
        ) {
          throw new ZabError(error.code, error.message, 'not-done', error.path, { cause: error });
        }
        hasParent = false;
      }
    }
    return undefined;
  }

  async #delete(marker: Marker, isIntact: boolean): Promise<void> {
    const { pool } = marker;
    const weight = marker.isUndeletable ? 0 : pool.weight;
    const removal = remove(this.#session, marker.path);
    this.#leaving += weight;
    pool.size--;
    this.#review(pool);
    const isRefused = await removal.then(
      () => false,
      (error: unknown) => error instanceof ZabError && error.code === 'NO_AUTH',
    );
    this.#leaving -= weight;
    this.#used -= weight;
    if (isRefused && isIntact) {
      const home = this.#pools.getOrInsertComputed(pool.parent, () => pool);
      home.size++;
      this.#offer({ ...marker, pool: home, isUndeletable: true });
    }
    this.#review(pool);
  }

  /** Deletes idle markers while usage is above the high-water mark. */
  #evict(): void {
    for (const marker of this.#idle) {
      if (this.#used - this.#leaving <= HIGH_WATER) return;
      this.#deleteIdle(marker);
    }
  }

  /** Deletes or keeps each marker that was last used before `time`. */
  #sweep(time: number): void {
    for (const marker of this.#idle) {
      if (marker.idleSince > time) return;
      const { free, isReleased } = marker.pool;
      if (isReleased || this.#idle.size > KEPT.perSession || free.length > KEPT.perParent) this.#deleteIdle(marker);
      else if (!marker.isKept) void this.#keep(marker);
    }
    this.#needsSweep = false;
  }

  /** A child would keep a container or a znode with a TTL from ever being deleted, unless it is the recipe's own. */
  async #keep(marker: Marker): Promise<void> {
    marker.isKept = true;
    if (marker.pool.isTransient) return;
    const reading = internalsOf(this.#session).readMode?.(marker.pool.parent);
    const parent = await reading?.catch(() => undefined);
    if (parent?.mode !== 'persistent' && marker.isKept && this.#idle.has(marker)) this.#deleteIdle(marker);
  }

  #deleteIdle(marker: Marker): void {
    const { free } = marker.pool;
    this.#idle.delete(marker);
    free.splice(free.indexOf(marker), 1);
    this.#delete(marker, true);
  }

  /** The timer runs only while the session is connected, so it never keeps a process alive on its own. */
  #planSweep(): void {
    if (this.#session.state !== 'connected') {
      if (this.#timer !== null) this.#clock.clearTimer(this.#timer);
      this.#timer = null;
    } else if (this.#timer === null && this.#needsSweep) {
      this.#timer = this.#clock.setTimer(IDLE / 4, () => {
        this.#timer = null;
        this.#sweep(this.#clock.now() - IDLE);
        this.#planSweep();
      });
    }
  }
}
