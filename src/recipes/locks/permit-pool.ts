import type { KeptSession } from '../../api/kept-session.ts';
import type { DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { copyOfData } from '../../client/session/copies.ts';
import { refusal } from '../runtime/errors.ts';
import { confirming } from '../runtime/lease.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import { DeletedError } from '../runtime/watches/presence.ts';
import { childrenWhen, whenCreated } from '../runtime/watches/watched-state.ts';
import { atMostOnce } from '../runtime/writer/at-most-once.ts';
import { childStats, isEphemeral } from '../runtime/znodes/child-stats.ts';
import { childPath, createOnce, type OwnZnode } from '../runtime/znodes/own-znode.ts';
import { createParent, inContainers, missingParents, withParent } from '../runtime/znodes/parents.ts';
import { dataAt, namesIn } from '../runtime/znodes/reads.ts';
import { type Contender, contenderOf, readAll } from './contenders.ts';
import { checkOutsideMaps } from './outside-maps.ts';
import type { Ticket } from './ticket.ts';
import type { LockOptions } from './wait-queue.ts';

/** Whether this is the name of a permit in Curator's layout. Only Curator's own have a sequence number. */
export const isPermit = (name: string): boolean => /^_c_.*-lease-\d*$/.test(name);

/** The names of permits in kazoo's layout: its own, and ours. */
const KAZOO_PERMIT = /^(?:[\da-f]{32}|-?[\da-f]+-[-\da-z.]+-\d+)$/;

/** A write that begins with the operations that create its parents. */
type PermitWrite<T> = (parents?: readonly MultiOperation[]) => Promise<T>;

/**
 * The parent znode of a semaphore's permits. In kazoo's layout that is the semaphore's own path, so it can also contain
 * the znodes of other recipes.
 */
export class PermitPool {
  readonly parent: string;
  readonly #limit: number;
  readonly #label: DataInput;
  readonly #isKazoo: boolean;
  /** The children that were found to be permits at the last count. */
  #known: ReadonlySet<string> = new Set();

  constructor(path: string, limit: number, { label, layout }: LockOptions) {
    this.#isKazoo = layout === 'kazoo';
    this.parent = this.#isKazoo ? path : childPath(path, 'leases');
    this.#limit = limit;
    this.#label = copyOfData(label ?? '');
  }

  pathOf(id: string): string {
    return childPath(this.parent, this.#isKazoo ? id : `_c_${id}-lease-`);
  }

  /** kazoo stores the limit in the parent's data. Rejects if the stored limit differs, or the parent is in a map. */
  async checkLimit(source: Session | KeptSession, session: Session, signal: AbortSignal): Promise<void> {
    if (!this.#isKazoo) return;
    const [path, limit] = [this.parent, String(this.#limit)];
    for (;;) {
      const [, znode] = await Promise.all([
        checkOutsideMaps(source, session, path, signal),
        dataAt(session, path, signal),
      ]);
      if (znode !== undefined) {
        const known = Number.parseInt(znode.text(), 10);
        if (Number.isNaN(known) || known === this.#limit) return;
        throw refusal('BAD_ARGUMENTS', `the limit of ${path} is ${known}, not ${limit}`, path);
      }
      await createParent(session, path, signal, limit);
    }
  }

  async isFree(session: Session, signal: AbortSignal): Promise<boolean> {
    return this.#hasFreePermit(session, await childrenWhen(session, this.parent, () => true, signal), signal);
  }

  /** Resolves when a permit is free, or when none is. */
  async when(wanted: 'free' | 'full', session: Session, signal: AbortSignal): Promise<void> {
    for (let last: readonly string[] | undefined; ;) {
      const names = await childrenWhen(session, this.parent, (now) => now !== last, signal);
      if ((await this.#hasFreePermit(session, names, signal)) === (wanted === 'free')) return;
      last = names ?? undefined;
      if (names === null) await whenCreated(session, this.parent, signal);
    }
  }

  async #hasFreePermit(session: Session, names: readonly string[] | null, signal: AbortSignal): Promise<boolean> {
    if (names === null || names.length < this.#limit) return true;
    if (!this.#isKazoo) return false;
    const known = this.#known;
    const permits = new Set(names.filter((name) => known.has(name)));
    const unknown = names.filter((name) => !known.has(name) && KAZOO_PERMIT.test(name)).map((name) => ({ name }));
    if (permits.size + unknown.length < this.#limit) return true;
    let count = permits.size;
    for await (const [{ name }, stat] of childStats(session, this.parent, unknown, signal)) {
      if (isEphemeral(stat)) permits.add(name);
      // The list might be stale by more than this deletion, which triggers a recount.
      if (stat === null || isEphemeral(stat)) count++;
    }
    this.#known = permits;
    return count < this.#limit;
  }

  /** The guess that {@link create} needs. In kazoo's layout {@link checkLimit} has created the parent. */
  missingParents(session: Session): string[] | Promise<string[]> {
    return this.#isKazoo ? [] : missingParents(session, this.parent);
  }

  /** Creates the permit at `path`, whether or not one is free. `sent` is called right after each request. */
  create(
    session: Session,
    path: string,
    missing: readonly string[],
    signal: AbortSignal,
    sent: () => void,
  ): Promise<OwnZnode> {
    const send: typeof atMostOnce = (_session, operations, options) =>
      atMostOnce(session, operations, { ...options, sent });
    const write: PermitWrite<OwnZnode> = (parents = []) =>
      createOnce(session, path, this.#label, { mode: 'ephemeral', parents, send }, signal);
    return this.#inParent(session, write, missing, signal);
  }

  #inParent<T>(session: Session, write: PermitWrite<T>, missing?: readonly string[], signal?: AbortSignal): Promise<T> {
    return this.#isKazoo
      ? withParent(session, this.parent, write, signal, String(this.#limit))
      : inContainers(this.parent, write, missing);
  }

  /**
   * Creates the permit at `path` and releases the ticket, in one transaction. Rejects with a `DeletedError` if the
   * ticket is gone, because another client might then have taken the free permit.
   */
  async exchange(session: Session, ticket: Ticket, path: string): Promise<void> {
    const permit: MultiOperation = { type: 'create', path, data: this.#label, mode: 'ephemeral' };
    const write: PermitWrite<unknown> = (parents = []) =>
      retried(session, undefined, () => confirming(session, session.multi([...parents, permit, ...ticket.passing()])));
    try {
      await this.#inParent(session, write);
    } catch (error) {
      // An earlier attempt succeeded, but its reply was lost.
      if (hasCode(error, 'NODE_EXISTS')) return;
      throw hasCode(error, 'NO_NODE') ? new DeletedError(ticket.path) : error;
    }
  }

  /** Oldest first. */
  async holders(session: Session, signal: AbortSignal): Promise<Contender[]> {
    const names = (await namesIn(session, this.parent, signal)).filter(
      (name) => !this.#isKazoo || KAZOO_PERMIT.test(name),
    );
    const znodes = await readAll(session, this.parent, names, signal);
    return znodes.filter(([, { stat }]) => isEphemeral(stat)).map(([, znode]) => contenderOf(znode, true));
  }
}
