import type Long from 'long';
import { counterOf, formatZxid } from '../../model/zxid.ts';
import { getOrAdd } from '../../util/get-or-add.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { Blind } from '../probes/probe.ts';
import type { Ledger } from './ledger.ts';

/**
 * How often a server may refuse an answer before it must ask for something else. Links that break
 * between question and answer use up a turn.
 */
const TURNS = 3;

/** What the leaders have sent to a server that tried to follow them, while its process lives. */
interface Told {
  /** A snapshot has come, and its NEWLEADER has not. */
  isEarly: boolean;
  /** TRUNC has come, and the log has not been cut. */
  isUncut: boolean;
  /** How often in a row TRUNC has come without a cut. */
  refusals: number;
}

/**
 * What a learner does with the history that it receives:
 *
 * - KeptUntilNewLeader: a snapshot replaces a history at NEWLEADER, not earlier. Until then its
 *   leader may have no quorum, and the snapshot ends at the last commit that this leader knows. The
 *   learner's own entries beyond it may be all that a commit rests on (ZOOKEEPER-3642).
 * - NoVainSynchronisation: a learner that cannot cut its log where it should asks for a snapshot.
 *   Otherwise the same question would get the same answer for ever.
 */
export class Synchronisations extends Blind {
  readonly #ledger: Ledger;
  readonly #told = new Map<number, Told>();

  constructor(ledger: Ledger) {
    super();
    this.#ledger = ledger;
  }

  #of(server: number): Told {
    return getOrAdd(this.#told, server, () => ({ isEarly: false, isUncut: false, refusals: 0 }));
  }

  override booted(server: number): void {
    this.#told.delete(server);
  }

  override received(_from: number, to: number, _link: number, message: QuorumMessage): void {
    const { type } = message;
    if (type === Packet.SNAP) this.#of(to).isEarly = true;
    else if (type === Packet.NEWLEADER) this.#of(to).isEarly = false;
    else if (type === Packet.TRUNC) this.#of(to).isUncut = true;
  }

  override sent(from: number, _to: number, _link: number, message: QuorumMessage): void {
    if (message.type !== Packet.ACKEPOCH) return;
    const told = this.#of(from);
    // Counter 0 names no entry but asks for a snapshot.
    told.refusals = told.isUncut && counterOf(message.zxid) > 0 ? told.refusals + 1 : 0;
    told.isUncut = false;
    if (told.refusals < TURNS) return;
    const has = formatZxid(message.zxid);
    this.#ledger.violated(
      'NoVainSynchronisation',
      `server ${from} has not cut its log ${TURNS} times, and says again that it ends at ${has}`,
    );
  }

  override truncating(server: number, _zxid: Long): void {
    this.#of(server).isUncut = false;
  }

  override installing(server: number, zxid: Long): void {
    if (this.#of(server).isEarly && this.#ledger.epochLedBy(server) === undefined)
      this.#ledger.violated(
        'KeptUntilNewLeader',
        `server ${server} replaces its history by a snapshot of ${formatZxid(zxid)} before NEWLEADER`,
      );
  }
}
