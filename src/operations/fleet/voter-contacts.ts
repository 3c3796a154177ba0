import type { ElectionMessage } from '../../zab/messages.ts';
import type { Peer } from '../../zab/peer.ts';

/** A voter that has not answered. Times are monotonic ms. */
interface Silence {
  readonly since: number;
  /** When the voter's election link was last replaced, or else `since`. */
  linkSince: number;
}

/**
 * Finds out which other voters a learner reaches. It needs them only when the leader fails, so a broken link between
 * two followers would otherwise stay hidden until then.
 */
export class VoterContacts {
  /** The voters that this server does not reach. The array is replaced only when its content changes. */
  unreached: readonly number[] = [];
  readonly #peer: Peer;
  readonly #silences = new Map<number, Silence>();

  constructor(peer: Peer) {
    this.#peer = peer;
  }

  /** Must be called regularly while this server follows or observes. `patience` is in ms. */
  probe(patience: number): void {
    const { now, config, leaderId, out } = this.#peer;
    const others = config.quorum.ids.filter((id) => id !== config.id && id !== leaderId);
    for (const id of this.#silences.keys()) if (!others.includes(id)) this.#silences.delete(id);
    for (const id of others) {
      const silence = this.#silences.get(id) ?? { since: now, linkSince: now };
      this.#silences.set(id, silence);
      if (now - silence.linkSince >= patience) {
        silence.linkSince = now;
        out.act({ kind: 'dropElection', peer: id });
      }
      this.#peer.greet(id);
    }
    const unreached = [...this.#silences].filter(([, { since }]) => now - since >= patience).map(([id]) => id);
    if (unreached.join() !== this.unreached.join()) this.unreached = unreached;
  }

  /** Only a reply shows that the link works in both directions. */
  received(from: number, message: ElectionMessage): void {
    if (message.kind !== 'notification' || message.extension?.heartbeat !== 'reply') return;
    this.#silences.delete(from);
    if (this.unreached.includes(from)) this.unreached = this.unreached.filter((id) => id !== from);
  }
}
