import type Long from 'long';
import { counterOf, formatZxid } from '../../base/model/zxid.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { NoopProbe } from '../probes/probe.ts';
import type { Ledger } from './ledger.ts';

/**
 * How often a server can reject a TRUNC before it must request something else. A link that breaks between request and
 * reply counts as one.
 */
const MAX_REFUSALS = 3;

/** What the leaders have sent to a server that tried to follow them, while its process lives. */
interface SyncState {
  /** A snapshot has arrived, but its NEWLEADER has not. */
  isEarly: boolean;
  /** TRUNC has arrived, but the log has not been truncated. */
  isUncut: boolean;
  /** The number of consecutive TRUNCs without a truncation. */
  refusals: number;
}

/**
 * What a learner does with the history that it receives:
 *
 * - KeptUntilNewLeader: a snapshot replaces a history at NEWLEADER, not earlier. Until then its leader might have no
 * quorum, and the snapshot ends at the last commit that this leader knows. A commit might depend on the learner's own
 * later entries (ZOOKEEPER-3642).
 * - NoVainSynchronisation: a learner that cannot truncate its log as instructed requests a snapshot. Otherwise the same
 * exchange would repeat forever.
 */
export class Synchronisations extends NoopProbe {
  readonly #ledger: Ledger;
  readonly #states = new Map<number, SyncState>();

  constructor(ledger: Ledger) {
    super();
    this.#ledger = ledger;
  }

  #of(server: number): SyncState {
    return this.#states.getOrInsertComputed(server, () => ({ isEarly: false, isUncut: false, refusals: 0 }));
  }

  override booted(server: number): void {
    this.#states.delete(server);
  }

  override received(_from: number, to: number, _link: number, message: QuorumMessage): void {
    const { type } = message;
    if (type === Packet.SNAP) this.#of(to).isEarly = true;
    else if (type === Packet.NEWLEADER) this.#of(to).isEarly = false;
    else if (type === Packet.TRUNC) this.#of(to).isUncut = true;
  }

  override sent(from: number, _to: number, _link: number, message: QuorumMessage): void {
    if (message.type !== Packet.ACKEPOCH) return;
    const state = this.#of(from);
    // Counter 0 names no entry but asks for a snapshot.
    state.refusals = state.isUncut && counterOf(message.zxid) > 0 ? state.refusals + 1 : 0;
    state.isUncut = false;
    if (state.refusals < MAX_REFUSALS) return;
    const has = formatZxid(message.zxid);
    this.#ledger.violated(
      'NoVainSynchronisation',
      `server ${from} failed to truncate its log ${MAX_REFUSALS} times, and again reports that it ends at ${has}`,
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
