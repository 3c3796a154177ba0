import type { DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { watchedZnode, znodeWhen } from '../changes.ts';
import { childStats } from '../child-stats.ts';
import { awaitCleanup } from '../cleanup.ts';
import { inContainers, inMadeFolder } from '../directories.ts';
import { createOnce, inFolder, type OwnZnode, remove, split } from '../own-znode.ts';
import { DeletedError, Presence } from '../presence.ts';
import { steadily, until } from '../waits.ts';
import { areAdjacent, compare, type EntryKind, entryOf, hasMark, isEntry, type LineEntry } from './entries.ts';
import { handedOver, handingOver, handOver, tellOwn } from './hand-over.ts';
import type { Listing } from './listing.ts';
import { type Neighbour, SharedLine } from './shared-line.ts';

/** Gets a function that describes what a wait is waiting for, for the error of its timeout. */
export type Report = (cause: () => string) => void;

/** One wait for a turn. */
interface Turn {
  readonly kind: EntryKind;
  readonly family: readonly string[];
  readonly isPatient: boolean;
  readonly signal: AbortSignal;
  readonly report: Report | undefined;
}

/** The nearest entry that must go first. */
interface Predecessor {
  readonly name: string;
  /** Nobody else must go first. */
  readonly isOnly: boolean;
}

/** How the names begin that Curator, kazoo and this library give to entries. A directory is rarely named so. */
const GENERATED = /^(?:_c_|[\da-f]{12})/;

/**
 * A place in a line: an ephemeral sequential znode in a folder. The znodes before it decide when its
 * turn comes.
 */
export class Place implements OwnZnode {
  readonly path: string;
  readonly czxid: OwnZnode['czxid'];
  readonly #session: Session;
  readonly #folder: string;
  readonly #entry: LineEntry;
  readonly #line: SharedLine;
  /** Only a listing that was requested after this time of the shared line will do. */
  #since: number;
  #presence: Presence | undefined;
  #asNeighbour: Neighbour | undefined;
  #hasLeft = false;
  /** Its turn proves that everybody before it is gone. That of a reader does not. */
  #isExclusive = false;
  /** Those behind it may have come while others were before it, and do not know that it holds. */
  #mustTell = false;

  private constructor(session: Session, { path, czxid }: OwnZnode, line: SharedLine, since: number) {
    const [folder, name] = split(path);
    this.path = path;
    this.czxid = czxid;
    this.#session = session;
    this.#folder = folder;
    this.#entry = { ...entryOf(name)!, czxid };
    this.#line = line;
    this.#since = since;
  }

  /**
   * Goes to the end of the line. `prefix` is a name that only this call uses. The folder and those
   * above it are made if they are missing, as containers if `hasContainers`.
   */
  static async take(
    session: Session,
    folder: string,
    prefix: string,
    data: DataInput,
    signal?: AbortSignal,
    hasContainers = false,
  ): Promise<Place> {
    const line = SharedLine.join(session, folder);
    let since = 0;
    const sent = (): void => {
      since = line.now();
      // The list is asked for without waiting for the answer to the create: it comes right behind it.
      if (!line.isShared) line.listing(since);
    };
    const create = (parents?: readonly MultiOperation[]): Promise<OwnZnode> =>
      createOnce(session, inFolder(folder, prefix), data, { mode: 'ephemeralSequential', parents }, signal, sent);
    try {
      const own = await (hasContainers
        ? inContainers(session, folder, create, 'data')
        : inMadeFolder(session, folder, create, signal));
      return new Place(session, own, line, since);
    } catch (error) {
      line.leave();
      throw error;
    }
  }

  /** Watches the znode, from the first use until the place is given up. */
  get presence(): Presence {
    return (this.#presence ??= new Presence(this.#session, this.path, () => this.forget()));
  }

  /**
   * Resolves to true when nothing that `kind` waits for is before this place. Leaves the line if the
   * wait is given up, or to resolve to false if there is one and the caller is not `patient`.
   * `family` has the marks of all entries that may stand in this line. Rejects with a `DeletedError`
   * when somebody deletes the znode.
   */
  async turn(
    kind: EntryKind,
    family: readonly string[],
    signal?: AbortSignal,
    isPatient = true,
    report?: Report,
  ): Promise<boolean> {
    this.#isExclusive = family.every((mark) => kind.waitsFor.includes(mark));
    const neighbour = this.#line.tail;
    const { presence } = this;
    const hasTurn = presence.during(signal, async (limit) => {
      if (!(await this.#advance({ kind, family, isPatient, signal: limit, report }, neighbour))) return false;
      await presence.confirm(limit);
      return true;
    });
    this.#line.tail = this.#asNeighbour = { entry: this.#entry, hasTurn: hasTurn.catch(() => false) };
    try {
      if (await hasTurn) return true;
    } catch (error) {
      this.leave().catch(() => {});
      throw error;
    }
    await until(signal, awaitCleanup(this.#session, this.leave()));
    return false;
  }

  /** Resolves to true when nobody is left who must go first. */
  async #advance(turn: Turn, neighbour: Neighbour | undefined): Promise<boolean> {
    const floor = neighbour && turn.isPatient && (await this.#follow(turn, neighbour)) ? neighbour.entry : undefined;
    if (floor !== undefined && areAdjacent(floor, this.#entry)) return true;
    for (let isFirst = neighbour === undefined || floor !== undefined; ; isFirst = false) {
      const predecessor = await this.#predecessor(turn, floor, isFirst && turn.isPatient);
      if (predecessor === undefined) return true;
      if (!turn.isPatient) return false;
      // No new entry can come before this place.
      if ((await this.#outlast(turn, predecessor.name)) || predecessor.isOnly) return true;
    }
  }

  /**
   * Waits behind an earlier place of the same session, which needs no listing. Resolves to true if
   * neither that nor anybody before it must go first any more.
   */
  async #follow(turn: Turn, { entry, hasTurn }: Neighbour): Promise<boolean> {
    const { kind, signal, report } = turn;
    if (compare(entry, this.#entry) >= 0) return false;
    if (hasMark(entry, kind.waitsFor)) return this.#outlast(turn, entry.name);
    if (!hasMark(entry, [kind.mark]) || !areAdjacent(entry, this.#entry)) return false;
    report?.(() => 'waiting behind a writer');
    // If the other reader still exists, the directory was not replaced between the two.
    return (
      (await until(signal, hasTurn)) &&
      (await znodeWhen(this.#session, inFolder(this.#folder, entry.name), () => true, signal)) !== null
    );
  }

  /** Waits until an entry is gone. Resolves to true if it has handed over, so that nobody before it is left. */
  async #outlast({ signal, report }: Turn, name: string): Promise<boolean> {
    const path = inFolder(this.#folder, name);
    this.#mustTell = this.#isExclusive;
    report?.(() => {
      const label = watchedZnode(this.#session, path)?.text();
      return `waiting behind ${label ? `${JSON.stringify(label.slice(0, 100))} (${name})` : name}`;
    });
    if (await handedOver(this.#session, path, signal)) return true;
    this.presence.recheck();
    return false;
  }

  /**
   * Apart from `#advance`, which would keep the listing in memory while it waits. With `mayGuess` the
   * result may be gone already or be a directory, which saves a request.
   */
  async #predecessor(
    { kind, family, signal }: Turn,
    floor: LineEntry | undefined,
    mayGuess: boolean,
  ): Promise<Predecessor | undefined> {
    const blockers = (await this.#look(family, signal)).select(kind.waitsFor);
    const [nearest, second] = blockers.before(this.#entry, floor);
    if (nearest === undefined) return undefined;
    if (mayGuess && GENERATED.test(nearest.name)) return { name: nearest.name, isOnly: second === undefined };
    this.#mustTell = this.#isExclusive;
    for await (const [{ name, index }, stat] of childStats(
      this.#session,
      this.#folder,
      blockers.before(this.#entry, floor),
      signal,
    )) {
      if (stat !== null && isEntry(name, stat)) return { name, isOnly: second === undefined };
      blockers.drop(index);
    }
    return undefined;
  }

  /** The entries that must go first. Throws when this place is gone, or stands in the line of another recipe. */
  async before(kind: EntryKind, family: readonly string[], signal?: AbortSignal): Promise<readonly LineEntry[]> {
    const blockers = (await this.#look(family, signal)).select(kind.waitsFor);
    this.#since = this.#line.now();
    return blockers.entries.slice(0, blockers.rankOf(this.#entry));
  }

  /** A listing with this place in it. Throws if the line belongs to another recipe. */
  async #look(family: readonly string[], signal?: AbortSignal): Promise<Listing> {
    const listing = await this.#read(family, signal);
    this.#line.trim();
    const intruder = await until(signal, listing.intruder(family));
    if (intruder === undefined || compare(intruder, this.#entry) > 0) return listing;
    const what = `BAD_ARGUMENTS: ${this.#folder} is the folder of another recipe or layout, which has ${intruder.name} in it`;
    throw new ZabError('BAD_ARGUMENTS', what, 'not-done', this.#folder);
  }

  async #read(family: readonly string[], signal?: AbortSignal): Promise<Listing> {
    for (let isSynced = false; ; isSynced = true) {
      const listing = await until(signal, this.#line.listing(this.#since));
      if (listing.select(family).has(this.#entry)) return listing;
      if (isSynced) throw new DeletedError(this.path);
      // If the session has ended this call tells so. Otherwise the server may have been behind.
      await steadily(this.#session, signal, () => this.#session.sync(this.#folder, { signal }));
      this.#since = this.#line.now();
    }
  }

  /** Gives up the place without having had a turn. Resolves when the znode is gone. */
  leave(): Promise<void> {
    this.forget();
    return remove(this.#session, this.path);
  }

  /** Lets the next one have its turn. Resolves when the znode is gone. */
  pass(): Promise<void> {
    this.forget();
    return this.#mustTell ? handOver(this.#session, this.path) : this.leave();
  }

  /** The same after a hold: the next one has its turn at once if it is a task of the same session. */
  release(): Promise<void> {
    this.forget();
    tellOwn(this.#session, this.path, this.#isExclusive);
    return this.pass();
  }

  /** {@link pass} as parts of a transaction. {@link forget} must follow it. */
  passing(): MultiOperation[] {
    return this.#mustTell ? handingOver(this.path) : [{ type: 'delete', path: this.path }];
  }

  /** Frees what the place has in this process. */
  forget(): void {
    if (this.#hasLeft) return;
    this.#hasLeft = true;
    this.#presence?.[Symbol.dispose]();
    if (this.#line.tail === this.#asNeighbour) this.#line.tail = undefined;
    this.#line.leave();
  }
}
