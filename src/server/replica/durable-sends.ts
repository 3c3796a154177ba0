import { Fifo } from '../../base/util/fifo.ts';
import type { QuorumLink } from '../../seams/transport.ts';
import type { DurableSend } from '../../zab/outbox.ts';

/**
 * Messages that wait until the log is durable up to a given write. This enforces the rule that nothing is acknowledged
 * before it is durable: otherwise a crash could lose a transaction that a quorum has counted as stored.
 */
export class DurableSends {
  readonly #waiting = new Fifo<DurableSend>();
  #durableSeq = 0;

  /** `areUrgent`: see {@link QuorumLink.send}. */
  add(sends: readonly DurableSend[], areUrgent: boolean): void {
    for (let i = 0; i < sends.length; i++) this.#waiting.push(sends[i]);
    this.#release(areUrgent);
  }

  /** All writes up to `seq` are durable. */
  durable(seq: number, areUrgent: boolean): void {
    this.#durableSeq = seq;
    this.#release(areUrgent);
  }

  #release(areUrgent: boolean): void {
    for (
      let next = this.#waiting.peek();
      next !== undefined && next.seq <= this.#durableSeq;
      next = this.#waiting.peek()
    ) {
      this.#waiting.shift();
      (next.link as QuorumLink).send(next.message, areUrgent);
    }
  }
}
