import type { Session } from '../../../api/session.ts';
import type { WatchEvent } from '../../../api/watches.ts';
import { SteadyMap } from '../../../base/util/steady-map.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { ZnodeData } from '../../../tree/znode-data.ts';
import { hasCode, retried } from '../retry.ts';
import { inSlices, type SlicedWork } from '../slices.ts';
import { childPath, split } from '../znodes/own-znode.ts';

/*
 * A tracker keeps a *copy* of what is below a root up to date through one session. It lists a parent once, and then
 * learns of each change from one recursive watch. A znode is *outdated* until it has been read after its last event.
 * When events were lost, as with a connection, the session reports an overflow, and a *scan* reads everything again.
 *
 * An event can be handled before an older reply, so events override the replies in flight: a znode that has changed is
 * read once more, the reply for a deleted one is ignored, and a list is corrected by the events since its request.
 * Otherwise a child that is deleted just after it was listed would stay in the copy forever. A long list is applied in
 * slices, and its read counts as in flight until the last one.
 *
 * A subclass holds the copy, and decides which znodes belong in it and what is read of them.
 */

/** The maximum number of reads in flight. More would delay the session's other calls. */
const MAX_READS = 256;

/** What was read of one znode. */
export interface ReadReply {
  readonly znode?: ZnodeData;
  readonly children?: readonly string[];
}

interface PendingRead {
  readonly isScan: boolean;
  /** Set if the znode changed after the read was sent, so that the reply might be stale: `isScan` of the next read. */
  again?: boolean;
  /** Whether each child exists, by its last event since the read was sent. */
  meanwhile?: Map<string, boolean>;
  /** Set while its list is applied. As in a scan, not all outdated znodes are known yet. */
  isComparing?: boolean;
}

export abstract class ChildTracker {
  protected readonly session: Session;
  protected readonly root: string;
  protected readonly clock: Clock;
  /** Aborted by {@link stop}, to end the retries of the reads. */
  protected readonly ending = new AbortController();
  /** The outdated znodes whose reads have not been sent, with `isScan`. */
  readonly #waiting = new SteadyMap<string, boolean>();
  /** Dequeues from `#waiting`. A new iterator each time would have to skip all deleted entries. */
  #queue = this.#waiting[Symbol.iterator]();
  readonly #pending = new Map<string, PendingRead>();
  #inFlight = 0;
  #stopWatch: (() => void) | undefined;

  constructor(session: Session, root: string, clock: Clock) {
    this.session = session;
    this.root = root;
    this.clock = clock;
  }

  /** The names that the copy has below `parent`. */
  protected abstract childrenOf(parent: string): Iterable<string>;
  /** Removes a znode from the copy. */
  protected abstract missing(path: string): void;
  /** A read has failed for good. Throws unless the znode can be omitted. */
  protected abstract refused(path: string, error: unknown): void;
  /** Whether the copy has a child, so that a list causes no read of it except in a scan. */
  protected has?(name: string, parent: string): boolean;
  /** Puts a znode into the copy. */
  protected found?(path: string, znode: ZnodeData): void;
  /** A reply has been applied to the copy. */
  protected settled?(): void;
  /** Reading an outdated znode has thrown. That znode stays outdated. */
  protected failed?(error: unknown): void;

  /** Whether a znode belongs in the copy. */
  protected covers(name: string, parent: string): boolean {
    return parent === this.root && name !== '';
  }

  /** A child exists, and is new or might have changed. */
  protected present(name: string, parent: string, isScan: boolean): void {
    this.want(childPath(parent, name), isScan);
  }

  /** Reads an outdated znode. */
  protected async read(path: string, _isScan: boolean): Promise<ReadReply> {
    return { znode: await this.request(() => this.session.getData(path)) };
  }

  protected request<T>(call: () => Promise<T>): Promise<T> {
    return retried(this.session, this.ending.signal, call);
  }

  // ---- events ----

  get isWatched(): boolean {
    return this.#stopWatch !== undefined;
  }

  protected watch(): void {
    this.#stopWatch ??= this.session.watch(this.root, (event) => this.receive(event), { recursive: true });
  }

  /** Keeps the copy. The last event of a child no longer tells whether it exists, so lists count as they are. */
  unwatch(): void {
    this.#stopWatch?.();
    this.#stopWatch = undefined;
    for (const { meanwhile } of this.#pending.values()) meanwhile?.clear();
  }

  stop(): void {
    this.abandonReads();
    this.ending.abort();
    this.unwatch();
  }

  protected receive(event: WatchEvent): void {
    if (event.type === 'overflow') this.scan();
    else this.changed(event);
  }

  protected changed({ type, path }: WatchEvent): void {
    const [parent, name] = split(path);
    if (!this.covers(name, parent)) return;
    this.noteExistence(path, type !== 'deleted');
    if (type !== 'deleted') this.present(name, parent, false);
  }

  /** An event has told whether a znode exists, which overrides the replies in flight. */
  protected noteExistence(path: string, exists: boolean): void {
    const [parent, name] = split(path);
    const listing = this.#pending.get(parent);
    if (listing !== undefined && this.isWatched) (listing.meanwhile ??= new Map()).set(name, exists);
    if (!exists) this.#drop(path);
  }

  protected scan(): void {
    this.abandonReads();
    this.want(this.root, true);
  }

  /** Another event follows if the znode is recreated, so memory is only used for znodes that exist. */
  #drop(path: string): void {
    this.#waiting.delete(path);
    this.#pending.delete(path);
    this.missing(path);
  }

  // ---- reads ----

  protected get hasOutdated(): boolean {
    return this.#waiting.size + this.#pending.size > 0;
  }

  protected isOutdated(path: string): boolean {
    return this.#waiting.has(path) || this.#pending.has(path);
  }

  protected get isScanning(): boolean {
    for (const { isScan, again, isComparing } of this.#pending.values())
      if (isScan || again || isComparing) return true;
    for (const isScan of this.#waiting.values()) if (isScan) return true;
    return false;
  }

  /** Marks a znode as outdated. Such znodes are read in order. */
  protected want(path: string, isScan: boolean): void {
    const pending = this.#pending.get(path);
    if (pending === undefined) this.#waiting.set(path, isScan || this.#waiting.get(path) === true);
    else pending.again = isScan || pending.again === true;
    this.#fill();
  }

  /** Forgets the outdated znodes and returns their paths. The replies in flight are ignored. */
  protected abandonReads(): string[] {
    const paths = [...this.#waiting.keys(), ...this.#pending.keys()];
    this.#waiting.clear();
    this.#pending.clear();
    return paths;
  }

  #fill(): void {
    while (this.#inFlight < MAX_READS && this.#waiting.size > 0 && !this.ending.signal.aborted) {
      const next = this.#queue.next();
      if (next.done) this.#queue = this.#waiting[Symbol.iterator]();
      else void this.#send(...next.value);
    }
  }

  async #send(path: string, isScan: boolean): Promise<void> {
    this.#waiting.delete(path);
    this.#inFlight++;
    await this.fetch(path, isScan, () => this.read(path, isScan)).catch((error: unknown) => this.failed?.(error));
    // In-process reads complete immediately, and thousands in a row would block the event loop.
    this.clock.defer(() => {
      this.#inFlight--;
      this.#fill();
    });
  }

  /** Sends a read at once, and applies to the copy what no event has overridden. */
  protected async fetch(path: string, isScan: boolean, read: () => Promise<ReadReply>): Promise<void> {
    const pending: PendingRead = { isScan };
    const isWanted = (): boolean => this.#pending.get(path) === pending;
    this.#pending.set(path, pending);
    try {
      const { znode, children } = await read();
      if (!isWanted()) return;
      if (znode !== undefined) this.found?.(path, znode);
      if (children !== undefined)
        await inSlices({ session: this.session, clock: this.clock }, this.#compare(path, children, pending), isWanted);
    } catch (error) {
      if (!isWanted()) return;
      if (hasCode(error, 'NO_NODE')) this.missing(path);
      else this.refused(path, error);
    }
    // A listener of the copy can have stopped the tracker.
    if (!isWanted() || !this.#pending.delete(path)) return;
    if (pending.again !== undefined) this.want(path, pending.again);
    this.settled?.();
  }

  /** Removes the children that are gone, and reports the new ones, or all of them in a scan. */
  *#compare(parent: string, children: readonly string[], pending: PendingRead): SlicedWork {
    const { isScan } = pending;
    const names = new Set<string>();
    const exists = (name: string): boolean => pending.meanwhile?.get(name) ?? names.has(name);
    pending.isComparing = true;
    for (const name of children) {
      names.add(name);
      yield;
    }
    for (const [name, isThere] of pending.meanwhile ?? []) if (isThere) names.add(name);
    for (const name of this.childrenOf(parent)) {
      if (!exists(name)) this.#drop(childPath(parent, name));
      yield;
    }
    for (const name of names) {
      if (exists(name) && this.covers(name, parent) && (isScan || !this.has?.(name, parent)))
        this.present(name, parent, isScan);
      yield;
    }
  }
}
