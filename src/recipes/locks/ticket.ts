import type { DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { awaitCleanup } from '../../client/kept/cleanup.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { until } from '../../io/async/waits.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { refusal } from '../runtime/errors.ts';
import { mayHoldNow } from '../runtime/lease.ts';
import { synced } from '../runtime/retry.ts';
import { DeletedError, ZnodePresence } from '../runtime/watches/presence.ts';
import { watchedZnode, znodeWhen } from '../runtime/watches/watched-state.ts';
import { childStats } from '../runtime/znodes/child-stats.ts';
import { childPath, createOnce, type OwnZnode, remove, split } from '../runtime/znodes/own-znode.ts';
import { inContainers, missingParents, withParent } from '../runtime/znodes/parents.ts';
import { areAdjacent, compare, type EntryKind, entryOf, hasSuffix, isEntry, type QueueEntry } from './entries.ts';
import { handedOver, handingOver, handOver, wakeLocalWaiters } from './hand-over.ts';
import type { Listing } from './listing.ts';
import { type Neighbour, SharedWaitQueue } from './shared-wait-queue.ts';
import { writeTicket } from './ticket-writes.ts';

/**
 * Receives a function that describes what a call is waiting for, for its timeout error.
 *
 * @internal
 */
export type Report = (cause: () => string) => void;

/** The parameters of one wait. */
interface TicketWait {
  readonly kind: EntryKind;
  readonly family: readonly string[];
  readonly isBlocking: boolean;
  readonly signal: AbortSignal | undefined;
  readonly report: Report | undefined;
}

/** The nearest blocking entry. */
interface Predecessor {
  readonly name: string;
  /** Whether the predecessor is the only blocking entry. */
  readonly isOnly: boolean;
}

/** The name prefixes of entries created by Curator, kazoo and this library. Other znodes rarely match. */
const GENERATED = /^(?:_c_|[\da-f]{12})/;

/** Removes the znode if `check` rejects. That takes precedence over the failure of the creation. */
async function unlessRefused(session: Session, check: Promise<void>, creating: Promise<OwnZnode>): Promise<OwnZnode> {
  const [checked, created] = await Promise.allSettled([check, creating]);
  if (checked.status === 'fulfilled') return creating;
  if (created.status === 'fulfilled') cleanUpInBackground(session, remove(session, created.value.path));
  throw checked.reason;
}

/** A position in a wait queue: an ephemeral sequential znode. Its predecessors determine when it is granted. */
export class Ticket implements OwnZnode {
  readonly path: string;
  readonly czxid: OwnZnode['czxid'];
  readonly #session: Session;
  readonly #parent: string;
  readonly #entry: QueueEntry;
  readonly #queue: SharedWaitQueue;
  /** Only a listing requested after this logical time of the shared queue is valid. */
  #since: number;
  #presence: ZnodePresence | undefined;
  #asNeighbour: Neighbour | undefined;
  #hasLeft = false;
  /** Whether the ticket's transaction created the parent, so that nothing precedes it. */
  #isFirstChild = false;
  /** Whether the ticket's grant proves that all predecessors are gone. A reader's grant does not. */
  #isExclusive = false;
  /** Whether later waiters might have seen other entries ahead of this one, and so need the hand-over signal. */
  #mustSignal = false;

  private constructor(session: Session, { path, czxid }: OwnZnode, queue: SharedWaitQueue, since: number) {
    const [parent, name] = split(path);
    this.path = path;
    this.czxid = czxid;
    this.#session = session;
    this.#parent = parent;
    this.#entry = Object.assign(entryOf(name)!, { czxid });
    this.#queue = queue;
    this.#since = since;
  }

  /**
   * Joins the end of the queue. `prefix` must be unique to this call. Missing parents are created, as containers if
   * `hasContainers` is set. No znode is left if `checkPlace` fails, and it adds no round trip.
   */
  static async take(
    session: Session,
    parent: string,
    prefix: string,
    data: DataInput,
    signal?: AbortSignal,
    hasContainers = false,
    checkPlace?: () => Promise<void> | undefined,
  ): Promise<Ticket> {
    const queue = SharedWaitQueue.join(session, parent);
    const isOpening = !queue.isShared;
    let [since, isFirstChild] = [0, false];
    const sent = (): void => {
      since = queue.now();
      // Pipeline the listing directly after the create, without waiting for its reply.
      if (!queue.isShared && !isFirstChild) queue.listing(since);
    };
    const create = (parents: readonly MultiOperation[] = []): Promise<OwnZnode> => {
      isFirstChild = parents.length > 0;
      const options = { mode: 'ephemeralSequential', parents, send: isOpening ? writeTicket : undefined } as const;
      return createOnce(session, childPath(parent, prefix), data, options, signal, sent);
    };
    const enqueue = (missing: readonly string[], placed?: Promise<void>): Promise<OwnZnode> =>
      hasContainers
        ? inContainers(parent, create, missing)
        : withParent(session, parent, () => (placed ? unlessRefused(session, placed, create()) : create()), signal);
    try {
      if (!isOpening) await until(signal, Promise.allSettled([queue.opening]));
      const placed = checkPlace?.();
      let missing = hasContainers && isOpening ? missingParents(session, parent) : [];
      if (hasContainers && placed !== undefined) missing = Promise.all([missing, placed]).then(([paths]) => paths);
      const creating = Array.isArray(missing) ? enqueue(missing, placed) : until(signal, missing).then(enqueue);
      if (isOpening) queue.opening = creating;
      const own = await creating;
      const ticket = new Ticket(session, own, queue, since);
      ticket.#isFirstChild = isFirstChild;
      return ticket;
    } catch (error) {
      queue.leave();
      throw error;
    }
  }

  /** Watches the znode from first use until the ticket is discarded. */
  get presence(): ZnodePresence {
    return (this.#presence ??= new ZnodePresence(this.#session, this.path, () => this.forget()));
  }

  /**
   * Resolves to true when no entry that blocks `kind` precedes this ticket. Otherwise a non-blocking call leaves the
   * queue and resolves to false. An aborted wait also leaves the queue. `family` lists the markers of all entries
   * allowed in this queue. Rejects with a `DeletedError` if the znode is deleted.
   */
  async awaitGrant(
    kind: EntryKind,
    family: readonly string[],
    signal?: AbortSignal,
    isBlocking = true,
    report?: Report,
  ): Promise<boolean> {
    this.#isExclusive = family.every((suffix) => kind.waitsFor.includes(suffix));
    const neighbour = this.#queue.tail;
    const isGranted = this.#reachFront({ kind, family, isBlocking, signal, report }, neighbour);
    this.#queue.tail = this.#asNeighbour = { entry: this.#entry, isGranted: isGranted.catch(() => false) };
    try {
      if (await isGranted) return true;
    } catch (error) {
      cleanUpInBackground(this.#session, this.leave());
      throw error;
    }
    await until(signal, awaitCleanup(this.#session, this.leave()));
    return false;
  }

  /** In the process of a replica, a ticket that waits for nothing needs no watch: the tree shows that it exists. */
  async #reachFront(wait: TicketWait, neighbour: Neighbour | undefined): Promise<boolean> {
    const { hasZnode } = internalsOf(this.#session);
    if (hasZnode === undefined) this.#presence = this.presence;
    if (!this.#isFirstChild && !(await this.#advance(wait, neighbour))) return false;
    if (this.#presence === undefined) {
      if (!wait.signal?.aborted && mayHoldNow(this.#session) && hasZnode?.(this.path)) return true;
      this.presence.recheck();
    }
    await this.presence.during(wait.signal, (limit) => this.presence.confirm(limit));
    return true;
  }

  /** Resolves to true when no blocking entry remains. */
  async #advance(wait: TicketWait, neighbour: Neighbour | undefined): Promise<boolean> {
    const floor = neighbour && wait.isBlocking && (await this.#follow(wait, neighbour)) ? neighbour.entry : undefined;
    if (floor !== undefined && areAdjacent(floor, this.#entry)) return true;
    for (let isFirst = neighbour === undefined || floor !== undefined; ; isFirst = false) {
      const predecessor = await this.#predecessor(wait, floor, isFirst && wait.isBlocking);
      if (predecessor === undefined) return true;
      if (!wait.isBlocking) return false;
      // No new entry can precede this ticket.
      if ((await this.#awaitDeletion(wait, predecessor.name)) || predecessor.isOnly) return true;
    }
  }

  /**
   * Waits for an earlier ticket of the same session, which needs no listing. Resolves to true if neither that ticket
   * nor any predecessor still blocks this one.
   */
  async #follow(wait: TicketWait, { entry, isGranted }: Neighbour): Promise<boolean> {
    const { kind, signal, report } = wait;
    if (compare(entry, this.#entry) >= 0) return false;
    if (hasSuffix(entry, kind.waitsFor)) return this.#awaitDeletion(wait, entry.name);
    if (!hasSuffix(entry, [kind.suffix]) || !areAdjacent(entry, this.#entry)) return false;
    report?.(() => 'queued behind a writer');
    // If the other reader still exists, the parent was not recreated between the two tickets.
    return (
      (await this.presence.during(signal, (limit) => until(limit, isGranted))) &&
      (await znodeWhen(this.#session, childPath(this.#parent, entry.name), () => true, signal)) !== null
    );
  }

  /** Waits until an entry is gone. Resolves to true if it handed over, which means that it had no predecessor. */
  async #awaitDeletion({ signal, report }: TicketWait, name: string): Promise<boolean> {
    const path = childPath(this.#parent, name);
    this.#mustSignal = this.#isExclusive;
    report?.(() => {
      const label = watchedZnode(this.#session, path)?.text();
      return `queued behind ${label ? `${JSON.stringify(label.slice(0, 100))} (${name})` : name}`;
    });
    if (await this.presence.during(signal, (limit) => handedOver(this.#session, path, limit))) return true;
    this.presence.recheck();
    return false;
  }

  /**
   * Separate from `#advance`, which would otherwise retain the listing while it waits. `mayGuess` saves a request, but
   * the result might be already deleted or not an entry.
   */
  async #predecessor(
    { kind, family, signal }: TicketWait,
    floor: QueueEntry | undefined,
    mayGuess: boolean,
  ): Promise<Predecessor | undefined> {
    const blockers = (await this.#checkedListing(family, signal)).select(kind.waitsFor);
    const [nearest, second] = blockers.before(this.#entry, floor);
    if (nearest === undefined) return undefined;
    if (mayGuess && GENERATED.test(nearest.name)) return { name: nearest.name, isOnly: second === undefined };
    this.#mustSignal = this.#isExclusive;
    for await (const [{ name, index }, stat] of childStats(
      this.#session,
      this.#parent,
      blockers.before(this.#entry, floor),
      signal,
    )) {
      if (stat !== null && isEntry(name, stat)) return { name, isOnly: second === undefined };
      blockers.drop(index);
    }
    return undefined;
  }

  /** The blocking entries. Throws if this ticket is gone, or is in the queue of another recipe. */
  async before(kind: EntryKind, family: readonly string[], signal?: AbortSignal): Promise<readonly QueueEntry[]> {
    const blockers = (await this.#checkedListing(family, signal)).select(kind.waitsFor);
    this.#since = this.#queue.now();
    return blockers.entries.slice(0, blockers.rankOf(this.#entry));
  }

  /** A listing that includes this ticket. Throws if the queue belongs to another recipe. */
  async #checkedListing(family: readonly string[], signal?: AbortSignal): Promise<Listing> {
    const listing = await this.#read(family, signal);
    this.#queue.trim();
    const intruder = await until(signal, listing.intruder(family));
    if (intruder === undefined || compare(intruder, this.#entry) > 0) return listing;
    const what = `${this.#parent} is used by another recipe or layout: it contains ${intruder.name}`;
    throw refusal('BAD_ARGUMENTS', what, this.#parent);
  }

  async #read(family: readonly string[], signal?: AbortSignal): Promise<Listing> {
    for (let isSynced = false; ; isSynced = true) {
      const listing = await until(signal, this.#queue.listing(this.#since));
      if (listing.select(family).has(this.#entry)) return listing;
      if (isSynced) throw new DeletedError(this.path);
      // The sync fails if the session has ended. Otherwise the server might have been lagging.
      await synced(this.#session, this.#parent, signal);
      this.#since = this.#queue.now();
    }
  }

  /** Leaves the queue without having been granted. Resolves when the znode is gone. */
  leave(): Promise<void> {
    this.forget();
    // The session's other tickets in the queue send their requests at once, and must not overtake this one.
    return remove(this.#session, this.path, this.#queue.isEmpty ? writeTicket : undefined);
  }

  /** Passes the grant to the next waiter. Resolves when the znode is gone. */
  pass(): Promise<void> {
    this.forget();
    return this.#mustSignal ? handOver(this.#session, this.path) : this.leave();
  }

  /**
   * Like {@link pass}, after a hold. If the hold's writes are settled, a next waiter in the same session is granted
   * immediately. Otherwise it waits for the deletion, because every write that the hold has fenced precedes that.
   */
  release(isSettled: boolean): Promise<void> {
    this.forget();
    if (isSettled) wakeLocalWaiters(this.#session, this.path, this.#isExclusive);
    return this.pass();
  }

  /** {@link pass} as operations of a transaction. Call {@link forget} afterwards. */
  passing(): MultiOperation[] {
    return this.#mustSignal ? handingOver(this.path) : [{ type: 'delete', path: this.path }];
  }

  /** Frees the ticket's resources in this process. */
  forget(): void {
    if (this.#hasLeft) return;
    this.#hasLeft = true;
    this.#presence?.[Symbol.dispose]();
    if (this.#queue.tail === this.#asNeighbour) this.#queue.tail = undefined;
    this.#queue.leave();
  }
}
