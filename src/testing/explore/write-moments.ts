import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import type { Txn, TxnBody } from '../../base/model/records.ts';
import { compareZxid, epochOf, ZXID_NONE } from '../../base/model/zxid.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { decodeTxn } from '../../io/wire/txn.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { Packet } from '../../zab/messages.ts';
import type { ApplicationProbe } from '../probes/fan-out.ts';
import type { Simulator } from '../simulator.ts';

const CLIENT_WRITE = /^client is answered: (?:create|delete|setData|setAcl|multi$)/;

/**
 * The moments of a write at which a fault can be due.
 *
 * - `replicated`: the leader has committed the write or has acknowledged it to a follower that commits early, and its
 *   writer has no reply yet. For the leader's own writes that would be too late, because it replies in the same event.
 *   Their moment is when a follower has received the proposal. In each case the write is then normally committed without
 *   its writer.
 * - `answered`: the writer's process has the reply.
 */
export type Moment = 'replicated' | 'answered';

interface Waiter {
  readonly moment: Moment;
  left: number;
  readonly due: (writer: number) => void;
  readonly counts: (writer: number) => boolean;
}

/** Counts the application's writes for the faults that wait for one. Waiting adds no event to the run. */
export class WriteMoments {
  readonly #sim: Simulator;
  readonly #waiters = new Set<Waiter>();
  /** The machines with a replicated write. A client's reply does not say whether it has changed anything. */
  readonly #unanswered = new Set<number>();
  #proposed: Long = ZXID_NONE;
  /** The last write that a leader has committed or acknowledged, and its later proposals. */
  #committed: Long = ZXID_NONE;
  readonly #outstanding = new Fifo<LogEntry>();

  /** It must be created before the first write, which it would otherwise count when a lagging follower receives it. */
  constructor(sim: Simulator) {
    this.#sim = sim;
    const probe: Partial<ApplicationProbe> = {
      appending: (server, entries) => this.#appending(server, entries),
      applied: (server, txn) => this.#applied(server, txn),
      sent: (from, _to, _link, message) =>
        message.type === Packet.ACK && this.#leads(from) && this.#acknowledged(from, message.zxid),
      did: (client, deed) =>
        CLIENT_WRITE.test(deed) && this.#unanswered.delete(client) && this.#count('answered', client),
      // With this method, `applied` is that of the application's thread.
      reached: (server, _, txn) => txn !== null && this.#reached(server, txn),
    };
    sim.addProbe(probe);
  }

  /**
   * Calls `due` with the machine that makes the `nth` write from now, among the writers for which `counts` is true. The
   * call comes from inside a server's event.
   */
  at(moment: Moment, nth: number, due: Waiter['due'], counts: Waiter['counts']): void {
    this.#waiters.add({ moment, left: nth, due, counts });
  }

  #appending(server: number, entries: readonly LogEntry[]): void {
    if (this.#sim.servers.length > 1 && this.#leads(server)) {
      for (const entry of entries) this.#outstanding.push(entry);
      return;
    }
    for (const { zxid, bytes } of entries) {
      if (compareZxid(zxid, this.#proposed) <= 0) continue;
      this.#proposed = zxid;
      const writer = this.#waiters.size > 0 ? this.#writerOf(decodeTxn(bytes)) : undefined;
      if (writer === undefined) continue;
      this.#unanswered.add(writer);
      if (this.#leads(writer)) this.#count('replicated', writer);
    }
  }

  #acknowledged(leader: number, upTo: Long): void {
    for (const { zxid, bytes } of this.#takeOutstanding(upTo))
      if (epochOf(zxid) === epochOf(upTo)) this.#replicated(leader, decodeTxn(bytes));
  }

  #takeOutstanding(upTo: Long): LogEntry[] {
    const [entries, taken] = [this.#outstanding, [] as LogEntry[]];
    while (entries.length > 0 && compareZxid(entries.at(0).zxid, upTo) <= 0) taken.push(entries.shift()!);
    return taken;
  }

  #reached(server: number, txn: Txn): void {
    this.#takeOutstanding(txn.header.zxid);
    this.#replicated(server, txn);
  }

  #replicated(server: number, txn: Txn): void {
    if (compareZxid(txn.header.zxid, this.#committed) <= 0) return;
    this.#committed = txn.header.zxid;
    const writer = this.#waiters.size > 0 && this.#leads(server) ? this.#writerOf(txn) : undefined;
    if (writer !== undefined && writer !== server) this.#count('replicated', writer);
  }

  #applied(server: number, txn: Txn): void {
    this.#reached(server, txn);
    if (this.#waiters.size > 0 && this.#writerOf(txn) === server) this.#count('answered', server);
  }

  #count(moment: Moment, writer: number): void {
    for (const waiter of this.#waiters) {
      if (waiter.moment !== moment || !waiter.counts(writer) || --waiter.left > 0) continue;
      this.#waiters.delete(waiter);
      waiter.due(writer);
    }
  }

  #leads(machine: number): boolean {
    return this.#sim.servers.includes(machine) && this.#sim.serves(machine, machine);
  }

  /** Undefined if the transaction is not a write of the application. */
  #writerOf({ header: { clientId }, body }: Txn): number | undefined {
    return clientId.isZero() || !changesZnode(body) ? undefined : this.#sim.kernel.listener!.machineOf(clientId);
  }
}

/** Sessions, reconfigurations and rejected requests have transactions too, but those are not the application's work. */
const changesZnode = (body: TxnBody): boolean =>
  body.type === Op.multi
    ? body.txns.some(changesZnode) && body.txns.every(({ type }) => type !== Op.error)
    : 'path' in body && body.type !== Op.check && body.type !== Op.reconfig;
