import type { DataInput, MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { copyOfData } from '../../session/copies.ts';
import { childrenWhen } from '../changes.ts';
import { childStats, isEphemeral } from '../child-stats.ts';
import { inContainers, inMadeFolder, makeFolder } from '../directories.ts';
import { confirming } from '../lease.ts';
import { inFolder } from '../own-znode.ts';
import { DeletedError } from '../presence.ts';
import { Sentinel } from '../sentinel.ts';
import { steadily } from '../waits.ts';
import { type Contender, contenderOf, namesIn, readAll, unlessMissing } from './contenders.ts';
import type { Place } from './line.ts';
import type { LockOptions } from './lock-line.ts';

/** The names of leases in kazoo's layout: its own, and ours. */
const KAZOO_LEASE = /^(?:[\da-f]{32}|-?[\da-f]+-[-\da-z.]+-\d+)$/;

/**
 * The parent znode of a semaphore's leases. In kazoo's layout that is the semaphore's own path, so it can also contain
 * the znodes of other recipes.
 */
export class LeasePool {
  readonly #folder: string;
  readonly #limit: number;
  readonly #label: DataInput;
  readonly #isKazoo: boolean;
  /** The children that were found to be leases at the last count. */
  #known: ReadonlySet<string> = new Set();

  constructor(path: string, limit: number, { label, layout }: LockOptions) {
    this.#isKazoo = layout === 'kazoo';
    this.#folder = this.#isKazoo ? path : inFolder(path, 'leases');
    this.#limit = limit;
    this.#label = copyOfData(label ?? '');
  }

  pathOf(id: string): string {
    return inFolder(this.#folder, this.#isKazoo ? id : `_c_${id}-lease-`);
  }

  /** kazoo stores the limit in the parent's data. Rejects if the stored limit differs. */
  async agree(session: Session, signal: AbortSignal): Promise<void> {
    if (!this.#isKazoo) return;
    const [path, limit] = [this.#folder, String(this.#limit)];
    for (;;) {
      const znode = await unlessMissing(steadily(session, signal, () => session.getData(path, { signal })));
      if (znode !== undefined) {
        const known = Number.parseInt(znode.text(), 10);
        if (Number.isNaN(known) || known === this.#limit) return;
        throw new ZabError(
          'BAD_ARGUMENTS',
          `BAD_ARGUMENTS: the limit of ${path} is ${known}, not ${limit}`,
          'not-done',
          path,
        );
      }
      await makeFolder(session, path, signal, limit);
    }
  }

  async isFree(session: Session, signal: AbortSignal): Promise<boolean> {
    return this.#hasRoom(session, await childrenWhen(session, this.#folder, () => true, signal), signal);
  }

  /** Resolves when a lease is free, or when none is. */
  async when(wanted: 'free' | 'full', session: Session, signal: AbortSignal): Promise<void> {
    for (let last: readonly string[] | undefined; ; ) {
      const names = await childrenWhen(session, this.#folder, (now) => now !== last, signal);
      if ((await this.#hasRoom(session, names, signal)) === (wanted === 'free')) return;
      last = names ?? undefined;
      if (names !== null) continue;
      using created = new Sentinel(session, this.#folder);
      if ((await created.look(signal)) === null) await created.next(signal);
    }
  }

  async #hasRoom(session: Session, names: readonly string[] | null, signal: AbortSignal): Promise<boolean> {
    if (names === null || names.length < this.#limit) return true;
    if (!this.#isKazoo) return false;
    const known = this.#known;
    const leases = new Set(names.filter((name) => known.has(name)));
    const unknown = names.filter((name) => !known.has(name) && KAZOO_LEASE.test(name)).map((name) => ({ name }));
    if (leases.size + unknown.length < this.#limit) return true;
    let count = leases.size;
    for await (const [{ name }, stat] of childStats(session, this.#folder, unknown, signal)) {
      if (isEphemeral(stat)) leases.add(name);
      // The list might be stale by more than this deletion, which triggers a recount.
      if (stat === null || isEphemeral(stat)) count++;
    }
    this.#known = leases;
    return count < this.#limit;
  }

  /**
   * Creates the lease at `path` and releases the ticket, in one transaction. Rejects with a `DeletedError` if the
   * ticket is gone, because another client might then have taken the free lease.
   */
  async exchange(session: Session, place: Place, path: string): Promise<void> {
    const lease: MultiOperation = { type: 'create', path, data: this.#label, mode: 'ephemeral' };
    const write = (parents: readonly MultiOperation[] = []): Promise<unknown> =>
      steadily(session, undefined, () => confirming(session, session.multi([...parents, lease, ...place.passing()])));
    try {
      await (this.#isKazoo
        ? inMadeFolder(session, this.#folder, write, undefined, String(this.#limit))
        : inContainers(session, this.#folder, write));
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      // An earlier attempt succeeded, but its reply was lost.
      if (error.code === 'NODE_EXISTS') return;
      throw error.code === 'NO_NODE' ? new DeletedError(place.path) : error;
    }
  }

  /** Oldest first. */
  async holders(session: Session, signal: AbortSignal): Promise<Contender[]> {
    const names = (await namesIn(session, this.#folder, signal)).filter(
      (name) => !this.#isKazoo || KAZOO_LEASE.test(name),
    );
    const znodes = await readAll(session, this.#folder, names, signal);
    return znodes.filter(([, { stat }]) => isEphemeral(stat)).map(([, znode]) => contenderOf(znode, true));
  }
}
