import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Txn, TxnBody } from '../../base/model/records.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { decodeTxn } from '../../io/wire/txn.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { LISTENERS } from '../journal/events.ts';
import type { ApplicationProbe } from '../probes/fan-out.ts';
import type { Simulation } from '../simulation.ts';

const CLIENT_WRITE = /^client is answered: (?:create|delete|setData|setAcl|multi$)/;

/**
 * The moments of a write at which a fault can be due.
 *
 * - `replicated`: a follower has received the proposal. From then on the write is normally committed without its
 *   writer, which has no reply yet. The commit itself would be too late, because a leader replies in the same event.
 * - `answered`: the writer's process has the reply.
 */
export type Moment = 'replicated' | 'answered';

interface Waiter {
  readonly moment: Moment;
  left: number;
  readonly due: (writer: number) => void;
}

/** Counts the application's writes for the faults that wait for one. Waiting adds no event to the run. */
export class WriteMoments {
  readonly #sim: Simulation;
  readonly #isCounting: () => boolean;
  readonly #waiters = new Set<Waiter>();
  /** The machines with a replicated write. A client's reply does not say whether it has changed anything. */
  readonly #unanswered = new Set<number>();
  #replicated: Long = ZXID_NONE;

  /** It must be created before the first write, which it would otherwise count when a lagging follower receives it. */
  constructor(sim: Simulation, isCounting: () => boolean) {
    this.#sim = sim;
    this.#isCounting = isCounting;
    const probe: Partial<ApplicationProbe> = {
      appending: (server, entries) => this.#appending(server, entries),
      applied: (server, txn) => this.#applied(server, txn),
      did: (client, deed) =>
        CLIENT_WRITE.test(deed) && this.#unanswered.delete(client) && this.#count('answered', client),
      // With this method, `applied` is that of the application's thread.
      reached: () => {},
    };
    sim.addProbe(probe);
  }

  /** Calls `due` with the machine that makes the `nth` write from now. The call comes from inside a server's event. */
  at(moment: Moment, nth: number, due: Waiter['due']): void {
    this.#waiters.add({ moment, left: nth, due });
  }

  #appending(server: number, entries: readonly LogEntry[]): void {
    if (this.#sim.servers.length > 1 && this.#sim.serves(server, server)) return;
    for (const { zxid, bytes } of entries) {
      if (compareZxid(zxid, this.#replicated) <= 0) continue;
      this.#replicated = zxid;
      const writer = this.#waiters.size > 0 ? this.#writerOf(decodeTxn(bytes)) : undefined;
      if (writer === undefined) continue;
      this.#unanswered.add(writer);
      this.#count('replicated', writer);
    }
  }

  #applied(server: number, txn: Txn): void {
    if (this.#waiters.size > 0 && this.#writerOf(txn) === server) this.#count('answered', server);
  }

  #count(moment: Moment, writer: number): void {
    if (!this.#isCounting()) return;
    for (const waiter of this.#waiters) {
      if (waiter.moment !== moment || --waiter.left > 0) continue;
      this.#waiters.delete(waiter);
      waiter.due(writer);
    }
  }

  /** Undefined if the transaction is not a write of the application. */
  #writerOf({ header: { clientId }, body }: Txn): number | undefined {
    return clientId.isZero() || !changesZnode(body) ? undefined : LISTENERS.get(this.#sim.kernel)!.machineOf(clientId);
  }
}

/** Sessions, reconfigurations and rejected requests have transactions too, but those are not the application's work. */
const changesZnode = (body: TxnBody): boolean =>
  body.type === Op.multi
    ? body.txns.some(changesZnode) && body.txns.every(({ type }) => type !== Op.error)
    : 'path' in body && body.type !== Op.check && body.type !== Op.reconfig;
