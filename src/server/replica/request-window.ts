import type Long from 'long';
import type { TxnHeader } from '../../base/model/records.ts';
import { Fifo } from '../../base/util/fifo.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { Packet } from '../../zab/messages.ts';
import { FairQueue, isSync, type SessionMessage, sessionOf, sizeOfMessage } from './fair-queue.ts';
import { weightOfRequest } from './write-weight.ts';

/** A write that was sent and whose transaction has not been applied. */
class InFlightWrite {
  /** Syncs of its session that are sent when it has been applied. */
  syncs: SessionMessage[] | null = null;

  constructor(
    readonly cxid: number,
    readonly size: number,
    readonly weight: number,
  ) {}
}

/** The writes of one session that are in flight. */
class SessionWrites extends Fifo<InFlightWrite> {
  heldSyncs = 0;
}

/**
 * Backpressure at the sender of requests: a learner, or an application whose replica has its own thread. The receiver
 * cannot stop reading, because heartbeats and acknowledgements share the link. So the sender limits the writes in
 * flight, and the rest waits here in a {@link FairQueue}.
 */
export class RequestWindow {
  readonly queue = new FairQueue<{ readonly message: SessionMessage }>();
  readonly #send: (message: SessionMessage) => void;
  readonly #maxBytes: () => number;
  readonly #inFlight = new LongMap<SessionWrites>();
  #bytes = 0;
  #writes = 0;

  constructor(send: (message: SessionMessage) => void, maxBytes: () => number) {
    this.#maxBytes = maxBytes;
    this.#send = send;
  }

  add(message: SessionMessage): void {
    if (this.queue.length === 0 && this.#hasCapacity) this.#pass(message);
    else this.queue.push(sessionOf(message), { message });
  }

  /** Every write becomes exactly one transaction, even if it fails. Call {@link advance} after a batch. */
  applied({ clientId, cxid }: TxnHeader): void {
    const writes = this.#inFlight.get(clientId);
    if (writes === undefined || writes.peek()?.cxid !== cxid) return;
    const { size, weight, syncs } = writes.shift() as InFlightWrite;
    this.#bytes -= size;
    this.#writes -= weight;
    if (writes.length === 0) this.#inFlight.delete(clientId);
    if (syncs === null) return;
    writes.heldSyncs -= syncs.length;
    // Before the application is notified of the write, because it might then request the next sync.
    for (const sync of syncs) this.#send(sync);
  }

  /** Sends as many requests as there is capacity for. */
  advance(): void {
    while (this.queue.length > 0 && this.#hasCapacity) this.#pass(this.queue.shift()!.message);
  }

  /** The link is gone, and all requests with it. */
  clear(): void {
    this.queue.clear();
    this.#inFlight.clear();
    this.#bytes = this.#writes = 0;
  }

  get #hasCapacity(): boolean {
    return this.#bytes < this.#maxBytes() && this.#writes < THRESHOLDS.requestWindowWrites;
  }

  #pass(message: SessionMessage): void {
    if (message.type === Packet.REQUEST) {
      const { sessionId, cxid } = message.request;
      if (!isSync(message))
        this.#track(sessionId, new InFlightWrite(cxid, sizeOfMessage(message), weightOfRequest(message.request)));
      else if (this.#holds(sessionId, message)) return;
    }
    this.#send(message);
  }

  #track(sessionId: Long, write: InFlightWrite): void {
    let writes = this.#inFlight.get(sessionId);
    if (writes === undefined) {
      writes = new SessionWrites();
      this.#inFlight.set(sessionId, writes);
    }
    writes.push(write);
    this.#bytes += write.size;
    this.#writes += write.weight;
  }

  /**
   * The leader answers a link's syncs in order, each after the earlier writes of its session. A sync queued after a
   * flood would delay those of all other sessions, so it is held back until the flood is applied. Later writes can
   * overtake it: an applied write completes the syncs before it.
   */
  #holds(sessionId: Long, sync: SessionMessage): boolean {
    const writes = this.#inFlight.get(sessionId);
    if (writes === undefined || (writes.heldSyncs === 0 && writes.length <= THRESHOLDS.writesBeforeSync)) return false;
    const last = writes.at(writes.length - 1);
    last.syncs ??= [];
    last.syncs.push(sync);
    writes.heldSyncs++;
    return true;
  }
}
