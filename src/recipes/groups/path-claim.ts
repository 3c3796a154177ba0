import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Stat } from '../../base/model/records.ts';
import { show } from '../../base/validation/values.ts';
import { isOver } from '../../client/kept/session-state.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { copyOfData } from '../../client/session/copies.ts';
import { refusal } from '../runtime/errors.ts';
import { confirming } from '../runtime/lease.ts';
import { hasCode, isTransient, isUnknown, retried, sentOnce, synced } from '../runtime/retry.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import { inContainers } from '../runtime/znodes/parents.ts';
import { statAt } from '../runtime/znodes/reads.ts';

/** The desired data of a znode. */
interface Content {
  readonly data: DataInput;
}

/**
 * One process's claim to a path: the desired and the known state of its ephemeral znode.
 *
 * The newest claim wins, so a restarted process replaces its predecessor's znode instead of waiting for it to expire. A
 * replaced claim waits until the path is free; otherwise two claims would delete each other's znode forever.
 */
export class PathClaim {
  /** Whether missing parents are created as containers. */
  readonly #hasContainers: boolean;
  readonly #refused: (error: unknown) => void;
  /** The last `reconcile`. With `transparentFailover` it can outlive its caller and still create the znode. */
  #reconciling: Promise<unknown> | undefined;
  /** The sessions that created the znode, or tried to. */
  readonly #creators = new Set<string>();
  /** Set in the first session. */
  path = '';
  #wanted: Content;
  /** The znode's data. Undefined while the znode is missing or its state is unknown. */
  #written: Content | undefined;
  /** The data that the ensemble last accepted. */
  #accepted: Content | undefined;

  /** `refused` is called when the ensemble rejects new data. The znode then keeps its old data. */
  constructor(data: DataInput, hasContainers: boolean, refused: (error: unknown) => void) {
    this.#hasContainers = hasContainers;
    this.#wanted = contentOf(data);
    this.#refused = refused;
  }

  /** Whether the znode has the desired data. */
  get isWritten(): boolean {
    return this.#written === this.#wanted;
  }

  want(data: DataInput): void {
    this.#wanted = contentOf(data);
  }

  /**
   * Reads the znode and brings it to the desired state. Resolves to false if another session owns the path. Idempotent.
   */
  reconcile(session: Session): Promise<boolean> {
    const reconciling = this.#reconcile(session);
    this.#reconciling = reconciling.catch(() => {});
    return reconciling;
  }

  async #reconcile(session: Session): Promise<boolean> {
    for (;;) {
      const stat = await session.exists(this.path);
      const isOwn = isOwnedBy(session, stat);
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
        this.#creators.add(String(session.id));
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
    return inContainers(split(path)[0], (parents) =>
      session.multi([...parents, { type: 'create', path, data, mode: 'ephemeral' }]),
    );
  }

  /** Whether another session's znode can be replaced. Throws if the znode is not ephemeral. */
  #mayReplace({ ephemeralOwner }: Stat): boolean {
    if (ephemeralOwner.isZero()) {
      throw refusal('NODE_EXISTS', `${this.path} exists and is not ephemeral`, this.path);
    }
    return this.#accepted === undefined || this.#creators.has(String(ephemeralOwner));
  }

  /** Whether another client won a race, so that the znode must be read again. */
  #isRace(error: unknown): boolean {
    return hasCode(error, 'NODE_EXISTS', 'BAD_VERSION', 'NO_NODE') && (error as ZabError).path === this.path;
  }

  /** Deletes the znode if it belongs to this claim. */
  async remove(session: Session): Promise<void> {
    const path = this.path;
    try {
      await retried(session, undefined, async () => {
        await this.#reconciling;
        // A create whose reply was lost takes effect before a sync completes, or never.
        if (this.#written === undefined) await synced(session, path);
        const stat = await statAt(session, path);
        if (isOwnedBy(session, stat)) await sentOnce(session, undefined, () => session.delete(path));
      });
    } catch (error) {
      if (!isOver(session) && !hasCode(error, 'SESSION_EXPIRED', 'SESSION_MOVED', 'NO_NODE')) throw error;
    }
  }
}

/** Whether a znode exists and belongs to the session. */
export const isOwnedBy = (session: Session, stat: Stat | null): boolean =>
  stat?.ephemeralOwner.equals(session.id) ?? false;

/** Copies the data, so that the caller cannot change it later. */
function contentOf(data: DataInput): Content {
  if (data instanceof Uint8Array || typeof data === 'string' || data === null) return { data: copyOfData(data) };
  throw badArgument(`data must be a Uint8Array, a string or null, not ${show(data)}`);
}

/** Whether the ensemble rejected the data. */
const isRefusal = (error: unknown, session: Session): boolean =>
  error instanceof ZabError && !isUnknown(error) && !isTransient(error) && session.state === 'connected';
