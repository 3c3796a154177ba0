import type Long from 'long';
import type { Role } from '../../api/node.ts';
import { Op } from '../../base/model/codes.ts';
import type { Txn } from '../../base/model/records.ts';
import { compareZxid, epochOf, formatZxid, makeZxid } from '../../base/model/zxid.ts';
import { octetsToText } from '../../base/util/bytes.ts';
import { txnOf } from '../../server/replica/replica-state.ts';
import { serversIn } from '../../zab/ensemble-config.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { QuorumRules } from '../../zab/quorum.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Electorate, Member } from './electorate.ts';
import type { Ledger } from './ledger.ts';

/** A round of PINGs, which a leader sends to all of its followers at a time. */
interface Round {
  /** The members that the leader shows, and those of a change that it has not committed. */
  readonly members: readonly (readonly Member[])[];
  /** What the leader has on its disk, and what each follower has acknowledged, by link. */
  readonly held: Map<number, { readonly server: number; readonly zxid: Long }>;
}

/** A server that leads an epoch. */
interface Leadership {
  readonly epoch: number;
  durable: Long;
  committed: Long;
  /** The last reconfiguration that it proposed. */
  change: { readonly zxid: Long; readonly servers: readonly Member[] } | null;
  /** The last ACK over each link. */
  readonly acks: Map<number, Long>;
  round: Round | null;
  /** Whether a message has arrived since the round, which means that the round's step is complete. */
  isOver: boolean;
}

/** The number of the leader itself among the links. */
const OWN = 0;

const votersOf = (members: readonly Member[]): readonly Member[] => members.filter(({ role }) => role !== 'observer');

/**
 * AcknowledgedIsCommitted: whatever a quorum has acknowledged by one round of PINGs, the leader has committed by the
 * next. Once a reconfiguration is proposed, this takes quorums of both the old and the new participants.
 */
export class Progress extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #quorum: Electorate;
  readonly #reigns = new Map<number, Leadership>();

  constructor(ledger: Ledger, quorum: Electorate) {
    super();
    this.#ledger = ledger;
    this.#quorum = quorum;
  }

  override booted(server: number): void {
    this.#reigns.delete(server);
  }

  override role(server: number, role: Role, _leaderId: number | undefined, epoch: number): void {
    if (role !== 'leading') this.#reigns.delete(server);
    else if (this.#reigns.get(server)?.epoch !== epoch) {
      const start = makeZxid(epoch, 0);
      this.#reigns.set(server, {
        epoch,
        durable: start,
        committed: start,
        change: null,
        acks: new Map(),
        round: null,
        isOver: false,
      });
    }
  }

  override appending(server: number, entries: readonly LogEntry[]): void {
    const leadership = this.#reigns.get(server);
    if (leadership === undefined) return;
    for (const entry of entries) {
      const { body } = txnOf(entry);
      if (body.type !== Op.reconfig || body.data === null) continue;
      leadership.change = { zxid: entry.zxid, servers: serversIn(octetsToText(body.data)) ?? [] };
    }
  }

  override durable(server: number, zxid: Long): void {
    const leadership = this.#reigns.get(server);
    if (leadership !== undefined) leadership.durable = zxid;
  }

  override applied(server: number, { header }: Txn): void {
    const leadership = this.#reigns.get(server);
    if (leadership !== undefined) leadership.committed = header.zxid;
  }

  override received(_from: number, to: number, link: number, message: QuorumMessage): void {
    const leadership = this.#reigns.get(to);
    if (leadership === undefined) return;
    leadership.isOver = true;
    if (message.type === Packet.ACK) leadership.acks.set(link, message.zxid);
  }

  override sent(from: number, to: number, link: number, message: QuorumMessage): void {
    const leadership = message.type === Packet.PING && message.touches === null ? this.#reigns.get(from) : undefined;
    if (leadership === undefined) return;
    if (leadership.round === null || leadership.isOver || leadership.round.held.has(link))
      this.#begin(from, leadership);
    leadership.round?.held.set(link, { server: to, zxid: leadership.acks.get(link) ?? makeZxid(0, 0) });
  }

  #begin(leader: number, leadership: Leadership): void {
    const due = leadership.round === null || !leadership.isOver ? null : dueIn(leadership.round);
    if (due !== null && epochOf(due) === leadership.epoch && compareZxid(leadership.committed, due) < 0) {
      const has = `server ${leader} has committed up to ${formatZxid(leadership.committed)}`;
      this.#ledger.violated('AcknowledgedIsCommitted', `${has}, but a quorum had acknowledged ${formatZxid(due)}`);
    }
    const { change, committed, durable } = leadership;
    const isPending = change !== null && compareZxid(change.zxid, committed) > 0;
    const shown = this.#quorum.shownBy(leader);
    leadership.round = {
      members: isPending ? [shown, change.servers] : [shown],
      held: new Map([[OWN, { server: leader, zxid: durable }]]),
    };
    leadership.isOver = false;
  }
}

/** The last transaction that a quorum had; null if there is none. */
function dueIn({ members: [present, next = []], held }: Round): Long | null {
  const quorum = new QuorumRules(votersOf(present), votersOf(next));
  let set = 0;
  for (const { server, zxid } of [...held.values()].sort((a, b) => compareZxid(b.zxid, a.zxid))) {
    set |= quorum.bit(server);
    if (quorum.isQuorum(set)) return zxid;
  }
  return null;
}
