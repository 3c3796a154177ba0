import { ZabError } from '../../model/errors.ts';
import type { DataInput, Session } from '../../session/api.ts';
import { copyOfData } from '../../session/copies.ts';
import { childrenWhen } from '../changes.ts';
import type { KeptSession } from '../kept-session.ts';
import { confirmed, confirming } from '../lease.ts';
import { inFolder, remove, uniqueId } from '../own-znode.ts';
import { steadily, until, within } from '../waits.ts';
import { Acquirable } from './acquirable.ts';
import { type Contender, describe, namesIn } from './contenders.ts';
import { type Hold, ZnodeHold } from './hold.ts';
import { makeFolder, type Place } from './line.ts';
import { LockLine, type LockOptions, layoutOf } from './lock-line.ts';

/**
 * At most `limit` clients hold it at a time, in the order of their requests. Each has a znode in a
 * folder of leases. A lock lets one client at a time wait for a free lease and take it.
 */
export class Semaphore extends Acquirable {
  readonly #path: string;
  readonly #limit: number;
  readonly #label: DataInput;
  readonly #line: LockLine;
  readonly #leases: string;
  readonly #isKazoo: boolean;

  constructor(source: Session | KeptSession, path: string, limit: number, options: LockOptions = {}) {
    super(source, options.clock);
    if (!Number.isInteger(limit) || limit < 1) {
      throw new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS: the limit must be a whole number from 1, not ${String(limit)}`, 'not-done', path);
    }
    this.#path = path;
    this.#limit = limit;
    this.#label = copyOfData(options.label ?? '');
    this.#isKazoo = options.layout === 'kazoo';
    this.#line = new LockLine(this.#isKazoo ? `${path}-__lock__` : inFolder(path, 'locks'), options, layoutOf(options.layout).lock);
    this.#leases = this.#isKazoo ? path : inFolder(path, 'leases');
  }

  protected async enter(session: Session, signal: AbortSignal, isPatient: boolean): Promise<Hold | undefined> {
    await this.#agree(session, signal);
    const place = isPatient ? await this.#line.take(session, signal, true) : await this.#takeUnlessFull(session, signal);
    if (place === undefined) return undefined;
    try {
      for (;;) {
        const leases = await childrenWhen(session, this.#leases, (names) => !isPatient || this.#isFree(names), signal);
        if (leases === null) await makeFolder(session, this.#leases, signal);
        else if (!this.#isFree(leases)) {
          await place.pass();
          return undefined;
        } else return await this.#takeLease(session, place, signal);
      }
    } catch (error) {
      place.pass().catch(() => {});
      throw error;
    }
  }

  #isFree(leases: readonly string[] | null): boolean {
    return leases === null || leases.length < this.#limit;
  }

  /** Waits at the end of the line while there is a free lease. Undefined when there is none. */
  #takeUnlessFull(session: Session, signal: AbortSignal): Promise<Place | undefined> {
    const isFull = (names: readonly string[] | null): boolean => !this.#isFree(names);
    return within(this.clock, { signal }, async (wait) => {
      let hasEnded = false;
      childrenWhen(session, this.#leases, isFull, wait.signal).then(
        () => {
          hasEnded = true;
          wait.aborted();
        },
        () => {},
      );
      try {
        return await this.#line.take(session, wait.signal, true);
      } catch (error) {
        if (hasEnded) return undefined;
        throw error;
      } finally {
        wait.aborted();
      }
    });
  }

  /**
   * Makes the lease and lets the next client look for one, in one transaction. The token is that of
   * the place in the line: leases are given in its order.
   */
  async #takeLease(session: Session, place: Place, signal: AbortSignal): Promise<Hold> {
    const id = uniqueId(session, this.clock.wall());
    const path = inFolder(this.#leases, this.#isKazoo ? id : `_c_${id}-lease-`);
    const exchange = async (): Promise<void> => {
      try {
        await confirming(session, session.multi([{ type: 'create', path, data: this.#label, mode: 'ephemeral' }, ...place.passing()]));
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        // An earlier try whose answer was lost has done it.
        if (error.code === 'NODE_EXISTS') return;
        if (error.code !== 'NO_NODE' || error.path !== path) throw error;
        // The empty folder was removed, as those are that Curator has made.
        await makeFolder(session, this.#leases);
        await exchange();
      }
    };
    const exchanged = steadily(session, undefined, exchange);
    try {
      await until(signal, exchanged);
      await confirmed(session, signal);
    } catch (error) {
      exchanged.then(() => remove(session, path)).catch(() => {});
      throw error;
    }
    return new ZnodeHold(session, { path, czxid: place.czxid });
  }

  /** kazoo keeps the limit as the folder's data. Refuses another one than this. */
  async #agree(session: Session, signal: AbortSignal): Promise<void> {
    if (!this.#isKazoo) return;
    const [path, limit] = [this.#path, String(this.#limit)];
    await makeFolder(session, path, signal, limit);
    const znode = await steadily(session, signal, () => session.getData(path, { signal }));
    const known = Number.parseInt(znode.text(), 10);
    if (Number.isNaN(known) || known === this.#limit) return;
    throw new ZabError('BAD_ARGUMENTS', `BAD_ARGUMENTS: the limit of ${path} is ${known}, not ${limit}`, 'not-done', path);
  }

  /** Those who have a lease, then those who wait. */
  protected async list(session: Session, signal: AbortSignal): Promise<Contender[]> {
    const names = await namesIn(session, this.#leases, signal);
    const leases = await describe(
      session,
      this.#leases,
      names.map((name) => ({ name, holds: true })),
      signal,
    );
    const waiting = await this.#line.contenders(session, signal);
    return [...leases.sort((a, b) => a.token.compare(b.token)), ...waiting.map((one) => ({ ...one, holds: false }))];
  }
}
