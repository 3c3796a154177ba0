import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Stat } from '../../model/records.ts';
import { badArgument, show } from '../../session/arguments.ts';
import { copyOfData } from '../../session/copies.ts';
import { inContainers } from '../directories.ts';
import { confirming } from '../lease.ts';
import { split } from '../own-znode.ts';
import { isOver, steadily } from '../waits.ts';
import { isEnding } from './each-session.ts';

/** What was asked to be in a znode. */
interface Content {
  readonly data: DataInput;
}

/**
 * One process's claim to a path: what its ephemeral znode there should have, and what it is known to
 * have.
 *
 * The newest claim wins. So a process that starts again does not wait for the znode of its predecessor
 * to expire, but replaces it. A claim that was replaced waits until the path is free: otherwise two of
 * them would delete each other's znode for ever.
 */
export class Claim {
  /** Missing directories are created as containers. */
  readonly #hasContainers: boolean;
  readonly #refused: (error: unknown) => void;
  /** The last `mend`. With `transparentFailover` it may outlive its caller, and still create the znode. */
  #mending: Promise<unknown> | undefined;
  /** Sessions that have made the znode, or tried to. */
  readonly #makers = new Set<string>();
  /** Known from the first session on. */
  path = '';
  #wanted: Content;
  /** What the znode has. Undefined while there is none, or while that is unknown. */
  #written: Content | undefined;
  /** What the ensemble has taken last. */
  #accepted: Content | undefined;

  /** `refused` is told when the ensemble refuses new data. Then the znode keeps what it has. */
  constructor(data: DataInput, hasContainers: boolean, refused: (error: unknown) => void) {
    this.#hasContainers = hasContainers;
    this.#wanted = contentOf(data);
    this.#refused = refused;
  }

  /** The znode has the data that was asked for last. */
  get isWritten(): boolean {
    return this.#written === this.#wanted;
  }

  want(data: DataInput): void {
    this.#wanted = contentOf(data);
  }

  /**
   * Looks at the znode and makes it what it should be. Resolves to false when another session's is in
   * its place. Does no harm when it is done again.
   */
  mend(session: Session): Promise<boolean> {
    const mending = this.#mend(session);
    this.#mending = mending.catch(() => {});
    return mending;
  }

  async #mend(session: Session): Promise<boolean> {
    for (;;) {
      const stat = await session.exists(this.path);
      const isOwn = isOf(session, stat);
      if (isOwn && this.isWritten) return true;
      if (stat !== null && !isOwn && !this.#mayReplace(stat)) return false;
      const wanted = this.#wanted;
      try {
        await this.#write(session, wanted, stat, isOwn);
        this.#accepted = wanted;
        return true;
      } catch (error) {
        if (this.#isRace(error)) continue;
        if (!isRefusal(error, session) || this.#accepted === undefined || this.#accepted === wanted) throw error;
        if (this.#wanted === wanted) this.#wanted = this.#accepted;
        this.#refused(error);
      }
    }
  }

  async #write(session: Session, wanted: Content, stat: Stat | null, isOwn: boolean): Promise<void> {
    const path = this.path;
    const before = this.#written;
    this.#written = undefined;
    try {
      if (stat !== null && isOwn) await session.setData(path, wanted.data, { version: stat.version });
      else {
        this.#makers.add(String(session.id));
        if (stat === null) await confirming(session, this.#create(session, wanted));
        else {
          await session.multi([
            { type: 'delete', path, version: stat.version },
            { type: 'create', path, data: wanted.data, mode: 'ephemeral' },
          ]);
        }
      }
      this.#written = wanted;
    } catch (error) {
      if (error instanceof ZabError && error.outcome === 'not-done') this.#written = before;
      throw error;
    }
  }

  #create(session: Session, { data }: Content): Promise<unknown> {
    const { path } = this;
    if (!this.#hasContainers) return session.createPath(path, data, { mode: 'ephemeral' });
    return inContainers(session, split(path)[0], (parents) =>
      session.multi([...parents, { type: 'create', path, data, mode: 'ephemeral' }]),
    );
  }

  /** Whether the znode of another session may be deleted. Throws if it is of no session. */
  #mayReplace({ ephemeralOwner }: Stat): boolean {
    if (ephemeralOwner.isZero()) {
      throw new ZabError(
        'NODE_EXISTS',
        `NODE_EXISTS: ${this.path} is there and belongs to no session`,
        'not-done',
        this.path,
      );
    }
    return this.#accepted === undefined || this.#makers.has(String(ephemeralOwner));
  }

  /** Another client was faster, so the znode must be looked at again. */
  #isRace(error: unknown): boolean {
    if (!(error instanceof ZabError) || error.path !== this.path) return false;
    return error.code === 'NODE_EXISTS' || error.code === 'BAD_VERSION' || error.code === 'NO_NODE';
  }

  /** Deletes the znode if it is that of this claim. */
  async remove(session: Session): Promise<void> {
    const path = this.path;
    try {
      await steadily(session, undefined, async () => {
        await this.#mending;
        // A create whose answer was lost has happened before a sync ends, or never will.
        if (this.#written === undefined) await session.sync(path);
        if (isOf(session, await session.exists(path))) await session.delete(path);
      });
    } catch (error) {
      if (!isOver(session) && !isEnding(error) && !(error instanceof ZabError && error.code === 'NO_NODE')) throw error;
    }
  }
}

/** Whether a znode is there and belongs to the session. */
export const isOf = (session: Session, stat: Stat | null): boolean => stat?.ephemeralOwner.equals(session.id) ?? false;

/** A copy, which the caller cannot change. */
function contentOf(data: DataInput): Content {
  if (data instanceof Uint8Array || typeof data === 'string' || data === null) return { data: copyOfData(data) };
  throw badArgument(`data must be a Uint8Array, a string or null, not ${show(data)}`);
}

/** The ensemble does not take the data. */
const isRefusal = (error: unknown, session: Session): boolean =>
  error instanceof ZabError &&
  error.outcome === 'not-done' &&
  error.code !== 'CONNECTION_LOSS' &&
  session.state === 'connected';
