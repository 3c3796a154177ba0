import { ZabError } from '../../model/errors.ts';
import type { DataInput, MultiOperation, Session } from '../../session/api.ts';
import { gone } from '../changes.ts';
import { confirmed } from '../lease.ts';
import { createOnce, inFolder, type OwnZnode, remove } from '../own-znode.ts';
import { steadily, until } from '../waits.ts';
import { type EntryKind, hasMark, type LineEntry, mustGoFirst, type Predecessor, positionOf, predecessorOf, readLine } from './entries.ts';
import { handedOver, handingOver, handOver, tellOwn } from './hand-over.ts';

/**
 * A place in a line: an ephemeral sequential znode in a folder. The znodes before it decide when its
 * turn comes.
 */
export class Place implements OwnZnode {
  readonly path: string;
  readonly czxid: OwnZnode['czxid'];
  readonly #session: Session;
  readonly #folder: string;
  readonly #name: string;
  /** The line as it was right after the znode was made. It is used once. */
  #first: Promise<readonly LineEntry[]> | undefined;
  /** Those behind it may have come while others were before it, and do not know that it holds. */
  #mustTell = false;

  private constructor(session: Session, folder: string, { path, czxid }: OwnZnode, first: Promise<readonly LineEntry[]> | undefined) {
    this.path = path;
    this.czxid = czxid;
    this.#session = session;
    this.#folder = folder;
    this.#name = path.slice(inFolder(folder, '').length);
    this.#first = first;
  }

  /** Goes to the end of the line. `prefix` is a name that only this call uses. The folder is made if it is missing. */
  static async take(session: Session, folder: string, prefix: string, data: DataInput, signal?: AbortSignal): Promise<Place> {
    for (;;) {
      let line: Promise<readonly LineEntry[]> | undefined;
      // The list is asked for without waiting for the answer to the create: it comes right behind it.
      const sent = (): void => {
        line = readLine(session, folder);
        line.catch(() => {});
      };
      try {
        const own = await createOnce(session, inFolder(folder, prefix), data, { mode: 'ephemeralSequential' }, signal, sent);
        return new Place(session, folder, own, line);
      } catch (error) {
        if (!(error instanceof ZabError) || error.code !== 'NO_NODE') throw error;
        await makeFolder(session, folder, signal);
      }
    }
  }

  /**
   * Resolves to true when nothing that `kind` waits for is before this place. Leaves the line if the
   * wait is given up, or to resolve to false if there is one and the caller is not `patient`.
   * `family` has the marks of all entries that may stand in this line.
   */
  async turn(kind: EntryKind, family: readonly string[], signal?: AbortSignal, isPatient = true): Promise<boolean> {
    try {
      for (;;) {
        const predecessor = await this.#predecessor(kind, family, signal);
        if (predecessor === undefined) break;
        if (!isPatient) {
          await this.leave();
          return false;
        }
        // Of one that holds beside others nobody can conclude that those are gone too.
        this.#mustTell = family.every((mark) => kind.waitsFor.includes(mark));
        const path = inFolder(this.#folder, predecessor.name);
        // No new entry can come before this place.
        const isNext = predecessor.isOnly ? gone(this.#session, path, signal).then(() => true) : handedOver(this.#session, path, signal);
        if (await isNext) break;
      }
      await confirmed(this.#session, signal);
      return true;
    } catch (error) {
      this.leave().catch(() => {});
      throw error;
    }
  }

  /** Apart from `turn`, which would keep the whole line in memory while it waits. */
  async #predecessor(kind: EntryKind, family: readonly string[], signal?: AbortSignal): Promise<Predecessor | undefined> {
    const [line, position] = await this.#look(family, signal);
    return predecessorOf(line, position, kind);
  }

  /** The entries that must go first. Throws when this place is gone, or stands in the line of another recipe. */
  async before(kind: EntryKind, family: readonly string[], signal?: AbortSignal): Promise<readonly LineEntry[]> {
    const [line, position] = await this.#look(family, signal);
    return line.slice(0, position).filter((entry) => mustGoFirst(entry, kind));
  }

  /** The line, and where this place is in it. */
  async #look(family: readonly string[], signal?: AbortSignal): Promise<readonly [line: readonly LineEntry[], position: number]> {
    const line = await this.#read(signal);
    const [first] = line;
    if (!family.some((mark) => hasMark(first, mark))) {
      const what = `BAD_ARGUMENTS: ${this.#folder} is the folder of another recipe or layout, which has ${first.name} in it`;
      throw new ZabError('BAD_ARGUMENTS', what, 'not-done', this.#folder);
    }
    return [line, positionOf(line, this.#name)];
  }

  /** The line, with this place in it. */
  async #read(signal?: AbortSignal): Promise<readonly LineEntry[]> {
    const first = this.#first;
    this.#first = undefined;
    const reads = [
      () => first?.catch(() => []) ?? [],
      () => readLine(this.#session, this.#folder),
      async () => {
        // If the session has ended this call tells so. Otherwise the server may have been behind.
        await steadily(this.#session, signal, () => this.#session.sync(this.#folder, { signal }));
        return readLine(this.#session, this.#folder);
      },
    ];
    for (const read of reads) {
      const line = await until(signal, Promise.resolve(read()));
      if (positionOf(line, this.#name) >= 0) return line;
    }
    throw new ZabError('NO_NODE', `NO_NODE: ${this.path} was deleted while it waited`, 'not-done', this.path);
  }

  /** Gives up the place without having had a turn. Resolves when the znode is gone. */
  leave(): Promise<void> {
    return remove(this.#session, this.path);
  }

  /** Lets the next one have its turn. Resolves when the znode is gone. */
  pass(): Promise<void> {
    return this.#mustTell ? handOver(this.#session, this.path) : this.leave();
  }

  /** The same after a hold: the next one has its turn at once if it is a task of the same session. */
  release(): Promise<void> {
    tellOwn(this.#session, this.path, this.#mustTell);
    return this.pass();
  }

  /** {@link pass} as parts of a transaction. */
  passing(): MultiOperation[] {
    return this.#mustTell ? handingOver(this.path) : [{ type: 'delete', path: this.path }];
  }
}

/**
 * Makes a folder and those above it, unless it is there. `data` is for a new one. By default that is
 * empty and not null, because kazoo's semaphore fails at a folder whose data is null.
 */
export async function makeFolder(session: Session, folder: string, signal?: AbortSignal, data: DataInput = ''): Promise<void> {
  try {
    await steadily(session, signal, () => session.createPath(folder, data, { signal }));
  } catch (error) {
    if (!(error instanceof ZabError) || error.code !== 'NODE_EXISTS') throw error;
  }
}
